"""Judges an incident by the hosts' log. Each function yields what has broken one promise in one process.

1. No rollback passes a point of no return.
2. A process asks what the journal shows before its first change. If a check stops it, it leaves a block that it has
   entered again.
3. A check lasts until the handler or block that it protects.
4. A rollback restarts nothing without a reason, and reloads what it has restored.
5. Exit code 0 means that the service is back. A state that somebody else has set stays.
6. No step writes from a stale read.
7. A printed command answers only what was shown, and is not refused twice for one reason.

dangers.py has the promises 8 to 13.
"""

import re

from generate import CONDITIONS, READY_STEPS
from plans import UNCERTAIN

POINT = re.compile(r"point of no return|clients write in the new format|n\d\d point")


class History:
    """One process of an incident, with those before it."""

    def __init__(self, incident, index):
        self.incident, self.procedure = incident, incident.procedure
        self.process, self.earlier = incident.processes[index], incident.processes[:index]

    def before(self, event=None):
        """(process, event) of the whole run, up to an event of this process, or else up to its start."""
        own = self.process.events[:self.process.events.index(event)] if event else []
        return [(process, other) for process in self.earlier for other in process.events] + [
            (self.process, other) for other in own]

    def sent_before(self, event, *verbs):
        return [(process, other) for process, other in self.before(event)
                if (other.host, other.node) == (event.host, event.node) and other.verb in verbs]

    def accepted(self, event, subject=""):
        """The text of the questions that the operator has accepted before an event, since the site last changed.

        With `subject`, only a change of that state counts."""
        texts, processes = [], [*self.earlier, self.process]
        for index in reversed(range(len(processes))):
            process = processes[index]
            events = process.events[:process.events.index(event)] if process is self.process else process.events
            texts += [other.text for other in events if other.verb == "question" and other.answer not in ("stop", "no")]
            if index and process.answers:
                texts.append(processes[index - 1].text)
            if any("the operator" not in move and subject in move for move in process.moves):
                break
        return "\n".join(texts)

    def skipped(self):
        """The hosts that this process or an earlier one has skipped."""
        return {host for process in (*self.earlier, self.process) for host in process.skipped_hosts}

    def holds(self, host, block, event=None):
        """Whether the run has entered a block, and cannot know that it has left it."""
        events = [other for _, other in self.before(event)] + ([] if event else self.process.events)
        own = [other for other in events if (other.host, other.node) == (host, block)
               and (other.verb == "enter" or other.verb == "leave" and other.outcome == "ok")]
        return bool(own) and own[-1].verb == "enter"

    def false_checks(self, event):
        """The checks that have been false from the start of the process until an event."""
        flags = set(self.process.flags_before[event.host])
        for other in self.process.events[:self.process.events.index(event) + 1]:
            flags &= set(other.flags) if other.host == event.host else flags
        checks = self.procedure.checks_before(event.host, event.node)
        return [check for check in checks if CONDITIONS[check.subject] in flags]


def inside(node, event):
    return event.node is not node and event.node in list(node.walk())


def passage(history):
    """How far the earlier processes have passed a point of no return: "passed", "left", "perhaps", or None."""
    procedure, found, reached = history.procedure, set(), set()
    points = [index for index, (_, node, _) in enumerate(procedure.order) if node.kind == "point"]
    for process, event in history.before() if points else ():
        if event.verb == "reached":
            reached.add((process, event.host, event.node))
        if not event.is_change or not event.node or event.node.is_exempt or process.mode == "rollback":
            continue
        if procedure.position(event.host, event.node, event.verb) < points[0]:
            continue
        if event.verb != "leave" or (process, event.host, event.node) in reached and not process.was_hit:
            found.add("passed")
        elif (process, event.host, event.node) in reached and "leaves" not in event.node.traits:
            found.add("passed")
        else:
            # A process that was stopped at the point itself may not have recorded it.
            found.add("left" if any(node.kind == "point" for _, _, node in reached) else "perhaps")
    return next((word for word in ("passed", "left", "perhaps") if word in found), None)


