"""What the commands of the procedures do to a host, and which commands each procedure has to send.

The state of a host is a set of words, and is empty before the run. A command on lb1 or monitor1 ends with the name of
the host that it is about.
"""

from typing import NamedTuple

HOSTS = ("web1", "web2")
MACHINES = HOSTS + ("lb1", "monitor1")
# A host in one of these states fails its health check. "stale": the service runs another release than the linked one.
NEEDS_REPAIR = {"sick", "damaged"}
BROKEN = NEEDS_REPAIR | {"stopped", "dropped", "stale"}


class Change(NamedTuple):
    sets: set = set()
    clears: set = set()
    needs: set = set()  # it does harm in any other state
    damages: bool = False  # a failure leaves the host "damaged"
    repeatable: bool = False
    opposite: str = ""  # for `enter` and `leave`: after that command, this one may be sent again
    leaves: bool = False  # it belongs to a `leave` or a clean-up
    takes: str = ""  # its input is the output of that command, or the "password"
    is_task: bool = False  # a person does it


OUT, QUIET = {"out of the pool"}, {"silenced"}

CHANGES = {
    "pool remove": Change(sets=OUT, opposite="pool add"),
    "pool add": Change(clears=OUT, opposite="pool remove", leaves=True),
    "silence add": Change(sets=QUIET, opposite="silence expire"),
    "silence expire": Change(clears=QUIET, opposite="silence add", leaves=True, takes="silence add"),
    "apt-get update": Change(sets={"updated"}, needs=OUT | QUIET),
    "apt-get dist-upgrade": Change(sets={"upgraded"}, clears={"damaged"}, needs=OUT | QUIET, damages=True),

    "systemctl stop shop": Change(sets={"stopped"}, repeatable=True),
    "systemctl start shop": Change(clears={"stopped"}, repeatable=True, leaves=True),
    "shop migrate-schema": Change(sets={"new schema"}, needs={"stopped"}),
    "shop migrate-data": Change(sets={"new data"}, needs={"stopped", "new schema"}),
    "shop downgrade": Change(clears={"new schema", "new data"}),

    "db dump": Change(sets={"dumped"}, needs=OUT),
    "db migrate": Change(sets={"migrated"}, clears={"damaged"}, needs=OUT | {"dumped"}, damages=True),
    "db drop": Change(sets={"dropped"}, clears={"migrated", "damaged"}, needs=OUT | {"dumped"}),
    "db restore": Change(clears={"dropped"}, needs=OUT | {"dropped"}),
    "release link new": Change(sets={"new release", "stale"}, needs=OUT),
    "release link old": Change(sets={"stale"}, clears={"new release"}, needs=OUT),
    "systemctl restart shop": Change(clears={"stale"}, needs=OUT, repeatable=True),

    "account create": Change(sets={"account"}, takes="password"),
    "account grant": Change(sets={"rights"}, needs={"account"}),
    "account drop": Change(clears={"account", "rights"}),
    "login store": Change(sets={"new login", "stale"}, takes="password"),
    "login revert": Change(sets={"stale"}, clears={"new login"}),
    "login reload": Change(clears={"stale"}),

    "systemctl stop agent": Change(sets={"stopped"}),
    "agent compact": Change(sets={"compacted"}, needs={"stopped"}),
    "systemctl start agent": Change(clears={"stopped"}),
    "agent expand": Change(clears={"compacted"}),
    "systemctl restart agent": Change(clears={"stopped"}),

    "shop reload": Change(repeatable=True),
    "cache warm": Change(sets={"cached"}, repeatable=True),
    "cache drop": Change(clears={"cached"}, repeatable=True),

    "db freeze": Change(sets={"frozen"}),
    "db thaw": Change(clears={"frozen"}),
    "Press Failover": Change(sets={"primary"}, is_task=True),
    "Press Failback": Change(clears={"primary"}, is_task=True),
    "Check the dashboard": Change(sets={"checked"}, needs={"primary"}, is_task=True),
    "db open": Change(sets={"open"}, needs={"primary"}),
    "db announce": Change(sets={"announced"}, needs={"open"}),
    "db close": Change(clears={"open", "announced"}),
}
# The same command in another function is another change.
CHANGES["login reload-old"] = CHANGES["login reload"]

HEALTH_CHECK = "healthcheck"
# command -> its exit code is 0 in this state
READS = {
    HEALTH_CHECK: lambda state: not state & BROKEN,
    "pool has": lambda state: not state & OUT,
    "systemctl is-active shop": lambda state: "stopped" not in state,
}


class Procedure(NamedTuple):
    """`run` and `rollback` list the functions of a run without faults: (host, commands)."""

    run: list
    rollback: list = []
    remains: set = set()  # no rollback takes these back
    cleaned_up: set = set()  # `opshost cleanup` ends these states
    slowest: str = ""  # the command for the faults that take real time

    def with_files(self):
        """With the commands of procedures/files.lua."""
        return self._replace(run=on_each("cache warm", "shop reload") + self.run)

    def function_of(self, command):
        return next(commands for _, commands in self.run + self.rollback if command in commands)


def on(host, *functions):
    return [(host, function.split(", ")) for function in functions]


def on_each(*functions):
    return [function for host in HOSTS for function in on(host, *functions)]


PROCEDURES = {
    "patch": Procedure(
        run=on_each("silence add", "pool remove", "apt-get update, apt-get dist-upgrade", HEALTH_CHECK, "pool add",
                    "silence expire"),
        remains={"updated", "upgraded"}, cleaned_up=OUT | QUIET, slowest="apt-get dist-upgrade"),
    "migrate": Procedure(
        run=on_each("systemctl stop shop", "shop migrate-schema, shop migrate-data", "systemctl start shop",
                    HEALTH_CHECK),
        rollback=on_each("shop downgrade"), cleaned_up={"stopped"}, slowest="shop migrate-data"),
    "release": Procedure(
        run=on_each("pool remove", "db dump", "release link new", "db migrate", "systemctl restart shop", HEALTH_CHECK,
                    "pool add"),
        rollback=on_each("pool remove", "db drop, db restore", "release link old", "systemctl restart shop",
                         HEALTH_CHECK, "pool add"),
        remains={"dumped"}, cleaned_up=OUT, slowest="db migrate"),
    "rotate": Procedure(
        run=on("web1", "account create, account grant") + on_each("login store, login reload", HEALTH_CHECK),
        rollback=on_each("login revert, login reload-old") + on("web1", "account drop")),
    "compact": Procedure(
        run=on_each("systemctl stop agent, agent compact, systemctl start agent", HEALTH_CHECK),
        rollback=on_each("agent expand, systemctl restart agent")),
    "failover": Procedure(
        run=on("web1", "db freeze") + on("web2", "Press Failover", "Check the dashboard", "db open, db announce"),
        rollback=on("web2", "db close", "Press Failback") + on("web1", "db thaw"), remains={"checked"}),
}
