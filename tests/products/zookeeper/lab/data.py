"""Exports, imports and restores on real servers, judged with kazoo. The arguments name the scenarios."""
import os
import re
import sys
from collections import Counter

import ensemble
from ensemble import NEW, OLD, VERSION, on, on_all
from fault_test.campaign import passes
from kazoo.security import OPEN_ACL_UNSAFE, READ_ACL_UNSAFE, make_acl, make_digest_acl

DATA = "/var/lib/zookeeper"
os.environ["ZOOKEEPER_PASSWORD"] = "the importer's password"


def expect(trial, code, text, words):
    outcome = trial.opshost(words)
    trial.check(outcome.code == code and text in " ".join(outcome.text.split()), f"expected exit code {code} and: {text}")
    return outcome


def run(trial, code, text, procedure, *words, verb="run", flags=()):
    line = ensemble.command(trial, procedure, *words, verb=verb)
    return expect(trial, code, text, [verb, *flags, *line[1:]])


def subtree(session, path):
    """path -> (data or None, ACL) of the persistent nodes."""
    value, stat = session.get(path)
    if stat.ephemeralOwner:
        return {}
    found = {path: (value, sorted((one.id.scheme, one.id.id, one.perms) for one in session.get_acls(path)[0]))}
    for child in session.get_children(path):
        found.update(subtree(session, f"{path}/{child}"))
    return found


def fill(session):
    """A subtree with every kind of value, written by every kind of transaction."""
    owner = [make_digest_acl("owner", "secret", all=True)]
    session.create("/shop", b"top")
    for path, value in {"null": None, "empty": b"", "bytes": bytes(range(256)), "text": b"a b\t%41\r\nnull\n",
                        "big": b"\0x" * 450_000, "näme with %20": b"1", "gone": b"", "login": b"hunter2"}.items():
        session.create("/shop/" + path, value)
    session.create("/shop/locked", b"2", acl=owner)
    session.create("/shop/locked/inner", None, acl=owner + [make_acl("ip", "10.0.0.8", read=True)])
    session.create("/shop/locked/inner/leaf", b"3", acl=owner)
    session.create("/shop/session", b"", ephemeral=True)
    session.create("/shop/queue")
    for _ in range(30):
        session.create("/shop/queue/task-", b"work", sequence=True)
    session.delete("/shop/queue/task-0000000000")
    session.delete("/shop/gone")
    session.set("/shop/empty", None)
    session.set("/shop/empty", b"")
    session.set_acls("/shop/bytes", OPEN_ACL_UNSAFE + owner)
    for fails in (False, True):
        transaction = session.transaction()
        transaction.create(f"/shop/multi-{fails}", b"4")
        transaction.set_data("/shop", b"changed %d" % fails)
        transaction.check("/shop/text", 7 if fails else 0)
        transaction.commit()


def deleted_subtree(trial):
    ensemble.install(trial, VERSION, "snapCount=20")
    with ensemble.client() as session:
        session.add_auth("digest", "owner:secret")
        fill(session)
        before = subtree(session, "/shop")
        run(trial, 0, "", "backup", "--to", "backup")
        run(trial, 5, "the login may not read 1 node (/shop/locked)", "export", "--path", "/shop", "--to", "live")
        os.environ["OWNER"] = "secret"
        run(trial, 0, "", "export", "--path", "/shop", "--to", "live", "--user", "owner", "--password", "env:OWNER")
        session.delete("/shop", recursive=True)
        run(trial, 0, "", "export", "--path", "/shop", "--from", "backup", "--to", "saved")
        trial.check((trial.folder / "live").read_text() == (trial.folder / "saved").read_text(), "the two exports differ")

        run(trial, 5, "Give any login with --user", "import", "--from", "saved")
        login = ["--from", "saved", "--user", "importer"]
        page = run(trial, 10, "sequence counters of 1 node (/shop/queue)", "import", *login, verb="plan",
                   flags=["--page", "--save", "plan.json"])
        trial.check(not session.exists("/shop"), "the plan has created nodes")
        run(trial, 0, "", "import", *login, flags=["--yes", "--as-planned", "plan.json"])
        trial.check(subtree(session, "/shop") == before, "the imported subtree differs")
        stored = [page.text.encode()] + [path.read_bytes() for path in (trial.folder / "state").rglob("*") if path.is_file()]
        trial.check(not any(b"hunter2" in one for one in stored), "the data of a node is in the plan or the journal")


