"""The ensemble of the lab's group zoo, as its tests see it: through ssh, plain sockets and kazoo, never through opshost."""
import logging
import os
import re
import socket
import subprocess
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

from fault_test import Ledger, Writer
from kazoo.client import KazooClient
from kazoo.exceptions import KazooException
from kazoo.handlers.threading import KazooTimeoutError

NAMES = ["zoo1", "zoo2", "zoo3"]
ADDRESS = {name: os.environ["LAB_" + name.upper()] for name in NAMES}
OLD, NEW = os.environ["LAB_ZOO_OLD_VERSION"], os.environ["LAB_ZOO_NEW_VERSION"]
ARCHIVE = {OLD: os.environ["LAB_ZOO_OLD_ARCHIVE"], NEW: os.environ["LAB_ZOO_NEW_ARCHIVE"]}
#: The version that the group adds to this machine's.
VERSION = OLD if OLD.startswith("3.4.") else NEW
SITE = 'return { settings = { zookeeper = { times = { election = "3s", settle = "200ms", start = "90s" } } } }'

logging.getLogger("kazoo").setLevel(logging.CRITICAL)


def on(name, line, stdin=subprocess.DEVNULL):
    result = subprocess.run(["ssh", "-F", "none", "-i", os.environ["LAB_ZOO_SSH_KEY"], "-o",
                             "UserKnownHostsFile=" + os.environ["LAB_ZOO_KNOWN_HOSTS"], "root@" + ADDRESS[name], line],
                            stdin=stdin, capture_output=True, text=True)
    if result.returncode != 0:
        raise RuntimeError(f"on {name}, {line}: {result.stderr}")
    return result.stdout


def on_all(line):
    with ThreadPoolExecutor() as pool:
        return dict(zip(NAMES, pool.map(lambda name: on(name, line), NAMES)))


def ask(name, word):
    try:
        with socket.create_connection((ADDRESS[name], 2181), 5) as connection:
            connection.sendall(word.encode())
            return connection.makefile().read()
    except OSError:
        return ""


def field(name, label):
    found = re.search(label + r"(?:: |=)([\w.]+)", ask(name, "srvr") if label in ("Mode", "version") else ask(name, "conf"))
    return found and found[1]


def leader():
    return next(name for name in NAMES if field(name, "Mode") == "leader")


def await_serving(trial, names=NAMES):
    trial.wait(f"{names} serve", lambda: all(field(name, "Mode") for name in names), 90)


def install(trial, version, *lines):
    """A new, empty ensemble."""
    for name in NAMES:
        with open(ARCHIVE[version], "rb") as archive:
            on(name, " ".join(["zookeeper-install", *lines]), archive)
    on_all("service zookeeper start")
    await_serving(trial)


def command(trial, procedure, *words, verb="run"):
    (trial.folder / "site").mkdir(exist_ok=True)
    (trial.folder / "site/site.lua").write_text(SITE)
    return [verb, "--inventory", os.environ["LAB_ZOO_INVENTORY"], "--scripts", "site", "zookeeper." + procedure, *words]


@contextmanager
def client(*names):
    session = KazooClient(",".join(ADDRESS[name] for name in names or NAMES), timeout=6,
                          connection_retry={"max_tries": -1, "delay": 0.1, "backoff": 1})
    session.start(60)
    try:
        yield session
    finally:
        session.stop()
        session.close()


@contextmanager
def writing(parent):
    """Creates nodes below `parent` while the block runs, and yields their ledger."""
    ledger = Ledger()
    with client() as session:
        def write(number):
            session.create_async(f"{parent}/{number}", b"%d" % number).get(timeout=3)
            return "the ensemble"
        session.ensure_path(parent)
        with Writer(ledger, write, (KazooException, KazooTimeoutError), pause=0.05):
            ledger.await_write()
            yield ledger
            ledger.await_write()


def tree(name):
    """All nodes of one member, with their data and transactions. /zookeeper depends on the version."""
    nodes, level = {}, ["/"]
    with client(name) as session:
        session.sync("/")
        while level:
            asked = [(path, session.get_async(path), session.get_children_async(path)) for path in level]
            level = []
            for path, content, children in asked:
                value, stat = content.get(timeout=60)
                nodes[path] = (value or b"", stat.czxid, stat.mzxid)
                level += [path.rstrip("/") + "/" + child for child in children.get(timeout=60) if child != "zookeeper"]
    return nodes


def same_tree(trial, names=NAMES):
    await_serving(trial, names)
    trees = [tree(name) for name in names]
    trial.check(all(one == trees[0] for one in trees), f"the trees differ; they have {[len(one) for one in trees]} nodes")
    return trees[0]


def check_writes(trial, ledger, parent):
    nodes = same_tree(trial)
    lost = ledger.missing(int(value[0]) for path, value in nodes.items() if path.startswith(parent + "/"))
    trial.check(not lost, f"{len(lost)} acknowledged writes are lost, such as {lost[:1]}")
    trial.count("acknowledged writes", len(ledger.acknowledged))


def take_stops():
    """(time, member, the others that were missing) for each stop of a running server since the last call."""
    logs = on_all("touch /var/log/zookeeper.stops && cat /var/log/zookeeper.stops && rm /var/log/zookeeper.stops")
    return sorted((float(line.split()[0]), name, line.split()[1:]) for name in NAMES for line in logs[name].splitlines())
