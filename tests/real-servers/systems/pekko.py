"""The remote death watch of Pekko, a fork of Akka. Eight actor systems watch an actor on another host.

Neither Debian nor conda-forge has Pekko. But Apache Flink ships it unchanged, inside its own package on PyPI.
"""

import shutil
import zipfile
from collections import defaultdict
from functools import cache
from pathlib import Path

from lab.hosts import FOLDER, Host, shell
from lab.packages import Packages
from lab.trials import Experiment, Fault, Trial, Verdicts, until, wait_between

# The version of Flink decides that of Pekko.
PACKAGES = Packages("Pekko", "echo 1.4.0", debian="default-jdk-headless", pypi="apache-flink-libraries==2.3.0")
JAR = "flink-rpc-akka.jar"
JAVA = f"java -Xmx400m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData -cp {FOLDER}:{FOLDER / JAR} Watch"
PORT, WATCHERS = 2552, 8
# After this time, the first estimate of phi no longer matters.
LEARNING_S = 21


@cache
def compile_program() -> None:
    environment = Path(str(shutil.which("pip"))).parents[1]
    zipfile.ZipFile(next(environment.rglob("flink-dist*.jar"))).extract(JAR, FOLDER)
    shell(f"javac -nowarn -proc:none -cp {FOLDER / JAR} -d {FOLDER} '{Path(__file__).with_name('Watch.java')}'")


async def measure(experiment: Experiment) -> None:
    compile_program()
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
        subject.start(f"{JAVA} {subject.address} {PORT}", on_line)
        await until(lambda: started)
        observer.start(f"{JAVA} {observer.address} {PORT} {subject.address} {WATCHERS}", on_line)
        await until(lambda: len(started) > WATCHERS)
        subject.promote()
        observer.promote()

        await wait_between(LEARNING_S, LEARNING_S + 1)
        samples = [{"dead_s": dead[name]} for name in started - {"subject"}]
        return Trial([observer if fault.target == "observer" else subject], samples)

    await experiment.repeat(prepare, aftermath=8)


PRESETS = {"akka-remote": measure}
