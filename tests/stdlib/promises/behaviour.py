"""Saves what opshost does and prints in generated incidents, to prove that a refactoring changes none of it.

    behaviour.py OPSHOST FOLDER [SEED | FIRST-LAST]...

It writes FOLDER/SEED.txt, with the sent changes, the exit codes and the printed text, without times, ids and paths.
Compare the folders of two executables with `diff -r`. The default seeds are 1-500.
"""

import argparse
import os
import re
import shlex
import tempfile

import process
from incident import Incident
from search import seeds_of

READERS = (["show", "last"], ["show", "last", "--json"], ["report", "last"], ["runs"])
VARYING = [(re.compile(pattern), name) for pattern, name in (
    (r"\d{8}-\d{6}-[0-9a-z]+", "RUN"),
    (r"/(?:dev/shm|tmp)/tmp\w+(?:/tmp\w+)?", "FOLDER"),
    (r"(?:\d{4}-\d\d-\d\d[T ])?\d\d:\d\d(?::\d\d)?(?:\.\d+)?Z?", "TIME"),
    (r"\b\d+(?:\.\d+)? ?(?:us|ms|s)\b", "DURATION"),
    (r'("(?:seconds|pid|started|duration|stamp|key|nonce|inputs|procedure)":)(?:[\d.e-]+|"[\da-f.]+")', r"\1N"),
    (r'("value":)\d{4,}[\d.]*', r"\1N"),
    (r"\b(process |pid |proc/)\d+", r"\1N"),
    (r"\b[0-9a-f]{8,}\b", "HEX"),
    (r"  +", "  "),
    (r'\},\{"', '},\n{"'),
    # A kill can come before or after the record of a command's process.
    (r'.*"key":"tracked".*\n|"n":\d+,', ""))]


class LoggedIncident(Incident):
    """Logs each process. Without a terminal, it also logs what the commands that read a run print after it."""

    def __init__(self, log, *arguments):
        super().__init__(*arguments)
        run = self.runner.run

        def logged_run(child, is_retry=False):
            run(child, is_retry)
            for part in filter(None, (child, child.rollback)):
                log.extend((f"$ opshost {shlex.join(part.words)}", *(f"  {event}" for event in part.events), part.text,
                            f"exit code {part.code}"))
            if child.words[0] in ("run", "resume", "cleanup") and not self.at_terminal:
                self.look(*READERS[len(self.processes) % len(READERS)])
            return child

        self.runner.run = logged_run


def behaviour(seed, programs):
    log = []
    with tempfile.TemporaryDirectory(dir="/dev/shm") as folder:
        attended, unattended, release = (LoggedIncident(log, seed, programs, tempfile.mkdtemp(dir=folder), True, is_so)
                                         for is_so in (True, False, False))
        unattended.twin = attended.play()
        unattended.play()
        release.release()
    text = "\n".join(log)
    for pattern, name in VARYING:
        text = pattern.sub(name, text)
    return text + "\n"


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("opshost", type=os.path.abspath)
    parser.add_argument("folder")
    parser.add_argument("seeds", nargs="*")
    options = parser.parse_args()
    os.makedirs(options.folder, exist_ok=True)
    with tempfile.TemporaryDirectory() as programs:
        process.prepare(programs, options.opshost, options.opshost)
        for seed in seeds_of(options):
            with open(f"{options.folder}/{seed}.txt", "w") as file:
                file.write(behaviour(seed, programs))


if __name__ == "__main__":
    main()
