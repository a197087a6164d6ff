"""Usage: scenarios.py SEEDS [INCIDENT...]. The fault test of mysql_ha, in a lab with one of the groups `ha*`.

The seed 0 has new servers, and all others have the lab's aged cluster.
A seed decides the site and a history of up to three incidents. The arguments restrict the first incident. Neither the clients
nor the checks use opshost. MYSQL_HA_SCRIPTS names a directory with a changed copy of the library.
"""
import functools
import os
import subprocess
import sys

import sites
from clients import Application
from fault_test import Violation, main
from incidents import Incident
from judge import Judge
from on_call import OnCall
from sites import Site
from topology import ADDRESSES, files_of

TURNS = ("partition switchover failover restart switchover backlog rejoin switchover failover full_disk"
         " switchover failover partition restart switchover backlog false_alarm").split()
#: How often the operator makes all servers healthy after an incident, which often takes a rebuild. Otherwise the next incident
#: meets what is left as soon as clients can write again.
HEALED_BETWEEN, HEALED_AT_THE_END = 0.4, 0.6


def describe_servers(trial):
    for name in ADDRESSES:
        sessions = subprocess.run(["timeout", "3", os.environ["LAB_HA_SQL"], name, "SELECT user, time, state, LEFT(info, 100)"
                                   " FROM information_schema.processlist WHERE command <> 'Sleep' ORDER BY time DESC LIMIT 10;"
                                   " XA RECOVER"],
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True).stdout.splitlines()
        log = (files_of(name) / "var/log/mysql/error.log").read_text(errors="replace").splitlines()
        log = [line for line in log if "Aborted connection" not in line][-8:]
        trial.note(f"{name} at the end:" + "".join("\n          | " + line for line in sessions + log))


def draw_history(trial, first):
    """Returns the site, and for each incident its name and whether the servers are healed after it."""
    if trial.seed == 0:
        # In a partition without semi-sync, nothing but the fence protects.
        return Site(is_aged=False, lossless=first != "partition"), [(first, False)]
    random = trial.random
    site, names = Site.draw(random), [first, *random.choices(TURNS, k=random.choice([0, 0, 1, 1, 2]))]
    shares = [HEALED_BETWEEN] * (len(names) - 1) + [HEALED_AT_THE_END]
    return site, [(name, random.random() < share) for name, share in zip(names, shares)]


def live_through(trial, site, history, application, judge):
    on_call, is_healthy = OnCall(trial, application, judge), True
    trial.check(application.is_served(30), "the primary acknowledges no write")
    for number, (name, is_healed) in enumerate(history):
        # The timing of one incident must not change the choices of the next.
        trial.random.seed(f"{trial.seed}/{number}")
        trial.note(f"INCIDENT {name}")
        trial.summary.append(name)
        trial.count("incidents")
        getattr(Incident(trial, site, on_call, is_healthy), name)()
        on_call.follow_status(until_healthy=is_healed)
        judge.check_primary(application.last_primary())
        is_healthy = is_healed
        if is_healthy:
            trial.summary[-1] += ", healed"
            judge.check_roles(application.last_primary())


def scenario(first, trial):
    site, history = draw_history(trial, first)
    trial.note(f"site: {site}")
    trial.longest_command = 90
    site.set_up_servers(trial)
    application = Application(site.pool, site.write_project(trial.folder))
    judge = Judge(trial, site, application)
    try:
        with application:
            live_through(trial, site, history, application, judge)
        judge.check_primary(application.last_primary())
        if history[-1][1]:
            judge.check_equal_data(application.last_primary())
    except Violation:
        describe_servers(trial)
        # It is the cause of most other violations.
        judge.check_one_history()
        raise
    trial.count("acknowledged writes", len(application.ledger.acknowledged))
    sites.leave_servers()


SCENARIOS = {name: functools.partial(scenario, name) for name in TURNS}
if sys.argv[2:] and sys.argv[1] == "0":
    main(SCENARIOS, sys.argv[2:])
else:
    main(SCENARIOS, sys.argv[2:] or TURNS, first=["switchover", "restart", "rejoin"])
