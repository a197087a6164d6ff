"""compare.py OPSHOST: five tasks on 20 hosts of the lab's group ssh, beside Ansible; and the round trips of a ready step.

Ansible has pipelining, persistent connections, one fork for each host, and gathers no facts. Both log in during the first
run. The second run finds the files unchanged, and Ansible still has its connections.
With --copy: the same tasks with and without a copy of the journal.
"""
import asyncio
import json
import os
import pathlib
import shutil
import statistics
import subprocess
import sys
import tempfile
import threading
import time

HERE = pathlib.Path(__file__).resolve().parent
ADDRESSES = [os.environ["LAB_SSH_ADDRESS_PREFIX"] + str(number) for number in range(1, 21)]
PORT = int(os.environ["LAB_SSH_PORT"])
TOLERANCE = 1.3
COPY_TARGET = 1.3
# How many times faster than Ansible opshost has to stay.
RECORDED = {"no delay": {"first run": 9.8, "second run": 14.4}, "100 ms": {"first run": 6.4, "second run": 9.1}}


def start_proxy(port, round_trip):
    """Listens on all ADDRESSES, and delays each direction by half of round_trip."""
    loop, sessions = asyncio.new_event_loop(), []

    async def forward(reader, writer):
        try:
            while data := await reader.read(1 << 16):
                loop.call_later(round_trip / 2, writer.write, data)
        except ConnectionError:
            pass  # the peer has ended
        loop.call_later(round_trip / 2, writer.close)

    async def serve(reader, writer):
        sessions.append(asyncio.current_task())
        far_reader, far_writer = await asyncio.open_connection(writer.get_extra_info("sockname")[0], PORT)
        await asyncio.gather(forward(reader, far_writer), forward(far_reader, writer))

    loop.run_until_complete(asyncio.start_server(serve, ADDRESSES, port))
    threading.Thread(target=loop.run_forever, daemon=True).start()
    return port


def configure(work, port):
    keys = pathlib.Path(os.environ["LAB_SSH_KNOWN_HOSTS"]).read_text()
    (work / "known_hosts").write_text(keys.replace(f":{PORT}", f":{port}"))
    (work / "hosts.ini").write_text("".join(
        f"web{number} ansible_host={address} ansible_port={port} ansible_user={os.environ['LAB_SSH_KEY_USER']} "
        f"ansible_ssh_private_key_file={os.environ['LAB_SSH_KEY']} ansible_python_interpreter=/usr/bin/python3 "
        f"ansible_ssh_common_args='-o UserKnownHostsFile={work}/known_hosts'\n"
        for number, address in enumerate(ADDRESSES, 1)))
    os.environ.update(OPSHOST_STATE=f"{work}/state", ANSIBLE_HOME=f"{work}/ansible", ANSIBLE_PIPELINING="1",
                      ANSIBLE_SSH_CONTROL_PATH_DIR=f"{work}/control", LC_ALL="C.UTF-8", ANSIBLE_TIMEOUT="60",
                      ANSIBLE_SSH_ARGS="-o ControlMaster=auto -o ControlPersist=120s")


def give_up(problem):
    print(problem, file=sys.stderr)
    sys.exit(2)


def timed(*command):
    began = time.monotonic()
    result = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    if result.returncode != 0:
        give_up(f"{command[0]} failed:\n{result.stdout}{result.stderr}")
    return time.monotonic() - began, result.stdout


def opshost(work, procedure, root, *options):
    return timed(sys.argv[1], "run", "--inventory", work / "hosts.ini", HERE / procedure, "--root", root, *options)


def new_root():
    root = pathlib.Path(tempfile.mkdtemp(dir=os.environ["LAB_SSH_DISK"]))
    root.chmod(0o777)
    return root


def median_times(work):
    """Of the first run, the second run, and a run with only the login and the command."""
    rounds = [[opshost(work, procedure, root)[0] for procedure in ("tasks.lua", "tasks.lua", "login.lua")]
              for root in [new_root() for _ in range(7)]]
    return [statistics.median(times) for times in zip(*rounds)]


