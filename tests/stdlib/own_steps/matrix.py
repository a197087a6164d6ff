"""Tests every fault at every command of the procedures, with every action of the operator.

    matrix.py OPSHOST [--part N/M] [--list] [--verbose] [PATTERN...]

An incident is named PROCEDURE/PHASE/HOST/COMMAND/FAULT/ACTION, and a PATTERN is a name with shell wildcards.
FAULT+EVENT has an event of files.py while the run is stopped, and the procedure then has steps on paths too.
--verbose prints the log of each incident, which otherwise only a failure does.
"""

import argparse
import asyncio
import collections
import fnmatch
import os
import sys
import tempfile
import time

import hosts
from faults import ACTIONS, FAULTS
from files import MEANWHILE
from incident import Incident, Point, play, transcript
from procedures import CHANGES, HOSTS, PROCEDURES


def hits(fault, procedure, point):
    change = CHANGES.get(point.command)
    if fault.hits == "nothing":
        return False
    if not change:
        return fault.hits == "all"
    if fault.hits == "slowest":
        return (point.host, point.command) == (HOSTS[0], procedure.slowest)
    return not change.is_task and not (fault.hits == "hosts" and change.opposite)


def all_faults():
    """One list of incidents for each fault at each point."""
    for name, procedure in PROCEDURES.items():
        points = [Point(phase, host, command) for phase in ("run", "rollback")
                  for host, commands in getattr(procedure, phase) for command in commands]
        for point in points:
            for fault in FAULTS:
                if hits(FAULTS[fault], procedure, point):
                    yield [Incident(name, point, fault, action) for action in ACTIONS]
        last = Point("run", HOSTS[-1], [command for _, commands in procedure.run for command in commands
                                        if command in CHANGES and not CHANGES[command].leaves][-1])
        for point, fault in [*((Point("run", host, "shop reload"), "fails") for host in HOSTS), (last, "fails"),
                             (last, "kill"), (Point("done", "all", "none"), "none")]:
            actions = ("rollback", "rollback-restore") + (("resume",) if point.phase == "run" else ())
            yield [Incident(name, point, fault, action, event) for event in MEANWHILE for action in actions]


def select(options):
    number, parts = map(int, options.part.split("/"))
    incidents = {str(incident): incident for group in list(all_faults())[number - 1::parts] for incident in group}
    chosen = set()
    for pattern in options.patterns or ["*"]:
        chosen.update(fnmatch.filter(incidents, pattern) or sys.exit(f"{pattern} matches none of the names of --list"))
    return [incident for name, incident in incidents.items() if name in chosen]


async def play_all(folder, incidents, options):
    offers, failures, began = {}, collections.Counter(), time.monotonic()
    for incident in incidents:
        action = ACTIONS[incident.action]
        if action.answer not in offers.get(incident._replace(action=action.like), {action.answer}):
            continue
        violation, log, offers[incident] = await play(folder, incident)
        if violation:
            failures[violation.rule] += 1
            print(f"FAILED {incident}\n  {violation}\n{transcript(log)}\n"
                  f"  To reproduce: python3 -B {hosts.HERE}/matrix.py {options.opshost} {incident}", flush=True)
        else:
            print(f"ok {incident}" + (f"\n{transcript(log)}" if options.verbose else ""), flush=True)
    print(f"{len(offers)} incidents, {sum(failures.values())} failed, {time.monotonic() - began:.0f} s",
          *(f"{rule}: {count}" for rule, count in failures.most_common()), sep="; ")
    return not failures


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("opshost", type=os.path.abspath)
    parser.add_argument("patterns", nargs="*")
    parser.add_argument("--part", default="1/1")
    parser.add_argument("--list", action="store_true")
    parser.add_argument("--verbose", action="store_true")
    options = parser.parse_intermixed_args()
    incidents = select(options)
    if options.list:
        return print(*incidents, sep="\n")
    # Occupies descriptor 9, which network.py replaces in each session.
    os.dup2(os.open(os.devnull, os.O_RDONLY), 9)
    # The path of a socket has to be short. Journals in memory need no time to sync, and survive a killed process.
    memory = "/dev/shm" if os.access("/dev/shm", os.W_OK) else None
    with tempfile.TemporaryDirectory(dir="/tmp") as folder, tempfile.TemporaryDirectory(dir=memory) as data:
        hosts.prepare(folder, data, options.opshost)
        sys.exit(0 if asyncio.run(play_all(folder, incidents, options)) else 1)


main()