def before_deletion(trial):
    """The only backup is taken after the deletion."""
    ensemble.install(trial, VERSION)
    with ensemble.client() as session:
        session.add_auth("digest", "owner:secret")
        fill(session)
        before = subtree(session, "/shop")
    with ensemble.client() as session:
        session.add_auth("digest", "owner:secret")
        session.delete("/shop", recursive=True)
        run(trial, 0, "its checksums are verified", "backup", "--to", "late", "--from", ensemble.leader())
        export = ["export", "--path", "/shop", "--from", "late", "--to", "earlier"]
        zxid = re.search(r"--before\s+(0x\w+)", run(trial, 5, "/shop is deleted in the logs", *export).text)[1]
        run(trial, 0, "", *export, "--before", zxid)
        run(trial, 0, "", "import", "--from", "earlier", "--user", "importer", flags=["--yes"])
        trial.check(subtree(session, "/shop") == before, "the imported subtree differs")


def existing_nodes(trial):
    """After deleted_subtree."""
    with ensemble.client() as session:
        session.create("/app/config/a", b"1", makepath=True)
        for name in "bcd":
            session.create("/app/config/" + name, b"1")
        run(trial, 0, "", "export", "--path", "/app", "--to", "app")
        exported = subtree(session, "/app")
        session.set("/app/config/a", b"newer")
        session.set_acls("/app/config/b", OPEN_ACL_UNSAFE + [make_acl("ip", "10.0.0.1", read=True)])
        session.delete("/app/config/c")
        session.create("/app/other", b"stays")
        before = subtree(session, "/app")
        rollback = ["resume", "last", "--rollback"]

        run(trial, 2, "keeps other data or another ACL for 2 nodes (/app/config/a, /app/config/b)", "import", "--from", "app")
        trial.check(subtree(session, "/app") == {**before, "/app/config/c": exported["/app/config/c"]}, "nodes were overwritten")
        session.create("/app/config/c/child")
        expect(trial, 2, "clients have changed or created 1 node (/app/config/c/child)", rollback)
        session.delete("/app/config/c/child")
        expect(trial, 0, "", rollback)
        trial.check(subtree(session, "/app") == before, "the rollback has left other nodes")

        run(trial, 0, "", "import", "--from", "app", "--overwrite")
        trial.check(subtree(session, "/app") == {**before, **exported}, "--overwrite has left other nodes")
        expect(trial, 0, "", rollback)
        trial.check(subtree(session, "/app") == before, "the rollback has not put the overwritten values back")

        run(trial, 0, "", "import", "--from", "app", "--path", "/app/config", "--as", "/look", "--connect", ensemble.ADDRESS["zoo1"])
        trial.check(session.get("/look/a")[0] == b"1", "--as has not imported the old value")
        run(trial, 5, "the parent /no does not exist", "import", "--from", "app", "--as", "/no/parent")
        text = (trial.folder / "app").read_text()
        (trial.folder / "app").write_text(text.replace("=1", "=2", 1))
        run(trial, 5, "was damaged or edited", "import", "--from", "app")


def changed_meanwhile(trial):
    """After deleted_subtree. The password has changed, and the application has created the parent of its queue again."""
    with ensemble.client() as session:
        session.add_auth("digest", "app:old-secret")
        session.add_auth("digest", "app:new-secret")
        session.create("/jobs", acl=[make_digest_acl("app", "old-secret", all=True)])
        session.create("/jobs/job-0000000500")
        run(trial, 0, "", "export", "--path", "/jobs", "--to", "jobs", "--user", "app", "--password", "command:echo old-secret")
        session.delete("/jobs", recursive=True)
        session.create("/jobs", acl=[make_digest_acl("app", "new-secret", all=True)])
        login = ["--from", "jobs", "--user", "app", "--password", "command:echo new-secret"]
        run(trial, 5, "its login could not put the present one back", "import", *login, "--overwrite")
        run(trial, 3, "sequence counters of 1 node (/jobs)", "import", *login)
        session.delete("/jobs")
        login[-1] = "command:echo old-secret"
        run(trial, 0, "", "import", *login, flags=["--yes"])
        expect(trial, 0, "", ["resume", "last", "--rollback"])
        trial.check(not session.exists("/jobs"), "the login that the ACL names cannot roll back")


