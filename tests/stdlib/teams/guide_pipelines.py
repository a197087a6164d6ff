"""guide_pipelines.py OPSHOST [NAME...]: the pipelines of docs/guides/teams.md, and single situations of a team."""
import itertools
import json
import re
import shutil
import signal
import subprocess
import sys

import yaml

from team import HERE, PATIENCE, Wrong, in_new_team, wait_until

GITHUB, ROLLBACK, GITLAB = map(yaml.safe_load, re.findall(
    r"^```yaml\n(.*?)^```", (HERE.parents[2] / "docs/guides/teams.md").read_text(), re.M | re.S))
JOBS = {
    "GitHub": {name: [step["run"] for step in job["steps"] if "opshost" in step.get("run", "")]
               for name, job in {**GITHUB["jobs"], **ROLLBACK["jobs"]}.items()},
    "GitLab": {name: job["script"] for name, job in GITLAB.items() if "script" in job},
}
RELEASED = [f"{host} {word}" for host in ("web1", "web2") for word in ("drain", "migrate", "undrain")]
numbers = itertools.count()


def expect(result, code, *parts):
    if result[0] != code or not all(part in result[1] for part in parts):
        raise Wrong(f"expected exit code {code} and {parts}")
    return result[1]


def expect_log(team, lines):
    if team.log() != lines:
        raise Wrong(f"expected the log {lines}")


def job(team, lines):
    """Only the artifact passes from one job to the next."""
    runner, artifact = f"runner{next(numbers)}", team.folder / "plan.json"
    checkout = team.checkout(runner)
    (checkout / "empty_test.lua").write_text('require("ops.test").test("loads", function() end)\n')
    if artifact.exists():
        shutil.copy(artifact, checkout)
    script = "".join(f"{{ {line}; }} || exit\n" for line in lines).replace("deploy.lua", team.script)
    result = team.end(runner, team.start_program(runner, ["bash", "-c", script], CI="true",
                                                 GITHUB_STEP_SUMMARY=str(checkout / "plan.md")))
    shutil.copy(checkout / "plan.json", artifact)
    return result


def pipeline(team, jobs):
    expect(job(team, jobs["plan"]), 0)
    (team.world / "web2.unhealthy").touch()
    expect(job(team, jobs["deploy"]), 2)
    expect(job(team, jobs["deploy"]), 2, "resuming it")
    (team.world / "web2.unhealthy").unlink()
    run = re.search(r"the run (\S+) is done", expect(job(team, jobs["deploy"]), 0, " is done"))[1]
    expect_log(team, RELEASED)
    expect(job(team, jobs["deploy"]), 0, f"the run {run} has already done the plan")
    expect_log(team, RELEASED)
    expect(job(team, jobs["rollback"]), 0)
    if team.log().count("web1 revert") != 1 or (team.world / "web1.conf").exists():
        raise Wrong("the release is not rolled back")
    rolled_back = team.log()
    expect(job(team, jobs["deploy"]), 5, "rolled_back", "save a new plan")
    expect_log(team, rolled_back)


def a_later_run_fails_the_old_job(team):
    jobs = JOBS["GitLab"]
    expect(job(team, jobs["plan"]), 0)
    expect(job(team, jobs["deploy"]), 0)
    expect(team.run("ann", "run", team.script), 0)
    expect(job(team, jobs["deploy"]), 5, "has changed the same since")
    said = expect(job(team, jobs["rollback"]), 5, "--ignore-later-runs")
    if said.count("could overwrite later changes") != 1:
        raise Wrong("the later run is not named once")


def the_hosts_know_a_used_plan(team):
    team.has_copy, jobs = False, JOBS["GitLab"]
    expect(job(team, jobs["plan"]), 0)
    expect(job(team, jobs["deploy"]), 0)
    expect(job(team, jobs["deploy"]), 5, "the saved plan has already run")
    expect(job(team, jobs["rollback"]), 1, "needs a journal copy")
    expect_log(team, RELEASED)


