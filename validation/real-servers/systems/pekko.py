"""The remote death watch of Pekko, a fork of Akka. Eight actor systems watch an actor on another host."""

from collections import defaultdict

from lab.hosts import Host
from lab.packages import Packages, java
from lab.trials import Experiment, Fault, Trial, Verdicts, until, wait_between

PACKAGES = Packages("Pekko", "echo 1.4.0", maven={"pekko": "org.apache.pekko:pekko-remote_2.13:1.4.0"})
PORT, WATCHERS = 2552, 8
# After this time, the first estimate of phi no longer matters.
LEARNING_S = 21


async def measure(experiment: Experiment) -> None:
    watch = java("pekko", 400, "Watch")
    subject, observer = Host(), Host()

    async def prepare(fault: Fault) -> Trial:
        """A verdict is final, so each trial needs new processes."""
        started: set[str] = set()
        dead: dict[str, Verdicts] = defaultdict(Verdicts)

        def on_line(line: str) -> None:
            match line.split():
                case ["OPEN" | "WATCHING", name]:
                    started.add(name)
                case ["DEAD", name]:
                    dead[name].note()

        subject.kill()
        observer.kill()
        subject.start(f"{watch} {subject.address} {PORT}", on_line)
        await until(lambda: started)
        observer.start(f"{watch} {observer.address} {PORT} {subject.address} {WATCHERS}", on_line)
        await until(lambda: len(started) > WATCHERS)
        subject.promote()
        observer.promote()

        await wait_between(LEARNING_S, LEARNING_S + 1)
        samples = [{"dead_s": dead[name]} for name in started - {"subject"}]
        return Trial([observer if fault.target == "observer" else subject], samples)

    await experiment.repeat(prepare, aftermath=8)


PRESETS = {"akka-remote": measure}