def changed_acl(trial):
    """A client sets an ACL after the import has saved the present values, and another one before the rollback."""
    ensemble.install(trial, VERSION)
    with ensemble.client() as session:
        def admit(address):
            session.set_acls("/app", OPEN_ACL_UNSAFE + [make_acl("ip", address, read=True)])
            return subtree(session, "/app")

        session.create("/app", b"exported")
        run(trial, 0, "", "export", "--path", "/app", "--to", "app")
        session.set("/app", b"newer")
        # Without the permission to write, the import fails between its steps "save" and "overwrite".
        session.set_acls("/app", [make_acl("world", "anyone", read=True, admin=True)])
        run(trial, 2, "overwrite", "import", "--from", "app", "--overwrite")
        changed = admit("10.0.0.1")
        expect(trial, 2, "clients have meanwhile changed 1 node (/app)", ["resume", "last"])
        trial.check(subtree(session, "/app") == changed, "the import has overwritten a client's ACL")
        expect(trial, 0, "", ["abandon", "last", "--reason", "superseded"])

        run(trial, 0, "", "import", "--from", "app", "--overwrite", "--save-to", "second")
        later = admit("10.0.0.2")
        expect(trial, 2, "clients have meanwhile changed 1 node (/app)", ["resume", "last", "--rollback"])
        trial.check(subtree(session, "/app") == later, "the rollback has overwritten a client's ACL")
        session.set_acls("/app", OPEN_ACL_UNSAFE)
        expect(trial, 0, "", ["resume", "last", "--rollback"])
        trial.check(subtree(session, "/app") == changed, "the rollback has not put the overwritten values back")


def killed_import(trial):
    """Three transactions, and a kill at every third point of the journal."""
    ensemble.install(trial, VERSION)
    with ensemble.client() as session:
        session.create("/many")
        for result in [session.create_async(f"/many/n{number}", b"%d" % number) for number in range(2500)]:
            result.get()
        run(trial, 0, "", "export", "--path", "/many", "--to", "many")
        for point in range(8, 1000, 3):
            os.environ["OPSHOST_KILL_AT"] = str(point)
            outcome = trial.opshost(ensemble.command(trial, "import", "--from", "many", "--as", f"/copy{point}"))
            del os.environ["OPSHOST_KILL_AT"]
            if outcome.code == 0:
                return trial.check(point > 20, "the import was hardly ever killed")
            rolls_back = point % 2 == 1 and session.exists(f"/copy{point}")
            trial.opshost(["resume", "last", *(["--rollback"] if rolls_back else [])])
            session.sync("/")
            found = session.exists(f"/copy{point}")
            trial.check(not found if rolls_back else found and found.numChildren == 2500, f"wrong after point {point}")


def compressed_snapshot(trial):
    ensemble.install(trial, NEW, "snapCount=20", "snapshot.compression.method=gz")
    with ensemble.client() as session:
        session.add_auth("digest", "owner:secret")
        fill(session)
        before = subtree(session, "/shop")
        run(trial, 0, "", "backup", "--to", "backup")
        trial.check(list((trial.folder / "backup").glob("snapshot.*.gz")), "the snapshot is not compressed")
        session.delete("/shop", recursive=True)
        run(trial, 0, "", "export", "--path", "/", "--from", "backup", "--to", "all")
        run(trial, 0, "", "import", "--from", "all", "--user", "owner", "--password", "command:echo secret", flags=["--yes"])
        trial.check(subtree(session, "/shop") == before, "the imported subtree differs")


def other_history(trial):
    """The target was set up after the backup, and has a lower zxid."""
    ensemble.install(trial, VERSION)
    with ensemble.client() as session:
        for number in range(50):
            session.create(f"/old{number}")
    run(trial, 0, "", "backup", "--to", "backup")
    ensemble.install(trial, VERSION)
    with ensemble.client() as session:
        session.create("/new")
    on_all("service zookeeper stop")
    run(trial, 5, "has another history than the backup", "restore", "--from", "backup", flags=["--yes"])