def files_of(root):
    return {path.relative_to(root): (path.lstat().st_mode, path.read_bytes()) for path in root.glob("*/*")}


def report(name, value, target, unit, beside):
    missed = value > target * TOLERANCE
    print(f"{name:52} {value:10.2f} {unit:1} {target:10.2f} {unit:1} {value / target:8.2f} x   {beside}"
          + ("  MISSED" if missed else ""), flush=True)
    return missed


def syncs_of_last_run(work):
    return json.loads(max(work.glob("state/runs/*/journal.jsonl")).read_text().splitlines()[-1])["syncs"]


def measure_copy(work):
    """The copy is on one of the hosts, behind the same proxy. The runs take turns, so that both meet the same load."""
    configure(work, start_proxy(22903, 0.02))
    # The logins have a /tmp of their own, and the lab's disk is too small for the executable.
    place = pathlib.Path(tempfile.mkdtemp(dir=pathlib.Path(os.environ["LAB_SSH_DISK"]).parent))
    place.chmod(0o777)
    shutil.copy(sys.argv[1], place / "program")
    (place / "opshost").write_text(f'#!/bin/sh\nOPSHOST_STATE={place}/state exec {place}/program "$@"\n')
    (place / "opshost").chmod(0o755)
    rounds = [[(opshost(work, "tasks.lua", new_root(), "--journal-copy", target)[0], syncs_of_last_run(work))
               for target in ("none", f"web1:{place}/opshost")] for _ in range(7)]
    (plain, plain_syncs), (copied, syncs) = [map(statistics.median, zip(*runs)) for runs in zip(*rounds)]
    yield report("five tasks on 20 hosts, 20 ms, with a journal copy", copied, plain * COPY_TARGET, "s",
                 f"without {plain:.2f} s ({copied / plain:.2f} x); syncs {syncs} and {plain_syncs}; "
                 f"load {os.getloadavg()[0]:.1f}")


def measure(work):
    """Yields for each measurement whether it misses its target."""
    for label, port in ("no delay", PORT), ("100 ms", start_proxy(22901, 0.1)):
        configure(work, port)
        our_root, their_root = new_root(), new_root()
        for run in "first run", "second run":
            ours, _ = opshost(work, "tasks.lua", our_root)
            theirs, _ = timed("ansible-playbook", "-f", "20", "-i", work / "hosts.ini", "-e", f"root={their_root}",
                              HERE / "tasks.yml")
            if files_of(our_root) != files_of(their_root) or len(files_of(our_root)) != 3 * len(ADDRESSES):
                give_up(f"the files in {our_root} and {their_root} differ")
            yield report(f"five tasks on 20 hosts, {label}, {run}", ours, theirs / RECORDED[label][run], "s",
                         f"Ansible {theirs:.1f} s (1/{theirs / ours:.1f}); load {os.getloadavg()[0]:.1f}")
        first, second, least = median_times(work)
        print(f"{'only the login and the command, ' + label:52} {least:10.2f} s   five tasks: first run "
              f"{first / least:.2f} x, second run {second / least:.2f} x", flush=True)
    seconds = []
    for port in PORT, start_proxy(22902, 0.4):
        configure(work, port)
        seconds.append(map(float, opshost(work, "one_file.lua", new_root())[1].split()))
    for kind, target, near, far in zip(("changed", "unchanged"), (2.5, 1.2), *seconds):
        yield report(f"round trips of a ready step on a file, {kind}", (far - near) / 0.4, target, "",
                     f"{near * 1000:.0f} ms without delay")


HEADING = "with a journal copy" if "--copy" in sys.argv else "beside Ansible"
print(f"\n{HEADING:52} {'measured':>12} {'target':>12} {'of target':>10}   beside")
with tempfile.TemporaryDirectory() as folder:
    sys.exit(any(list((measure_copy if "--copy" in sys.argv else measure)(pathlib.Path(folder)))))
