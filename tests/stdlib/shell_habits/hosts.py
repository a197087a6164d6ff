"""Hosts are directories. The program `act` changes them, and appends to their common log."""
from typing import NamedTuple


class Entry(NamedTuple):
    host: str
    receipt: str
    verb: str  # in capitals if the entry is not a change
    text: str


def read_log(folder):
    return [Entry(*line.split(" ", 3)) for line in (folder / "log").read_text().splitlines()]


class Host:
    def __init__(self, folder, name):
        self.name, self.path = name, folder / name
        (self.path / "spool").mkdir(parents=True)
        for file, text in {"config": "old", "current": f"{name}-1", "spool/a": "", "spool/b": "",
                           "spool/c": ""}.items():
            (self.path / file).write_text(text)

    def entries(self, *verbs):
        return [entry for entry in read_log(self.path.parent)
                if entry.host == self.name and (not verbs or entry.verb in verbs)]

    def lines(self, *verbs):
        return [f"{entry.verb} {entry.text}".strip() for entry in self.entries(*verbs)]

    def last(self, *verbs):
        return (self.lines(*verbs) or [""])[-1]

    def note(self, verb, text=""):
        with open(self.path.parent / "log", "a") as log:
            log.write(f"{self.name} - {verb} {text}\n")
