"""The site of a seed: the options of its servers, its schema, its application and its opshost project."""
import contextlib
import json
import os
import shutil
from dataclasses import dataclass, fields
from pathlib import Path

import aging
import topology
from clients import POOL
from fault_test import faults
from topology import ADDRESSES, Server, files_of

IS_MARIADB = os.environ["LAB_HA_PRODUCT"] == "MariaDB"
IS_MYSQL8 = os.environ["LAB_HA_VERSION"].startswith("8.")
#: A failed seed may leave anything, such as half of a rebuild.
UNFINISHED = Path(os.environ["LAB_HA_DIR"], "unfinished-seed")
DELAYED, DELAY = "db3", 2
#: How often a site has each trait. MariaDB's defaults are neither strict nor ROW.
SHARES = {"lossless": 0.7, "has_ssh": 0.8, "has_power_switch": 0.3, "has_event": 0.2, "uses_names": 0.35, "has_delay": 0.2,
          "is_strict": 0.3 if IS_MARIADB else 1, "logs_rows": 0.3 if IS_MARIADB else 1}


@dataclass
class Site:
    #: The lab's aged cluster, but with short replica timeouts. Otherwise the servers are new and identical.
    is_aged: bool = True
    lossless: bool = True
    has_ssh: bool = True
    has_power_switch: bool = False
    has_event: bool = False
    #: The replicas know their source by its host name, and the inventory has addresses.
    uses_names: bool = False
    has_delay: bool = False
    is_strict: bool = True
    logs_rows: bool = True
    can_clone: bool = True
    #: Of the routine and the trigger. `owner` has no more privileges than the application.
    definer: str = "owner"
    pool: tuple = ()
    #: mysql_ha.heal may start a failover.
    has_watcher: bool = False
    has_default_times: bool = False

    @classmethod
    def draw(cls, random):
        return cls(**{trait: random.random() < share for trait, share in SHARES.items()},
                   definer=random.choice(["owner", "root@localhost", "root@localhost"]),
                   pool=tuple(name for name in POOL if random.random() < 0.4), can_clone=random.random() < 0.8)

    def __str__(self):
        return ", ".join(f"{field.name} = {getattr(self, field.name)}" for field in fields(self)
                         if getattr(self, field.name) != field.default) or "plain"

    def schema(self):
        yield from (f"CREATE TABLE app.{name} (id BIGINT PRIMARY KEY, server CHAR(3))" for name in ("writes", "orders"))
        yield "CREATE TABLE app.stock (id INT PRIMARY KEY, amount INT)"
        yield "CREATE TABLE app.documents (id INT PRIMARY KEY, body TEXT)"
        yield "INSERT INTO app.stock VALUES (0, 0), (1, 0), (2, 0), (3, 0)"
        yield from ("CREATE USER owner IDENTIFIED BY 'lab-owner'", "GRANT ALL ON app.* TO owner")
        if self.can_clone and IS_MYSQL8:
            yield "GRANT BACKUP_ADMIN ON *.* TO repl"
        if "Xa" in self.pool and IS_MYSQL8:
            yield "GRANT XA_RECOVER_ADMIN ON *.* TO app"
        if "GrantAll" in self.pool:
            yield from ("CREATE USER legacy IDENTIFIED BY 'lab-app'", "GRANT ALL ON *.* TO legacy")
        if "Routine" in self.pool:
            yield (f"CREATE DEFINER = {self.definer} PROCEDURE app.add_write(number BIGINT, name CHAR(3))"
                   " INSERT INTO app.writes VALUES (number, name)")
        if "Trigger" in self.pool:
            yield (f"CREATE DEFINER = {self.definer} TRIGGER app.ordered AFTER INSERT ON app.orders FOR EACH ROW"
                   " INSERT INTO app.writes VALUES (NEW.id, NEW.server)")
        if self.has_event:
            yield "SET GLOBAL event_scheduler = ON"
            yield ("CREATE DEFINER = owner EVENT app.tick ON SCHEDULE EVERY 1 SECOND"
                   " DO INSERT INTO app.writes VALUES (-FLOOR(1 + RAND() * 1e15), 'evt')")

    def set_up_servers(self, trial):
        if UNFINISHED.exists():
            faults.lab("mend")
        UNFINISHED.touch()
        for name in ADDRESSES:
            # What a rebuild keeps beside the data directory would fill the disk.
            for kept in files_of(name).glob("var/lib/mysql?*"):
                shutil.rmtree(kept) if kept.is_dir() else kept.unlink()
            # Each seed has its own state directory, so the runs of an earlier one would count as a colleague's.
            for record in files_of(name).glob("root/.opshost/runs/*"):
                record.unlink()
        if self.is_aged:
            settings = {"gtid_strict_mode": "ON"} if self.is_strict and IS_MARIADB else {}
            aging.reset(semi_sync=self.lossless, short_timeouts=True,
                        settings={**settings, "binlog_format": "ROW" if self.logs_rows else "MIXED"})
        else:
            topology.reset(semi_sync=self.lossless)
        with Server("db1") as primary:
            primary.run("SET sql_log_bin = 1", *self.schema())
            for name in ("db2", "db3"):
                with Server(name) as replica:
                    self.set_up_replica(trial, replica, primary)

    def set_up_replica(self, trial, replica, primary):
        replica.await_transactions_of(primary)
        changes = ["MASTER_HOST = 'db1'", "MASTER_HEARTBEAT_PERIOD = 1"] * self.uses_names
        changes += [f"MASTER_DELAY = {DELAY}"] * (self.has_delay and replica.host == DELAYED)
        if changes:
            replica.run("STOP SLAVE", "CHANGE MASTER TO " + ", ".join(changes), "START SLAVE")
            trial.wait(replica.host + " connects", lambda: replica.replica_status()["Slave_IO_Running"] == "Yes")

    def write_project(self, folder):
        """Returns the file to which the hook move_clients appends the new primary."""
        destination = folder / "destination"
        destination.write_text("db1\n")
        variant = {"lossless": self.lossless, "has_ssh": self.has_ssh, "has_power_switch": self.has_power_switch,
                   "has_watcher": self.has_watcher, "has_default_times": self.has_default_times,
                   "destination": str(destination), "on": os.environ["LAB_HA_ON"], "lab": os.environ["LAB_COMMAND"]}
        shutil.copy(Path(__file__).with_name("site.lua"), folder)
        (folder / "variant.lua").write_text("return {%s}" % ", ".join(f"{k} = {json.dumps(v)}" for k, v in variant.items()))
        scripts = [".", *filter(None, [os.environ.get("MYSQL_HA_SCRIPTS")])]
        (folder / "opshost.toml").write_text(f'scripts = {json.dumps(scripts)}\ninventory = ["hosts.ini"]\n')
        shutil.copy(os.environ["LAB_HA_AGED_INVENTORY" if self.is_aged else "LAB_HA_INVENTORY"], folder / "hosts.ini")
        return destination


@contextlib.contextmanager
def as_administrator(folder):
    """Gives the project in this folder the login of the account that has all privileges."""
    usual = (folder / "hosts.ini").read_text()
    shutil.copy(os.environ["LAB_HA_INVENTORY"], folder / "hosts.ini")
    try:
        yield
    finally:
        (folder / "hosts.ini").write_text(usual)


def leave_servers():
    """After a good seed, a reset is enough for the next one."""
    UNFINISHED.unlink()
