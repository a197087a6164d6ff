"""faulty_link.py OPSHOST TEAM: stands in for ssh to the machine with the copies, until the fault in $FAULT.

The fault comes with the given sync of records: when they are sent, when the receiver has synced them, or when the run
has been told so. The receiver ends then, as it does after 20 s of silence. The link ends when TEAM/back exists.
The fault `cancel` only sends SIGTERM. Without `sync`, it is the first one with the `text`.
"""
import json
import os
import signal
import subprocess
import sys
import threading
import time

FAULT, TEAM, RUN = json.loads(os.environ["FAULT"]), sys.argv[2], os.getppid()
receiver = subprocess.Popen([sys.argv[1], "journal-copy", "team"], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
is_due, has_answered = threading.Event(), threading.Event()


def forward_answers():
    while answer := receiver.stdout.read1():
        if is_due.is_set() and b"synced" in answer:
            has_answered.set()
            return
        os.write(1, answer)


def fail():
    if FAULT["kind"] in ("kill", "freeze"):
        os.kill(RUN, signal.SIGKILL if FAULT["kind"] == "kill" else signal.SIGSTOP)
    if FAULT["moment"] == "told" and FAULT["kind"] != "kill":
        os.write(1, b"opshost-copy synced\n")
    receiver.stdin.close()
    receiver.wait()
    open(f"{TEAM}/faulted", "w").close()
    while not os.path.exists(f"{TEAM}/back") and os.getppid() == RUN:
        time.sleep(0.01)


def forward_requests():
    syncs = 0
    while line := sys.stdin.buffer.readline():
        word, size = line.split()[:2]
        request = line + sys.stdin.buffer.read(int(size))
        syncs += word == b"records" and int(size) > 0
        if "sync" not in FAULT and word == b"records" and FAULT["text"].encode() in request:
            FAULT["sync"] = syncs
        if syncs == FAULT.get("sync") and FAULT["kind"] == "cancel":
            FAULT["sync"] = None
            open(f"{TEAM}/faulted", "w").close()
            os.kill(RUN, signal.SIGTERM)
        if syncs == FAULT.get("sync"):
            is_due.set()
            if FAULT["moment"] == "sent":
                return fail()
        receiver.stdin.write(request)
        receiver.stdin.flush()
        if is_due.is_set():
            has_answered.wait()
            return fail()
    receiver.stdin.close()
    receiver.wait()


threading.Thread(target=forward_answers, daemon=True).start()
forward_requests()
os._exit(255)
