"""The network of an incident: an OpenSSH control master for each machine, without a server, a port or root.

opshost uses its transport "openssh", and finds bin/ssh. It then speaks the channel protocol of RFC 4254 in plain text
on the master's socket (PROTOCOL.mux of OpenSSH, proxy mode). Each command line runs in a real shell, so commands are
tracked, queried and killed as on a real host.
"""

import asyncio
import os
import socket
import struct
from asyncio.subprocess import PIPE

MUX_HELLO, MUX_VERSION, MUX_PROXY_REPLY = 1, 4, 0x8000000F
GLOBAL_REQUEST, REQUEST_FAILURE = 80, 82
OPEN, OPENED, DATA, EXTENDED_DATA, EOF, CLOSE, REQUEST, SUCCESS, FAILURE = 90, 91, 94, 95, 96, 97, 98, 99, 100
WINDOW, LARGEST_PACKET = 1 << 30, 32768


def numbers(*values):
    return struct.pack(f">{len(values)}I", *values)


def string(data):
    return numbers(len(data)) + data


def take_string(data):
    end = 4 + int.from_bytes(data[:4], "big")
    return data[4:end], data[end:]


class Connection:
    def __init__(self, machine, reader, writer):
        self.machine, self.reader, self.writer = machine, reader, writer
        self.inputs = {}  # open channel -> queue of its stdin; b"" ends it

    def send(self, kind, payload=b""):
        if not self.machine.is_silent and not self.writer.is_closing():
            self.writer.write(string(bytes([0, kind]) + payload))

    def send_on(self, channel, kind, payload=b""):
        if channel in self.inputs:
            self.send(kind, numbers(channel) + payload)

    def close_channel(self, channel):
        self.send_on(channel, CLOSE)
        if channel in self.inputs:
            self.inputs.pop(channel).put_nowait(b"")

    async def receive(self):
        return await self.reader.readexactly(int.from_bytes(await self.reader.readexactly(4), "big"))

    async def serve(self):
        try:
            await self.receive()
            self.writer.write(string(numbers(MUX_HELLO, MUX_VERSION)))
            await self.receive()
            self.writer.write(string(numbers(MUX_PROXY_REPLY, 0)))
            while not self.writer.is_closing():
                packet = await self.receive()
                self.take(packet[1], packet[2:])
        except (asyncio.IncompleteReadError, ConnectionError):
            pass  # opshost has ended, or the link was cut.
        self.writer.close()
        for channel in list(self.inputs):
            self.close_channel(channel)

    def take(self, kind, payload):
        if self.machine.is_silent:
            # opshost opens a channel to kill a command after its timeout. An error now saves the wait for that channel.
            if kind == OPEN:
                self.machine.take_link_down()
        elif kind == GLOBAL_REQUEST:
            if take_string(payload)[1][0]:
                self.send(REQUEST_FAILURE)
        elif kind == OPEN:
            channel = int.from_bytes(take_string(payload)[1][:4], "big")
            self.inputs[channel] = asyncio.Queue()
            self.send_on(channel, OPENED, numbers(channel, WINDOW, LARGEST_PACKET))
        elif (channel := int.from_bytes(payload[:4], "big")) in self.inputs:
            self.take_on(channel, kind, payload[4:])

    def take_on(self, channel, kind, payload):
        if kind == DATA and (data := take_string(payload)[0]):
            self.inputs[channel].put_nowait(data)
        elif kind == EOF:
            self.inputs[channel].put_nowait(b"")
        elif kind == CLOSE:
            self.close_channel(channel)
        elif kind == REQUEST:
            name, rest = take_string(payload)
            if rest[0]:
                self.send_on(channel, SUCCESS if name == b"exec" else FAILURE)
            if name == b"exec":
                line = take_string(rest[1:])[0].decode()
                self.machine.sessions.append(asyncio.create_task(self.execute(channel, line, self.inputs[channel])))

    async def pass_output(self, stream, channel, kind, prefix):
        while data := await stream.read(LARGEST_PACKET // 2):
            self.send_on(channel, kind, prefix + string(data))

    async def execute(self, channel, line, stdin):
        """Runs a command line to its end, also if the connection is lost meanwhile."""
        machine = self.machine
        if not await machine.on_line(machine, line):
            return
        ours, theirs = socket.socketpair()
        with theirs:
            process = await asyncio.create_subprocess_exec(
                "/bin/sh", "-c", line, stdin=PIPE, stdout=PIPE, stderr=PIPE, env=machine.environment,
                cwd=machine.environment["HOME"], start_new_session=True, pass_fds=[9],
                preexec_fn=lambda: os.dup2(theirs.fileno(), 9))
        reader, writer = await asyncio.open_unix_connection(sock=ours)
        feeding = asyncio.create_task(feed(stdin, process.stdin))
        await asyncio.gather(machine.on_program(machine, reader, writer, asyncio.current_task()),
                             self.pass_output(process.stdout, channel, DATA, b""),
                             self.pass_output(process.stderr, channel, EXTENDED_DATA, numbers(1)))
        code = await process.wait()
        feeding.cancel()
        process.stdin.close()
        writer.close()
        self.send_on(channel, REQUEST, string(b"exit-status") + b"\0" + numbers(code if code >= 0 else 128 - code))
        self.send_on(channel, EOF)
        self.close_channel(channel)


async def feed(queue, stdin):
    while data := await queue.get():
        stdin.write(data)
    stdin.close()


class Machine:
    """`on_line(machine, line)` decides whether a command line arrives. `on_program(machine, reader, writer, session)`
    serves descriptor 9 of its processes."""

    def __init__(self, name, folder, environment, on_line, on_program):
        self.name, self.environment, self.on_line, self.on_program = name, environment, on_line, on_program
        self.path = f"{folder}/links/{name}"
        self.server, self.is_silent, self.connections, self.sessions = None, False, [], []

    async def accept(self, reader, writer):
        self.connections.append(Connection(self, reader, writer))
        await self.connections[-1].serve()

    async def bring_link_up(self):
        self.is_silent = False
        self.server = self.server or await asyncio.start_unix_server(self.accept, self.path)

    def cut_connections(self):
        for connection in self.connections:
            connection.writer.close()

    def take_link_down(self):
        if self.server:
            os.unlink(self.path)
            self.server.close()
            self.server = None
        self.cut_connections()