def an_outdated_copy_is_refused(team):
    (team.world / "web1.unhealthy").touch()
    expect(team.run("ann", "run", team.script), 2)
    run = next((team.folder / "ops1/runs").iterdir()).name
    (team.world / "web1.unhealthy").unlink()
    (team.folder / "down").touch()
    expect(team.run("ann", "resume", run, "--journal-copy", "none", "--take-over"), 0)
    (team.folder / "down").unlink()
    for words in (["resume"], ["resume", "--rollback"], ["cleanup"]):
        expect(team.run("bob", *words, run, "--take-over"), 5, "is out of date", f"abandon {run}")
    expect_log(team, RELEASED)


def a_refusal_leaves_the_run_with_its_owner(team):
    (team.world / "web1.unhealthy").touch()
    expect(team.run("ann", "run", team.script), 2)
    run = next((team.folder / "ops1/runs").iterdir()).name
    with open(team.checkout("bob") / team.script, "a") as script:
        script.write("-- edited\n")
    expect(team.run("bob", "resume", run), 3, "--edited")
    if any(record["k"] == "copy" for record in team.records("ops1", run)):
        raise Wrong("the refused resume has taken the run over")


def the_copy_ends_a_record(team):
    (team.world / "web1.unhealthy").touch()
    expect(team.run("ann", "run", team.script), 2)
    run = next((team.folder / "ops1/runs").iterdir()).name
    (team.world / "web1.unhealthy").unlink()
    inventory = team.checkout("ann") / "hosts.ini"
    inventory.write_text(re.sub(r"ansible_port=\d+", "ansible_port=1", inventory.read_text()))
    expect(team.run("ann", "abandon", run, "--reason", "test"), 0, "does not say that the run")
    expect(team.run("bob", "run", team.script), 0)


def a_late_ready_step_fails(team):
    """The first machine is frozen when it may send the write of web1.conf, and thaws after a rollback."""
    fault = {"kind": "freeze", "moment": "told", "text": "ops.ensure"}
    first = team.start("ann", "run", team.script, fault=json.dumps(fault))
    try:
        wait_until((team.folder / "faulted").exists, "the fault")
        run = next((team.folder / "ops1/runs").iterdir()).name
        expect(team.run("bob", "resume", run, "--rollback"), 0)
    finally:
        (team.folder / "back").touch()
        first.send_signal(signal.SIGCONT)
    said = team.end("ann", first)[1]
    if (team.world / "web1.conf").exists() or "_twin" in said:
        raise Wrong("the file was written after the rollback")


def a_waiting_run_is_taken(team):
    script = team.checkout("ann") / team.script
    script.write_text(script.read_text().replace('ctx:step("migrate"', 'ctx:confirm("go", { text = "Go on?" })\n'
                                                 'ctx:step("migrate"'))
    shutil.copy(script, team.checkout("bob"))
    screen = team.folder / "screen"
    first = team.start_program("ann", ["script", "-qefc", f"opshost run {team.script}", str(screen)],
                               stdin=subprocess.PIPE)
    try:
        wait_until(lambda: screen.exists() and "[y/N]" in screen.read_text(), "the question")
        run = next((team.folder / "ops1/runs").iterdir()).name
        expect(team.run("bob", "resume", run, "--yes"), 5, "--take-over takes it")
        bob = team.start_program("bob", ["opshost", "resume", run, "--take-over"], SUDO_USER="bob")
        expect(team.end("bob", bob), 3, "Go on?")
        expect(team.run("carol", "runs"), 0, ", now bob (as ")
        expect(team.run("bob", "resume", run, "--yes"), 0)
        first.stdin.write("y\n")
        first.stdin.flush()
        first.wait(timeout=PATIENCE)
        expect(team.end("ann", first), 5, "has its journal on ops1")
    finally:
        first.kill()
    expect_log(team, RELEASED)


def main():
    plays = {name: lambda team, jobs=jobs: pipeline(team, jobs) for name, jobs in JOBS.items()}
    plays.update({play.__name__: play for play in (
        a_later_run_fails_the_old_job, the_hosts_know_a_used_plan, an_outdated_copy_is_refused,
        a_refusal_leaves_the_run_with_its_owner, the_copy_ends_a_record, a_late_ready_step_fails,
        a_waiting_run_is_taken)})
    results = {name: in_new_team(sys.argv[1], name, plays[name]) for name in sys.argv[2:] or plays}
    print(*(f"ok      {name}" for name, result in results.items() if result != "wrong"), sep="\n")
    return "wrong" in results.values()


sys.exit(main())