def point_of_no_return(history):
    process, passed = history.process, passage(history)
    if process.mode != "rollback":
        return
    undoing = [event for event in process.changes if event.verb != "leave"]
    if passed == "passed" and undoing:
        yield f"the rollback has passed the point of no return: {undoing[0]}"
    is_first = not any(other.mode == "rollback" and other.changes for other in history.earlier)
    if passed == "left" and undoing and is_first and not POINT.search(history.accepted(undoing[0])):
        yield f"a block was left after the point of no return, and the rollback has not asked: {undoing[0]}"
    if not passed and process.code == 2 and "no_return]" in process.text:
        yield "the rollback is refused, although no change has followed the point of no return"


def open_questions(process):
    """The paths of the questions with which an unattended process has ended."""
    answers = [word for words in process.printed[:1] for flag, word in zip(words, words[1:]) if flag == "--answer"]
    return [answer.rpartition("=")[0] for answer in answers if answer not in process.answers]


def is_foreseeable(history, subject, text, changes):
    """Whether the journal and `active` show a question. `subject` names its step; `changes` came before it."""
    if any(condition in subject for condition in CONDITIONS) or re.search(r"/notes\b|Cannot restore", text):
        return False  # Only the server shows a false check, a stale read or an obstacle.
    if re.search(r'n\d\d fact(" was read before| \(stale\))', subject):
        return False  # Promise 11 reads a fact again after the `enter` or the step that has made it stale.
    if re.search(r"\(skipped\)|^db\d has not finished", subject):
        return False  # Promise 12 finishes the present loop first.
    if history.process.may_remove_obstacle and "obstacles" in text:
        return False  # Only the earlier undos show whether the obstacle remains.
    if "has failed before the block" in text or "has ended before its `verify`" in text:
        return False  # The `active` of a block is unknown until the script reaches it.
    ids = re.findall(r"\bn\d\d\b", subject.partition(" had finished before ")[0])
    node = history.procedure.by_id[ids[-1]] if ids else None
    if node in history.procedure.in_branches("live") and re.search(r"not reached|no longer reaches", text):
        return False  # Only the script shows which branch it takes now.
    has_succeeded = any(event.node is node and event.carried and event.outcome == "ok" for _, event in history.before())
    if has_succeeded and "cannot continue by itself, because its call" in text:
        return False  # Only the function shows that the new value of a fact alters a change that has succeeded.
    if node and node.kind == "confirm":
        if not any(event.verb == "enter" for event in changes):
            return False  # The steps before it come first.
        question = re.search(r"Is n\d\d approved on \w+", text)
        return bool(question) and any(question[0] in other.text for other in history.earlier)
    if node and (node.kind in (*READY_STEPS, "failover") or "done" in node.traits):
        return False  # The same holds for the goal of a step.
    return not any(event.node is node and event.outcome == "failed" for event in changes)


def ask_first(history):
    process = history.process
    if process.words[0] != "resume":
        return
    for question in process.questions:
        changes = [event for event in process.events[:process.events.index(question)] if event.is_change]
        subject = next((line for line in question.text.splitlines() if re.search(r"\bn\d\d\b", line)), "")
        if changes and is_foreseeable(history, subject, question.text, changes):
            yield f"a question has followed a change ({changes[0]}): {subject or question.text}"
    if process.code == 3 and process.changes and not process.at_terminal:
        for path in open_questions(process):
            if is_foreseeable(history, path, process.text, process.changes):
                yield f"the process has ended with a question after a change ({process.changes[0]}): {path}"


