"""A proxy that adds a round-trip time on the way to the lab's database hosts, and counts what a switchover sends.

It is transparent, because opshost recognises servers by their addresses. Connections from DIRECT bypass it, and so
does the replication between the servers.
"""
import contextlib
import multiprocessing
import socket
import subprocess
import threading
import time

DIRECT, MYSQL_PORT = "10.93.0.2", 3306


class Counts:
    """From read_only = ON to read_only = OFF. Statements that are under way at the same time are one round trip."""

    def __init__(self):
        self.statements, self.round_trips = multiprocessing.RawValue("q"), multiprocessing.RawValue("q")
        self.is_outage, self.waiting, self.lock = False, set(), threading.Lock()

    def request(self, client, data):
        with self.lock:
            if self.is_outage:
                self.statements.value += 1
                self.round_trips.value += not self.waiting
            self.waiting.add(client)
            if b"read_only = ON" in data and not self.is_outage:
                self.statements.value = self.round_trips.value = 0
                self.is_outage, self.waiting = True, {client}
            elif b"read_only = OFF" in data:
                self.is_outage = False

    def reply(self, client):
        with self.lock:
            self.waiting.discard(client)


def forward(source, target, before_sending):
    with contextlib.suppress(OSError):
        while data := source.recv(65536):
            before_sending(data)
            target.sendall(data)
        target.shutdown(socket.SHUT_WR)


def relay(client, address, seconds, counts):
    def delay(data):
        counts.request(client, data)
        time.sleep(seconds)

    with client, socket.create_connection((address, MYSQL_PORT), source_address=(DIRECT, 0)) as server:
        for one in (client, server):
            one.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        replies = threading.Thread(target=forward, args=(server, client, lambda _: counts.reply(client)))
        replies.start()
        forward(client, server, delay)
        replies.join()


def accept(listener, *arguments):
    while True:
        threading.Thread(target=relay, args=(listener.accept()[0], *arguments)).start()


def serve(listeners, seconds, counts):
    for address, listener in listeners.items():
        threading.Thread(target=accept, args=(listener, address, seconds, counts)).start()


@contextlib.contextmanager
def added(addresses, seconds):
    """Yields the Counts of the latest outage."""
    counts, listeners = Counts(), {address: socket.create_server(("127.0.0.1", 0)) for address in addresses}
    proxy = multiprocessing.Process(target=serve, args=(listeners, seconds, counts), daemon=True)
    proxy.start()
    with contextlib.ExitStack() as undo:
        undo.callback(proxy.kill)
        for address, listener in listeners.items():
            rule = ["OUTPUT", "-t", "nat", "-p", "tcp", "-d", address, "--dport", str(MYSQL_PORT), "!", "-s", DIRECT,
                    "-j", "REDIRECT", "--to-ports", str(listener.getsockname()[1])]
            subprocess.run(["iptables", "-A", *rule], check=True)
            undo.callback(subprocess.run, ["iptables", "-D", *rule], check=True)
        yield counts
