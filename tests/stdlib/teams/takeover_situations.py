"""takeover_situations.py OPSHOST [NAME...]: when a takeover is refused, when it asks, and what it fences."""
import json
import os
import re
import shutil
import signal
import subprocess
import sys

from team import PATIENCE, RELEASED, Wrong, expect, expect_log, play_all, wait_until

TWO_COMMANDS = 'ctx:step("a", function() send "prepare" end) gate "1" ctx:step("b", function() send "migrate" end)'


def stopped_run(team, gates=("1",)):
    """Returns the id of a run of ann that has failed at its first gate, which is open by then."""
    for gate in gates:
        (team.world / f"closed-{gate}").touch()
    expect(team.run("ann", "run", team.script), 2)
    (team.world / f"closed-{gates[0]}").unlink()
    return next((team.folder / "ops1/runs").iterdir()).name


def while_copy_is_down(team, *words):
    (team.folder / "down").touch()
    result = team.run("ann", *words)
    (team.folder / "down").unlink()
    return result


def an_outdated_copy_is_refused(team):
    (team.world / "web1.unhealthy").touch()
    expect(team.run("ann", "run", team.script), 2)
    run = next((team.folder / "ops1/runs").iterdir()).name
    (team.world / "web1.unhealthy").unlink()
    expect(while_copy_is_down(team, "resume", run, "--journal-copy", "none", "--take-over"), 0)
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


def work_before_the_first_host_is_seen(team):
    team.body = 'ctx:step("a", function() sql "one" end) gate "1" ctx:step("b", function() sql "two" end) gate "2"'
    run = stopped_run(team, ("1", "2"))
    expect(team.run("bob", "resume", run), 3, "No record on a host can confirm")
    expect(while_copy_is_down(team, "resume", run, "--journal-copy", "none", "--take-over"), 2)
    expect(team.run("bob", "resume", run, "--take-over"), 5, "is out of date")
    expect_log(team, ["one", "two"])


def an_abandoned_run_is_not_confirmed(team):
    team.body = TWO_COMMANDS
    run = stopped_run(team)
    expect(while_copy_is_down(team, "abandon", run, "--reason", "finished by hand"), 0)
    expect(team.run("bob", "resume", run), 3, "--take-over")
    expect_log(team, ["prepare"])


def the_command_of_another_account_is_in_doubt(team):
    team.body = TWO_COMMANDS
    run = stopped_run(team)
    inventory = team.checkout("bob") / "hosts.ini"
    login = f"ansible_user={os.environ['LAB_SSH_PASSWORD_USER']} ansible_password=env:LAB_SSH_PASSWORD"
    inventory.write_text(re.sub(r"ansible_user=\S+ \S+", login, inventory.read_text()))
    (team.world / "hold-migrate").touch()
    bob = team.start("bob", "resume", run, "--take-over", "--edited")
    wait_until(lambda: "migrate" in team.log() or bob.poll() is not None, "the migration")
    bob.kill()
    team.end("bob", bob)
    (team.world / "hold-migrate").unlink()
    wait_until(team.is_disconnected, "the run is disconnected")
    expect(team.run("ann", "resume", run, "--take-over"), 3, "b@1=skip")
    expect_log(team, ["prepare", "migrate"])


def a_rollback_with_an_optional_copy_continues(team):
    team.fields = "needs_journal_copy = false,"
    team.body = """for i = 1, 2 do
      ctx:step("s" .. i, { run = function() send "do" end, undo = function() send("undo" .. i, true) end })
    end"""
    expect(team.run("ann", "run", team.script), 0)
    run = next((team.folder / "ops1/runs").iterdir()).name
    (team.world / "fail-undo1").touch()
    expect(team.run("ann", "resume", run, "--rollback"), 2)
    (team.world / "fail-undo1").unlink()
    expect(team.run("bob", "resume", run, "--take-over"), 0)
    expect_log(team, ["do", "do", "undo2", "undo1"])


sys.exit(play_all([
    an_outdated_copy_is_refused, a_refusal_leaves_the_run_with_its_owner, the_copy_ends_a_record,
    a_late_ready_step_fails, a_waiting_run_is_taken, work_before_the_first_host_is_seen,
    an_abandoned_run_is_not_confirmed, the_command_of_another_account_is_in_doubt,
    a_rollback_with_an_optional_copy_continues]))
