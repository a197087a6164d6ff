"""Procedures on real servers without random faults. The arguments name the scenarios, which share one ensemble if they can."""
import hashlib
import json
import re
import stat
import subprocess
import sys
import threading
from collections import Counter
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import ensemble
import lost_quorum
from ensemble import ARCHIVE, NAMES, NEW, OLD, VERSION, on, on_all
from fault_test import faults
from fault_test.campaign import passes

DATA, LOGS, CONFIG = "/var/lib/zookeeper", "/var/lib/zookeeper-logs", "/etc/zookeeper/conf/zoo.cfg"


def expect(trial, code, text, procedure, *words, verb="run"):
    outcome = trial.opshost(ensemble.command(trial, procedure, *words, verb=verb))
    trial.check(outcome.code == code and text in " ".join(outcome.text.split()), f"expected exit code {code} and: {text}")
    return outcome


def as_planned(trial, procedure, *words):
    """Runs a procedure with the saved plan that it has just made."""
    for verb, flags, code in (("plan", ["--page", "--save", "plan.json"], 10), ("run", ["--yes", "--as-planned", "plan.json"], 0)):
        line = ensemble.command(trial, procedure, *words, verb=verb)
        trial.check(trial.opshost([verb, *flags, *line[1:]]).code == code, f"{verb} {procedure} has failed")


def findings(trial):
    line = ensemble.command(trial, "status", "--json")
    return json.loads(trial.opshost(line).stdout)["findings"]


def followers():
    return [name for name in NAMES if ensemble.field(name, "Mode") == "follower"]


def truncated_log(trial):
    ensemble.install(trial, VERSION, "dataLogDir=" + LOGS, "snapCount=20")
    with ensemble.writing("/first") as ledger:
        trial.wait("a second snapshot", lambda: len(ledger.acknowledged) > 30)
        expect(trial, 0, "the quorum survives the loss of 1", "status")
        expect(trial, 0, "", "doctor")
        damaged = followers()[0]
        on(damaged, f"service zookeeper stop && cd {LOGS}/version-2 && truncate -s 100 log.* && rm {DATA}/myid")
        checksums = on(damaged, f"cd {LOGS}/version-2 && sha256sum log.*")
        # A cut log leaves a gap only if the server had begun another log after its last snapshot. With a gap the rebuild is
        # the finding's command. Without one the files look like those after a crash, and the text names the rebuild.
        finding = findings(trial)[0]
        trial.check("zookeeper.rebuild" in finding["command"] + finding["text"], "the status does not name the rebuild")
        as_planned(trial, "rebuild", "--target", damaged)
    ensemble.check_writes(trial, ledger, "/first")
    trial.check(on(damaged, f"cd {LOGS}/opshost-old-1/version-2 && sha256sum log.*") == checksums, "the old logs have changed")


def total_loss(trial):
    with ensemble.writing("/saved") as ledger:
        saved = list(ledger.acknowledged)
        as_planned(trial, "backup", "--to", "backup")
    backup, before = trial.folder / "backup", ensemble.same_tree(trial)
    modes = {stat.S_IMODE(path.stat().st_mode) for path in backup.iterdir()}
    trial.check((stat.S_IMODE(backup.stat().st_mode), modes) == (0o700, {0o600}), "the backup is not private")
    expect(trial, 5, "the ensemble has a quorum", "restore", "--from", "backup", "--accept-loss")
    on_all("service zookeeper stop")
    expect(trial, 5, "zoo2 has newer data", "restore", "--from", "backup")

    on_all(f"rm -r {DATA} {LOGS}")
    trial.check("zookeeper.restore" in findings(trial)[0]["command"], "the status does not name the restore")
    expect(trial, 3, "No member has newer data", "restore", "--from", "backup")
    as_planned(trial, "restore", "--from", "backup")
    after = ensemble.same_tree(trial)
    trial.check(all(before[path] == node for path, node in after.items()), "a node has changed")
    wanted = [path for path in before if not path.startswith("/saved/")] + [f"/saved/{write.number}" for write in saved]
    trial.check(all(path in after for path in wanted), "nodes from before the backup are missing")
    with ensemble.writing("/later") as ledger:
        pass
    ensemble.check_writes(trial, ledger, "/later")


