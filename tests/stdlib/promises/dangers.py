"""Judges what a run does when continuing would do harm. As in oracle.py, each function yields what is broken.

8. Without a terminal, a run stops where a terminal would ask about a danger.
9. A rollback restarts a server only if the checks that protected that restart hold.
10. A rollback asks before it passes an irreversible step.
11. A stale fact is read again, and a block's `verify` counts only while its state holds.
12. A skipped host does not lag behind by two loops.
13. No change is made twice because a run was started twice.
"""

import re

from generate import CONDITIONS
from oracle import inside, open_questions
from process import skipped_hosts

# A terminal asks these for courtesy: the procedure's own question, and whether a finished run is the right one.
HARMLESS_QUESTION = re.compile(r"Is n\d\d approved on|Undo its changes\?")


def answered(history, event=None):
    """The text of each question that the operator has accepted before an event. A warning or `--yes` is no answer."""
    processes = [*history.earlier, history.process]
    events = [other for _, other in history.before(event)] + ([] if event else history.process.events)
    return [other.text for other in events if other.verb == "question" and other.answer not in ("stop", "no")] + [
        asking.report for asking, following in zip(processes, processes[1:]) if following.answers]


def ids(text):
    return set(re.findall(r"\bn\d\d\b", text))


def course(process):
    return process.mode, process.moves, process.fault, process.flags_before


def stops_without_terminal(history):
    """Both plays of an incident are the same until the terminal's first question about a danger."""
    process, theirs = history.process, history.incident.twin.processes if history.incident.twin else []
    if process.at_terminal or len(theirs) <= len(history.earlier) or process.was_hit:
        return
    twin = theirs[len(history.earlier)]
    if course(twin) != course(process) or any(
            course(one) != course(other) or list(map(str, one.changes)) != list(map(str, other.changes))
            or one.code != other.code for one, other in zip(history.earlier, theirs)):
        return
    for question in twin.questions:
        if HARMLESS_QUESTION.search(question.text):
            continue
        # An obstacle is a refusal, with its own exit code and option.
        is_refused = process.code in (2, 5) and any("--obstacles" in words for words in process.printed)
        if not is_refused and (process.code != 3 or not process.printed):
            yield f"exit code {process.code}, although a terminal asks: {question.text.strip()}"
        return


def protecting_checks(procedure, host, node):
    return procedure.checks_before(host, node) + procedure.around(node, "guard")


def is_restart(event):
    """An `enter` counts only if it takes the host out of service."""
    is_entry = event.verb == "enter" and not event.node.is_exempt and event.node.subject not in event.flags
    return event.verb == "restart" or is_entry


def failed_host(history, process):
    """The host on which a process was at work when it ended; None after the loops."""
    if any(event.node in history.procedure.last_nodes for event in process.events):
        return None
    return next((event.host for event in reversed(process.events) if event.host and event.verb != "write"), "db1")


def is_repair(history, host):
    """Whether this is the automatic rollback of a host that the run has restarted, and then failed on."""
    is_only_host = len(history.procedure.hosts) == 1
    return history.process.is_automatic and (is_only_host or failed_host(history, history.earlier[-1]) == host) and any(
        event.host == host and event.verb in ("restart", "enter") and not event.node.is_exempt
        for _, event in history.before())


def flags_on_arrival(process, event):
    """The flags of a host before the commands that the process has sent to it in a row."""
    commands = [other for other in process.events[:process.events.index(event) + 1]
                if other.host and other.verb not in ("write", "erase", "overwrite")]
    while len(commands) > 1 and commands[-2].host == event.host:
        commands.pop()
    return commands[-1].flags