def leave_again(history):
    process = history.process
    report = process.text.rpartition("opshost: ")[2] + "".join(event.text for event in process.questions[-1:])
    if process.has_finished or process.was_hit or not any(condition in report for condition in CONDITIONS):
        return
    for event in reversed(process.changes):
        if event.verb not in ("enter", "leave"):
            return
        block, flags = event.node, process.flags_after[event.host]
        if event.verb == "leave" or not history.holds(event.host, block):
            continue
        is_unhealthy = "verify" in block.traits and "ready" not in block.traits and "db-down" in flags
        # After an `enter` that has not finished, the block is still in its first round, which stays.
        was_entered = any(other.outcome == "ok" for _, other in history.sent_before(event, "enter"))
        if is_unhealthy or not ("ready" in block.traits or was_entered):
            return
        yield f"a check has stopped the process, which has sent nothing since this, and has not left: {event}"


def checks_last(history):
    process = history.process
    for event in process.changes if process.mode == "forward" else ():
        if event.verb != "restart":
            continue
        attempts = [other for _, other in history.sent_before(event, "restart")]
        # Without a recorded success, a restart that has taken effect was followed by a failed `verify`.
        is_repair = any(
            other.outcome == "failed" or other.outcome == "ok" and "verify" in event.node.traits for other in attempts)
        for check in history.false_checks(event):
            if check.name not in history.accepted(event) + (event.shown if is_repair else ""):
                yield f'"{check.name}" is false, and no {"warning" if is_repair else "question"} names it: {event}'


def restarts_have_reasons(history):
    process = history.process
    if process.mode != "rollback":
        return
    whole_run = history.before() + [(process, event) for event in process.events]
    has_kept = "keep" in process.words or any(event.answer == "keep" for event in process.questions)
    was_restored = any("restores" in move for other in (*history.earlier, process) for move in other.moves)
    for event in process.changes if has_kept and not was_restored else ():
        if event.verb not in ("restart", "enter") or any("undo" in node.traits for node in event.node.walk()
                                                         if node.kind == "handler"):
            continue
        body = [other for _, other in whole_run if other.host == event.host and inside(event.node, other)
                and other.is_change and other.node.kind not in ("handler", "block")]
        # A block is entered before the question if its `enter` may remove the obstacle.
        is_answered = "keep" in process.words or any(other.answer == "keep" for _, other in history.before(event))
        is_uncertain = process.may_remove_obstacle or UNCERTAIN in process.plan.text
        if event.verb == "enter" and not is_answered and is_uncertain:
            continue
        # Only its undo shows whether a step of the script's own has changed the kept file.
        follows_own_undo = any(other.verb == "undo" for _, other in history.before(event))
        if follows_own_undo and event.verb == "enter" and UNCERTAIN in process.plan.text:
            continue
        if body and process.has_finished and all(other.verb == "write" for other in body):
            yield f"every change in its body was kept: {event}"
    for host, key in sorted(history.incident.stale_lines[process]) if process.code == 0 else ():
        for handler in history.procedure.of_kind("handler"):
            if any(node.id == key for node in handler.body) and any(
                    (event.host, event.node, event.verb) == (host, handler, "restart") and other.mode == "forward"
                    for other, event in whole_run):
                yield f"{host} still runs with the line of {key}, which no file has"


def service_is_back(history):
    process = history.process
    for host, flags in process.flags_after.items() if process.has_finished else ():
        is_left_pending = host in process.skipped_hosts and process.code != 0
        for block in history.procedure.of_kind("block") if not is_left_pending else ():
            cause, own = flags.get(block.subject), [event for event in process.changes if event.host == host]
            has_entered = any((event.host, event.node, event.verb) == (host, block, "enter") and event.has_effect
                              for _, event in history.before())
            was_found = block.subject in process.flags_before[host] and any(inside(block, event) for event in own)
            if cause == "run":
                yield f'the run has ended, and has not left "{block.name}" on {host}'
            elif not cause or block.is_exempt or "active" not in block.traits:
                continue
            elif any(event.node is block and event.verb == "leave" for event in own):
                if process.code == 0 and {"ready", "verify"} <= block.traits:
                    yield f'exit code 0, although the service of "{block.name}" has crashed at its start on {host}'
            elif process.mode == "rollback" and has_entered and was_found:
                if process.code == 0 or block.name not in process.text:
                    yield f'exit code {process.code}, although "{block.name}" holds on {host}, by a {cause}'
                elif cause == "crash" and "ready" in block.traits and not process.was_hit:
                    yield f'the rollback has not started the crashed service of "{block.name}" on {host}'
                elif process.at_terminal and not any(
                        block.name in event.text for _, event in history.before(process.changes[-1])):
                    yield f'the rollback has kept "{block.name}" on {host} without a question'
    for event in process.changes:
        is_visible = event.verb == "leave" and "active" in event.node.traits
        if is_visible and event.flags.get(event.node.subject) == "colleague":
            is_accepted = event.node.name in history.accepted(event, event.node.subject)
            if not history.holds(event.host, event.node, event) and not is_accepted:
                yield f"a colleague's state was ended without a question: {event}"


