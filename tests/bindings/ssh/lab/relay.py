"""A long way to a server: relay.py FOLDER HOST PORT SECONDS.

Every byte arrives that many seconds late, in both directions. Writes its port to FOLDER/port, and a line for each
connection to FOLDER/connections.
"""

import asyncio
import os
import sys
import time

folder, host, port, delay = sys.argv[1], sys.argv[2], int(sys.argv[3]), float(sys.argv[4])


async def take(reader, in_flight):
    try:
        while data := await reader.read(1 << 20):
            in_flight.put_nowait((time.monotonic() + delay, data))
    finally:
        in_flight.put_nowait(None)


async def deliver(in_flight, writer):
    while piece := await in_flight.get():
        await asyncio.sleep(piece[0] - time.monotonic())
        writer.write(piece[1])
    writer.close()


async def serve(from_client, to_client):
    with open(folder + "/connections", "a") as file:
        file.write("connected\n")
    from_server, to_server = await asyncio.open_connection(host, port)
    up, down = asyncio.Queue(), asyncio.Queue()
    ways = take(from_client, up), deliver(up, to_server), take(from_server, down), deliver(down, to_client)
    await asyncio.gather(*ways, return_exceptions=True)


async def main():
    server = await asyncio.start_server(serve, "127.0.0.1", 0)
    with open(folder + "/port.new", "w") as file:
        file.write(str(server.sockets[0].getsockname()[1]))
    os.rename(folder + "/port.new", folder + "/port")
    await server.serve_forever()


asyncio.run(main())
