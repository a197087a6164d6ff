#!/usr/bin/python3
"""Resets the servers of the group `ha` without restarting those that run.

Afterwards they have only the lab's accounts, an empty database `app`, new binary logs, and the global variables of their
first start. Files of the hosts stay as they are; `lab mend` restores those too.
"""
import argparse
import json
import os
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pymysql

ADDRESSES = {"db1": "10.93.0.11", "db2": "10.93.0.12", "db3": "10.93.0.13"}
ACCOUNTS = {"admin": "ALL ON *.* TO admin WITH GRANT OPTION", "repl": "REPLICATION SLAVE ON *.* TO repl",
            "app": "ALL ON app.* TO app"}
SYSTEM_DATABASES = {"mysql", "sys", "information_schema", "performance_schema"}
# Not settings, or set by the reset itself.
NOT_RESTORED = ("gtid_binlog", "gtid_current", "gtid_executed", "gtid_owned", "gtid_purged", "gtid_slave", "server_uuid",
                "read_only", "super_read_only", "innodb_buffer_pool", "innodb_temp")
NEW_WORDS = {"SLAVE": "REPLICA", "CHANGE MASTER": "CHANGE REPLICATION SOURCE", "MASTER_": "SOURCE_", "_master_": "_source_"}
AGED_OPTIONS = "etc/mysql/conf.d/aged.cnf"
UNKNOWN_THREAD, READ_ONLY_VARIABLE, UNKNOWN_XID, ROLLED_BACK = 1094, 1238, 1397, 1402


def files_of(host):
    return Path(os.environ["LAB_HA_DIR"], host)


class Server:
    """A session of root over the socket, or of admin over TCP. What it does is not replicated."""

    def __init__(self, host, over_tcp=False):
        self.host = host
        login = ({"host": ADDRESSES[host], "user": "admin", "password": "lab-admin"} if over_tcp
                 else {"unix_socket": str(files_of(host) / "run/mysqld/mysqld.sock"), "user": "root"})
        self.connection = pymysql.connect(**login, autocommit=True, read_timeout=60, init_command="SET sql_log_bin = 0")
        version = self.value("SELECT VERSION()")
        self.is_mariadb = "MariaDB" in version
        self.is_mysql8 = not self.is_mariadb and not version.startswith("5.")
        self.is_mysql84 = self.is_mysql8 and not version.startswith("8.0")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        if self.connection.open:
            self.connection.close()

    def rows(self, statement, *values, cursor=None):
        with self.connection.cursor(cursor) as opened:
            opened.execute(statement, values or None)
            return opened.fetchall()

    def value(self, statement, *values):
        return self.rows(statement, *values)[0][-1]

    def words(self, statement):
        """Translates a statement about replication to the server's words."""
        for old, new in NEW_WORDS.items() if self.is_mysql8 else ():
            statement = statement.replace(old, new)
        return statement

    def run(self, *statements):
        for statement in statements:
            self.rows(self.words(statement))

    def replica_status(self):
        """With MariaDB's names of the columns; None if it has no source."""
        for row in self.rows(self.words("SHOW SLAVE STATUS"), cursor=pymysql.cursors.DictCursor):
            return {name.replace("Source", "Master").replace("Replica_", "Slave_"): value for name, value in row.items()}
        return None

    def await_transactions_of(self, source):
        if self.is_mariadb:
            result = self.value("SELECT MASTER_GTID_WAIT(%s, 50)", source.value("SELECT @@gtid_binlog_pos"))
        else:
            result = self.value("SELECT WAIT_FOR_EXECUTED_GTID_SET(%s, 50)", source.value("SELECT @@GLOBAL.gtid_executed"))
        if result != 0:
            raise SystemExit(f"{self.host} does not catch up with {source.host}: {self.replica_status()}")

    def semi_sync_replicas(self):
        return int(self.value(self.words("SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync_master_clients'")))

    def waits_for_replicas(self):
        return self.value(self.words("SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync_master_status'")) == "ON"


def ignoring(code, function, *arguments):
    try:
        function(*arguments)
    except pymysql.MySQLError as error:
        if error.args[0] != code:
            raise


def until(what, condition):
    deadline = time.monotonic() + 60
    while not condition():
        if time.monotonic() > deadline:
            raise SystemExit("not within 60 s: " + what)
        time.sleep(0.02)


def enable_service(host):
    """Also lifts a fence."""
    (files_of(host) / "etc/init.d/mysql").chmod(0o755)
    for level in "2345":
        folder = files_of(host) / f"etc/rc{level}.d"
        for link in list(folder.glob("[SK]??mysql")):
            link.unlink()
        (folder / "S01mysql").symlink_to("../init.d/mysql")


def started(host):
    """A session, after starting the host and its service if necessary."""
    frozen = files_of(host).parent.parent / "servers" / host / "frozen"
    if frozen.exists():
        subprocess.run([os.environ["LAB_COMMAND"], "thaw", host], check=True)
    enable_service(host)
    (files_of(host) / AGED_OPTIONS).unlink(missing_ok=True)
    try:
        return Server(host)
    except pymysql.OperationalError:
        if "LAB_COMMAND" not in os.environ:
            raise SystemExit(f"the server on {host} does not answer:\n" + (files_of(host) / "var/log/mysql/error.log").read_text())
    subprocess.run([os.environ["LAB_COMMAND"], "start", host], check=True)
    subprocess.run([os.environ["LAB_HA_ON"], host, "service", "mysql", "start"], check=True)
    return Server(host)