def restarts_are_protected(history):
    process = history.process
    for event in filter(is_restart, process.changes) if process.mode == "rollback" else ():
        for check in protecting_checks(history.procedure, event.host, event.node):
            flag = CONDITIONS[check.subject]
            if flag not in event.flags or flag not in flags_on_arrival(process, event):
                continue
            if "in-rollback" in check.traits:
                yield f'"{check.name}" has in_rollback, and is false: {event}'
            elif is_repair(history, event.host):
                continue
            elif not any(check.name in text for text in answered(history, event)):
                yield f'"{check.name}" is false, and no question names it: {event}'
            elif process.plan and flag in process.flags_before[event.host] and check.name not in process.plan.text:
                yield f'"{check.name}" is false, and the plan of the rollback does not name it: {event}'


def host_stays_whole(history):
    """Judges an unattended rollback that has ended with a question about a check."""
    process, procedure = history.process, history.procedure
    if process.mode != "rollback" or process.code != 3 or process.at_terminal or process.was_hit:
        return
    named = [check for check in procedure.of_kind("check", "guard") if check.name in process.report]
    false = [(host, check) for host in procedure.hosts for check in named
             if CONDITIONS[check.subject] in process.flags_after[host]]
    if named and not false and not process.is_automatic:
        yield f'the rollback asks about "{named[0].name}", which holds on every host'
    for host, check in false:
        own = [event for event in process.changes if event.host == host and event.node]
        if is_repair(history, host) or not re.search(rf"{host}/.*{check.name}", process.report):
            continue
        if all(CONDITIONS[check.subject] in event.flags for event in own):
            for event in own:
                if event.is_undo and procedure.phase_of(event.node) == procedure.phase_of(check):
                    yield f'"{check.name}" is false, and the host is not left whole: {event}'


def barriers(history):
    """(host, step) of the irreversible steps without `undo` that may have sent a change."""
    return {(event.host, event.node) for _, event in history.before()
            if event.verb == "apply" and event.node.is_barrier}


def asks_before_irreversible(history):
    process, procedure = history.process, history.procedure
    undos = [event for event in process.changes if event.is_undo] if process.mode == "rollback" else []
    for host, step in barriers(history):
        passing = [event for event in undos
                   if procedure.position(event.host, event.node, "") < procedure.position(host, step, "")]
        # An automatic rollback undoes what needs no answer, and then asks.
        for event in (passing if process.is_automatic or not passing else undos)[:1]:
            if not any(step.id in text for text in answered(history, event)):
                yield f'no question names the irreversible "{step.name}" on {host}: {event}'


def reports_irreversible(history):
    process = history.process
    if process.mode != "rollback":
        return
    for _, event in history.before() if process.has_finished else ():
        if event.verb == "apply" and event.has_effect and "irreversible" in event.node.traits:
            if event.node.id not in process.text:
                yield f'the report does not list the irreversible "{event.node.name}"'
    for path in open_questions(process) if process.code == 3 and not process.at_terminal else ():
        step = history.procedure.by_id.get(max(ids(path), default=""))
        if step and step.kind == "own" and not step.is_barrier and not step.traits & {"undo", "deleted", "renamed"}:
            yield f'"{step.name}" has stopped an unattended rollback: {path}'


def shows_both(history, event, old, least_new):
    values = [{int(number) for number in re.findall(r"pos-(\d+)", text)} for text in answered(history, event)]
    return any(old in shown and max(shown) >= least_new for shown in values)


