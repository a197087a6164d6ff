"""guide_pipelines.py OPSHOST [NAME...]: the pipelines of docs/guides/teams.md, each job on a new runner."""
import itertools
import re
import shutil
import sys

import yaml

from team import HERE, RELEASED, Wrong, expect, expect_log, play_all

GITHUB, ROLLBACK, GITLAB = map(yaml.safe_load, re.findall(
    r"^```yaml\n(.*?)^```", (HERE.parents[2] / "docs/guides/teams.md").read_text(), re.M | re.S))
JOBS = {
    "GitHub": {name: [step["run"] for step in job["steps"] if "opshost" in step.get("run", "")]
               for name, job in {**GITHUB["jobs"], **ROLLBACK["jobs"]}.items()},
    "GitLab": {name: job["script"] for name, job in GITLAB.items() if "script" in job},
}
numbers = itertools.count()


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
    run = re.search(r"the run (\S+) ends: done", expect(job(team, jobs["deploy"]), 0, "ends: done"))[1]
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


def the_plan_is_unknown_without_its_machine(team):
    team.body, jobs = 'ctx:step("a", function() sql "migrate" end)', JOBS["GitLab"]
    team.fields = "needs_journal_copy = false,"
    expect(job(team, jobs["plan"]), 0)
    expect(job(team, jobs["deploy"]), 0)
    (team.folder / "down").touch()
    expect(job(team, jobs["deploy"]), 5, "it is unknown what the team has done")
    expect_log(team, ["migrate"])


def a_refused_change_does_not_use_the_plan(team):
    team.has_copy, jobs = False, JOBS["GitLab"]
    team.body = f'ctx:step("a", function() send(machine.read_file "{team.world}/version") end)'
    (team.world / "version").write_text("v1")
    expect(job(team, jobs["plan"]), 0)
    (team.world / "version").write_text("v2")
    expect(job(team, jobs["deploy"]), 5, "it was not sent")
    (team.world / "version").write_text("v1")
    expect(job(team, jobs["deploy"]), 0)
    expect_log(team, ["v1"])


def github(team):
    pipeline(team, JOBS["GitHub"])


def gitlab(team):
    pipeline(team, JOBS["GitLab"])


sys.exit(play_all([github, gitlab, a_later_run_fails_the_old_job, the_hosts_know_a_used_plan,
                   the_plan_is_unknown_without_its_machine, a_refused_change_does_not_use_the_plan]))