def restore_variables(server):
    saved = files_of(server.host).with_name("variables-" + server.host)
    current = dict(server.rows("SHOW GLOBAL VARIABLES"))
    if not saved.exists():
        saved.write_text(json.dumps(current))
    for name, value in json.loads(saved.read_text()).items():
        if current.get(name, value) != value and not name.startswith(NOT_RESTORED):
            ignoring(READ_ONLY_VARIABLE, server.rows, f"SET GLOBAL {name} = %s", int(value) if value.isdigit() else value)
    if server.is_mysql8:
        server.run("RESET PERSIST")


def end_sessions(server):
    for (session,) in server.rows("SELECT id FROM information_schema.processlist WHERE id <> CONNECTION_ID()"
                                  " AND user NOT IN ('system user', 'event_scheduler')"):
        ignoring(UNKNOWN_THREAD, server.rows, f"KILL {session}")


def stop_replication(server):
    # First release the commits that wait for an acknowledgement, because they block the rest.
    server.run("SET GLOBAL rpl_semi_sync_master_enabled = OFF")
    server.run("STOP SLAVE", "RESET SLAVE ALL")


def roll_back_prepared(server):
    """An XA transaction keeps its locks without its session. It is unknown to others until that session has ended."""
    deadline = time.monotonic() + 60
    while prepared := server.rows("XA RECOVER"):
        if time.monotonic() > deadline:
            raise SystemExit(f"{server.host} keeps prepared XA transactions: {prepared}")
        for format_id, length, _, data in prepared:
            data = data.encode() if isinstance(data, str) else data
            try:
                server.rows(f"XA ROLLBACK X'{data[:length].hex()}', X'{data[length:].hex()}', {format_id}")
            except pymysql.MySQLError as error:
                if error.args[0] not in (UNKNOWN_XID, ROLLED_BACK):
                    raise


def flush_redo_log(server):
    """MariaDB deletes a binary log only after this flush, which InnoDB does by itself once a second."""
    if server.is_mariadb:
        server.run("FLUSH ENGINE LOGS")


def make_empty(server):
    end_sessions(server)
    server.run("SET GLOBAL read_only = OFF")
    roll_back_prepared(server)
    for (name,) in server.rows("SHOW DATABASES"):
        if name not in SYSTEM_DATABASES:
            server.rows("DROP DATABASE `" + name.replace("`", "``") + "`")
    for account in server.rows("SELECT user, host FROM mysql.user WHERE host <> '' AND user NOT REGEXP '^(root$|mysql|mariadb)'"):
        server.rows("DROP USER %s@%s", *account)
    for name, grant in ACCOUNTS.items():
        server.rows(f"CREATE USER {name} IDENTIFIED BY 'lab-{name}'")
        server.rows("GRANT " + grant)
    server.run("CREATE DATABASE app")
    flush_redo_log(server)
    server.run("RESET BINARY LOGS AND GTIDS" if server.is_mysql84 else "RESET MASTER")
    if server.is_mariadb:
        server.run("SET GLOBAL gtid_slave_pos = ''")
    restore_variables(server)
    close_for_writes(server)


def close_for_writes(server):
    server.run("SET GLOBAL read_only = ON" if server.is_mariadb else "SET GLOBAL super_read_only = ON")


def attach(server, primary, short_timeouts=True):
    how = "MASTER_USE_GTID = slave_pos, MASTER_SSL_VERIFY_SERVER_CERT = 0" if server.is_mariadb else "MASTER_AUTO_POSITION = 1"
    if server.is_mysql8:
        how += ", GET_MASTER_PUBLIC_KEY = 1"
    retry, heartbeat = (1, 1) if short_timeouts else (60, 30)
    server.run(f"CHANGE MASTER TO MASTER_HOST = '{ADDRESSES[primary]}', MASTER_PORT = 3306, MASTER_USER = 'repl', MASTER_SSL = 0,"
               f" MASTER_PASSWORD = 'lab-repl', MASTER_CONNECT_RETRY = {retry}, MASTER_HEARTBEAT_PERIOD = {heartbeat}, {how}",
               "START SLAVE")


def empty_servers():
    with ThreadPoolExecutor() as pool:
        servers = dict(zip(ADDRESSES, pool.map(started, ADDRESSES)))
        list(pool.map(stop_replication, servers.values()))
        list(pool.map(make_empty, servers.values()))
    return servers


def connect(source, replicas, semi_sync, short_timeouts=True):
    """Makes `source` the writable primary of these replicas."""
    if semi_sync:
        source.run("SET GLOBAL rpl_semi_sync_master_enabled = ON")
    for server in replicas:
        attach(server, source.host, short_timeouts)
    deadline = time.monotonic() + 60
    while source.semi_sync_replicas() < len(replicas) and semi_sync or any(
            server.replica_status()["Master_Log_File"] == "" for server in replicas):
        if time.monotonic() > deadline:
            raise SystemExit(f"the replicas do not replicate: {[server.replica_status() for server in replicas]}")
        time.sleep(0.02)
    source.run("SET GLOBAL read_only = OFF")


def reset(primary="db1", semi_sync=True):
    servers = empty_servers()
    connect(servers[primary], [server for name, server in servers.items() if name != primary], semi_sync)
    for server in servers.values():
        server.connection.close()


if __name__ == "__main__":
    parser = argparse.ArgumentParser(prog="$LAB_HA_RESET", description=__doc__)
    parser.add_argument("--async", dest="semi_sync", action="store_false", help="without semi-synchronous replication")
    parser.add_argument("--primary", choices=ADDRESSES, default="db1")
    parser.add_argument("--aged", action="store_true", help="with a history and the vendor's defaults; needs $OPSHOST")
    parser.add_argument("--short-timeouts", action="store_true", help="with --aged: keep the lab's replica timeouts")
    given = parser.parse_args()
    if given.aged:
        sys.dont_write_bytecode = True
        import aging
        aging.reset(given.primary, given.semi_sync, given.short_timeouts)
    else:
        reset(given.primary, given.semi_sync)
