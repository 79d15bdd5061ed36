"""Scans the keys, and reports which are new and which are gone."""

import time

import redis
from common import SETTINGS, report

store = redis.Redis(SETTINGS["host"], decode_responses=True)
known: set[str] = set()
while True:
    found = set(store.scan_iter(count=1000))
    for name in found ^ known:
        report(name, name in found)
    known = found
    time.sleep(int(SETTINGS["scan_every"]))