def fenced_member(trial):
    """A restore with one host down, whose newer data must not come back."""
    ensemble.install(trial, VERSION)
    with ensemble.writing("/saved"):
        pass
    on("zoo3", "service zookeeper stop")
    ensemble.await_serving(trial, NAMES[:2])
    expect(trial, 0, "", "rebuild", "--target", "zoo3")
    expect(trial, 0, "", "backup", "--to", "backup")
    with ensemble.writing("/discarded"):
        pass
    on_all("service zookeeper stop")
    on("zoo3", "rm /etc/rc2.d/S01zookeeper")
    faults.lab("kill", "zoo3")
    (trial.folder / "answers.json").write_text('{"fence zoo3": "fenced"}')
    line = ensemble.command(trial, "restore", "--from", "backup", "--accept-loss")
    outcome = trial.opshost(["run", "--yes", "--answers", "answers.json", *line[1:]])
    trial.check(outcome.code == 2 and "zookeeper.rebuild --target zoo3" in outcome.text, "it does not name the rebuild")
    faults.lab("start", "zoo3")
    expect(trial, 0, "", "rebuild", "--target", "zoo3")
    nodes = ensemble.same_tree(trial)
    trial.check("/saved" in nodes and "/discarded" not in nodes, "the tree is not that of the backup")
    trial.check(on("zoo1", f"ls {DATA}/opshost-old-2/version-2 {DATA}/opshost-old-1/version-2 2>&1 || true").count("log.") > 0,
                "the old files are gone")


def guarded_rollback(trial):
    ensemble.install(trial, VERSION)
    last = ensemble.leader()
    with ensemble.writing("/w") as ledger:
        as_planned(trial, "restart", "--set", "maxClientCnxns=77", "--set", "4lw.commands.whitelist=srvr,conf")
        run, stops = json.loads(trial.opshost(["show", "last", "--json"], quiet=True).stdout)["run"], ensemble.take_stops()
        trial.check((len(stops), stops[-1][1]) == (3, last) and not any(stop[2] for stop in stops), f"the stops: {stops}")
        on(stops[0][1], "service zookeeper stop")
        expect(trial, 5, "may have the only copy of some writes", "rebuild", "--target", last)
        outcome = trial.opshost(["resume", run, "--rollback", "--yes"])
        trial.check("procedure.guard" in outcome.text and len(ensemble.take_stops()) == 1, "the rollback has stopped a member")
        on(stops[0][1], "service zookeeper start")
        ensemble.await_serving(trial)
        trial.check(trial.opshost(["resume", run, "--rollback", "--yes"]).code == 0, "the rollback has failed")
    ensemble.check_writes(trial, ledger, "/w")
    trial.check([ensemble.field(name, "maxClientCnxns") for name in NAMES] == ["0"] * 3, "the setting is not undone")


def upgrade(trial):
    """With 3.4 as the old release, at least one member has logs and no snapshot."""
    ensemble.install(trial, OLD)
    with ensemble.writing("/w") as ledger:
        counts = on_all(f"ls {DATA}/version-2 | grep -c ^snapshot || true")
        trial.check(not OLD.startswith("3.4.") or "0\n" in counts.values(), "all members have a snapshot")
        as_planned(trial, "upgrade", "--version", NEW, "--archive", ARCHIVE[NEW])
        # Each member has to start from its own files, too.
        expect(trial, 0, "", "restart")
    ensemble.check_writes(trial, ledger, "/w")
    trial.check([ensemble.field(name, "version") for name in NAMES] == [NEW] * 3, "a member runs the old version")
    expect(trial, 0, "no changes", "upgrade", "--version", NEW, "--archive", ARCHIVE[NEW], verb="plan")


def other_directory(trial):
    """An upgrade to an archive of the same release, which needs no second version in the lab."""
    ensemble.install(trial, NEW)
    last = ensemble.leader()
    ensemble.take_stops()
    with ensemble.writing("/w") as ledger:
        as_planned(trial, "upgrade", "--version", NEW, "--archive", ARCHIVE[NEW])
    ensemble.check_writes(trial, ledger, "/w")
    stops, links = ensemble.take_stops(), on_all("readlink /opt/zookeeper")
    trial.check(len(stops) == 3 and stops[-1][1] == last and not any(stop[2] for stop in stops), f"the stops: {stops}")
    trial.check(set(links.values()) == {f"/opt/zookeeper-{NEW}\n"}, f"the links: {links}")
    expect(trial, 0, "no changes", "upgrade", "--version", NEW, "--archive", ARCHIVE[NEW], verb="plan")


def download(trial):
    ensemble.install(trial, OLD)
    archive = Path(ARCHIVE[NEW])
    with ThreadingHTTPServer(("127.0.0.1", 0), partial(SimpleHTTPRequestHandler, directory=archive.parent)) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        expect(trial, 0, "", "upgrade", "--version", NEW, "--url", f"http://127.0.0.1:{server.server_port}/{archive.name}",
               "--sha256", hashlib.sha256(archive.read_bytes()).hexdigest())
        server.shutdown()
    trial.check([ensemble.field(name, "version") for name in NAMES] == [NEW] * 3, "a member runs the old version")


