"""The store of the cluster (etcd), past the API server. Usage: store.py ADDRESS COMMAND

  save FILE [PREFIX]
                   remembers every object, or also those whose keys begin with PREFIX
  restore FILE [PREFIX]
                   deletes objects that were not there then, and restores those that were changed or deleted. It takes a
                   moment, where the API needs many seconds, and no finalizer or webhook is in its way.
                   PREFIX limits it to objects whose keys begin with it
  put KEY          stores the object that stdin has as JSON, without the validation of the API server
  compact          forgets old versions: the API server answers 410 to a list that goes on from one
  rename-cluster   gives kube-system another uid, as if this were another cluster
"""

from __future__ import annotations

import base64
import json
import re
import sys
import time
import urllib.request
import uuid
from pathlib import Path
from typing import Any

PREFIX = "/registry/"
# Signs of life of the nodes, and what the controllers make for themselves whenever they start.
LEFT_ALONE = re.compile(r"/registry/(leases/kube-node-lease|(configmaps|secrets|serviceaccounts)/kube-[a-z-]+)/")
KUBE_SYSTEM = "/registry/namespaces/kube-system"
ROUNDS = 50

Objects = dict[str, str]


def encode(text: bytes) -> str:
    return base64.b64encode(text).decode()


class Store:
    """etcd's JSON gateway. Keys are text here; values stay encoded, because only etcd and the API server read them."""

    def __init__(self, address: str) -> None:
        self.address = address

    def call(self, function: str, body: dict[str, Any]) -> dict[str, Any]:
        request = urllib.request.Request(f"{self.address}/v3/kv/{function}", json.dumps(body).encode())
        with urllib.request.urlopen(request, timeout=20) as answer:
            return json.load(answer)

    def read(self) -> tuple[Objects, int]:
        """All objects, and the revision of the store."""
        # "0" is the character after "/".
        wanted = {"key": encode(PREFIX.encode()), "range_end": encode(PREFIX[:-1].encode() + b"0")}
        answer = self.call("range", wanted)
        objects = {base64.b64decode(pair["key"]).decode(): pair["value"] for pair in answer["kvs"]}
        return objects, int(answer["header"]["revision"])

    def write(self, changes: dict[str, str | None]) -> None:
        """Writes these values at once; None deletes."""
        operations = [
            {"request_delete_range": {"key": encode(key.encode())}}
            if value is None
            else {"request_put": {"key": encode(key.encode()), "value": value}}
            for key, value in changes.items()
        ]
        self.call("txn", {"success": operations})


def differences(saved: Objects, present: Objects) -> dict[str, str | None]:
    """What has to be written to get from the present objects to the saved ones."""
    keys = saved.keys() | present.keys()
    return {key: saved.get(key) for key in keys if saved.get(key) != present.get(key) and not LEFT_ALONE.match(key)}


def restore(store: Store, saved: Objects, prefix: str) -> None:
    """Repeats until nothing differs: a controller may replace what was deleted before it hears of it."""
    for _ in range(ROUNDS):
        changes = differences(saved, store.read()[0])
        changes = {key: value for key, value in changes.items() if key.startswith(prefix)}
        if not changes:
            return
        store.write(changes)
        # Events lead to nothing.
        if all(key.startswith("/registry/events/") for key in changes):
            return
        time.sleep(0.1)
    sys.exit(f"the cluster does not stay as it was: {' '.join(sorted(changes))}")


def rename_cluster(store: Store) -> None:
    value = base64.b64decode(store.read()[0][KUBE_SYSTEM])
    uid = re.search(rb"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", value)
    assert uid, "the namespace kube-system has no uid"
    store.write({KUBE_SYSTEM: encode(value.replace(uid[0], str(uuid.uuid4()).encode()))})


def main(address: str, command: str, target: str = "", prefix: str = PREFIX) -> None:
    store = Store(address)
    if command == "save":
        saved = json.loads(Path(target).read_text()) if Path(target).exists() else {}
        present = {key: value for key, value in store.read()[0].items() if key.startswith(prefix)}
        Path(target).write_text(json.dumps(saved | present))
    elif command == "restore":
        restore(store, json.loads(Path(target).read_text()), prefix)
    elif command == "put":
        store.write({target: encode(sys.stdin.buffer.read())})
    elif command == "compact":
        store.call("compaction", {"revision": store.read()[1], "physical": True})
    elif command == "rename-cluster":
        rename_cluster(store)
    else:
        sys.exit(f"store.py: there is no command '{command}'")


main(*sys.argv[1:])
