"""Faults of the lab's database hosts. Each may meet a host that a fence has already stopped."""
import os
import subprocess

from fault_test import Fault, faults
from topology import ADDRESSES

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


def freeze(host):
    return Fault(f"freeze the server on {host}", lambda: signal_server(host, "STOP"), lambda: signal_server(host, "CONT"),
                 longest=6)


def power_off(host):
    return Fault(f"power off {host}", lambda: faults.lab("kill", host), lambda: faults.lab("start", host), longest=4)


def cut(host, *addresses):
    fault = faults.cut_link(host, *addresses)
    fault.longest = 6
    return fault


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
