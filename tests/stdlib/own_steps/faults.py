"""The faults, and the operator's actions after them."""

from typing import NamedTuple


class Fault(NamedTuple):
    """`events` name methods of hosts.Site. They happen when the command has begun, or `before` it arrives."""

    events: tuple
    before: bool = False
    polls: int = 0  # the command runs until opshost queries its host this often, or until the action has ended
    times_out: bool = False  # the command gets a short timeout
    link_stays_down: bool = False  # until the action has ended
    hits: str = "changes"  # "all": health checks too; "hosts": not lb1 and monitor1; "slowest": Procedure.slowest


FAULTS = {
    "fails": Fault(("fail_command",)),
    "unhealthy": Fault(("make_sick", "end_command"), hits="hosts"),
    "timeout": Fault((), times_out=True),
    "kill-before": Fault(("kill_opshost",), before=True),
    "kill": Fault(("kill_opshost", "end_command"), hits="all"),
    "kill-slow": Fault(("kill_opshost",), polls=2),
    "term": Fault(("terminate_opshost", "end_command"), hits="all"),
    "term-twice-slow": Fault(("terminate_opshost", "terminate_opshost_again"), polls=2),
    # opshost gives a command 10 s after the signal.
    "term-slow": Fault(("terminate_opshost",), polls=3, hits="slowest"),
    "cut-before": Fault(("cut_connections",), before=True),
    "cut-slow": Fault(("cut_connections",), polls=2),
    "down": Fault(("take_link_down", "end_command"), link_stays_down=True, hits="all"),
    "silent-slow": Fault(("silence_link",), polls=2, times_out=True),
    "none": Fault((), hits="nothing"),
}


class Action(NamedTuple):
    line: str  # HOST is the host of the fault
    answer: str = "retry"  # to --in-doubt, or "restore" to --obstacles
    like: str = ""  # it differs from that action only if opshost offers the answer
    is_detour: bool = False  # it is not meant to end the run


ACTIONS = {
    "resume": Action("resume last"),
    "resume-skip": Action("resume last", "skip", like="resume"),
    "resume-restart": Action("resume last", "restart", like="resume"),
    "resume-skip-rest": Action("resume last", "skip-rest", like="resume"),
    "rollback": Action("resume last --rollback"),
    "rollback-skip": Action("resume last --rollback", "skip", like="rollback"),
    "rollback-restart": Action("resume last --rollback", "restart", like="rollback"),
    "rollback-skip-rest": Action("resume last --rollback", "skip-rest", like="rollback"),
    "rollback-restore": Action("resume last --rollback", "restore", like="rollback"),
    "cleanup": Action("cleanup last", is_detour=True),
    "skip-host": Action("resume last --skip-host HOST", is_detour=True),
    "rollback-skip-host": Action("resume last --rollback --skip-host HOST", is_detour=True),
    "abandon": Action("abandon last --reason incident"),
}
