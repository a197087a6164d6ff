"""Faults for Trial.run. Names of servers and addresses are those of tests/lab."""
import os
import subprocess
from dataclasses import dataclass
from typing import Callable


def nothing():
    pass


@dataclass
class Fault:
    name: str
    inject: Callable = nothing
    heal: Callable = nothing
    #: Seconds after which it is healed although opshost still runs.
    longest: float = 8
    #: It stays until Trial.heal(), like a server that needs a repair.
    lasts: bool = False
    kills_opshost: bool = False


def command(*words):
    """Runs a helper program, and returns its output. A failure is an error of the test, not of opshost."""
    result = subprocess.run(words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if result.returncode != 0:
        raise RuntimeError(f"{' '.join(words)} ended with {result.returncode}: {result.stdout}")
    return result.stdout


def lab(*words):
    return command(os.environ["LAB_COMMAND"], *words)


def kill_opshost():
    return Fault("kill opshost", kills_opshost=True)


def kill_server(name):
    return Fault(f"kill {name}", lambda: lab("kill", name), lambda: lab("start", name))


def freeze_server(name):
    return Fault(f"freeze {name}", lambda: lab("freeze", name), lambda: lab("thaw", name))


def cut(address):
    """Nobody reaches ADDRESS or ADDRESS:PORT."""
    return Fault(f"cut {address}", lambda: lab("cut", address), lambda: lab("join", address))


def cut_link(namespace, *addresses):
    """The host with this network namespace loses all packets from and to these addresses."""
    def rules(verb):
        for chain, side in (("INPUT", "--source"), ("OUTPUT", "--destination")):
            command("nsenter", f"--net=/run/netns/{namespace}", "iptables", "--wait", verb, chain, side, ",".join(addresses),
                    "--jump", "DROP")
    return Fault(f"cut {namespace} from {' '.join(addresses)}", lambda: rules("--insert"), lambda: rules("--delete"))
