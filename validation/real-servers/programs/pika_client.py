"""Keeps one idle connection, and ends with it."""

import random
import time

import pika
from common import SETTINGS, accept_stalls

accept_stalls()
timeout = int(SETTINGS["heartbeat"])
connection = pika.BlockingConnection(pika.ConnectionParameters(SETTINGS["host"], heartbeat=timeout))
# A first task delays a heartbeat. Otherwise the heartbeats of a new connection are in step with the checks of the broker.
time.sleep(random.uniform(timeout / 2, timeout))
while True:
    connection.process_data_events(time_limit=None)
