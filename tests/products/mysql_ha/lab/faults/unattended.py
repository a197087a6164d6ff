"""Usage: unattended.py SEEDS [INCIDENT...]. Faults with the watcher on, writing clients and no operator.

A timer runs mysql_ha.heal as examples/site/heal does. With FAULT_TIMES=default, the timer, opshost and the replicas
have the times of a prepared site. Otherwise all times are shorter. The line of a power failure has the outage.
"""
import contextlib
import functools
import json
import os
import signal
import subprocess
import sys
import threading
import time
from pathlib import Path

import hosts
import sites
from clients import Application
from fault_test import Fault, faults, main
from judge import Judge
from topology import ADDRESSES, Server

HAS_DEFAULT_TIMES = os.environ.get("FAULT_TIMES") == "default"
#: Seconds: the pause of the timer, and the longest outage that the watcher may end.
PAUSE, PATIENCE = (10, 120) if HAS_DEFAULT_TIMES else (0.5, 70)
PRIMARY, REPLICAS = "db1", ("db2", "db3")


class Timer(contextlib.AbstractContextManager):
    """Runs heal, one call at a time."""

    def __init__(self, trial):
        self.trial, self.process, self.codes = trial, None, []
        #: The times at which heal has started a failover.
        self.starts = []
        self.stop, self.thread = threading.Event(), threading.Thread(target=self.run)

    def run(self):
        environment = {**os.environ, "OPSHOST_STATE": str(self.trial.folder / "state")}
        while not self.stop.wait(PAUSE if self.codes else 0):
            self.process = subprocess.Popen([os.environ["OPSHOST"], "run", "mysql_ha.heal"], cwd=self.trial.folder,
                                            env=environment, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                            stderr=subprocess.STDOUT, text=True)
            with self.process as process:
                for line in process.stdout:
                    self.trial.note("heal: " + line.rstrip())
                    if "Starting a failover" in line:
                        self.starts.append(time.monotonic())
            self.codes.append(process.returncode)

    def await_calls(self, number):
        """Returns when this many calls have begun and ended."""
        goal = len(self.codes) + number + (self.process.poll() is None)
        self.trial.wait(f"{number} calls of heal", lambda: len(self.codes) >= goal, PATIENCE)

    def children(self):
        with contextlib.suppress(OSError):
            return [int(pid) for task in Path(f"/proc/{self.process.pid}/task").iterdir()
                    for pid in (task / "children").read_text().split()]
        return []

    def __enter__(self):
        self.thread.start()
        self.trial.wait("the first call of heal", lambda: self.codes)
        return self

    def __exit__(self, *_):
        self.stop.set()
        self.thread.join()