def facts_are_fresh(history):
    """The position of a host only grows. So a value below the position at an event was read before that event."""
    procedure = history.procedure
    for event in (event for event in history.process.changes if event.carried):
        if event.verb == "undo":
            sent = {other.carried for _, other in history.sent_before(event, "apply")}
            # After a question, a step has the new value, and its undo the recorded one.
            if sent and event.carried not in sent and not shows_both(history, event, event.carried, event.carried + 1):
                yield f"the undo has another value than its step: {event}"
            continue
        fact = procedure.around(event.node, "fact")[-1]
        first = min(index for index, (host, node, _) in enumerate(procedure.order)
                    if host == event.host and node in fact.walk())
        for process, other in history.before(event):
            if other.host != event.host or not other.is_change or not other.node or process.mode != "forward":
                continue
            is_earlier = procedure.position(other.host, other.node, other.verb) < first and not other.node.is_exempt
            if is_earlier and other.has_effect and other.verb != "leave" and other.position > event.carried:
                if not shows_both(history, event, event.carried, other.position):
                    yield f'"{fact.name}" was read before "{other}": {event}'
            elif other.carried and other.has_effect and procedure.around(other.node, "fact")[-1] is fact:
                if other.carried < event.carried and not shows_both(history, event, other.carried, other.carried + 1):
                    yield f'"{fact.name}" has changed since "{other}", and no question shows both values: {event}'


def follows_once(history):
    """After `follow`, only a further change with that value is a reason to ask about the fact again."""
    process = history.process
    asked = [path for path in open_questions(process) if "(stale)" in path] if process.code == 3 else []
    for path in asked:
        for other in [process, *reversed(history.earlier)]:
            if any(not event.node or event.node.kind != "block" for event in other.changes):
                break
            if any(word.startswith(path.partition("@")[0]) and word.endswith("=follow") for word in other.answers):
                yield f"nothing has used the value that was followed, and the question is asked again: {path}"
                break


def verify_needs_state(history):
    """A block is passed once the process has finished, or has sent a change that follows the block."""
    process, procedure = history.process, history.procedure
    blocks = [block for block in procedure.of_kind("block")
              if {"active", "verify"} <= block.traits and not block.traits & {"ready", "no-recheck"}]
    for host, block in ((host, block) for host in procedure.hosts for block in blocks):
        end = procedure.position(host, block, "leave")
        later = [event for event in process.changes if process.mode == "forward" and event.node
                 and event.verb != "leave" and procedure.position(event.host, event.node, event.verb) > end]
        if host in process.skipped_hosts or not later and not process.has_finished:
            continue
        passing = later[0] if later else None
        log = history.before(passing) + [(process, event) for event in process.events if not passing]
        own = [(other, event) for other, event in log if event.host == host]
        body = [index for index, (other, event) in enumerate(own) if event.is_change and inside(block, event)
                and event.verb != "leave" and other.mode == process.mode]
        if body and not any(event.node is block and event.has_verified for _, event in own[body[-1]:]):
            if not any(block.name in text for text in answered(history, passing)):
                yield f'no `verify` of "{block.name}" on {host} has passed while its state held: {passing or "the end"}'


def skipped_host_keeps_up(history):
    process, procedure = history.process, history.procedure
    for host in process.skipped_hosts if process.mode == "forward" else ():
        begun = [procedure.phase_of(event.node) for _, event in history.before() if event.host == host and event.node]
        for event in process.changes:
            if event.node and max(begun, default=0) < procedure.phase_of(event.node) < len(procedure.phases):
                if not any(host in text and re.search(r"\bloops?\b", text) for text in answered(history, event)):
                    yield f"{host} has not finished the loop before, and no question says so: {event}"
    offered = {host for words in process.printed if "--rollback" not in words for host in skipped_hosts(words)}
    for host in offered - process.skipped_hosts if process.mode == "forward" and process.events else ():
        if host != failed_host(history, process):
            yield f"the report offers to skip {host}, which has not failed"


def starts_once(history):
    for count, retry in history.incident.retries:
        if count == len(history.earlier) + 1 and retry.changes:
            yield f"`{' '.join(retry.words)}` has started the run a second time: {retry.changes[0]}"


PROMISES = {"promise 8": [stops_without_terminal], "promise 9": [restarts_are_protected, host_stays_whole],
            "promise 10": [asks_before_irreversible, reports_irreversible],
            "promise 11": [facts_are_fresh, follows_once, verify_needs_state],
            "promise 12": [skipped_host_keeps_up], "promise 13": [starts_once]}
