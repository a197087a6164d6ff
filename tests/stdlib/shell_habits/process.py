"""Runs opshost, with or without a terminal."""
import contextlib
import ctypes
import fcntl
import os
import re
import select
import subprocess
import termios
from pathlib import Path

from printed import prompt_in

PR_SET_CHILD_SUBREAPER = 36
SILENCE_SECONDS = 60


def run(command, folder, kill_at=None, answer=None):
    """Returns the exit code and the output. With `answer(offers, text)`, the process gets a terminal."""
    environment = {"PATH": f"{Path(__file__).resolve().parent}:{os.environ['PATH']}", "HOME": folder, "TMPDIR": folder,
                   "OPSHOST_STATE": folder / "state", "TERM": "dumb", "NO_COLOR": "1"}
    if kill_at:
        environment["OPSHOST_KILL_AT"] = str(kill_at)
    # A command can outlive a killed opshost. The log is only complete after such orphans have ended.
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    ours, theirs = os.openpty() if answer else os.pipe()
    with subprocess.Popen(command, cwd=folder, env=environment, stdin=theirs if answer else subprocess.DEVNULL,
                          stdout=theirs, stderr=theirs, start_new_session=True,
                          preexec_fn=(lambda: fcntl.ioctl(0, termios.TIOCSCTTY, 0)) if answer else None) as process:
        os.close(theirs)
        try:
            output = converse(ours, answer)
            process.wait(SILENCE_SECONDS)
        finally:
            process.kill()
            os.close(ours)
    with contextlib.suppress(ChildProcessError):
        while True:
            os.wait()
    return process.returncode, output


def converse(descriptor, answer):
    received, output, answered = b"", "", 0
    while select.select([descriptor], [], [], SILENCE_SECONDS)[0]:
        try:
            chunk = os.read(descriptor, 65536)
        except OSError:  # a terminal reports its end as EIO
            chunk = b""
        if not chunk:
            return output
        received += chunk
        output = re.sub(r"\x1b\[[0-9;?]*[A-Za-z]|\r", "", received.decode(errors="replace"))
        if answer and (offers := prompt_in(output[answered:])):
            os.write(descriptor, f"{answer(offers, output[answered:])}\n".encode())
            answered = len(output)
    raise TimeoutError(output)
