"""Checks the guarantees, from what the clients saw and from the servers' tables. It asks opshost nothing."""
import contextlib
import re
import time
from typing import Callable, NamedTuple

from fault_test import Violation
from topology import ADDRESSES, Server

VERDICT = re.compile("(?P<compared>No acknowledged write is lost)|(?P<semi_sync>Semi-sync covers)|(?P<may_be_lost>may be lost)")


class Caveat(NamedTuple):
    """A run has told the operator that writes of the primary `old` may be lost."""
    old: str
    began: float
    ended: float
    covers: Callable


class Judge:
    def __init__(self, trial, site, application):
        self.trial, self.site, self.application = trial, site, application
        self.caveats, self.lost = [], set()
        #: Semi-sync does not protect the writes that were acknowledged after this time.
        self.unprotected_since = None
        #: The rows of app.stock that somebody has deleted on a replica.
        self.errant_rows = set()
        self.has_accepted_loss = False

    def suspend_semi_sync(self, why, since=0):
        """One of the conditions has occurred that the verdict "Semi-sync covers" lists."""
        self.trial.note("semi-sync does not protect: " + why)
        self.unprotected_since = since if self.unprotected_since is None else min(since, self.unprotected_since)

    def hear(self, words, text, old, began):
        """Takes the last verdict in the output of a run."""
        verdict = [match.lastgroup for match in VERDICT.finditer(text)][-1:]
        since, cancelled = self.unprotected_since, self.application.cancelled
        self.has_accepted_loss |= "--accept-loss" in words
        # A repair has no verdict. Its refusal has given the reason for the flag.
        if "--accept-loss" in words and (verdict == ["may_be_lost"] or words[1] == "mysql_ha.repair"):
            self.caveats.append(Caveat(old, began, time.monotonic(), lambda write: True))
        elif verdict == ["semi_sync"] and self.site.lossless:
            self.caveats.append(Caveat(old, began, time.monotonic(),
                                         lambda write: write.number in cancelled or since is not None and write.ended > since))
        for name in verdict:
            self.trial.count("verdict " + name)

    def may_be_lost(self, write):
        return any(caveat.covers(write) and (write.ended < caveat.began or write.server == caveat.old
                                              and write.began < caveat.ended) for caveat in self.caveats)

    def describe(self, write):
        kind = self.application.kinds.get(write.number, "INSERT") + ", cancelled" * (write.number in self.application.cancelled)
        return f"{write.number} ({kind}) by {write.server} at {self.trial.clock(write.ended)}"

    def check_one_history(self):
        """A server that acknowledges a write must have those that others have acknowledged before."""
        writes = {write.number: write for write in self.application.ledger.acknowledged}
        for number, earlier in self.application.forks:
            if number in writes and not self.may_be_lost(earlier):
                later = writes[number]
                began = min(write.began for write in writes.values() if write.server == earlier.server)
                was_replaced = any(write.server == later.server and write.ended < began for write in writes.values())
                raise Violation(f"{'two servers acknowledged writes' if was_replaced else 'an acknowledged write was lost'}:"
                                f" {self.describe(later)} was acknowledged without {self.describe(earlier)}")

    def check_primary(self, name):
        """It has the acknowledged writes and the clients, and no errant statement has reached it."""
        self.check_one_history()
        acknowledged = list(self.application.ledger.acknowledged)
        with Server(name) as primary:
            present = {number for (number,) in primary.rows("SELECT id FROM app.writes")}
            stock = {number for (number,) in primary.rows("SELECT id FROM app.stock")}
        missing = [write for write in acknowledged if write.number not in present]
        lost = [write for write in missing if not self.may_be_lost(write)]
        self.trial.check(not lost, f"an acknowledged write was lost: {name} lacks {len(lost)}, such as "
                         + ", ".join(map(self.describe, lost[:3])))
        self.trial.count("writes lost after a warning", len(set(missing) - self.lost))
        self.lost.update(missing)
        self.trial.check(self.errant_rows <= stock or self.has_accepted_loss, f"an errant DELETE has reached the primary {name}")
        destination = self.application.destination()
        self.trial.check(destination == name, f"the primary is {name}, but move_clients has left the clients with {destination}")

    def check_roles(self, name):
        """For servers that the status calls healthy."""
        for host in ADDRESSES:
            with Server(host) as server:
                status, is_writable = server.replica_status(), server.value("SELECT @@read_only + 0") == 0
                self.trial.check(is_writable == (host == name) == (status is None),
                                 f"the status is healthy with the primary {name}, but {host} has read_only = {not is_writable}"
                                 f" and the source {status and status['Master_Host']}")
                self.trial.check(host != name or server.waits_for_replicas() or not self.site.lossless,
                                 f"the status is healthy, but {name} does not wait for its replicas")

    def check_equal_data(self, name):
        """For healthy servers without clients."""
        with contextlib.ExitStack() as stack:
            servers = {host: stack.enter_context(Server(host)) for host in ADDRESSES}
            servers[name].run("SET GLOBAL event_scheduler = OFF")
            deadline = time.monotonic() + 20
            while True:
                rows = {host: {(table, *row) for table in ("writes", "orders", "stock")
                               for row in server.rows(f"SELECT * FROM app.{table}")} for host, server in servers.items()}
                differences = {host: sorted(rows[host] ^ rows[name])[:5] for host in rows if rows[host] != rows[name]}
                if not differences:
                    return
                self.trial.check(time.monotonic() < deadline, f"the status is healthy, but rows differ: {differences}")
                time.sleep(0.1)
