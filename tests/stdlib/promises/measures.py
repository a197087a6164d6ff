"""Measures how much work a failure leaves to the operator. A stop that a promise demands gets a class of its own."""

import collections

from generate import CONDITIONS, STATES
from incident import WITHOUT_ANSWERS
from oracle import open_questions

LEAST_SHARE = 0.9
# A share of fewer cases says too little. Each part of the long test has about this many stops.
FEWEST_CASES = 20
ENDED, STOPPED = "ended", "stopped for another reason"
STOPS, RELEASES = "stops", "failed releases"


def is_first_confirmation(stop, earlier):
    last_question = stop.text.rpartition("needs an answer: ")[2].partition("\n")[0]
    return stop.code == 3 and " approved on " in last_question and not any(
        last_question in other.text for other in earlier)


def ending_of_stop(procedure, process, earlier):
    """How the first printed command has ended. The hosts must have the danger that its report names."""
    if process.has_finished or is_first_confirmation(process, earlier):
        return ENDED
    question = process.report.partition("\n")[0]
    flags = {flag for of_host in process.flags_after.values() for flag in of_host}
    moves = [move for other in (*earlier, process) for move in other.moves]
    if any(check.name in question and CONDITIONS[check.subject] in flags
           for check in procedure.of_kind("check", "guard")):
        return "at a false check"
    if "about to overwrite" in question and any("edits notes" in move for move in moves):
        return "at a file that somebody has edited"
    return STOPPED


def of_stops(incident):
    """Yields the kind of each stop by a fault, and how the first printed command has ended."""
    processes = incident.processes
    for index, (stop, following) in enumerate(zip(processes, processes[1:])):
        if following.is_automatic or following.skipped_hosts:
            continue
        if not stop.was_hit or stop.has_finished or following.was_hit or following.mode == "cleanup":
            continue
        if WITHOUT_ANSWERS in following.moves or any(event.answer == "stop" for event in following.questions):
            continue
        has_moved = any("the operator" not in move for move in following.moves)
        kind = "kills" if stop.code < 0 else "stops, and the site has just changed" if has_moved else STOPS
        yield kind, ending_of_stop(incident.procedure, following, processes[:index + 1])


def ending_of_release(incident, state):
    """A procedure can rule out an automatic rollback in three ways. The report must name one that the hosts confirm."""
    first, last = incident.processes[0], incident.processes[-1]
    flags = {flag for of_host in last.flags_after.values() for flag in of_host}
    if not flags & set(STATES) and (state == "rolled_back" or not any(event.has_effect for event in first.changes)):
        return ENDED
    nodes = [event.node for event in first.events if event.node]
    if "passed the point of no return" in last.text and any(node.kind == "point" for node in nodes):
        return "after a point of no return"
    asked = "\n".join(open_questions(last)) if last.code == 3 else ""
    if any(node.is_barrier and f"{node.name} (irreversible)" in asked for node in nodes):
        return "after an irreversible step"
    for block in incident.procedure.of_kind("block"):
        is_unverified = block.subject in flags and not block.traits & {"verify", "verify-later", "leaves"}
        if is_unverified and f"{block.name} (unverified)" in asked:
            return "in a block without verify"
    return STOPPED


class Tally:
    def __init__(self):
        self.endings = collections.defaultdict(collections.Counter)

    def add(self, seed, incidents, release, state):
        found = [one for incident in incidents if not incident.procedure.breaks_rule_3 for one in of_stops(incident)]
        if state != "done":
            found.append((RELEASES, ending_of_release(release, state)))
        for kind, ending in found:
            self.endings[kind][ending] += 1
            if kind in (STOPS, RELEASES) and ending == STOPPED:
                print(f"seed {seed}: one of the {kind} has needed a further command", flush=True)

    def report(self):
        """Prints each share with and without the stops that a promise demands. False: a gated share is too low."""
        is_reached = True
        for kind, endings in sorted(self.endings.items()):
            ended, avoidable = endings[ENDED], endings[ENDED] + endings[STOPPED]
            how = "by the automatic rollback" if kind == RELEASES else "with the first printed command"
            print(f"{kind}: {ended} of {endings.total()} have ended {how}",
                  f"{ended} of {avoidable} without those that a promise stops",
                  *(f"{ending}: {count}" for ending, count in endings.most_common() if ending != ENDED), sep="; ")
            if kind in (STOPS, RELEASES) and avoidable >= FEWEST_CASES and ended < LEAST_SHARE * avoidable:
                print(f"FAILED: less than {LEAST_SHARE:.0%} of those {kind} have ended {how}")
                is_reached = False
        return is_reached
