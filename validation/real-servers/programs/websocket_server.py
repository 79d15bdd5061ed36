"""Reports when a connection opens, and when the library gives it up."""

import asyncio

from common import numbers, report
from websockets.asyncio.server import ServerConnection, serve
from websockets.protocol import State

POLL_S = 0.01
names: dict[ServerConnection, str] = {}


async def handle(connection: ServerConnection) -> None:
    names[connection] = connection.request.path.lstrip("/")
    report(names[connection], True)
    await connection.wait_closed()


async def main() -> None:
    async with serve(handle, "0.0.0.0", 80, **numbers("ping_interval", "ping_timeout")):
        # A handler would only learn of it after `close_timeout`.
        while True:
            await asyncio.sleep(POLL_S)
            for connection in [connection for connection in names if connection.state is not State.OPEN]:
                report(names.pop(connection), False)


asyncio.run(main())
