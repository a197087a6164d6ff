"""Compares the plan of a resume or a rollback with the process that follows it."""

import collections
import json
import re

from generate import READY_STEPS

# What a plan says of an obstacle that it cannot predict.
UNCERTAIN = "unless an earlier undo corrects that"


def document(plan):
    match = re.search(r"^\{.*", plan.text, re.M)
    return json.loads(match[0]) if match else {}


def planned_change(site, change):
    """(host, node, verb) of a command, or (host, file, "file") of a write."""
    argv = change["arguments"][0] if change.get("arguments") else None
    if isinstance(argv, list) and argv[0] in ("site", "service", "systemctl"):
        return site.parse(argv)
    if change["says"].startswith("save a copy"):
        return None, None, "other"
    file = re.search(r"(db\d)/etc/([\w.]+)", json.dumps(change))
    return (file[1], file[2], "file") if file else (None, None, "other")


def sent_change(event):
    if event.verb in ("write", "erase"):
        return event.host, event.node.subject, "file"
    return event.host, event.node, event.verb


def describe(host, subject, verb):
    return f"{host}: {verb} {getattr(subject, 'name', subject)}"


def follows_start(process, host, block):
    """No plan can know that a handler's command starts the crashed service which on:stopped then stops."""
    return "ready" in block.traits and block.subject == "db-down" and "db-down" in process.flags_before[host] and any(
        (event.host, event.verb) == (host, "restart") for event in process.changes)


def plan_matches(history):
    process, plan = history.process, history.process.plan
    if not plan:
        return
    if plan.code is None or plan.code < 0 or plan.code == 1:
        yield f"the plan has ended with code {plan.code}"
        return
    if plan.changes:
        yield f"the plan has made a change: {plan.changes[0]}"
    report = document(plan)
    assumed = [question.get("answer") for question in report.get("questions", [])]
    given = [event.answer for event in process.questions if event.answer != "yes"]
    # Several questions take `keep`, so the plan may have assumed it only for a later one.
    if collections.Counter(given) - collections.Counter(assumed) or given[:1] == ["keep"] != assumed[:1]:
        return
    sent = [sent_change(event) for event in process.changes if event.node]
    if plan.code not in (0, 10):
        # A plan cannot pass a check that only a planned change makes true.
        if process.has_finished and not report.get("changes"):
            yield f"the plan has ended with code {plan.code}, and the process has finished"
        return
    entries = [(planned_change(history.incident.site, change), change) for change in report["changes"]]
    planned = [change for change, _ in entries if change[2] != "other"]
    # After a fault, a process may leave blocks that its plan has not reached.
    # A planned change may alter a later read, and such a plan does not call itself exact.
    unforeseen = [] if report.get("exact") else history.procedure.in_branches()
    for change in (change for change in sent if change[1] not in unforeseen):
        if change[2] == "enter" and not report.get("exact") and follows_start(process, *change[:2]):
            continue
        if change not in planned and not (change[2] == "leave" and not process.has_finished):
            yield f"the plan lacks a change: {describe(*change)}"
    if not process.has_finished or process.was_hit:
        if not process.was_hit and planned and "no_return]" in process.text:
            yield "the plan has changes, and the rollback is refused"
        return
    uncertain = {unknown.get("path") for unknown in report["unknowns"]}
    overwritten = [(event.host, event.text, "file") for event in process.changes if event.verb == "overwrite"]
    for change, entry in entries:
        may_be_idle = UNCERTAIN in plan.text and change[2] in ("restart", "enter", "leave")
        # The failover of an earlier loop reaches the goal of a later one.
        may_be_idle |= change[2] == "demote" and not report.get("exact") and any(
            (host, verb) == (change[0], "demote") for host, _, verb in sent)
        if entry.get("step") in uncertain or change[1] in unforeseen or may_be_idle:
            continue
        is_visible = change[2] != "file" or any(kind in entry.get("step", "") for kind in READY_STEPS)
        if change in planned and change not in sent + overwritten and is_visible and not entry.get("unless_so"):
            yield f"a planned change was not sent: {describe(*change)}"
    commands, planned_commands = ([change for change in changes if change[2] != "file"] for changes in (sent, planned))
    remaining = iter(planned_commands)
    if set(commands) <= set(planned_commands) and not all(change in remaining for change in commands):
        yield "the commands were sent in another order than planned"
