"""Failed starts on real servers. The arguments name the scenarios, in the order of failed_start_main_long_test.sh."""
import sys
from collections import Counter

import ensemble
from ensemble import NAMES, VERSION, on
from fault_test.campaign import passes

DATA = "/var/lib/zookeeper"


def fails(trial, words, cause):
    """The wait for the goal has another text when it times out. Returns the output."""
    outcome = trial.opshost(["run", "--yes", *words[1:]])
    text = " ".join(outcome.text.split())
    trial.check(outcome.code == 2 and "after its start. Its last error in /var/log/zookeeper.log" in text
                and cause in text, "the error lacks: " + cause)
    return text


def continues(trial, *flags):
    outcome = trial.opshost(["resume", "last", "--yes", *flags])
    trial.check(outcome.code == 0, f"the resume {flags} has failed")
    trial.check(flags or "3 of 3 members are in sync. Not checked: a client's write" in outcome.text,
                "no closing check")
    ensemble.await_serving(trial)


def follower():
    return next(name for name in NAMES if ensemble.field(name, "Mode") == "follower")


def bad_setting(trial):
    ensemble.install(trial, VERSION)
    fails(trial, ensemble.command(trial, "restart", "--set", "maxClientCnxns=many"), 'For input string: "many"')
    continues(trial, "--rollback")


def foreign_directory(trial):
    """A server that runs would show its user, and its restart would be refused."""
    name = follower()
    on(name, f"service zookeeper stop; chown -R root {DATA}/version-2 && chmod 755 {DATA}/version-2")
    text = fails(trial, ensemble.command(trial, "restart", "--target", name), DATA + "/version-2")
    trial.check("many" not in text, "it blames the error of an earlier start")
    on(name, f"chown -R zookeeper {DATA}/version-2")
    continues(trial)


def port_in_use(trial):
    """The server answers on its client port for some seconds, while it tries to bind the election port."""
    name = follower()
    on(name, "service zookeeper stop; setsid python3 -c 'import socket, time\n"
             "s = socket.create_server((\"\", 3888)); time.sleep(600)' >/dev/null 2>&1 & echo $! >/run/squatter")
    fails(trial, ensemble.command(trial, "restart", "--target", name), "Address already in use")
    on(name, "kill $(cat /run/squatter)")
    continues(trial)


def restore(trial):
    """The start fails after the point of no return."""
    trial.check(trial.opshost(ensemble.command(trial, "backup", "--to", "backup")).code == 0, "the backup has failed")
    before = ensemble.same_tree(trial)
    ensemble.on_all("service zookeeper stop")
    on("zoo2", "echo maxClientCnxns=few >>/etc/zookeeper/conf/zoo.cfg")
    fails(trial, ensemble.command(trial, "restore", "--from", "backup", "--accept-loss"), 'For input string: "few"')
    on("zoo2", "sed -i /=few/d /etc/zookeeper/conf/zoo.cfg")
    continues(trial)
    trial.check(ensemble.same_tree(trial) == before, "the tree has changed")


def own_commands(trial):
    """The site's commands return at once. The second start is slow, and succeeds."""
    name = follower()
    words = ensemble.command(trial, "restart", "--target", name)
    (trial.folder / "site/site.lua").write_text(ensemble.SITE.replace(
        "times =", 'commands = { start = "sh /run/start", stop = "service zookeeper stop" }, times ='))
    on(name, f"echo 'mv {DATA}/myid /run; service zookeeper start' >/run/start")
    fails(trial, words, "myid file is missing")
    on(name, f"mv /run/myid {DATA}")
    on(name, "echo '(sleep 8; service zookeeper start) >/dev/null 2>&1 &' >/run/start")
    continues(trial)
    on(name, "echo 'service zookeeper start' >/run/start")
    trial.opshost(["plan", "--save", "plan.json", *words[1:]])
    trial.check(trial.opshost(["run", "--yes", "--as-planned", "plan.json", *words[1:]]).code == 0,
                "the run differs from its plan")


sys.exit(0 if all(passes(name, globals()[name], 0, {}, Counter()) for name in sys.argv[1:]) else 1)
