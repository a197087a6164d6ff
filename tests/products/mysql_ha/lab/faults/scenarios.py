"""Usage: scenarios.py SEEDS [SCENARIO...]. The fault test of mysql_ha, in a lab with one of the groups `ha*`.

Neither the clients nor the checks use opshost. MYSQL_HA_SCRIPTS names a directory with a changed copy of the library.
"""
import contextlib
import json
import os
import shutil
import subprocess
import sys
import threading
from pathlib import Path

import hosts
import topology
from clients import Application
from fault_test import Fault, Violation, faults, main
from on_call import OnCall
from topology import ADDRESSES, Server, files_of

NAMES = list(ADDRESSES)
#: A failed seed may leave anything, such as half of a rebuild.
UNFINISHED = Path(os.environ["LAB_HA_DIR"], "unfinished-seed")


def write_project(trial, **variant):
    trial.note(f"site: {variant}")
    variant.update(on=os.environ["LAB_HA_ON"], lab=os.environ["LAB_COMMAND"])
    shutil.copy(Path(__file__).with_name("site.lua"), trial.folder)
    (trial.folder / "variant.lua").write_text("return {%s}" % ", ".join(f"{k} = {json.dumps(v)}" for k, v in variant.items()))
    scripts = [".", *filter(None, [os.environ.get("MYSQL_HA_SCRIPTS")])]
    (trial.folder / "opshost.toml").write_text(f"scripts = {json.dumps(scripts)}\n"
                                               f"inventory = [{json.dumps(os.environ['LAB_HA_INVENTORY'])}]\n")


def prepare_servers(lossless, has_event):
    if UNFINISHED.exists():
        faults.lab("mend")
    UNFINISHED.touch()
    for name in NAMES:
        # What a rebuild keeps beside the data directory would fill the disk.
        for kept in files_of(name).glob("var/lib/mysql?*"):
            shutil.rmtree(kept)
    topology.reset(semi_sync=lossless)
    with Server("db1") as primary:
        primary.run("SET sql_log_bin = 1", "CREATE TABLE app.writes (id BIGINT PRIMARY KEY, server CHAR(3))")
        if has_event:
            primary.run("SET GLOBAL event_scheduler = ON", "CREATE DEFINER = admin EVENT app.tick ON SCHEDULE EVERY 1 SECOND"
                        " DO INSERT INTO app.writes VALUES (-FLOOR(1 + RAND() * 1e15), 'evt')")


def check_roles(trial, lossless):
    """Returns the primary."""
    with contextlib.ExitStack() as stack:
        servers = [stack.enter_context(Server(name)) for name in NAMES]
        writable = [server for server in servers if server.value("SELECT @@read_only") == 0]
        trial.check(len(writable) == 1, f"the status is healthy, but {len(writable)} servers are writable")
        primary = writable[0]
        for server in servers:
            status = server.replica_status()
            trial.check((status is None) == (server is primary),
                        f"the status is healthy, but the source of {server.host} is {status and status['Master_Host']}")
        is_on = primary.value(primary.words("SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync_master_status'")) == "ON"
        trial.check(is_on or not lossless, f"the status is healthy, but {primary.host} does not wait for its replicas")
        return primary.host


def equal_rows(trial, primary):
    """Stops the event, and returns the rows as soon as all servers have the same."""
    with contextlib.ExitStack() as stack:
        servers = {name: stack.enter_context(Server(name)) for name in NAMES}
        servers[primary].run("SET GLOBAL event_scheduler = OFF")

        def rows_if_equal():
            tables = {server.rows("SELECT * FROM app.writes ORDER BY id") for server in servers.values()}
            return len(tables) == 1 and list(tables)
        return trial.wait("equal data on all servers", rows_if_equal, 30)[0]


def describe_servers(trial):
    for name in NAMES:
        sessions = subprocess.run(["timeout", "3", os.environ["LAB_HA_SQL"], name, "SELECT user, time, state, LEFT(info, 100)"
                                   " FROM information_schema.processlist WHERE command <> 'Sleep' ORDER BY time DESC LIMIT 10"],
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True).stdout.splitlines()
        log = (files_of(name) / "var/log/mysql/error.log").read_text(errors="replace").splitlines()[-8:]
        trial.note(f"{name} at the end:" + "".join("\n          | " + line for line in sessions + log))


@contextlib.contextmanager
def incident(trial, lossless=True, has_power_switch=False, has_event=False):
    """Yields the operator while clients write. Afterwards the operator makes the servers healthy, and everything is checked."""
    prepare_servers(lossless, has_event)
    write_project(trial, lossless=lossless, has_power_switch=has_power_switch)
    with Application() as application:
        on_call = OnCall(trial, application)
        application.ledger.await_write()
        try:
            yield on_call
            on_call.make_healthy()
            application.ledger.await_write()
        except Violation:
            describe_servers(trial)
            application.check_one_history(trial, on_call.given_up)
            raise
        primary = check_roles(trial, lossless)
    application.check_one_history(trial, on_call.given_up)
    application.check_nothing_lost(trial, [row[0] for row in equal_rows(trial, primary)], on_call.given_up)
    UNFINISHED.unlink()
    # With one acknowledging replica, only a fault of a replica is a reason to warn.
    is_plain = lossless and all(fault.startswith("kill opshost") for fault in trial.faults)
    trial.check(not (is_plain and on_call.given_up), "the failover needed --accept-loss, although both replicas were healthy")


