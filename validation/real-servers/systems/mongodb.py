"""A MongoDB replica set of three members, without writes."""

import json
import random
import re
from functools import partial

from lab.hosts import Host
from lab.packages import Packages
from lab.trials import Experiment, Fault, Trial, Verdicts, until, wait_between

PACKAGES = Packages("MongoDB", "mongod --version", conda_forge="mongodb=8.0.23 pymongo")
MONGOD = (
    "mongod --replSet rs --bind_ip_all --dbpath . --nounixsocket --oplogSize 50 --quiet --wiredTigerCacheSizeGB 0.25 "
    "--wiredTigerEngineConfigString log=(prealloc=false,file_max=10MB) "
    "--setParameter diagnosticDataCollectionEnabled=false"
)
INITIATE = """
import json, sys, pymongo
config = json.loads(sys.argv[1])
for member in config["members"]:
    admin = pymongo.MongoClient(member["host"], directConnection=True, serverSelectionTimeoutMS=120000).admin
    admin.command("ping")
admin.command("replSetInitiate", config)"""


class ReplicaSet:
    def __init__(self, lines: list[str]) -> None:
        self.states = {Host(): "" for _ in range(3)}
        self.gives_up, self.elected = Verdicts(), Verdicts()
        settings = re.findall(r"cfg\.settings\.(\w+) = (\d+)", "\n".join(lines))
        config = {
            "_id": "rs",
            "members": [{"_id": number, "host": host.address} for number, host in enumerate(self.states)],
            "settings": {name: int(value) for name, value in settings},
        }
        Host().start(f"python -c '{INITIATE}' '{json.dumps(config)}'")

    def on_line(self, host: Host, line: str) -> None:
        if "Starting an election, since" in line:
            self.gives_up.note()
        elif "Election succeeded, assuming" in line:
            self.elected.note()
        elif "Replica set state transition" in line:
            self.states[host] = json.loads(line)["attr"]["newState"]

    def is_healthy(self) -> bool:
        return sorted(self.states.values()) == ["PRIMARY", "SECONDARY", "SECONDARY"]

    async def prepare(self, fault: Fault) -> Trial:
        for host in self.states:
            if not host.is_running():
                self.states[host] = ""
                host.start(MONGOD, partial(self.on_line, host))
        await until(self.is_healthy)
        await wait_between(12, 22)  # Stalled requests time out, and the members choose whom to replicate.
        await until(self.is_healthy)
        state = "SECONDARY" if fault.target == "observer" else "PRIMARY"
        host = random.choice([host for host in self.states if self.states[host] == state])
        return Trial([host], [{"dead_s": self.elected, "first_s": self.gives_up}])


async def measure(experiment: Experiment) -> None:
    await experiment.in_parallel(lambda: experiment.repeat(ReplicaSet(experiment.lines).prepare, aftermath=6))


PRESETS = {"mongodb": measure}
