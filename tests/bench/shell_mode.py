"""shell_mode.py OPSHOST, in the lab's group ssh: the prompt's shell mode beside an interactive ssh.

Round trips are counted through a relay that delays each direction. A line takes from Enter to the next prompt.
"""
import os
import queue
import re
import socket
import statistics
import sys
import tempfile
import threading
import time
from pathlib import Path

from typed_prompt import Prompt

ENV = os.environ
ROUND_TRIP, LINES, FOLLOWED_SECONDS = 0.4, 5, 30
ADDRESS = (ENV["LAB_SSH_ADDRESS_PREFIX"] + "1", int(ENV["LAB_SSH_PORT"]))
LOGIN = f"user={ENV['LAB_SSH_KEY_USER']} key={ENV['LAB_SSH_KEY']}"
# A hundred lines every 10 ms.
WRITER = "perl -e '$| = 1; while (1) { print map { q(x) x 90 . $n++ . $/ } 1 .. 100; select $x, $x, $x, 0.0099 }'"


def copy_late(source, target):
    waiting = queue.Queue()

    def deliver():
        while (item := waiting.get())[1]:
            time.sleep(max(0, item[0] - time.monotonic()))
            target.sendall(item[1])

    threading.Thread(target=deliver, daemon=True).start()
    while data := source.recv(65536):
        waiting.put((time.monotonic() + ROUND_TRIP / 2, data))


def relay(server):
    while True:
        ends = (server.accept()[0], socket.create_connection(ADDRESS))
        for source, target in (ends, ends[::-1]):
            source.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            threading.Thread(target=copy_late, args=(source, target), daemon=True).start()


def round_trips(prompt):
    def once():
        began = time.monotonic()
        prompt.press("echo $((6 * 7))\r", until=r"42\n.*> $")
        return (time.monotonic() - began) / ROUND_TRIP
    return statistics.median(once() for _ in range(LINES))


def memory(prompt):
    return int(re.search(r"VmRSS:\s*(\d+)", Path(f"/proc/{prompt.pid}/status").read_text())[1]) / 1024


def follow(prompt, seconds):
    """Reads the terminal for that long. Returns the lines a second."""
    count, began = 0, time.monotonic()
    while time.monotonic() - began < seconds:
        count += os.read(prompt.terminal, 65536).count(b"\n")
    return count / seconds


def interrupt(prompt):
    began, tail = time.monotonic(), b""
    prompt.send("\x03")
    while b"sh:near> " not in tail:
        tail = tail[-100:] + os.read(prompt.terminal, 65536)
    return time.monotonic() - began


def row(title, measured, target, unit, beside=""):
    is_missed = measured > target
    print(f"{title:52} {measured:9.1f} {unit:3} {target:8.1f} {unit:3} {measured / target:7.2f} x   {beside}"
          f"load {os.getloadavg()[0]:.1f}" + ("  MISSED" if is_missed else ""))
    return measured > 1.3 * target


def report(port):
    ssh = Prompt(["ssh", "-qtF", "none", "-i", ENV["LAB_SSH_KEY"], "-oStrictHostKeyChecking=no", "-p", str(port),
                  "-oUserKnownHostsFile=/dev/null", ENV["LAB_SSH_KEY_USER"] + "@127.0.0.1", "echo; PS1='> ' sh"])
    of_ssh = round_trips(ssh)
    ssh.close()
    prompt = Prompt([sys.argv[1], "repl"])
    prompt.enter(":sh far")
    prompt.enter("cd /tmp")
    print(f"\n{'shell mode':52} {'measured':>13} {'target':>12} {'of target':>9}   beside")
    missed = [row("a line, in round trips", round_trips(prompt), of_ssh + 1.2, "", f"ssh {of_ssh:.1f}; ")]
    prompt.enter("export NAME=value")
    row("the same with a variable", round_trips(prompt), of_ssh + 1.2, "")
    prompt.enter(":sh near")
    prompt.send(WRITER + "\r")
    follow(prompt, FOLLOWED_SECONDS / 3)
    before, rate = memory(prompt), follow(prompt, FOLLOWED_SECONDS)
    missed.append(row("following a log: memory", memory(prompt), before * 1.1, "MiB",
                      f"{before:.1f} MiB {FOLLOWED_SECONDS} s earlier, {rate:.0f} lines/s; "))
    times = [interrupt(prompt)]
    for _ in range(LINES - 1):
        prompt.send(WRITER + "\r")
        follow(prompt, 1)
        times.append(interrupt(prompt))
    missed.append(row("Ctrl-C in that log, to the prompt", statistics.median(times) * 1000, 200, "ms"))
    prompt.close()
    return any(missed)


def main():
    with tempfile.TemporaryDirectory() as work, socket.create_server(("127.0.0.1", 0)) as server:
        threading.Thread(target=relay, args=(server,), daemon=True).start()
        port = server.getsockname()[1]
        ENV.update(HOME=work, OPSHOST_STATE=work + "/state", OPSHOST_INVENTORY=work + "/bench.ini", PAGER="")
        Path(ENV["OPSHOST_INVENTORY"]).write_text(
            f"near address={ADDRESS[0]} port={ADDRESS[1]} {LOGIN} known_hosts={ENV['LAB_SSH_KNOWN_HOSTS']}\n"
            f"far address=127.0.0.1 port={port} {LOGIN} known_hosts={work}/known ssh_host_key=accept-new\n")
        return int(report(port))


if __name__ == "__main__":
    sys.exit(main())
