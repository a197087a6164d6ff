"""meetings.py OPSHOST [NAME...]: live runs, running commands, two applications, slow hosts and old records."""

import sys

from situations import BESIDE, edit, expect, expect_silence, main, script, situation


@situation
def a_newer_run_overtakes_a_live_one(site):
    for operator in ("ann", "bob"):
        edit(site, operator, "    ctx:rolling(",
             'ctx:step("build", { repeatable = true, run = function() gate("ci", "build") end }) ctx:rolling(')
    with site.holding("ann", ["run", "deploy.lua", "--release", "2"], "ci build hold") as child:
        expect_silence(site.deploy("bob", 3))
    expect(site.result_of(child), 5, site.last_run("bob"), "--ignore-later-runs")
    assert site.releases() == [3, 3, 3] and not site.out()
    expect_silence(site.deploy("runner", 4))


@situation
def a_command_outlives_its_job(site):
    site.style, words = "remote", ["run", "deploy.lua", "--release", "2", "--if-locked", "replace"]
    with site.holding("runner", words, "web2 start outlive") as child:
        site.result_of(child)
        site.lose_disk("runner")
        expect(site.run("runner", *words), 5, "its command is still running on web2, as process", "changed nothing")
    site.await_orphans()
    expect(site.run("runner", *words), 0)
    assert not site.out()


@situation
def a_refusal_stops_the_whole_first_batch(site):
    site.deploy("ann", 2, fault="web1 drain fail")
    site.slow_down("web1", 1)
    expect(site.deploy("bob", 3, "--serial", "3"), 5, "has changed nothing")
    expect_silence(site.run("ann", "resume", "last"))


@situation
def so_does_one_on_a_host_that_is_out_of_the_pool(site):
    site.deploy("ann", 2, fault="web1 start fail")
    site.slow_down("web1", 1)
    expect(site.deploy("bob", 3, "--serial", "3"), 5, "has changed nothing")
    assert site.out() == {"web1"}


@situation
def two_applications(site):
    site.style = "apps"
    expect_silence(site.deploy("ann", 2))
    expect_silence(site.deploy("bob", 7, "--app", "api-"))
    expect(site.run("ann", "resume", "last", "--rollback"), 0)
    site.deploy("ann", 3, fault="web1 start kill")
    expect(site.deploy("bob", 8, "--app", "api-", "--if-locked", f"replace:{site.last_run('ann')}"), 0,
           "stays in the record")
    result = expect(site.deploy("runner", 4), 6, '"web1/out of the pool" is still in effect')
    expect(site.run("runner", *result.command_with("replace:")), 0)
    assert not site.out()


@situation
def abandon_and_replace_end_the_record(site):
    site.deploy("ann", 2, fault="web2 drain fail")
    expect(site.deploy("ann", 3, "--hosts", "web2", "--if-locked", "replace"), 0)
    expect_silence(site.deploy("bob", 4))
    site.deploy("ann", 5, fault="web2 start fail")
    expect(site.run("ann", "abandon", "last", "--reason", "web2 is broken"), 0)
    expect(site.deploy("bob", 6, "--if-locked", "replace"), 0, "not by this run")
    assert site.out() == {"web2"}


@situation
def a_plan_a_precondition_and_triage_name_the_run(site):
    site.deploy("ann", 2, fault="web2 start kill")
    lost = site.last_run("ann")
    site.edit_records('"format":1', r'"copy":"ops1\\u001b[2J","format":1')
    named = (lost, '"web2/out of the pool" in effect', "a copy on ops1", f"resume {lost}")
    assert "\x1b" not in expect(site.run("bob", "plan", "deploy.lua", "--release", "3"), 10, *named).text
    script(site, 'ctx:step("x", function() ssh.connect { host = "web1" }:run { "true" } end)')
    expect(site.run("bob", "plan", "one.lua"), 10, "the plan is exact")
    expect(site.run("ann", "plan", "deploy.lua", "--release", "3"), 10, f"{lost} is not finished")
    expect(site.deploy("bob", 3), 5, f"resume {lost}")
    edit(site, "bob", "    ctx:rolling(",
         'ctx:require("all are in the pool", function() return false end) ctx:rolling(')
    expect(site.deploy("bob", 3), 5, "does not hold", *named)
    triage = ("run", "triage.site", "--only", "host.runs")
    expect(site.run("bob", *triage), 2, lost, '"web2/out of the pool"')
    expect(site.run("ann", "resume", "last"), 0)
    expect(site.run("bob", *triage), 0)


@situation
def a_lost_timer_stops_no_later_one(site):
    for fields, repeatable in (("replaceable = true,", "false"), ("", "true")):
        script(site, """ctx:step("copy", { repeatable = %s, run = function()
            ssh.connect { host = "web1" }:run { "env", "SITE=" .. site, site .. "/gate", "web1", "start" }
          end })""" % repeatable, fields)
        site.run("ann", "run", "one.lua", fault="web1 start kill")
        expect(site.run("bob", "run", "one.lua"), 0, "has not finished")
        expect_silence(site.run("bob", "run", "one.lua"))


@situation
def an_unreadable_record_is_not_empty(site):
    script(site, """local host = ssh.connect { host = "web1" }
      local _, failure = ctx:try("fence", function()
        ctx:step("kill", function() host:run({ "touch", site .. "/web1/killed" }, { timeout = 1 }) end)
      end, { "ssh.*" })
      print(failure and failure.message)""")
    site.slow_down("web1", 6)
    expect(site.run("ann", "run", "one.lua"), 0, "cannot be read, so the change was not sent")
    assert not (site.folder / "web1/killed").exists()


@situation
def a_new_hostname_and_trimming_hide_no_run(site):
    expect_silence(site.deploy("ann", 2, "--hosts", "web1"))
    expect_silence(site.deploy("bob", 3, "--hosts", "web1"))
    in_effect = site.last_run("bob")
    for release in range(4, 14):
        expect_silence(site.deploy("runner", release, "--hosts", "web1"))
        expect(site.run("runner", "resume", "last", "--rollback"), 0)
    name, key = site.record("web1").name.rsplit(".", 1)
    site.record("web1").rename(site.record("web1").with_name(f"{name}.example.com.{key}"))
    expect(site.run("ann", "resume", "last", "--rollback"), 5, in_effect)


@situation
def records_of_the_first_format(site):
    """0.7.0 wrote `left`, and could not end the record of an abandoned run."""
    def as_written_then():
        site.edit_records(r'"(age|locks|has_all_subjects|machine_id)":[^,}]*,?', "")
        site.edit_records(",}", "}")

    site.deploy("ann", 2, fault="web1 start kill")
    as_written_then()
    expect(site.deploy("bob", 3), 5, site.last_run("ann"), "in effect")
    (site.folder / "pool/web1").write_text("")
    expect(site.deploy("bob", 3, *BESIDE), 0)
    as_written_then()
    site.edit_records('"state":"ended"', '"state":"ended","left":["*/out of the pool"]')
    expect_silence(site.deploy("runner", 4))


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
