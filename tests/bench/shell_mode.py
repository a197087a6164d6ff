"""shell_mode.py OPSHOST, in the lab's group ssh: a shell line of the prompt that follows a busy log."""
import os
import re
import statistics
import sys
import tempfile
import time
from pathlib import Path

from typed_prompt import Prompt

ENV = os.environ
LINES, FOLLOWED_SECONDS = 5, 30
ADDRESS = (ENV["LAB_SSH_ADDRESS_PREFIX"] + "1", int(ENV["LAB_SSH_PORT"]))
LOGIN = f"user={ENV['LAB_SSH_KEY_USER']} key={ENV['LAB_SSH_KEY']}"
# A hundred lines every 10 ms.
WRITER = (":sh near perl -e '$| = 1; while (1) { print map { q(x) x 90 . $n++ . $/ } 1 .. 100; "
          "select $x, $x, $x, 0.0099 }'")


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
    while b"bench> " not in tail:
        tail = tail[-100:] + os.read(prompt.terminal, 65536)
    return time.monotonic() - began


def row(title, measured, target, unit, beside=""):
    is_missed = measured > target
    print(f"{title:52} {measured:9.1f} {unit:3} {target:8.1f} {unit:3} {measured / target:7.2f} x   {beside}"
          f"load {os.getloadavg()[0]:.1f}" + ("  MISSED" if is_missed else ""))
    return measured > 1.3 * target


def report():
    prompt = Prompt([sys.argv[1], "repl"])
    print(f"\n{'shell line':52} {'measured':>13} {'target':>12} {'of target':>9}   beside")
    missed = []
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
    with tempfile.TemporaryDirectory() as work:
        ENV.update(HOME=work, OPSHOST_STATE=work + "/state", OPSHOST_INVENTORY=work + "/bench.ini", PAGER="")
        Path(ENV["OPSHOST_INVENTORY"]).write_text(
            f"near address={ADDRESS[0]} port={ADDRESS[1]} {LOGIN} known_hosts={ENV['LAB_SSH_KNOWN_HOSTS']}\n")
        return int(report())


if __name__ == "__main__":
    sys.exit(main())
