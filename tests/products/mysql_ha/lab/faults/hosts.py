"""Faults of the lab's database hosts. Each may meet a host that a fence has already stopped."""
import contextlib
import os
import subprocess

import pymysql
from fault_test import Fault, faults
from topology import ADDRESSES, Server

OPSHOST_ADDRESS = "10.93.0.1"


def on(host, script):
    """Does nothing on a host that is off."""
    subprocess.run([os.environ["LAB_HA_ON"], host, "sh", "-c", script], stdin=subprocess.DEVNULL, capture_output=True)


def signal_server(host, name):
    on(host, f"pkill -{name} --pidfile /run/mysqld/child")


def boot_service(host):
    """As at a boot, so a fence holds."""
    on(host, "for script in /etc/rc2.d/S*mysql; do $script start; done")


def kill_server(host):
    """Returns when the service has noticed, so that it can be started again."""
    on(host, "pkill -KILL --pidfile /run/mysqld/child && flock --shared /run/mysqld/lock true")


def crash(host):
    return Fault(f"kill the server on {host}", lambda: kill_server(host), lambda: boot_service(host), longest=4)


def stop(host):
    """A clean shutdown. As under systemd, SIGKILL ends one that takes too long."""
    def shut_down():
        on(host, "timeout 10 service mysql stop")
        kill_server(host)
    return Fault(f"stop the server on {host}", shut_down, lambda: boot_service(host))


def full_disk(host):
    """The repair includes a restart, because a server waits a minute before it tries a write again."""
    def repair():
        faults.lab("empty", host)
        kill_server(host)
        boot_service(host)
    return Fault(f"fill the disk of {host}", lambda: faults.lab("fill", host), repair)


def session(name, host, *statements):
    """A session that keeps the locks of its statements."""
    stack = contextlib.ExitStack()

    def end():
        # Somebody may have killed it.
        with contextlib.suppress(pymysql.MySQLError):
            stack.close()
    return Fault(f"{name} on {host}", lambda: stack.enter_context(Server(host)).run(*statements), end)


def backup_lock(host):
    return session("a backup lock", host, "FLUSH TABLES WITH READ LOCK")


def blocked_applier(host):
    """Locks the gap into which all new rows go."""
    return session("a report that blocks the applier", host, "BEGIN",
                   "SELECT * FROM app.writes WHERE id > 1000000000 LOCK IN SHARE MODE")


def freeze(host):
    return Fault(f"freeze the server on {host}", lambda: signal_server(host, "STOP"), lambda: signal_server(host, "CONT"),
                 longest=6)


def power_off(host):
    def boot():
        # A host does not boot with a full disk.
        faults.lab("empty", host)
        faults.lab("start", host)
    return Fault(f"power off {host}", lambda: faults.lab("kill", host), boot, longest=4)


def cut(host, *addresses):
    fault = faults.cut_link(host, *addresses)
    fault.longest = 6
    return fault


def closed_port(host):
    """A firewall refuses opshost's connections to the server. ssh still works."""
    rule = f"INPUT --source {OPSHOST_ADDRESS} --protocol tcp --dport 3306 --jump REJECT --reject-with tcp-reset".split()

    def iptables(verb):
        faults.command("nsenter", f"--net=/run/netns/{host}", "iptables", "--wait", verb, *rule)
    return Fault(f"close the port of {host} for opshost", lambda: iptables("--insert"), lambda: iptables("--delete"))


def others(host):
    return [address for name, address in ADDRESSES.items() if name != host]


def random_fault(random, hosts):
    """One in four kills opshost. One in four of the others stays until the operator gets nowhere without a repair."""
    if random.random() < 0.25:
        return faults.kill_opshost()
    host = random.choice(hosts)
    fault = random.choice([crash(host), crash(host), freeze(host), freeze(host), power_off(host), cut(host, OPSHOST_ADDRESS),
                           cut(host, random.choice(others(host))), cut(host, OPSHOST_ADDRESS, *others(host))])
    fault.lasts = random.random() < 0.25
    return fault