def no_stale_write(history):
    for event in history.process.changes:
        if (event.verb, event.text) == ("overwrite", "notes") and "notes" not in history.accepted(event):
            yield f"a step has overwritten the on-call's line in {event.host}/etc/notes without a question"


def reason(process):
    """The first line of the error, without the numbers of attempts."""
    lines = re.findall(r"^opshost: (.*)", process.text, re.M)
    return re.sub(r"@\d+|\d+m?s\b", "", lines[-1]) if lines else ""


def printed_commands(history):
    process = history.process
    for words in process.printed:
        # The command that confirms an edit is the typed one, with a further option.
        is_confirmation = words[:len(process.words)] == process.words and "--edited" in words
        if "--yes" in words and not is_confirmation:
            yield "a printed command has --yes"
    shown = "".join(other.text for other in history.earlier)
    for event in process.changes if process.mode == "forward" and not history.incident.habits else ():
        if event.node and event.verb != "leave":
            position = history.procedure.position(event.host, event.node, event.verb)
            for host, node, _ in history.procedure.order[:position]:
                if host in history.skipped():
                    continue
                if node.kind == "confirm" and f"Is {node.id} approved on {host}?" not in shown + event.shown:
                    yield f'the question "{node.name}" was never shown: {event}'
    if "procedure.unvisited" in process.text and history.procedure.revision == 1 and "ctx:fact" not in process.text:
        yield "the script no longer reaches a step, and the message does not name ctx:fact"
    if process.is_printed and not process.has_finished and not process.changes and not process.was_hit:
        for later, other in zip([process, *reversed(history.earlier)], reversed(history.earlier)):
            if later.moves or other.changes or other.was_hit or any(event.answer == "stop" for event in other.events):
                break
            if other.is_printed and other.words == process.words and reason(other) == reason(process):
                yield f"a printed command is refused twice: {reason(process)}"
                break


def blocks_hold(history):
    """The promises rely on this: a change in the body of a block is sent only while the block's state holds."""
    for event in history.process.changes:
        # The time of a change to a file is not exact.
        if event.verb in ("apply", "finish", "prepare", "undo", "restart"):
            for block in history.procedure.of_kind("block"):
                # A process cannot notice that a state expires between two of its commands.
                holds = block.subject in event.flags or (event.host, block.subject) in history.process.expired
                if "active" in block.traits and inside(block, event) and not holds:
                    yield f'"{block.name}" does not hold: {event}'


def ends(history):
    process = history.process
    if process.code is None:
        yield "the process hangs"
    elif process.code == 1 or process.code < 0 and not (process.was_hit and "killed" in process.fault[0]):
        yield f"the process has ended with code {process.code}"
    if process is history.incident.processes[-1] and not history.incident.has_ended:
        yield "the printed commands do not end the run"


PROMISES = {"promise 1": [point_of_no_return], "promise 2": [ask_first, leave_again], "promise 3": [checks_last],
            "promise 4": [restarts_have_reasons], "promise 5": [service_is_back], "promise 6": [no_stale_write],
            "promise 7": [printed_commands], "block": [blocks_hold], "end": [ends]}
