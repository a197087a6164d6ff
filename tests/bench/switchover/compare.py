"""compare.py OPSHOST [--mha | --haproxy]: the write outage of mysql_ha.switchover from db1 to db2, in a lab with one of the groups `ha*`.

A client tries to write to both servers every millisecond. The outage is the time between the last acknowledgement of db1 and
the first of db2. The baseline sends the same changes on open connections, with only the reads that they need, and no journal.
A second row has a round-trip time of 1 ms between opshost or the baseline and the servers.
With --haproxy, in the group `haproxy` or `haproxy84`, one client writes through the proxy instead, and connects again after an error.
With --mha there is no semi-sync, which MHA does not move, and Debian's MHA is measured too.
"""
import multiprocessing
import os
import pathlib
import socket
import statistics
import subprocess
import sys
import tempfile
import time

import pymysql

sys.dont_write_bytecode = True
sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "lab/ha"))
import distance  # noqa: E402
import topology  # noqa: E402

ROUNDS, TARGET, TOLERANCE = 7, 2, 1.3
ROUND_TRIP = 0.001
OLD, NEW = topology.ADDRESSES["db1"], topology.ADDRESSES["db2"]
READ_ONLY = 1290


def give_up(problem):
    print(problem, file=sys.stderr)
    sys.exit(2)


class Writes:
    """The rows step, 2 * step, ... of one server. The process of a client shares what was acknowledged."""

    def __init__(self, step):
        self.step, self.last, self.count = step, 0, multiprocessing.RawValue("q")
        self.first_time, self.last_time = multiprocessing.RawValue("d"), multiprocessing.RawValue("d")

    def add(self, connection):
        self.last += self.step
        connection.query(f"INSERT INTO t VALUES ({self.last})")
        self.last_time.value = time.monotonic()
        self.first_time.value = self.first_time.value or self.last_time.value
        self.count.value += 1


def connect(address):
    return pymysql.connect(host=address, user="app", password="lab-app", database="app", autocommit=True,
                           bind_address=distance.DIRECT)


def write(address, writes):
    connection = connect(address)
    while True:
        try:
            writes.add(connection)
        except pymysql.MySQLError as error:
            if error.args[0] != READ_ONLY:
                return  # its session was ended
        time.sleep(0.001)


def write_through_proxy(old, new):
    while True:
        try:
            with connect(os.environ["LAB_HAPROXY"]) as connection, connection.cursor() as cursor:
                cursor.execute("SELECT @@hostname")
                writes = old if cursor.fetchone()[0] == "db1" else new
                while True:
                    writes.add(connection)
                    time.sleep(0.001)
        except pymysql.MySQLError:
            time.sleep(0.001)


def until(what, condition):
    deadline = time.monotonic() + 30
    while not condition():
        if time.monotonic() > deadline:
            give_up("not within 30 s: " + what)
        time.sleep(0.001)


def proxy_leads_to_db1():
    """Also its checks have settled, so that none of them ends the client's connection."""
    with socket.socket(socket.AF_UNIX) as admin:
        admin.connect(os.environ["LAB_HAPROXY_SOCKET"])
        admin.sendall(b"show stat\n")
        rows = [line.split(",") for line in admin.makefile() if line.startswith("mysql,db")]
    return [row[17] for row in rows] == ["UP", "DOWN", "DOWN"]


def outage(switch, semi_sync, through_proxy=False, before=lambda: None):
    topology.reset(semi_sync=semi_sync)
    before()
    with topology.Server("db1") as server:
        server.run("SET sql_log_bin = 1", "CREATE TABLE app.t (id INT PRIMARY KEY)")
        if "LAB_HAPROXY" in os.environ:
            server.run("CREATE USER haproxy IDENTIFIED BY 'lab-haproxy'")
            until("HAProxy leads to db1", proxy_leads_to_db1)
    old, new = Writes(1), Writes(-1)
    tasks = [(write_through_proxy, old, new)] if through_proxy else [(write, NEW, new), (write, OLD, old)]
    clients = [multiprocessing.Process(target=task[0], args=task[1:], daemon=True) for task in tasks]
    for client in clients:
        client.start()
    until("writes on db1", lambda: old.count.value >= 50)
    switch()
    until("a write on db2", lambda: new.count.value)
    for client in clients:
        client.kill()
        client.join()
    with topology.Server("db2") as server:
        if server.value("SELECT COUNT(*) FROM app.t WHERE id > 0") < old.count.value:
            give_up(f"{switch.__name__} has lost acknowledged writes")
    return (new.first_time.value - old.last_time.value) * 1000


def statements(semi_sync):
    with topology.Server("db1", over_tcp=True) as old, topology.Server("db2", over_tcp=True) as new:
        if old.is_mariadb:
            old.run("SET GLOBAL read_only = ON", "KILL CONNECTION USER root")
            new.value("SELECT MASTER_GTID_WAIT(%s)", old.value("SELECT @@gtid_binlog_pos"))
        else:
            old.run("SET GLOBAL super_read_only = ON")
            new.value("SELECT WAIT_FOR_EXECUTED_GTID_SET(%s)", old.value("SELECT @@GLOBAL.gtid_executed"))
        new.run("STOP SLAVE", "RESET SLAVE ALL")
        if semi_sync:
            new.run("SET GLOBAL rpl_semi_sync_master_enabled = ON")
        old.run("STOP SLAVE", *["SET GLOBAL gtid_slave_pos = @@gtid_current_pos"] * old.is_mariadb)
        topology.attach(old, "db2")
        until("db1 replicates", new.semi_sync_replicas if semi_sync else lambda: old.replica_status()["Master_Log_File"])
        new.run("SET GLOBAL read_only = OFF")


