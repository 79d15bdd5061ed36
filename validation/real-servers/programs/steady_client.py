"""Sends requests at a steady rate, without waiting for earlier ones. Prints a line for each that fails."""

import asyncio
import itertools
import sys

from common import SETTINGS


async def request() -> None:
    reader, writer = await asyncio.open_connection(SETTINGS["host"], 80)
    writer.write(b"GET / HTTP/1.0\r\n\r\n")
    if b" 200 " not in await reader.readline():
        sys.stdout.write("failed\n")
    writer.close()


async def main() -> None:
    loop = asyncio.get_running_loop()
    async with asyncio.TaskGroup() as requests:
        for due in itertools.count(loop.time(), 1 / float(SETTINGS["rate"])):
            await asyncio.sleep(due - loop.time())
            requests.create_task(request())


asyncio.run(main())
