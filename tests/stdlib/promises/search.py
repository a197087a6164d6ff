"""Tests generated procedures against the promises of oracle.py and dangers.py, with and without a terminal.

    search.py OPSHOST [--verbose] [--brief] [--begin-with RELEASE] [SEED | FIRST-LAST]...

The default seeds are 1-500. --verbose prints the script and the log of each seed, which otherwise only a failure does.
--brief prints only what is broken. With --begin-with, that older executable starts each run, and OPSHOST continues it.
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
from incident import WITHOUT_ANSWERS, Incident
from generate import STATES
from oracle import PROMISES, History
from plans import document, plan_matches

RULES = PROMISES | dangers.PROMISES | {"plan": [plan_matches]}
# A run that an older release has begun keeps its other rules.
RULES_OF_OLDER_RUNS = {name: RULES[name] for name in ("promise 1", "block", "end", "plan", *dangers.PROMISES)}
LEAST_SHARE = 0.9
# A share of fewer stops says too little.
FEWEST_STOPS = 20
BACK, STOPPED = "rolled back", "stopped for another reason"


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


def is_first_confirmation(stop, earlier):
    last_question = stop.text.rpartition("needs an answer: ")[2].partition("\n")[0]
    return stop.code == 3 and " approved on " in last_question and not any(
        last_question in other.text for other in earlier)


def measure_stops(incident):
    """Yields the kind of each stop by a fault, and whether the first printed command has ended the stop."""
    processes = incident.processes
    for index, (stop, following) in enumerate(zip(processes, processes[1:])):
        if following.is_automatic or following.skipped_hosts:
            continue
        if not stop.was_hit or stop.has_finished or following.was_hit or following.mode == "cleanup":
            continue
        if WITHOUT_ANSWERS in following.moves or any(event.answer == "stop" for event in following.questions):
            continue
        has_moved = any("the operator" not in move for move in following.moves)
        kind = "kills" if stop.code < 0 else "stops, and the site has changed" if has_moved else "stops"
        yield kind, following.has_finished or is_first_confirmation(following, processes[:index + 1])


def measure_release(incident, state):
    """Yields how a failed release has ended. A procedure can rule out an automatic rollback in three ways."""
    if state == "done":
        return
    last = incident.processes[-1]
    held = [block for block in incident.procedure.of_kind("block")
            if any(block.subject in flags for flags in last.flags_after.values())]
    is_back = not any(flag in STATES for flags in last.flags_after.values() for flag in flags)
    if is_back and (state == "rolled_back" or not any(event.has_effect for event in incident.processes[0].changes)):
        yield BACK
    elif "passed the point of no return" in last.text:
        yield "after a point of no return"
    elif last.code == 3 and any(event.node and event.node.is_barrier for event in incident.processes[0].changes):
        yield "after an irreversible step"
    elif any(not block.traits & {"verify", "verify-later", "leaves"} for block in held):
        yield "in a block without verify"
    else:
        yield STOPPED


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


def reaches_share(count, total, failure):
    is_reached = total < FEWEST_STOPS or count >= LEAST_SHARE * total
    if not is_reached:
        print(f"FAILED: less than {LEAST_SHARE:.0%} of the {failure}")
    return is_reached


def search(options, programs, memory):
    # An older release can be tested, too.
    manual = subprocess.run([f"{programs}/bin/opshost-run", "help", "ops.ensure"], capture_output=True).stdout
    failures, stops, ended, releases = (collections.Counter() for _ in range(4))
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
            for kind, has_ended in () if incident.procedure.breaks_rule_3 else measure_stops(incident):
                stops[kind] += 1
                ended[kind] += has_ended
        for ending in measure_release(incidents["as a release"], state):
            releases[ending] += 1
            if ending == STOPPED:
                print(f"seed {seed}: the automatic rollback has not brought the service back", flush=True)
        failures.update([*rules, *["seeds"] * bool(rules)])
    print(f"{len(seeds_of(options))} seeds, {failures.pop('seeds', 0)} failed",
          *(f"{rule}: {count}" for rule, count in sorted(failures.items())), sep="; ")
    for kind in sorted(stops):
        print(f"{kind}: {ended[kind]} of {stops[kind]} have ended with the first printed command")
    print(f"{releases.total()} failed releases", *(f"{kind}: {count}" for kind, count in releases.most_common()),
          sep="; ")
    shares = [reaches_share(ended["stops"], stops["stops"], "stops have ended with the first printed command"),
              reaches_share(releases[BACK], releases[BACK] + releases[STOPPED], "automatic rollbacks have ended")]
    return not failures and all(shares)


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
