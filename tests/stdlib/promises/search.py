"""Tests generated procedures against the promises of oracle.py and dangers.py, with and without a terminal.

    search.py OPSHOST [--verbose] [--brief] [--begin-with RELEASE] [SEED | FIRST-LAST]...

The default seeds are 1-500. --verbose prints the script and the log of each seed, which otherwise only a failure does.
--brief prints only what is broken. With --begin-with, opshost 0.7.0 or later starts each run, and OPSHOST continues it.
The procedures have `api = 2` for that release.
"""

import argparse
import collections
import difflib
import os
import re
import shlex
import subprocess
import sys
import tempfile

import dangers
import process
from incident import Incident
from measures import Tally
from oracle import PROMISES, History
from plans import document, plan_matches

RULES = PROMISES | dangers.PROMISES | {"plan": [plan_matches]}
# The release that begins a run may lack the other promises.
RULES_OF_OLDER_RUNS = {name: RULES[name] for name in ("promise 1", "block", "end", "plan", *dangers.PROMISES)}


def judge(incident, is_older_run):
    """Rule -> (number of the process, text) of the rule's first violation."""
    broken = {}
    for index, run in enumerate(incident.processes):
        history = History(incident, index)
        for rule, functions in (RULES_OF_OLDER_RUNS if is_older_run else RULES).items():
            if is_older_run and run.words[0] == "run" and rule in dangers.PROMISES:
                continue
            for text in (text for function in functions for text in function(history)):
                broken.setdefault(rule, (index + 1, text))
    return broken


def transcript(incident):
    lines = [incident.scripts[0]]
    if len(incident.scripts) > 1:
        first, last = (script.splitlines() for script in (incident.scripts[0], incident.scripts[-1]))
        lines += ["The edits:", *(line for line in difflib.ndiff(first, last) if line[0] in "+-")]
    for number, run in enumerate(incident.processes, 1):
        lines += [f"    {move}" for move in run.moves]
        remarks = ["at a terminal"] * run.at_terminal + [f"fault: {run.fault[0]}" for _ in range(run.was_hit)]
        remarks += ["its automatic rollback"] * run.is_automatic
        remarks += [f"its plan: exit code {run.plan.code}"] if run.plan else []
        lines.append(f"{number}. $ opshost {shlex.join(run.words)}  # {'; '.join(remarks)}")
        for change in document(run.plan).get("changes", []) if run.plan else ():
            lines.append(f"    planned: {change.get('step')}: {change.get('says')}")
        lines += [f"    {event}" for event in run.events if event.verb != "reached"]
        output = process.LOG_LINE.sub("", run.text).splitlines()[-40:]
        lines += [f"    | {re.sub('   +', '  ', line)}" for line in output]
        lines.append(f"    exit code {run.code}; {run.flags_after}")
    for count, retry in incident.retries:
        lines += [f"After {count}: $ opshost {shlex.join(retry.words)}", *(f"    {event}" for event in retry.changes),
                  f"    exit code {retry.code}"]
    return "\n".join(lines)


def seeds_of(options):
    ranges = [[int(number) for number in word.split("-")] for word in options.seeds or ["1-500"]]
    return [seed for bounds in ranges for seed in range(bounds[0], bounds[-1] + 1)]


def play(seed, programs, memory, has_ready_blocks):
    """The incident without and with a terminal, a release of the same procedure, and the state of that release."""
    with tempfile.TemporaryDirectory(dir=memory) as folder:
        unattended, attended, release = (
            Incident(seed, programs, tempfile.mkdtemp(dir=folder), has_ready_blocks, at_terminal)
            for at_terminal in (False, True, False))
        unattended.twin = attended.play()
        return {"unattended": unattended.play(), "at a terminal": attended, "as a release": release}, release.release()


def search(options, programs, memory):
    # An older release can be tested, too.
    manual = subprocess.run([f"{programs}/bin/opshost-run", "help", "ops.ensure"], capture_output=True).stdout
    failures, tally = collections.Counter(), Tally()
    for seed in seeds_of(options):
        incidents, state = play(seed, programs, memory, b"Ensure:stopped" in manual)
        rules = set()
        for where, incident in incidents.items():
            broken = judge(incident, bool(options.begin_with))
            rules |= set(broken)
            for rule, (number, text) in broken.items():
                print(f"FAILED seed {seed} {where}, {rule}, process {number}: {text}", flush=True)
            if options.verbose or broken and not options.brief:
                print(transcript(incident))
                print(f"To reproduce: python3 -B {process.HERE}/search.py {options.opshost} {seed}", flush=True)
        tally.add(seed, incidents.values(), incidents["as a release"], state)
        failures.update([*rules, *["seeds"] * bool(rules)])
    print(f"{len(seeds_of(options))} seeds, {failures.pop('seeds', 0)} failed",
          *(f"{rule}: {count}" for rule, count in sorted(failures.items())), sep="; ")
    return tally.report() and not failures


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("opshost", type=os.path.abspath)
    parser.add_argument("seeds", nargs="*")
    parser.add_argument("--verbose", action="store_true")
    parser.add_argument("--brief", action="store_true")
    parser.add_argument("--begin-with", type=os.path.abspath)
    options = parser.parse_intermixed_args()
    # Journals in memory need no time to sync, and survive a killed process.
    memory = "/dev/shm" if os.access("/dev/shm", os.W_OK) else None
    with tempfile.TemporaryDirectory() as programs:
        process.prepare(programs, options.opshost, options.begin_with or options.opshost)
        sys.exit(0 if search(options, programs, memory) else 1)


if __name__ == "__main__":
    main()
