"""What happens to a site. An incident begins with a primary that takes writes, and ends with the operator's first commands."""
import contextlib
import threading
import time

import hosts
import pymysql
from on_call import REFUSED
from sites import DELAYED, IS_MARIADB
from topology import ADDRESSES, Server


def receives(name, source):
    with contextlib.suppress(pymysql.OperationalError), Server(name) as server:
        # A former primary that still waits for acknowledgements would block the statements of an incident.
        status = not server.waits_for_replicas() and server.replica_status()
        return status and status["Slave_IO_Running"] == "Yes" and status["Master_Host"] in (source, ADDRESSES[source])


class Incident:
    def __init__(self, trial, site, on_call, is_healthy):
        self.trial, self.site, self.on_call, self.random = trial, site, on_call, trial.random
        self.application, self.judge = on_call.application, on_call.judge
        self.primary = self.application.last_primary()
        self.replicas = [name for name in ADDRESSES if receives(name, self.primary)]
        #: Nothing is wrong but the subject of the incident, so opshost has no reason to refuse or to warn.
        self.is_plain = is_healthy and len(self.replicas) == 2
        on_call.begin_incident()
        self.judge.unprotected_since = None
        with Server(self.primary) as primary:
            if site.lossless and not primary.waits_for_replicas():
                self.judge.suspend_semi_sync("it is off")

    def chance(self, share):
        """The seed 0 has no complications."""
        return self.trial.seed != 0 and self.random.random() < share

    def mention(self, text):
        self.trial.summary[-1] += ", " + text

    def note(self, text):
        self.trial.note(text)
        self.mention(text)

    def let_clients_write(self, number=3):
        for _ in range(number):
            self.application.is_served(1)

    def purge_logs(self):
        self.note("purged logs")
        for name in self.replicas + [self.primary] * self.chance(0.5):
            with Server(name) as server:
                server.run("FLUSH BINARY LOGS", "PURGE BINARY LOGS BEFORE NOW() + INTERVAL 1 DAY")

    def write_on_replica(self, name):
        """An administrator takes a replica for the primary."""
        row, is_harmful = len(self.judge.errant_rows) + 1, self.chance(0.7)
        self.note(f"{'DELETE' if is_harmful else 'ANALYZE'} on {name}")
        statement = f"DELETE FROM app.stock WHERE id = {row}" if is_harmful else "ANALYZE TABLE app.stock"
        self.judge.errant_rows |= {row} if is_harmful else set()
        with Server(name) as server:
            if IS_MARIADB:
                server.run("SET sql_log_bin = 1", statement)
            else:
                server.run("SET GLOBAL super_read_only = OFF", "SET sql_log_bin = 1", statement,
                           "SET GLOBAL super_read_only = ON")

    def complicate(self, locks=True):
        """What may be wrong on a replica before the incident."""
        if not self.replicas:
            return
        if self.chance(0.2):
            self.purge_logs()
            self.is_plain = False
        name, draw = self.random.choice(self.replicas), self.random.random() if self.trial.seed else 1
        if draw < 0.15:
            self.write_on_replica(name)
        elif draw < 0.31 and locks:
            fault = hosts.backup_lock(name) if draw < 0.25 else hosts.full_disk(name)
            self.mention(fault.name)
            self.trial.inject(fault)
            self.application.upload(self.primary)
            self.let_clients_write()
        else:
            return
        self.is_plain = False

    def some_fault(self, names):
        return hosts.random_fault(self.random, names) if self.chance(0.5) else None

    def expect_done(self, outcome):
        self.trial.check(not self.is_plain or self.on_call.faults() or outcome.state == "done" and outcome.code in (0, 2),
                         "the procedure fails without a fault")

    def strike(self, disaster):
        self.mention(disaster.name)
        disaster.lasts = True
        self.on_call.disasters.append(disaster)
        self.trial.inject(disaster)

    def await_alarm(self):
        """Returns when the replicas have lost the primary, as an operator's monitoring would."""
        full = [fault.name[-3:] for fault in self.trial.active if fault.name.startswith("fill")]
        for name in self.replicas:
            if name not in full:
                self.trial.wait(f"{name} notices", lambda: not receives(name, self.primary))

    def fail_over(self, *words, has_evidence=False, with_fault=True):
        """`has_evidence`: opshost can know that no write is lost."""
        others = [name for name in ADDRESSES if name != self.primary]
        outcome = self.on_call.carry_out(["run", "mysql_ha.failover", *words], self.some_fault(others) if with_fault else None)
        self.expect_done(outcome)
        if outcome.state == "done":
            # The old primary thaws, reboots or reconnects, and its clients are still there.
            self.trial.heal(*self.on_call.disasters)
            self.let_clients_write()
            self.judge.check_one_history()
        is_calm = self.is_plain and all(fault.startswith("kill opshost") for fault in self.on_call.faults())
        self.trial.check(not (is_calm and has_evidence and any("--accept-loss" in words for words in self.on_call.accepted)),
                         "the failover needed --accept-loss, although no write was at risk")

    def can_read_log(self):
        return self.site.has_ssh and not self.site.has_power_switch

    def switchover(self):
        def on_event(event):
            self.application.is_switching |= event["event"] == "change"

        self.complicate()
        targets = [name for name in ADDRESSES if name != self.primary and not (self.site.has_delay and name == DELAYED)]
        target = self.random.choice(targets)
        words = ["run", "mysql_ha.switchover", "--to", target, "--max-outage", "4s"]
        fault = self.some_fault([self.primary, target, *ADDRESSES])
        self.trial.on_event = on_event
        outcome = self.on_call.carry_out(words, fault)
        self.expect_done(outcome)
        if outcome.code == 0:
            self.trial.count("switchovers with exit code 0")
            # The sessions of the old primary get the time to finish.
            self.let_clients_write(20)
        self.trial.on_event, self.application.is_switching = None, False

    def failover(self):
        """The primary crashes, freezes or loses power. One replica may have received less."""
        self.complicate()
        kind = self.random.choice([hosts.crash, hosts.crash, hosts.crash, hosts.freeze, hosts.power_off])
        # Without semi-sync both may lag, and then only the primary's log has the last writes.
        lagging = self.random.sample(self.replicas, min(len(self.replicas), self.random.choice([0, 1, 1, 2])))
        cuts = [hosts.cut(name, ADDRESSES[self.primary]) for name in lagging]
        for cut in cuts:
            self.mention(cut.name)
            self.trial.inject(cut)
        if cuts:
            self.let_clients_write(1 if self.site.lossless and len(lagging) == len(self.replicas) else 3)
        self.strike(kind(self.primary))
        # Until the replicas give up the connection, the kernel could still deliver the last packets.
        self.await_alarm()
        for cut in cuts:
            self.trial.heal(cut)
        self.fail_over(has_evidence=self.site.lossless or kind is hosts.crash and self.can_read_log())

    def backlog(self):
        """The primary crashes while no replica has applied its last writes."""
        if self.chance(0.5):
            return self.stopped_appliers()
        locks, timers = [hosts.blocked_applier(name) for name in self.replicas], []

        def on_event(event):
            """The locks end when opshost waits."""
            if event["event"] == "change" and locks:
                for timer in timers:
                    timer.cancel()
                timers.append(threading.Timer(1.5, self.trial.heal, locks))
                timers[-1].start()

        behind = [hosts.cut(name, ADDRESSES[self.primary]) for name in self.replicas[1:] if not self.chance(0.6)]
        for fault in behind + locks:
            self.trial.inject(fault)
        self.on_call.disasters += locks
        self.let_clients_write(10)
        self.strike(hosts.crash(self.primary))
        self.await_alarm()
        for cut in behind:
            self.trial.heal(cut)
        self.trial.on_event = on_event
        self.fail_over(has_evidence=self.site.lossless or self.can_read_log())
        self.trial.on_event = None

    def stopped_appliers(self):
        """Somebody may try STOP SLAVE and START SLAVE first, with which MariaDB deletes the relay log."""
        def on_replicas(*statements):
            for name in self.replicas:
                with Server(name) as replica:
                    replica.run(*statements)

        self.note("stopped appliers")
        on_replicas("STOP SLAVE SQL_THREAD")
        self.let_clients_write(10)
        self.strike(hosts.crash(self.primary))
        self.await_alarm()
        if self.chance(0.6):
            self.note("STOP SLAVE and START SLAVE")
            self.judge.suspend_semi_sync("STOP SLAVE and START SLAVE")
            on_replicas("STOP SLAVE", "START SLAVE")
        self.fail_over(has_evidence=self.can_read_log())

    def partition(self):
        """The replicas lose a primary that still has its clients. Without semi-sync, only the fence stops its writes."""
        self.complicate(locks=False)
        is_hidden = not self.chance(0.75)
        self.strike(hosts.cut(self.primary, *hosts.others(self.primary), *[hosts.OPSHOST_ADDRESS] * is_hidden))
        self.await_alarm()
        if self.chance(0.4):
            self.judge.suspend_semi_sync("a clean stop", since=time.monotonic())
            self.strike(hosts.stop(self.primary))
        self.fail_over("--old", self.primary, has_evidence=not is_hidden and self.can_read_log())

    def false_alarm(self):
        """Only opshost loses the primary's port. The operator tries a failover, which must leave that primary alone."""
        self.strike(hosts.closed_port(self.primary))
        outcome = self.on_call.run(["run", "mysql_ha.failover", "--accept-loss", "--allow-async"])
        self.trial.check(outcome.code == REFUSED or not self.replicas, "a failover has replaced a working primary")

    def full_disk(self):
        """The primary answers, but cannot commit."""
        self.strike(hosts.full_disk(self.primary))
        self.application.upload(self.primary)
        self.trial.wait("the last free block is used", lambda: not self.application.is_served(1))
        self.trial.check(self.on_call.status()["findings"], "the status is healthy, but no write can commit")
        self.fail_over("--old", self.primary)

    def restart(self):
        """The primary comes back read-only before anybody reacts. After a power failure, the replicas restart too."""
        self.complicate()
        if self.chance(0.15):
            faults = [hosts.power_off(name) for name in (self.primary, *self.replicas)]
        else:
            faults = [self.random.choice([hosts.crash, hosts.stop])(self.primary)]
        if faults[0].name.startswith("stop"):
            self.judge.suspend_semi_sync("a clean stop", since=time.monotonic())
        for fault in faults:
            self.strike(fault)
        self.trial.heal(*faults)
        self.on_call.carry_out(["run", "mysql_ha.repair"], self.some_fault(list(ADDRESSES)))

    def rejoin(self):
        """The fault hits the rejoin of a primary that was replaced."""
        self.strike(hosts.crash(self.primary))
        self.await_alarm()
        self.fail_over(has_evidence=self.site.lossless or self.can_read_log(), with_fault=False)
        self.trial.heal()
        fault = hosts.random_fault(self.random, [self.primary, *ADDRESSES])
        self.expect_done(self.on_call.carry_out(["run", "mysql_ha.rejoin", "--target", self.primary], fault))
