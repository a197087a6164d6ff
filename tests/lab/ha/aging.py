"""The aged cluster of `$LAB_HA_RESET --aged`. Its history is made by the servers and their own dump program."""
import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path

import topology
from topology import AGED_OPTIONS, Server, files_of

IS_MARIADB = os.environ["LAB_HA_PRODUCT"] == "MariaDB"
ACCOUNT, PASSWORD = ("opshost", "10.93.0.%"), "lab-opshost"
#: Where the lab's option file differs from the vendor's defaults in what a server does, not only in its size.
DEFAULTS = {"max_connections": 151, **({"binlog_format": "MIXED", "gtid_strict_mode": "OFF"} if IS_MARIADB else {})}
OTHER_SETTINGS = {"time_zone": "+08:00", "sql_mode": "NO_ENGINE_SUBSTITUTION", "max_connections": 90,
                  "sync_binlog": 1000}
#: The ids of primaries that no longer exist.
RETIRED = (101, 102)


def configure(server, settings):
    """Sets variables now and for the next start."""
    lines = [f"{'default_' * (name == 'time_zone')}{name} = '{value}'" for name, value in settings.items()]
    (files_of(server.host) / AGED_OPTIONS).write_text("\n".join(["[mysqld]", *lines, ""]))
    for name, value in settings.items():
        server.rows(f"SET GLOBAL {name} = %s", value)


def write(server, *statements):
    """Runs statements with the binary log. By default, they add rows to a table that the tests do not use."""
    statements = statements or [f"INSERT INTO archive.notes (author) VALUES ('{server.host}')"] * 2
    for statement in ("SET sql_log_bin = 1", *statements, "SET sql_log_bin = 0"):
        server.rows(statement)


def write_as_retired(server):
    """Has the effect of replication from these servers."""
    statements = ["CREATE DATABASE archive",
                  "CREATE TABLE archive.notes (id INT PRIMARY KEY AUTO_INCREMENT, author CHAR(3))"]
    with Server(server.host) as session:
        for server_id in RETIRED:
            statements.append(f"INSERT INTO archive.notes (author) VALUES ('{server_id}')")
            for number, statement in enumerate(statements, 1):
                if IS_MARIADB:
                    write(session, f"SET server_id = {server_id}", statement)
                else:
                    write(session, f"SET gtid_next = '00000{server_id}-0000-0000-0000-000000000000:{number}'",
                          statement, "SET gtid_next = AUTOMATIC")
            statements = []


def seed(servers, donor):
    """As after a clone or a backup, the servers have GTIDs that were never in their binary logs."""
    def login(host):
        return "--no-defaults", "--user=root", f"--socket={files_of(host)}/run/mysqld/mysqld.sock"

    program = (["/usr/bin/mariadb-dump", *login(donor.host), "--gtid", "--master-data"] if IS_MARIADB else
               [files_of(donor.host) / "opt/mysql/current/bin/mysqldump", *login(donor.host), "--set-gtid-purged=ON"])
    dump = subprocess.run([*program, "--single-transaction", "--databases", "archive"],
                          capture_output=True, check=True).stdout
    for server in servers:
        server.run("SET GLOBAL read_only = OFF")
        subprocess.run(["/usr/bin/mariadb", *login(server.host), "--skip-ssl", "--init-command=SET sql_log_bin = 0"],
                       input=dump, check=True)
        topology.close_for_writes(server)


def demote(old, replicas):
    """Returns when no server replicates, and all have the same transactions."""
    topology.close_for_writes(old)
    for server in replicas:
        server.await_transactions_of(old)
        topology.stop_replication(server)
    if IS_MARIADB:
        old.run("SET GLOBAL gtid_slave_pos = @@gtid_current_pos")


def purge_logs(server):
    topology.flush_redo_log(server)
    server.run("FLUSH BINARY LOGS")
    # MariaDB keeps the previous file until its checkpoint is written.
    topology.until(f"{server.host} purges its logs",
                   lambda: server.run("PURGE BINARY LOGS BEFORE NOW() + INTERVAL 1 DAY")
                   or len(server.rows("SHOW BINARY LOGS")) == 1)


def planned_grants():
    """The GRANT statements in the plan of `mysql_ha.prepare --account`. They are kept until $OPSHOST changes."""
    program = os.environ.get("OPSHOST")
    if not program:
        sys.exit("the aged cluster needs $OPSHOST, which decides the privileges of its account")
    kept = Path(os.environ["LAB_HA_DIR"], "grants-{0.st_ino}-{0.st_mtime_ns}".format(os.stat(program)))
    if not kept.exists():
        with tempfile.TemporaryDirectory() as folder:
            Path(folder, "site.lua").write_text(
                'return { settings = { mysql_ha = { replication = { password = "env:REPL" } } } }')
            plan = subprocess.run([program, "plan", "--json", "--scripts", folder,
                                   "--inventory", os.environ["LAB_HA_INVENTORY"],
                                   "mysql_ha.prepare", "--account", "@".join(ACCOUNT)],
                                  cwd=folder, capture_output=True, text=True,
                                  env={**os.environ, "OPSHOST_STATE": folder + "/state", "REPL": "lab-repl",
                                       "MYSQL_OPSHOST_PASSWORD": PASSWORD})
        changes = json.loads(plan.stdout or "{}").get("changes", [])
        sent = (str(change["arguments"][0]) for change in changes if change.get("arguments"))
        grants = dict.fromkeys(text for text in sent if text.startswith("GRANT ") and f"`{ACCOUNT[0]}`@" in text)
        if not grants:
            raise SystemExit(f"the plan of mysql_ha.prepare grants nothing:\n{plan.stdout}{plan.stderr}")
        kept.write_text("\n".join(grants))
    return kept.read_text().splitlines()


def reset(primary="db1", semi_sync=True, short_timeouts=False, settings=None):
    """`settings` replaces defaults on all servers."""
    servers = topology.empty_servers()
    last, odd, founder = servers[primary], *(server for name, server in servers.items() if name != primary)
    common = dict(DEFAULTS)
    if not short_timeouts:
        common["replica_net_timeout" if last.is_mysql8 else "slave_net_timeout"] = 60
    if IS_MARIADB and not semi_sync:
        common["sync_binlog"] = 0
    for server in servers.values():
        configure(server, {**common, **(settings or {}), **(OTHER_SETTINGS if server is odd else {})})

    founder.run("SET GLOBAL read_only = OFF")
    write_as_retired(founder)
    write(founder)
    seed([odd, last], founder)
    for source, replicas in ((founder, [odd, last]), (odd, [founder, last])):
        topology.connect(source, replicas, False, short_timeouts)
        write(source)
        demote(source, replicas)
    purge_logs(founder)

    topology.connect(last, [odd, founder], semi_sync, short_timeouts)
    write(last)
    for server in (odd, founder):
        server.await_transactions_of(last)
    purge_logs(last)
    write(last, "CREATE USER '%s'@'%s'" % ACCOUNT + f" IDENTIFIED BY '{PASSWORD}'", *planned_grants())
    for server in (odd, founder):
        server.await_transactions_of(last)
    for server in servers.values():
        server.connection.close()
