"""Writing clients, and the log of the writes that a server has acknowledged to them."""
import itertools
import threading
import time
from typing import NamedTuple

from .trial import Violation


class Write(NamedTuple):
    number: int
    server: str
    #: Times of time.monotonic(). The write took effect between them.
    began: float
    ended: float


class Ledger:
    def __init__(self):
        self.acknowledged = []
        self.numbers = itertools.count(1)
        self._changed = threading.Condition()

    def add(self, write):
        with self._changed:
            self.acknowledged.append(write)
            self._changed.notify_all()

    def await_write(self, seconds=60):
        """Returns a write that began after this call."""
        now = time.monotonic()
        with self._changed:
            if not self._changed.wait_for(lambda: self.acknowledged and self.acknowledged[-1].began > now, seconds):
                raise Violation(f"no server acknowledged a write within {seconds} s")
            return self.acknowledged[-1]

    def missing(self, present):
        """The acknowledged writes whose numbers are not among `present`."""
        present = set(present)
        return [write for write in self.acknowledged if write.number not in present]

    def longest_gap(self):
        """The longest time between two acknowledgements, in seconds."""
        times = sorted(write.ended for write in self.acknowledged)
        return max((later - earlier for earlier, later in zip(times, times[1:])), default=0)


class Writer:
    """A client that writes in a thread of its own while its `with` block runs.

    write(number) returns the name of the server that acknowledged the write. It raises one of `errors` if the write was refused
    or its result is unknown. It has to return within some seconds.
    """

    def __init__(self, ledger, write, errors, pause=0.01):
        self._ledger, self._write, self._errors, self._pause = ledger, write, errors, pause
        self._stop, self._failure = threading.Event(), None
        self._thread = threading.Thread(target=self._run, daemon=True)

    def _run(self):
        while not self._stop.wait(self._pause):
            number, began = next(self._ledger.numbers), time.monotonic()
            try:
                self._ledger.add(Write(number, self._write(number), began, time.monotonic()))
            except self._errors:
                continue
            except Exception as failure:
                self._failure = failure
                return

    def __enter__(self):
        self._thread.start()
        return self

    def __exit__(self, *_):
        self._stop.set()
        self._thread.join()
        if self._failure:
            raise self._failure
