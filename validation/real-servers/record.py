#!/usr/bin/env python3
"""Installs a real system, injects faults, and records when it declares nodes dead. Needs Debian and root."""

import argparse
import asyncio
import importlib
import logging
import os
import re
import signal
import sys
from pathlib import Path
from types import ModuleType

from lab import hosts, packages
from lab.packages import SCRATCH
from lab.trials import PATIENCE_S, Recorder, experiments_of, together

HERE = Path(__file__).resolve().parent


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, epilog="Debian starts the services that it installs.")
    parser.add_argument("system", choices=sorted(path.stem for path in HERE.glob("systems/[a-z]*.py")))
    parser.add_argument("--minutes", type=float, default=15, help="no trial starts after this time (default: 15)")
    parser.add_argument("--only", default="", help="a pattern for preset, setting and fault, such as 'tuned outage'")
    parser.add_argument(
        "--out", type=Path, default=HERE / "samples", help="where samples are added (default: the stored ones)"
    )
    return parser.parse_args()


async def record(system: ModuleType, recorder: Recorder, only: str) -> None:
    experiments = [one for preset in system.PRESETS for one in experiments_of(preset, re.compile(only), recorder)]
    if not experiments:
        sys.exit(f"error: no experiment matches '{only}'; see experiments.toml")
    stalls = asyncio.create_task(recorder.watch_stalls())
    async with asyncio.timeout_at(recorder.end + PATIENCE_S):
        await together(system.PRESETS[experiment.preset](experiment) for experiment in experiments)
    stalls.cancel()


def main() -> None:
    arguments = parse_arguments()
    if os.geteuid() != 0:
        sys.exit("error: network namespaces need root; run this with sudo")
    system = importlib.import_module(f"systems.{arguments.system}")
    if os.getpid() != 1:
        packages.install(system.PACKAGES, SCRATCH / arguments.system)
        hosts.restart_in_namespaces()
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda number, _: os._exit(128 + number))

    log = SCRATCH / f"{arguments.system}.log"
    log.parent.mkdir(parents=True, exist_ok=True)
    logging.basicConfig(filename=log, filemode="w", format="%(created).3f %(message).600s", level=logging.INFO)
    recorder = Recorder(arguments.out.resolve(), packages.version(system.PACKAGES), 60 * arguments.minutes)
    print(f"Measuring {recorder.version}. Keep the machine idle. The servers write to {log}.")
    hosts.create_network()
    hosts.keep_script_punctual()
    try:
        asyncio.new_event_loop().run_until_complete(record(system, recorder, arguments.only))
    except TimeoutError:
        recorder.failures += 1
    print(f"Added {recorder.count} samples to {recorder.folder}.")
    if recorder.failures:
        print(f"error: {recorder.failures} clusters did not react in time; see {log}", file=sys.stderr)
    os._exit(1 if recorder.failures else 0)  # The kernel ends all servers.


if __name__ == "__main__":
    main()