def run(*words, **environment):
    result = subprocess.run(words, env={**os.environ, **environment}, stdin=subprocess.DEVNULL, capture_output=True, text=True)
    if result.returncode != 0:
        give_up(f"{words[0]} has ended with {result.returncode}:\n{result.stdout}{result.stderr}")


def prepare_mha(work):
    """Its parser of versions passes too many numbers to sprintf, which is fatal with Debian's Perl. So a copy is corrected."""
    (work / "MHA").mkdir()
    source = pathlib.Path("/usr/share/perl5/MHA/NodeUtil.pm").read_text()
    (work / "MHA/NodeUtil.pm").write_text(source.replace("sub parse_mysql_version(", "no warnings 'redundant';\n"
                                                         "sub parse_mysql_version(", 1))
    (work / "mha.cnf").write_text(
        f"[server default]\nuser=admin\npassword=lab-admin\nrepl_user=repl\nrepl_password=lab-repl\nmanager_workdir={work}\n"
        + "".join(f"[server{name}]\nhostname={address}\n" for name, address in topology.ADDRESSES.items()))


def switchover(work, program, semi_sync, hooks="{}"):
    """Returns the function that runs it."""
    def opshost():
        (work / "site.lua").write_text('return { hooks = %s, settings = { mysql_ha = { lossless = %s, replication = { password = '
                                       '"env:LAB_HA_REPLICATION_PASSWORD" } } } }' % (hooks, str(semi_sync).lower()))
        run(program, "run", "--scripts", work, "--inventory", os.environ.get("LAB_HAPROXY_INVENTORY") or os.environ["LAB_HA_INVENTORY"],
            "mysql_ha.switchover", "--to", "db2", OPSHOST_STATE=str(work / "state"))
    return opshost


def measure_proxy(work, program):
    (work / "recipe.lua").write_text((pathlib.Path(__file__).resolve().parents[3] / "examples/site/haproxy/site.lua").read_text())
    plain, with_hook = switchover(work, program, True), switchover(work, program, True, 'require("recipe").hooks')
    rounds = [(outage(plain, True), outage(with_hook, True, True), outage(plain, True, True)) for _ in range(ROUNDS)]
    direct, hooked, checked = [statistics.median(times) for times in zip(*rounds)]
    spread = sorted(times[1] for times in rounds)
    print(f"write outage through HAProxy, {os.environ['LAB_HA_PRODUCT']} {os.environ['LAB_HA_VERSION']}: {hooked:.1f} ms"
          f" ({spread[0]:.0f} to {spread[-1]:.0f}); without the proxy {direct:.1f} ms: {hooked / direct:.2f} x;"
          f" without the hook {checked:.0f} ms; load {os.getloadavg()[0]:.1f}", flush=True)


def measure(work, program, with_mha, counts=None):
    """`counts`: of the proxy that adds a round-trip time."""
    semi_sync = not with_mha
    opshost = switchover(work, program, semi_sync)

    def baseline():
        statements(semi_sync)

    def mha():
        run("masterha_master_switch", f"--conf={work}/mha.cnf", "--master_state=alive", f"--new_master_host={NEW}",
            "--orig_master_is_new_slave", "--interactive=0", "--running_updates_limit=10", "--running_seconds_limit=60",
            PERL5LIB=str(work))

    sides = [opshost, baseline] + [mha] * with_mha
    rounds, sent = [], {side: [] for side in sides}
    for _ in range(ROUNDS):
        rounds.append([])
        for side in sides:
            rounds[-1].append(outage(side, semi_sync))
            sent[side] += [(counts.round_trips.value, counts.statements.value)] if counts else []
    ours, bare, *theirs = [statistics.median(times) for times in zip(*rounds)]
    spread = sorted(times[0] for times in rounds)
    name = f"{os.environ['LAB_HA_PRODUCT']} {os.environ['LAB_HA_VERSION']}, {'semi-sync' if semi_sync else 'asynchronous'}"
    name += f", {ROUND_TRIP * 1000:.0f} ms away" if counts else ""
    missed = ours > bare * TARGET * TOLERANCE
    print(f"write outage, {name:38} {ours:6.1f} ms ({spread[0]:.0f} to {spread[-1]:.0f}); the statements {bare:.1f} ms:"
          f" {ours / bare:.2f} x, target {TARGET} x" + "".join(f"; MHA {time:.1f} ms: {ours / time:.2f} x" for time in theirs)
          + f"; load {os.getloadavg()[0]:.1f}" + ("  MISSED" if missed else ""), flush=True)
    if counts and min(sent[opshost]) == (0, 0):
        print("  the round trips are not counted, because opshost's connections have TLS")
    elif counts:
        # Polls add round trips on a busy machine, so the fewest are shown.
        print("  opshost: %d round trips for %d requests; the statements: %d for %d" % (*min(sent[opshost]), *min(sent[baseline])))
    return missed


def measure_near_and_far(work, program, with_mha):
    if with_mha:
        prepare_mha(work)
    missed = measure(work, program, with_mha)
    with distance.added(topology.ADDRESSES.values(), ROUND_TRIP) as counts:
        return measure(work, program, with_mha, counts) or missed


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as folder:
        if "--haproxy" in sys.argv:
            measure_proxy(pathlib.Path(folder), sys.argv[1])
        else:
            sys.exit(measure_near_and_far(pathlib.Path(folder), sys.argv[1], "--mha" in sys.argv))