def packages(trial):
    ensemble.install(trial, OLD)
    for number, version in enumerate((OLD, NEW)):
        root = trial.folder / f"package-{number}"
        (root / "DEBIAN").mkdir(parents=True)
        (root / "opt/zookeeper-installed").mkdir(parents=True)
        (root / "DEBIAN/control").write_text(f"Package: lab-zookeeper\nVersion: {version}-{number}\nArchitecture: all\n"
                                             "Maintainer: lab\nDescription: ZooKeeper\n")
        subprocess.run(["tar", "-C", root / "opt/zookeeper-installed", "--strip-components=1", "-xf", ARCHIVE[version]], check=True)
        faults.command("dpkg-deb", "-Znone", "--build", str(root))
    for name in NAMES:
        with open(trial.folder / "package-0.deb", "rb") as package:
            on(name, "cat >/tmp/old.deb && dpkg -i /tmp/old.deb", package)
    ensemble.take_stops()
    with ensemble.writing("/w") as ledger:
        expect(trial, 0, "", "upgrade", "--version", NEW, "--packages", str(trial.folder / "package-1.deb"))
    ensemble.check_writes(trial, ledger, "/w")
    installed = on_all("dpkg-query -Wf '${Version}' lab-zookeeper && dpkg -r lab-zookeeper >/dev/null")
    trial.check(set(installed.values()) == {NEW + "-1"} and len(ensemble.take_stops()) == 3, f"installed: {installed}")
    trial.check([ensemble.field(name, "version") for name in NAMES] == [NEW] * 3, "a member runs the old version")


def reconfigured(trial, edit):
    ensemble.install(trial, VERSION)
    on_all(f"service zookeeper stop; {edit}")
    on_all("service zookeeper start")


def observer(trial):
    reconfigured(trial, f"sed -i '/^server.3/s/$/:observer/' {CONFIG}; [ $(hostname) != zoo3 ] || echo peerType=observer >>{CONFIG}")
    ensemble.await_serving(trial)
    expect(trial, 0, "2 of 2 voters are in sync; the quorum survives the loss of 0", "status")
    expect(trial, 5, "1 of 2 voters are in sync without", "restart")
    expect(trial, 0, "", "restart", "--target", "zoo3")


def sasl(trial):
    reconfigured(trial, f"printf '%s\\n' 4lw.commands.whitelist=srvr sessionRequireClientSASLAuth=true "
                 f"authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider >>{CONFIG}")
    ensemble.await_serving(trial)
    expect(trial, 0, "SASL", "doctor")
    expect(trial, 0, "", "restart", "--target", "zoo1")


def silent_leader(trial):
    ensemble.install(trial, VERSION)
    expect(trial, 0, "", "restart", "--set", "leaderServes=no", "--set", "4lw.commands.whitelist=stat,ruok")
    trial.check(len(followers()) == 2 and not any(ensemble.field(name, "Mode") == "leader" for name in NAMES), "the leader serves")
    expect(trial, 0, "3 of 3 voters are in sync", "status")
    expect(trial, 0, "", "restart", "--unset", "leaderServes")
    ensemble.await_serving(trial)


def holes(trial):
    """Both followers have lost their oldest log, and serve from memory."""
    ensemble.install(trial, VERSION)
    with ensemble.writing("/w") as ledger:
        damaged = followers()
        for name in damaged:
            on(name, "service zookeeper restart")
            ensemble.await_serving(trial)
            trial.wait("a second log", lambda: on(name, f"ls {DATA}/version-2").count("log.") > 1)
            on(name, f"rm {DATA}/version-2/log.100000001")
        expect(trial, 5, "would start from damaged files", "restart")
        given = lost_quorum.follow_status(trial, None)
        trial.check(given == [f"run zookeeper.rebuild --target {name}" for name in damaged], f"the advice was {given}")
    ensemble.check_writes(trial, ledger, "/w")


def observer_survives(trial):
    reconfigured(trial, f"sed -i '/^server.3/s/$/:observer/' {CONFIG}; [ $(hostname) != zoo3 ] || echo peerType=observer >>{CONFIG}")
    ensemble.await_serving(trial)
    with ensemble.writing("/w") as ledger:
        pass
    ensemble.same_tree(trial)
    on_all(f"service zookeeper stop; [ $(hostname) = zoo3 ] || rm -r {DATA}")
    advice = [finding["command"] for finding in findings(trial) if finding.get("command")]
    trial.check(advice == ["opshost run zookeeper.recover --accept-loss"], f"the advice was {advice}")
    as_planned(trial, "recover", "--accept-loss")
    trial.check(not lost_quorum.follow_status(trial, None), "the recovery has left work")
    ensemble.check_writes(trial, ledger, "/w")