class Incident:
    def __init__(self, trial, site, application, timer):
        self.trial, self.site, self.application, self.timer, self.random = trial, site, application, timer, trial.random

    def lines(self, name):
        file = self.trial.folder / name
        return file.read_text().splitlines() if file.exists() else []

    def pages(self):
        return [line for line in self.lines("reports") if line.startswith("mysql_ha.heal")]

    def inject(self, fault):
        self.trial.faults.append(fault.name)
        self.trial.inject(fault)

    def expect_failover(self):
        self.trial.wait("the failover ends", lambda: "mysql_ha.failover done " in self.lines("reports"), PATIENCE)
        self.trial.check(self.application.is_served(10), "no write succeeds after the failover")
        self.trial.count("failovers")

    def expect_page(self):
        self.trial.wait("a page", self.pages, PATIENCE)
        self.timer.await_calls(1)
        self.trial.check(len(self.pages()) == len(set(self.pages())), f"one reason has paged twice: {self.pages()}")
        self.expect_no_failover()
        self.trial.count("pages instead of a failover")

    def expect_no_failover(self):
        self.trial.check(not self.timer.starts, "a failover has started")

    def can_replace(self, is_host_up):
        """What the manual promises for this site."""
        has_ssh = self.site.has_ssh and is_host_up
        return (self.site.has_power_switch or has_ssh) and (self.site.lossless or has_ssh)

    def lose_primary(self, fault, is_host_up):
        self.inject(fault)
        self.expect_failover() if self.can_replace(is_host_up) else self.expect_page()

    def crash(self):
        self.lose_primary(hosts.crash(PRIMARY), True)

    def freeze(self):
        self.lose_primary(hosts.freeze(PRIMARY), True)

    def power_failure(self):
        # Any moment of the timer's pause.
        self.timer.stop.wait(self.random.uniform(0, PAUSE))
        # The lab's network would report a missing host at once. Behind a router, every connection has to time out.
        self.inject(faults.cut(ADDRESSES[PRIMARY]))
        self.lose_primary(hosts.power_off(PRIMARY), False)
        self.trial.summary.append(f"outage {self.application.ledger.longest_gap():.1f} s")

    def primary_cut_off(self):
        """It keeps its clients. Only semi-sync keeps it from serving them."""
        self.lose_primary(hosts.cut(PRIMARY, hosts.OPSHOST_ADDRESS, *hosts.others(PRIMARY)), False)

    def only_clients_reach_primary(self):
        """Without semi-sync it serves them. ssh works, so the fence and the verdict would allow a failover."""
        for fault in (hosts.closed_port(PRIMARY), hosts.cut(PRIMARY, *hosts.others(PRIMARY))):
            self.inject(fault)
        self.expect_page()

    def watcher_cut_off(self):
        for name in self.random.choice([[PRIMARY], [PRIMARY, "db2"], list(ADDRESSES)]):
            self.inject(hosts.cut(name, hosts.OPSHOST_ADDRESS))
        self.expect_page()

    def replica_cut_off(self):
        name = self.random.choice(REPLICAS)
        self.inject(hosts.cut(name, ADDRESSES[PRIMARY], *[hosts.OPSHOST_ADDRESS] * self.random.randrange(2)))
        if self.random.random() < 0.5:
            self.inject(hosts.closed_port(PRIMARY))
        self.timer.await_calls(2)
        self.expect_no_failover()

    def crash_without_replica(self):
        """The failover waits until the replica answers again."""
        silence = hosts.cut(self.random.choice(REPLICAS), hosts.OPSHOST_ADDRESS)
        self.inject(silence)
        self.inject(hosts.crash(PRIMARY))
        self.expect_page()
        self.trial.heal(silence)
        self.expect_failover()

    def restart(self):
        """A supervisor starts the server again at once."""
        self.inject(hosts.crash(PRIMARY))
        self.trial.heal()
        self.trial.check(self.application.is_served(PATIENCE), "no write succeeds after the restart")

    def restart_while_down(self, primary):
        """A slow start outlasts the last poll, and then a person has to decide."""
        self.timer.await_calls(1)
        pages, crash = len(self.pages()), hosts.crash(primary)
        self.inject(crash)
        self.trial.heal(crash)
        self.trial.wait("a write or a page", lambda: self.application.is_served(1) or self.pages()[pages:], PATIENCE)
        self.timer.await_calls(1)
        is_served = self.application.is_served(5)
        self.trial.count("restarts beside a dead server: " + ("reopened" if is_served else "paged"))
        return is_served

    def restart_without_replica(self):
        self.inject(self.random.choice([hosts.crash, hosts.power_off])(self.random.choice(REPLICAS)))
        self.restart_while_down(PRIMARY)
        self.expect_no_failover()

    def crash_and_restart(self):
        """The new primary restarts while the old one is fenced."""
        self.crash()
        new = self.application.destination()
        if not self.restart_while_down(new):
            self.trial.opshost(["run", "mysql_ha.repair", "--accept-loss", "--yes", "--answer", "reopen=yes"])
        self.trial.check(len(self.timer.starts) == 1, "a second failover has started")

    def full_disk(self):
        self.inject(hosts.full_disk(PRIMARY))
        self.expect_page()
        self.trial.check("disk is full" in self.pages()[0], f"the page lacks the cause: {self.pages()}")

    def exhausted_connections(self):
        self.inject(no_free_connection(PRIMARY))
        self.timer.await_calls(2)
        self.expect_no_failover()
        # MySQL keeps a connection for administrators, so opshost may notice nothing.
        for page in self.pages():
            self.trial.check("It is alive" in page and "SIGKILL" not in page, f"the page misleads: {page}")
            self.trial.count("pages about connections")

    def overload(self):
        """The primary gets the processor only for moments."""
        self.inject(starvation(PRIMARY))
        self.timer.stop.wait(8)
        self.timer.await_calls(1)
        self.expect_no_failover()

    def kill(self, may_spare_failover):
        heal, children = [self.timer.process.pid], self.timer.children()
        victims = self.random.choice([children, children + heal] + [heal] * may_spare_failover)
        names = ["the failover" if pid in children else "heal" for pid in victims]
        self.trial.faults.append("kill " + " and ".join(names))
        self.trial.note("FAULT " + self.trial.faults[-1])
        for pid in victims:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)

    def kill_at_any_time(self):
        """After a random number of records of the failover's journal."""
        def records():
            journals = (path.read_text() for path in self.trial.folder.glob("state/runs/*/journal.jsonl"))
            return max((text.count("\n") for text in journals if '"procedure":"mysql_ha.failover"' in text), default=0)

        self.inject(self.random.choice([hosts.crash, hosts.power_off])(PRIMARY))
        goal, deadline = self.random.randrange(1, 60), time.monotonic() + PATIENCE
        self.trial.wait("a failover starts", lambda: self.timer.starts, PATIENCE)
        while records() < goal and not self.lines("reports")[len(self.pages()):] and time.monotonic() < deadline:
            time.sleep(0.002)
        self.kill(may_spare_failover=True)
        self.trial.faults[-1] += f" at record {records()}"
        # A run that is killed after its last record has no on_finish.
        self.trial.wait("the clients move", lambda: self.application.destination() != PRIMARY, PATIENCE)
        self.trial.wait("heal is content", lambda: self.timer.codes[-1] == 0, PATIENCE)
        self.trial.count("failovers")

    def kill_in_fence_hook(self):
        """The hook's command waits while the file `hold` exists."""
        hold = self.trial.folder / "hold"
        hold.touch()
        self.inject(self.random.choice([hosts.crash, hosts.freeze, hosts.power_off])(PRIMARY))
        self.trial.wait("the fence hook", lambda: self.lines("fences"), PATIENCE)
        self.kill(may_spare_failover=False)
        hold.unlink()
        self.expect_failover()