def booted_during_restore(trial):
    """The restore fails on one member. The other two boot with the backup, and acknowledge a write."""
    for stop_again, advice in ((False, ["rebuild", "--target", "zoo3"]), (True, ["recover"])):
        ensemble.install(trial, VERSION)
        with ensemble.client() as session:
            session.create("/old")
        backup = "backup-" + advice[0]
        run(trial, 0, "", "backup", "--to", backup)
        on_all("service zookeeper stop")
        failing_mv = '#!/bin/sh\ncase $1 in *.incoming) exit 1 ;; esac\nexec /bin/mv "$@"'
        on("zoo3", f"echo '{failing_mv}' >/usr/local/bin/mv && chmod +x /usr/local/bin/mv")
        try:
            run(trial, 2, "install/zoo3", "restore", "--from", backup, "--accept-loss", flags=["--yes"])
        finally:
            on("zoo3", "rm /usr/local/bin/mv")
        for name in ("zoo1", "zoo2"):
            on(name, "service zookeeper start")
        ensemble.await_serving(trial, ["zoo1", "zoo2"])
        with ensemble.client("zoo1") as session:
            session.create("/new")
        if stop_again:
            on_all("service zookeeper stop")
        expect(trial, 5, "zookeeper." + advice[0], ["resume", "last", "--rollback", "--yes"])
        expect(trial, 0, "", ["abandon", "last", "--reason", "started"])
        run(trial, 0, "", *advice, flags=["--yes"])
        trial.check({"/old", "/new"} <= set(ensemble.same_tree(trial)), "an acknowledged write is lost")


def other_versions(trial):
    """In a lab with 3.4: backups without and with a snapshot on 3.8, and one of 3.8 on 3.4."""
    ensemble.install(trial, OLD)
    with ensemble.client() as session:
        session.create("/old", b"kept")
    run(trial, 0, "", "backup", "--to", "old", "--from", ensemble.leader())
    trial.check(not list((trial.folder / "old").glob("snapshot.*")), "the backup of 3.4 has a snapshot")
    on_all("service zookeeper stop; echo snapCount=20 >>/etc/zookeeper/conf/zoo.cfg; service zookeeper start")
    ensemble.await_serving(trial)
    with ensemble.client() as session:
        session.create("/with-acl", acl=OPEN_ACL_UNSAFE + [make_digest_acl("owner", "secret", all=True)])
        for number in range(50):
            session.create(f"/later{number}")
    run(trial, 0, "", "backup", "--to", "later")
    trial.check(list((trial.folder / "later").glob("snapshot.*")), "the later backup of 3.4 has no snapshot")
    ensemble.install(trial, NEW)
    for backup, count in (("later", 53), ("old", 2)):
        on_all(f"service zookeeper stop; rm -r {DATA}/version-2")
        run(trial, 0, "", "restore", "--from", backup, flags=["--yes"])
        nodes = ensemble.same_tree(trial)
        trial.check(nodes["/old"][0] == b"kept" and len(nodes) == count, f"the nodes of the backup {backup} differ")
        with ensemble.client(ensemble.leader()) as session:
            trial.check(session.get_acls("/zookeeper/config")[0] == READ_ACL_UNSAFE, "/zookeeper/config is not read-only")
    run(trial, 0, "", "backup", "--to", "new")
    ensemble.install(trial, OLD)
    on_all(f"service zookeeper stop; rm -r {DATA}/version-2")
    run(trial, 5, f"has ZooKeeper {OLD}, which cannot load this backup", "restore", "--from", "new", flags=["--yes"])
    trial.check("opshost" not in on("zoo1", "ls " + DATA), "the refused restore has changed a member")


def without_autocreate(trial):
    """One member has data, and the others do not vote while they are empty."""
    ensemble.install(trial, NEW)
    with ensemble.client() as session:
        session.create("/only", b"kept")
    ensemble.same_tree(trial)
    on_all("service zookeeper stop; echo db.autocreate=false >>/etc/zookeeper/conf/zoo.cfg")
    for name in ("zoo2", "zoo3"):
        on(name, f"rm -r {DATA}/version-2")
    run(trial, 0, "", "recover", "--accept-loss", flags=["--yes"])
    trial.check(ensemble.same_tree(trial)["/only"][0] == b"kept", "the recovered node differs")
    trial.check("Unexpected empty data tree" in on("zoo3", "cat /var/log/zookeeper.*"), "the setting has had no effect")


sys.exit(0 if all(passes(name, globals()[name], 0, {}, Counter()) for name in sys.argv[1:]) else 1)
