"""Renews its key, again and again."""

import time

import redis
from common import SETTINGS, accept_stalls

accept_stalls()
store = redis.Redis(SETTINGS["host"], socket_timeout=None, socket_keepalive=False)
while True:
    store.set(SETTINGS["name"], "alive", ex=int(SETTINGS["ttl"]))
    time.sleep(int(SETTINGS["renew_every"]))
