"""opshost's prompt at a pseudo-terminal, for tests and benchmarks that press keys and read what follows."""
import fcntl
import os
import pty
import re
import select
import struct
import termios
import time

PATIENCE = 60
WAITS = r"(\n[\w :@,./!~\[\]-]*> |\[y/N\] |q: stop -- )$"


class Prompt:
    def __init__(self, argv, rows=60, columns=130, until=WAITS):
        self.pid, self.terminal = pty.fork()
        if self.pid == 0:
            fcntl.ioctl(0, termios.TIOCSWINSZ, struct.pack("4H", rows, columns, 0, 0))
            os.execvpe(argv[0], argv, dict(os.environ, TERM="xterm"))
        self.press("", until)

    def send(self, keys):
        os.write(self.terminal, keys.encode())

    def press(self, keys, until=WAITS):
        """Returns the output up to a pattern, without escape sequences."""
        self.send(keys)
        raw, text, deadline = b"", "", time.monotonic() + PATIENCE
        while not re.search(until, text):
            if not select.select([self.terminal], [], [], max(0, deadline - time.monotonic()))[0]:
                raise TimeoutError(f"after {keys!r} the terminal shows {text!r}")
            raw += os.read(self.terminal, 65536)
            text = re.sub(r"\x1b\[[0-9;?]*[A-Za-z]|\r", "", raw.decode(errors="replace"))
        return text

    def enter(self, line):
        """Returns what follows the line, up to the next prompt or question."""
        return self.press(line + "\r").partition("\n")[2]

    def erase(self):
        self.send("\x7f")
        os.read(self.terminal, 65536)

    def type(self, text):
        self.press(text + "~", "~")
        self.erase()

    def tab(self):
        """Returns the output of Tab, and the seconds until the next key was shown."""
        began = time.monotonic()
        text = self.press("\t~", "~")
        seconds = time.monotonic() - began
        self.erase()
        return text, seconds

    def complete(self, typed, expected, tabs=100):
        """Presses Tab until the text appears, or else `tabs` times. Returns the last output, and the time of each."""
        self.type(typed)
        text, times = "", []
        while expected not in text and len(times) < tabs:
            text, seconds = self.tab()
            times.append(seconds)
        self.press("\x15\r")
        return text, times

    def close(self):
        os.close(self.terminal)
        os.waitpid(self.pid, 0)