def owners_and_links(trial):
    """Faults outside of the files: a directory of root, a firewall between the followers, and a standalone member."""
    ensemble.install(trial, VERSION)
    with ensemble.writing("/w") as ledger:
        pass
    leader, (first, second) = ensemble.leader(), followers()
    on(first, f"chown -R root: {DATA}/version-2")
    expect(trial, 2, "will fail at the next election", "status")
    expect(trial, 5, "the server's user cannot write", "rebuild", "--target", leader)
    on(first, "service zookeeper restart; while service zookeeper status; do sleep 0.1; done")
    trial.check(not findings(trial)[0].get("command") and "chown" in findings(trial)[0]["text"], "a start is advised")
    expect(trial, 0, "", "rebuild", "--target", first)

    on(first, f"iptables -A INPUT -s {ensemble.ADDRESS[second]} -p tcp --syn -j REJECT")
    expect(trial, 2, f"cannot connect to {first} at", "status")
    expect(trial, 5, "the others cannot elect a leader", "rebuild", "--target", leader)
    on(first, "iptables -F INPUT")
    ensemble.check_writes(trial, ledger, "/w")

    on(second, f"cp {CONFIG} /tmp/zoo.cfg && sed -i /^server/d {CONFIG} && service zookeeper restart")
    ensemble.await_serving(trial, [second])
    with ensemble.client(second) as session:
        session.create("/alone")
    for line in (f"cp /tmp/zoo.cfg {CONFIG}", "service zookeeper stop"):
        on(second, line)
        expect(trial, 2, "may have the only copy of some writes", "status")
        expect(trial, 5, "may have the only copy of some writes", "restart", "--target", second)


def failed_starts(trial):
    """No member starts. The status names the cause instead of the recovery, and a failed recovery prefers nobody."""
    def epochs():
        return on_all(f"cat {DATA}/version-2/*Epoch || true")

    def is_blocked(text):
        found = findings(trial)
        trial.check(text in str(found) and not any("run zookeeper" in one.get("command", "") for one in found), str(found))

    ensemble.install(trial, VERSION)
    with ensemble.client() as session:
        session.create("/large", b"x" * 500000)
    on_all("service zookeeper stop")
    before = epochs()
    on_all("cp /etc/lab/zookeeper.jvm /tmp/jvm && sed -i '1a -Djute.maxbuffer=100000' /etc/lab/zookeeper.jvm")
    try:
        expect(trial, 2, "Unreasonable length", "recover", "--yes")
        is_blocked("raise -Djute.maxbuffer")
    finally:
        on_all("cp /tmp/jvm /etc/lab/zookeeper.jvm")
    trial.check(epochs() == before, "an epoch has changed")
    trial.opshost(["abandon", "last", "--reason", "superseded"])

    on_all(f"mkdir /tmp/snapshots && mv {DATA}/version-2/snapshot.* /tmp/snapshots && service zookeeper start;"
           " while service zookeeper status; do sleep 0.1; done")
    is_blocked("snapshot.trust.empty")
    on_all(f"mv /tmp/snapshots/* {DATA}/version-2 && rmdir /tmp/snapshots && echo dataLogDir={LOGS} >>{CONFIG}")
    is_blocked("move the logs or correct dataLogDir")

    on_all(f"sed -i /^dataLogDir/d {CONFIG} && mv {DATA}/version-2/log.* {LOGS}")
    expect(trial, 5, "has no transaction log", "recover", "--yes")
    for name in NAMES[1:]:
        on(name, "sed -i '1a -XX:Unknown' /etc/lab/zookeeper.jvm")
    try:
        expect(trial, 2, "", "recover", "--yes", "--accept-loss", "--from", "zoo1")
    finally:
        on_all("cp /tmp/jvm /etc/lab/zookeeper.jvm")
    trial.check(epochs()["zoo1"] == before["zoo1"], "zoo1 is still preferred")
    resume = ["resume", "last", "--yes"]
    # Each member that the run has given up gets its own question.
    while key := re.search(r"'([^']* \(reopened\)@\d+)=retry'", trial.opshost(resume).text):
        trial.check(f"--answer={key[1]}=retry" not in resume, f"the resume asks {key[1]} twice")
        resume.append(f"--answer={key[1]}=retry")
    ensemble.await_serving(trial, ["zoo1"])


sys.exit(0 if all(passes(name, globals()[name], 0, {}, Counter()) for name in sys.argv[1:]) else 1)
