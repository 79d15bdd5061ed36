"""Two idle Erlang nodes. One is dead when the other reports that, for any reason. `first_s` is only for its own timeout."""

from functools import partial

from lab.hosts import Host
from lab.packages import Packages
from lab.trials import Experiment, Fault, Trial, Verdicts, until, wait_between

PACKAGES = Packages("Erlang", "dpkg-query --show erlang-base", debian="erlang-base")
TICKS = 4
# It prints what happens to other nodes, and connects to its peers while the file `connect` exists.
PROGRAM = """
net_kernel:monitor_nodes(true, [nodedown_reason]),
io:format("started~n"),
Loop = fun Loop() ->
    receive Event -> io:format("~w~n", [Event])
    after 1000 -> [net_kernel:connect_node(Peer) || Peer <- [%s], nodes() == [], filelib:is_file("connect")]
    end,
    Loop()
end,
Loop()."""
FLAGS = """+S 1 +SDcpu 1 +SDio 1 +A 1 +sbwt none +sbwtdcpu none +sbwtdio none -noinput -setcookie lab
-start_epmd false -erl_epmd_port 4370 -eval 'file:eval("program")'"""


async def measure_pair(experiment: Experiment) -> None:
    node, observer, tick = Host(), Host(), experiment.number("net_ticktime") / TICKS
    dead, timed_out = Verdicts(), {node: Verdicts(), observer: Verdicts()}
    is_connected: dict[Host, bool] = {}

    def on_line(host: Host, line: str) -> None:
        if line.startswith(("{node", "started")):
            is_connected[host] = line.startswith("{nodeup")
        if line.startswith("{nodedown") and host is observer:
            dead.note()
        if "net_tick_timeout" in line:
            timed_out[host].note()

    async def start(host: Host, peers: str) -> None:
        await wait_between(0, tick)
        is_connected.pop(host, None)
        host.write("program", PROGRAM % peers)
        options = f"{FLAGS} -name e@{host.address} {' '.join(experiment.lines)}"
        host.start(f"env HOME=. erl {options}", partial(on_line, host))
        await until(lambda: host in is_connected)
        host.promote()

    async def prepare(_: Fault) -> Trial:
        for host, peers in ((observer, ""), (node, f"'e@{observer.address}'")):
            if not host.is_running():
                await start(host, peers)
        signal = node.write("connect")
        await until(lambda: all(is_connected.values()))
        signal.unlink()
        await wait_between(2 * tick + 1, 3 * tick + 1)
        await until(lambda: all(is_connected.values()))
        return Trial([node], [{"dead_s": dead, "first_s": timed_out[observer], "other_s": timed_out[node]}])

    await experiment.repeat(prepare, aftermath=10)


PRESETS = {"erlang": lambda experiment: experiment.in_parallel(lambda: measure_pair(experiment))}
