"""A middle hop on loopback that is slow or restarts: relay.py FOLDER SERVER. relay.lua describes its use.

SERVER is HOST:PORT or the path of a Unix socket. Writes "<port for clients> <port for control>" to FOLDER/ports. The
control port takes a GET whose query has the new faults, and answers with the counters as JSON.
"""

import asyncio
import json
import os
import socket
import struct
import sys
import time
from urllib.parse import parse_qsl, urlparse

folder, server = sys.argv[1], sys.argv[2]
faults = {}
passed = {"up": 0, "down": 0}
counters = {"connections": 0, "restarts": 0}
connections = set()


def restart():
    counters["restarts"] += 1
    for connection in list(connections):
        connection.cancel()


def is_due(fault, way):
    if fault not in faults or way != faults.get("way", "down") or passed[way] < float(faults[fault]):
        return False
    del faults[fault]
    return True


async def take(source, in_flight, way):
    loop = asyncio.get_running_loop()
    while data := await loop.sock_recv(source, 1 << 20 if "delay" in faults else 1 << 14):
        await in_flight.put((time.monotonic() + float(faults.get("delay", 0)), data))
        if "delay" not in faults:
            await in_flight.join()
        passed[way] += len(data)
        if is_due("restart_after", way):
            restart()
        if is_due("stall_after", way):
            await asyncio.sleep(float(faults["stall"]))
        await asyncio.sleep(len(data) / float(faults.get("rate", "inf")))


async def deliver(in_flight, sink):
    loop = asyncio.get_running_loop()
    while piece := await in_flight.get():
        await asyncio.sleep(piece[0] - time.monotonic())
        await loop.sock_sendall(sink, piece[1])
        in_flight.task_done()
    sink.shutdown(socket.SHUT_WR)


async def carry(source, sink, way):
    in_flight = asyncio.Queue()

    async def take_all():
        try:
            await take(source, in_flight, way)
        except OSError:
            pass  # What has arrived before a reset is still delivered.
        in_flight.put_nowait(None)

    taking = asyncio.create_task(take_all())
    try:
        await deliver(in_flight, sink)
    except OSError:
        pass  # The other direction may still have bytes for its receiver.
    finally:
        taking.cancel()
        await asyncio.wait([taking])


async def serve(client):
    host, _, port = server.rpartition(":")
    upstream = socket.socket(socket.AF_INET if host else socket.AF_UNIX)
    with client, upstream:
        upstream.setblocking(False)
        for end in (client, upstream) if host else (client,):
            end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if "delay" not in faults:
            # Otherwise the kernel would take megabytes, and the server would not notice the slow link.
            upstream.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 16)
        try:
            await asyncio.get_running_loop().sock_connect(upstream, (host, int(port)) if host else server)
            await asyncio.gather(carry(client, upstream, "up"), carry(upstream, client, "down"), return_exceptions=True)
        except OSError:
            pass  # The client sees that the server is down.
        finally:
            if faults.get("reset") == "true":
                client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))


async def control(reader, writer):
    url = urlparse((await reader.readuntil(b"\r\n\r\n")).split()[1].decode())
    if url.path == "/set":
        faults.clear()
        faults.update(parse_qsl(url.query))
        passed.update(up=0, down=0)
    if url.path == "/restart":
        restart()
        await asyncio.gather(*connections, return_exceptions=True)
    body = json.dumps(counters).encode()
    writer.write(b"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))
    writer.close()


async def main():
    controls = await asyncio.start_server(control, "127.0.0.1", 0)
    listener = socket.create_server(("127.0.0.1", 0))
    listener.setblocking(False)
    with open(folder + "/ports.new", "w") as file:
        file.write(f"{listener.getsockname()[1]} {controls.sockets[0].getsockname()[1]}")
    os.rename(folder + "/ports.new", folder + "/ports")
    while True:
        client, _ = await asyncio.get_running_loop().sock_accept(listener)
        counters["connections"] += 1
        connection = asyncio.create_task(serve(client))
        connections.add(connection)
        connection.add_done_callback(connections.discard)


asyncio.run(main())