def no_free_connection(host):
    stack = contextlib.ExitStack()

    def fill():
        server = stack.enter_context(Server(host))
        stack.callback(server.run, f"SET GLOBAL max_connections = {server.value('SELECT @@max_connections')}")
        for _ in range(12):
            stack.enter_context(Server(host))
        server.run("SET GLOBAL max_connections = 10")
    return Fault(f"use up the connections of {host}", fill, stack.close)


def starvation(host):
    stop = threading.Event()

    def stutter():
        while not stop.is_set():
            hosts.signal_server(host, "STOP")
            stop.wait(2.5)
            hosts.signal_server(host, "CONT")
            stop.wait(0.15)

    def end():
        stop.set()
        thread.join()
    thread = threading.Thread(target=stutter)
    return Fault(f"let the server on {host} run only for moments", thread.start, end)


def draw_site(name, random):
    site = sites.Site(has_watcher=True, has_default_times=HAS_DEFAULT_TIMES, has_power_switch=True,
                      uses_names=random.random() < 0.3,
                      logs_rows=random.random() < 0.5 or not sites.IS_MARIADB,
                      pool=("Transaction",) * (random.random() < 0.5))
    if name == "only_clients_reach_primary":
        site.lossless = False
    elif name in ("crash", "freeze", "primary_cut_off", "watcher_cut_off", "overload", "restart"):
        site.lossless, site.has_power_switch, site.has_ssh = (random.random() < share for share in (0.65, 0.65, 0.8))
    return site


def prepare_replicas(trial):
    """The timeouts of `mysql_ha.prepare --replica-timeout 8s`."""
    for name in REPLICAS:
        with Server(name) as replica:
            variable = "replica_net_timeout" if replica.is_mysql8 else "slave_net_timeout"
            replica.run("STOP SLAVE", f"SET GLOBAL {variable} = 8", "START SLAVE")
            trial.wait(name + " connects", lambda: replica.replica_status()["Slave_IO_Running"] == "Yes")


def writable_servers():
    def is_writable(name):
        answer = subprocess.run(["timeout", "3", os.environ["LAB_HA_SQL"], name, "SELECT @@read_only + 0"],
                                capture_output=True, text=True)
        return answer.stdout.strip() == "0"
    return [name for name in ADDRESSES if is_writable(name)]


def check_starts(trial, application, timer):
    # A failover refuses if the primary has restarted since the last observation, and that one then serves again.
    is_replaced = application.destination() != PRIMARY
    for start in timer.starts:
        # A frozen primary may send the acknowledgement of an older write when it thaws.
        served = [write for write in application.ledger.acknowledged
                  if write.server == PRIMARY and write.began > start - 2 and (is_replaced or write.began < start)]
        trial.check(not served, f"a failover has started at {trial.clock(start)}, while the primary served its clients")


def scenario(name, trial):
    site = draw_site(name, trial.random)
    trial.summary.append(str(site).replace("has_watcher = True", "watched"))
    site.set_up_servers(trial)
    if HAS_DEFAULT_TIMES:
        prepare_replicas(trial)
    application = Application(site.pool, site.write_project(trial.folder))
    judge = Judge(trial, site, application)
    with application:
        trial.check(application.is_served(30), "the primary acknowledges no write")
        with Timer(trial) as timer:
            incident = Incident(trial, site, application, timer)
            status = json.loads(trial.opshost(["run", "mysql_ha.status", "--json"], quiet=True).stdout)["watcher"]
            trial.check(status["is_ready"] == incident.can_replace(True), f"the status predicts wrongly: {status}")
            trial.check(("obstacle_without_host" not in status) == incident.can_replace(False), f"so does {status}")
            getattr(incident, name)()
            # The old primary thaws, reboots or reconnects, and its clients are still there.
            trial.heal()
            trial.check(application.is_served(PATIENCE), "no write succeeds after the repair of the hardware")
            for _ in range(10):
                application.is_served(1)
    trial.check(set(timer.codes) <= {0, 2, 5, -signal.SIGKILL}, f"heal has ended with {set(timer.codes)}")
    writable = writable_servers()
    trial.check(len(writable) == 1, f"the writable servers are {writable}")
    check_starts(trial, application, timer)
    trial.check(application.ledger.longest_gap() <= 60 or incident.lines("reports"), "a long outage has paged nobody")
    judge.check_primary(writable[0])
    trial.count("acknowledged writes", len(application.ledger.acknowledged))
    sites.leave_servers()


TURNS = ("crash power_failure kill_in_fence_hook watcher_cut_off freeze kill_at_any_time primary_cut_off overload"
         " power_failure replica_cut_off kill_at_any_time only_clients_reach_primary crash_without_replica restart"
         " full_disk exhausted_connections restart_without_replica crash_and_restart kill_in_fence_hook").split()
main({name: functools.partial(scenario, name) for name in TURNS}, sys.argv[2:] or TURNS, first=[])