def expect_done(trial, outcome):
    trial.check(trial.faults or outcome.state == "done" and outcome.code in (0, 2), "the procedure fails without a fault")


def strike(on_call, disaster):
    """Returns when the replicas have noticed, as an operator's monitoring would."""
    disaster.lasts = True
    on_call.disasters.append(disaster)
    on_call.trial.inject(disaster)
    for name in NAMES[1:]:
        with Server(name) as replica:
            on_call.trial.wait(f"{name} notices", lambda: replica.replica_status()["Slave_IO_Running"] != "Yes")


def fail_over(on_call, *words):
    trial = on_call.trial
    fault = hosts.random_fault(trial.random, ["db2", "db3"])
    outcome = on_call.carry_out(["run", "mysql_ha.failover", *words], fault)
    expect_done(trial, outcome)
    if outcome.state == "done":
        # The old primary thaws, reboots or reconnects, and its clients are still there.
        trial.heal(*on_call.disasters)
        # The fault may have hit the new primary. Then writes begin only after the operator's next commands.
        with contextlib.suppress(Violation) if trial.faults else contextlib.nullcontext():
            for _ in range(6):
                on_call.application.ledger.await_write(2 if trial.faults else 60)
        on_call.application.check_one_history(trial, on_call.given_up)


def switchover(trial):
    random = trial.random
    with incident(trial, lossless=random.random() < 0.7, has_power_switch=random.random() < 0.5,
                  has_event=random.random() < 0.3) as on_call:
        words = ["run", "mysql_ha.switchover", "--to", "db2", "--max-outage", "4s"]
        expect_done(trial, on_call.carry_out(words, hosts.random_fault(random, ["db1", "db1", "db2", "db2", "db3"])))


def failover(trial):
    """The primary crashes, freezes or loses power. One replica may have received less."""
    random = trial.random
    kind = random.choice([hosts.crash, hosts.crash, hosts.freeze, hosts.power_off])
    with incident(trial, lossless=random.random() < 0.8, has_power_switch=random.random() < 0.5) as on_call:
        behind = hosts.cut(random.choice(["db2", "db3"]), ADDRESSES["db1"])
        if random.random() < 0.5:
            trial.inject(behind)
            on_call.application.ledger.await_write()
        strike(on_call, kind("db1"))
        trial.heal(behind)
        fail_over(on_call)


def backlog(trial):
    """The primary crashes while no replica has applied its last writes: a lock blocks the appliers until opshost waits."""
    sessions, timers = [], []

    def unlock():
        while sessions:
            sessions.pop().__exit__()

    def lock():
        for name in ("db2", "db3"):
            sessions.append(Server(name))
            sessions[-1].run("LOCK TABLES app.writes READ")

    def on_event(event):
        if event["event"] == "change":
            for timer in timers:
                timer.cancel()
            timers.append(threading.Timer(1.5, unlock))
            timers[-1].start()

    with incident(trial, has_power_switch=trial.random.random() < 0.5) as on_call:
        behind = hosts.cut("db3", ADDRESSES["db1"])
        if trial.seed == 0 or trial.random.random() < 0.5:
            trial.inject(behind)
        locks = Fault("block the appliers", lock, unlock)
        trial.inject(locks)
        on_call.disasters.append(locks)
        for _ in range(10):
            on_call.application.ledger.await_write()
        strike(on_call, hosts.crash("db1"))
        trial.heal(behind)
        trial.on_event = on_event
        fail_over(on_call)


def partition(trial):
    """The replicas lose a primary that still has its clients. Without semi-sync, only the fence stops its writes."""
    random = trial.random
    # Without a fault, it is the case in which nothing else protects.
    is_hidden, is_async, has_power_switch = (trial.seed == 0 or random.random() < 0.5 for _ in range(3))
    with incident(trial, lossless=not is_async, has_power_switch=has_power_switch) as on_call:
        strike(on_call, hosts.cut("db1", *hosts.others("db1"), *[hosts.OPSHOST_ADDRESS] * is_hidden))
        fail_over(on_call, "--old", "db1")


def rejoin(trial):
    random = trial.random
    with incident(trial, lossless=random.random() < 0.8, has_power_switch=random.random() < 0.5) as on_call:
        strike(on_call, hosts.crash("db1"))
        expect_done(trial, on_call.carry_out(["run", "mysql_ha.failover"]))
        on_call.application.ledger.await_write()
        trial.heal()
        words = ["run", "mysql_ha.rejoin", "--target", "db1"]
        expect_done(trial, on_call.carry_out(words, hosts.random_fault(random, ["db1", *NAMES])))


# A partition nearly always ends with a rebuild, which takes long.
TURNS = "partition switchover failover rejoin switchover backlog switchover failover rejoin switchover".split()
SCENARIOS = {scenario.__name__: scenario for scenario in (switchover, failover, backlog, partition, rejoin)}
if sys.argv[2:]:
    main(SCENARIOS, sys.argv[2:])
else:
    main(SCENARIOS, TURNS, first=["switchover", "rejoin"])
