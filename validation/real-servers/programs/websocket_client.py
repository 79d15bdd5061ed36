"""Keeps one idle connection, and ends with it."""

import asyncio

from common import SETTINGS, accept_stalls, numbers
from websockets.asyncio.client import connect


async def main() -> None:
    async with connect(SETTINGS["uri"], **numbers("ping_interval", "ping_timeout")) as connection:
        await connection.wait_closed()


accept_stalls()
asyncio.run(main())
