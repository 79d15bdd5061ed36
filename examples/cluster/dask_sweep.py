"""A sweep on a Dask cluster: dask_sweep.py SCENARIO SHARDS PARTS RESULTS [SCHEDULER]

Without the address of a scheduler, the script starts two workers on this machine. If a worker dies, another worker continues
its shard.
"""

import subprocess
import sys

from dask.distributed import Client


def run_shard(number: int, shards: int, scenario: str, parts: str) -> None:
    options = ["--shard", f"{number}/{shards}", "--out", parts, "--threads", "1", "--resume", "--quiet"]
    subprocess.run(["hbsim", "sweep", scenario, *options], check=True)


def main(scenario: str, shards: str, parts: str, results: str, scheduler: str | None = None) -> None:
    cluster = {"address": scheduler} if scheduler else {"n_workers": 2, "threads_per_worker": 1}
    with Client(**cluster) as client:
        numbers = range(1, int(shards) + 1)
        tasks = client.map(run_shard, numbers, shards=int(shards), scenario=scenario, parts=parts, retries=3)
        client.gather(tasks)
    subprocess.run(["hbsim", "merge", parts, "--out", results], check=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
