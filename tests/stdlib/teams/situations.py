"""situations.py OPSHOST [NAME...]: single situations of a team, on the hosts of world.py."""

import os
import pty
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import traceback

import world
from world import HOSTS

SITUATIONS = []
BESIDE = ("--if-locked", "beside")


def situation(function):
    if function.__module__ == "__main__":
        SITUATIONS.append(function)
    return function


def expect(result, code, *parts):
    assert result.code == code and all(part in result.text for part in parts), f"{result.code}: {result.text}"
    return result


def expect_silence(result):
    assert (result.code, result.text) == (0, ""), f"{result.code}: {result.text}"


def edit(site, operator, old, new):
    file = site.checkout(operator) / "deploy.lua"
    assert old in file.read_text()
    file.write_text(file.read_text().replace(old, new))


@situation
def resume_after_a_colleague(site):
    expect(site.deploy("ann", 2, fault="web2 drain fail"), 2)
    expect(site.deploy("bob", 3, *BESIDE), 0, site.last_run("ann"), "has not finished this procedure on web1")
    expect(site.run("ann", "plan", "--resume", "last"), 5, site.last_run("bob"))
    refusal = expect(site.run("ann", "resume", "last"), 5, site.last_run("bob"), "web1, web2, web3")
    assert site.releases() == [3, 3, 3] and not site.out()
    expect(site.run("ann", *refusal.printed[0]), 0)
    assert site.releases() == [3, 2, 2]


@situation
def rollback_after_a_colleague(site):
    expect_silence(site.deploy("ann", 2))
    expect_silence(site.deploy("bob", 3, "--hosts", "web3"))
    expect(site.run("ann", "plan", "--rollback", "last"), 5, site.last_run("bob"))
    refusal = expect(site.run("ann", "resume", "last", "--rollback"), 5, "is still done")
    assert "--ignore-later-runs" in refusal.printed[0] and site.releases() == [2, 2, 3]
    expect(site.run("bob", "resume", "last", "--rollback"), 0)
    expect(site.run("ann", "resume", "last", "--rollback"), 0)
    assert site.releases() == [1, 1, 1]


@situation
def later_run_on_a_host_that_is_not_reached(site):
    expect_silence(site.deploy("bob", 2, "--hosts", "web3"))
    expect(site.deploy("ann", 3, fault="web1 start fail"), 2)
    expect(site.run("ann", "resume", "last", fault="web2 drain fail"), 2)
    expect_silence(site.deploy("bob", 4, "--hosts", "web3"))
    expect(site.run("ann", "resume", "last"), 5, "has worked on web3")
    assert site.releases() == [3, 1, 4]


@situation
def cancelled_job(site):
    site.deploy("runner", 2, fault="web2 start kill")
    site.lose_disk("runner")
    expect(site.deploy("runner", 3), 5, "has not finished this procedure on web1", "has changed nothing")
    result = expect(site.deploy("runner", 3, *BESIDE), 6, '"web2/out of the pool" is still in effect')
    assert site.out() == {"web2"}
    expect(site.run("runner", *result.command_with("--if-locked replace:")), 0)
    assert not site.out()
    expect_silence(site.deploy("bob", 4))


@situation
def a_drain_by_hand_stays(site):
    (site.folder / "pool/web2").unlink()
    expect(site.deploy("ann", 2, "--if-locked", "replace"), 0, "not by this run")
    assert site.out() == {"web2"}


@situation
def an_unattended_run_is_refused(site):
    site.deploy("ann", 2, fault="web1 start fail")
    refusal = expect(site.deploy("bob", 3), 5, site.last_run("ann"), "has changed nothing")
    expect(site.run("ann", "plan", "--resume", "last"), 10)
    expect(site.run("bob", *refusal.command_with("replace:")), 0)
    assert site.releases() == [3, 3, 3] and not site.out()
    (site.checkout("bob") / "opshost.toml").write_text('host_records = "warn"\n')
    expect(site.deploy("bob", 4), 1, 'host_records must be "refuse" or "off"')


@situation
def a_refused_run_is_no_later_run(site):
    site.deploy("ann", 2, fault="web1 drain fail")
    expect(site.deploy("bob", 3, "--if-locked", "stop"), 5)
    expect_silence(site.run("ann", "resume", "last"))


@situation
def a_terminal_asks(site):
    site.deploy("ann", 2, fault="web1 start fail")
    ours, theirs = pty.openpty()
    child = site.start("bob", ["run", "deploy.lua", "--release", "3", "--no-live"], terminal=theirs)
    os.close(theirs)
    shown = b""
    while b"beside/replace/stop? " not in shown:
        shown += os.read(ours, 4096)
    os.write(ours, b"replace\n")
    assert child.wait(60) == 0 and not site.out() and b"out of the pool" in shown, shown
    os.close(ours)


@situation
def switched_off(site):
    (site.checkout("ann") / "opshost.toml").write_text('host_records = "off"\n')
    expect_silence(site.deploy("ann", 2))
    expect(site.run("bob", "plan", "deploy.lua", "--release", "3"), 10)
    expect(site.run("bob", "run", "--observe-only", "deploy.lua", "--release", "3"), 5)
    assert not (site.folder / "web1/.opshost/runs").exists()


@situation
def a_recording_lacks_the_record(site):
    expect(site.run("ann", "run", "--record", "calls.jsonl", "deploy.lua", "--release", "2"), 0)
    assert site.last_run("ann") in site.record("web1").read_text()
    assert not re.search("log_in|opshost/runs", (site.checkout("ann") / "calls.jsonl").read_text())


@situation
def the_record_is_private_and_short(site):
    site.deploy("ann", 2, "--hosts", "web1", fault="web1 undrain kill")
    lost = site.last_run("ann")
    for release in range(31410, 31422):
        expect(site.deploy("bob", release, "--hosts", "web1", "--if-locked", f"replace:{lost}"), 0)
    text = site.record("web1").read_text()
    assert site.record("web1").stat().st_mode & 0o777 == 0o600 and '"31421"' not in text
    assert len(set(re.findall(f'"run":"({world.RUN_ID})"', text))) <= 10
    assert f'"run":"{site.last_run("ann")}"' not in text
    expect(site.run("ann", "resume", "last", "--rollback"), 5, site.last_run("bob"))


@situation
def damaged_record_and_restored_snapshot(site):
    expect_silence(site.deploy("bob", 2))
    snapshot = site.record("web1").read_bytes()
    site.deploy("ann", 3, fault="web3 start fail")
    site.record("web1").write_bytes(snapshot)
    site.record("web2").write_bytes(b'\0\xff\nboot 1 {"format":1,"state":"working","run":7}\n' + snapshot[:-40])
    site.record("web3").write_bytes(b"")
    expect_silence(site.run("ann", "resume", "last"))
    expect_silence(site.deploy("bob", 4))


@situation
def wrong_clock(site):
    expect_silence(site.deploy("bob", 2))
    for host in HOSTS:
        text = site.record(host).read_text().replace(site.last_run("bob"), "20990101-000000-000")
        site.record(host).write_text(re.sub(r'"time":"\d+', '"time":"2099', text))
    site.deploy("ann", 3, fault="web1 start fail")
    expect_silence(site.run("ann", "resume", "last"))


@situation
def full_disk_and_read_only_home(site):
    full, read_only = site.folder / "web1/.opshost/runs", site.folder / "web2/.opshost"
    for folder, options in ((full, "size=4k"), (read_only, "ro")):
        folder.mkdir(parents=True)
        subprocess.run(["mount", "-t", "tmpfs", "-o", options, "tmpfs", folder], check=True)
    try:
        (full / "ballast").write_bytes(bytes(4096))
        site.deploy("ann", 2, fault="web3 start fail")
        expect_silence(site.run("ann", "resume", "last"))
        expect_silence(site.deploy("bob", 3, "--hosts", "web2"))
        expect(site.run("ann", "resume", "last", "--rollback"), 5, "has worked on web2")
    finally:
        subprocess.run(["umount", full, read_only], check=True)
        shutil.rmtree("/var/tmp/opshost-0", ignore_errors=True)


@situation
def two_names_of_one_host(site):
    shutil.rmtree(site.folder / "web2")
    (site.folder / "web2").symlink_to("web1")
    try:
        expect_silence(site.deploy("ann", 2, "--hosts", "web1,web2"))
        expect_silence(site.deploy("bob", 3, "--hosts", "web2"))
        expect(site.run("ann", "resume", "last", "--rollback"), 5, "has worked on web1, web2")
    finally:
        (site.folder / "web2").unlink()


@situation
def no_further_login(site):
    def logins():
        return (site.folder / "sshd.log").read_text().count("Accepted publickey")

    before = logins()
    expect_silence(site.deploy("ann", 2))
    assert logins() - before == len(HOSTS)


@situation
def a_refused_login_is_tried_once(site):
    def attempts():
        return (site.folder / "sshd.log").read_text().count("Connection from")

    (site.checkout("ann") / "one.lua").write_text(
        'return require("ops.procedure").define { summary = "x", uses = { ssh = "change" },\n'
        '  run = function(ctx) ctx:step("x", function()\n'
        '    require("ssh").connect { host = "web1", user = "nobody" }:run { "true" } end) end }')
    before = attempts()
    expect(site.run("ann", "run", "one.lua"), 2, "ssh.auth")
    assert attempts() - before == 1


@situation
def simultaneous_starts(site):
    """Each run waits in its first change until the other one has come as far, or has ended."""
    for operator in ("ann", "bob"):
        edit(site, operator, 'enter = function() gate(member, "drain") end', """enter = function()
          local wait = ': >"$0/here.$1"; until [ -e "$0/here.2" ] && [ -e "$0/here.3" ]; do sleep 0.01; done'
          machine.run { "sh", "-c", wait, site, p.release }
        end, recheck = false""")  # this `enter` drains nothing, so `active` stays false
    for _ in range(int(os.environ.get("STARTS", "3"))):
        for leftover in [*site.folder.glob("here.*"), *site.folder.glob("web1/.opshost/runs/*")]:
            leftover.unlink()
        children = [site.start(operator, ["run", "deploy.lua", "--release", release, "--hosts", "web1"])
                    for operator, release in (("ann", "2"), ("bob", "3"))]
        try:
            deadline = time.monotonic() + 60
            while all(child.poll() is None for child in children) and time.monotonic() < deadline:
                time.sleep(0.02)
            for release in "23":
                (site.folder / f"here.{release}").touch()
            texts = [child.communicate(timeout=60)[0] for child in children]
        finally:
            # A run that still waited would keep the test's output open.
            for child in children:
                child.terminate()
        assert sorted(child.returncode for child in children) in ([0, 5], [5, 5]), texts
        assert any("from another state directory" in text for text in texts), texts


@situation
def a_run_with_the_same_id(site):
    """The first step copies a colleague's record, as if that run had begun in the same millisecond."""
    script(site, """ctx:step("same id", function()
        local rename = '[ ! -e twin ] || sed -i "s/$(cat twin)/$(ls state/runs)/" "$0"/web1/.opshost/runs/runs.*'
        machine.run { "sh", "-c", rename, site }
      end)
      ctx:step("change", function() ssh.connect { host = "web1" }:run { "true" } end)
      ctx:step("start", function() machine.run { site .. "/gate", "web1", "start" } end)""")
    expect(site.run("ann", "run", "one.lua", fault="web1 start fail"), 2)
    (site.checkout("bob") / "twin").write_text(site.last_run("ann"))
    result = site.run("bob", "run", "one.lua")
    expect(result, 5, site.last_run("bob") + "_twin", "has not finished this procedure on web1")


@situation
def a_command_of_a_run_with_the_same_id(site):
    """Ann's killed run leaves its command's result on the host. Bob's run gets her id before its own first command."""
    script(site, """ctx:step("change", function()
        assert(not machine.exists("hold"))
        ssh.connect { host = "web1" }:run { "env", "SITE=" .. site, site .. "/gate", "web1", "start" }
      end)""")
    (site.checkout("bob") / "one.lua").rename(site.checkout("bob") / "other.lua")
    expect(site.run("ann", "run", "one.lua", fault="web1 start kill"), -signal.SIGKILL)
    (site.checkout("bob") / "hold").touch()
    expect(site.run("bob", "run", "other.lua"), 1)
    (site.checkout("bob") / "hold").unlink()
    runs = site.checkout("bob") / "state/runs"
    (runs / site.last_run("bob")).rename(runs / site.last_run("ann"))
    expect(site.run("bob", "resume", site.last_run("ann")), 0)
    assert site.log() == [["web1", "start"]] * 2, site.log()
    expect(site.run("ann", "resume", "last"), 0)
    assert site.log() == [["web1", "start"]] * 2, site.log()


@situation
def replace_counts_against_serial(site):
    site.deploy("ann", 2, fault="web2 start fail")
    question = expect(site.deploy("ann", 3, "--if-locked", "replace"), 3, "has left web2 out of service")
    assert site.out() == {"web2"}
    expect(site.run("ann", *question.printed[0]), 7)
    expect(site.run("ann", "resume", "last"), 0)
    assert site.releases() == [3, 3, 3] and not site.out()


@situation
def rebuilt_artifact(site):
    edit(site, "ann", "host:write_file(file, release)", 'host:put("build", file)')
    (site.checkout("ann") / "build").write_text("41")
    site.deploy("ann", 2, fault="web2 drain fail")
    (site.checkout("ann") / "build").write_text("42")
    question = expect(site.run("ann", "resume", "last"), 3, "/build\n", "web1/out of the pool/install")
    assert site.releases() == [41, 1, 1]
    expect(site.run("ann", *question.command_with("--edited")), 7, "keep the old content")


def script(site, body, fields=""):
    for operator in ("ann", "bob"):
        (site.checkout(operator) / "one.lua").write_text(
            'local ssh, machine, ops, site = require "ssh", require "local", require "ops", os.getenv "SITE"\n'
            'return require("ops.procedure").define { summary = "x",\n'
            'uses = { ssh = "change", ["local"] = "change" },\n'
            f"{fields} run = function(ctx)\n{body}\nend }}")


@situation
def resume_before_any_host_is_reached(site):
    for operator in ("ann", "bob"):
        edit(site, operator, "    ctx:rolling(",
             'ctx:step("migrate", { repeatable = true, run = function() gate("db", "migrate") end }) ctx:rolling(')
    expect_silence(site.deploy("bob", 2))
    site.deploy("ann", 3, fault="db migrate fail")
    expect(site.run("ann", "resume", "last", fault="db migrate fail"), 2)
    expect_silence(site.deploy("bob", 4))
    expect(site.run("ann", "resume", "last"), 5, site.last_run("bob"), "Nothing was changed")
    site.restart_hosts()
    site.set_clocks(2001)
    expect(site.run("ann", "resume", "last"), 5, site.last_run("bob"), "after a restart", "Nothing was changed")
    assert site.releases() == [4, 4, 4]
    # Now the entries are from a boot that ended before Ann began.
    site.edit_records(r"(?m)^(\S+) \S+ ", r"\1 999999999 ")
    expect_silence(site.run("ann", "resume", "last"))


@situation
def a_restarted_container_has_a_lower_uptime(site):
    site.deploy("ann", 2, fault="web2 drain fail")
    expect_silence(site.deploy("bob", 3, "--hosts", "web3"))
    record = site.record("web3")
    record.write_text(re.sub(r"(?m)^(\S+) \S+ ", r"\1 999999999 ", record.read_text()))
    expect(site.run("ann", "plan", "--resume", "last"), 5, site.last_run("bob"))
    expect(site.run("ann", "resume", "last"), 5, site.last_run("bob"), "Nothing was changed")
    expect(site.run("ann", "resume", "last", "--rollback"), 0)
    assert site.releases() == [1, 1, 3] and not site.out()


@situation
def resume_without_the_reached_host(site):
    site.deploy("ann", 2, fault="web1 start fail")
    site.deploy("bob", 3, "--hosts", "web2,web3")
    result = site.run("ann", "resume", "last", "--skip-host", "web1", "--answer", "half changed=yes")
    expect(result, 5, site.last_run("bob"))
    assert site.releases() == [2, 3, 3]


@situation
def behind_a_jump_host(site):
    for operator in ("ann", "bob"):
        edit(site, operator, "{ host = name }", '{ host = name, via = ssh.connect { host = "web3" } }')
    site.deploy("ann", 2, fault="web1 start fail")
    site.deploy("bob", 3, "--hosts", "web2")
    expect(site.run("ann", "resume", "last"), 5, "has worked on web2", "Nothing was changed")


@situation
def a_record_keeps_no_closed_connection_open(site):
    """A check after a firewall change needs a new login. Ann keeps her working handle open, and Bob does not."""
    for operator, between in (("ann", ""), ("bob", "host:close()")):
        edit(site, operator, "      ctx:during(", """local function client_port()
          local session = ssh.connect { host = name, connect_timeout = "15s" }
          local port = session:read({ "printenv", "SSH_CLIENT" }).stdout
          session:close()
          return port
        end
        ctx:require("a new login works", function() return client_port() ~= "" end) %s
        ctx:during(""" % between)
        edit(site, operator, "install(ctx, host, name, p)\n        end", """end
          ctx:require("each login is new", function() return client_port() ~= client_port() end)""")
        expect_silence(site.deploy(operator, 2, "--hosts", "web1"))


@situation
def a_lost_run_owes_a_reload(site):
    site.style = "handler"
    site.deploy("runner", 2, fault="web2 reload fail")
    site.lose_disk("runner")
    expect(site.deploy("runner", 2, "--if-locked", "replace"), 0)
    assert site.releases("loaded") == [2, 2, 2] and not site.out()


@situation
def replace_must_name_a_run_that_may_be_alive(site):
    site.deploy("ann", 2, fault="web1 start kill")
    edit(site, "bob", "replaceable = true,", "")
    expect(site.deploy("bob", 3, "--if-locked", "replace"), 5, f"replace:{site.last_run('ann')}", "must name this run")
    assert site.out() == {"web1"}


@situation
def a_state_directory_from_a_cache(site):
    expect_silence(site.deploy("runner", 2))
    site.deploy("runner", 3, fault="web2 start kill")
    shutil.rmtree(site.checkout("runner") / "state/runs" / site.last_run("runner"))
    expect(site.deploy("runner", 4, "--if-locked", "replace"), 0)
    assert not site.out()


@situation
def the_next_job_does_not_reach_the_block(site):
    edit(site, "runner", "      ctx:during(",
         'if ctx:fact("has", function() return host:read_file(site .. "/" .. name .. "/release")'
         " end) == p.release then return end ctx:during(")
    site.deploy("runner", 2, fault="web2 start kill")
    lost = site.last_run("runner")
    site.lose_disk("runner")
    expect(site.deploy("runner", 2, "--if-locked", "replace"), 6,
           '"web2/out of the pool" may still be in effect', f"replace:{lost}")
    (site.folder / "pool/web2").write_text("")
    expect(site.deploy("runner", 2, "--if-locked", f"replace:{lost}"), 0, "takes it as ended")
    expect_silence(site.deploy("runner", 2))


@situation
def a_failure_closes_the_connection(site):
    script(site, """ops.with(ssh.connect { host = "web1" }, function(host)
      ctx:step("change", function() host:run { "true" } end)
      ctx:step("start", function() machine.run { site .. "/gate", "web1", "start" } end)
    end)""")
    expect(site.run("ann", "run", "one.lua", fault="web1 start fail"), 2)
    refusal = expect(site.run("bob", "run", "one.lua"), 5, "has not finished this procedure on web1")
    expect(site.run("bob", *refusal.command_with("replace:")), 0)
    expect_silence(site.run("runner", "run", "../bob/one.lua"))


@situation
def another_summary_and_a_partial_rollback(site):
    expect_silence(site.deploy("ann", 2))
    edit(site, "bob", "undo = function() host:write_file(file, before) end", "undo = nil")
    expect_silence(site.deploy("bob", 3))
    site.run("bob", "resume", "last", "--rollback")
    edit(site, "runner", 'summary = "Deploy"', 'summary = "Deploy the shop"')
    expect_silence(site.deploy("runner", 4))
    expect(site.run("ann", "resume", "last", "--rollback"), 5, site.last_run("runner"))
    expect(site.run("runner", "resume", "last", "--rollback"), 0)
    expect(site.run("ann", "resume", "last", "--rollback"), 0, "rolled back only in part")


@situation
def an_automatic_rollback_spares_a_later_run(site):
    script(site, f"""local host = ssh.connect {{ host = "web1" }}
      ctx:step("change", {{ run = function() host:run {{ "true" }} end,
        undo = function() host:run {{ "touch", site .. "/undone" }} end }})
      if machine.exists "../ann/nested" then return end
      ctx:step("fail", function()
        local colleague = 'touch nested; cd ../bob; OPSHOST_STATE=$PWD/state "$0" run one.lua "$@"; exit 1'
        machine.run {{ "sh", "-c", colleague, "{site.binary}", "--if-locked", "beside" }}
      end)""", 'on_failure = "rollback",')
    result = site.run("ann", "run", "one.lua")
    assert not (site.folder / "undone").exists() and site.last_run("bob") in result.text, result.text
    expect(site.run("ann", *result.command_with("--rollback --ignore-later-runs")), 7)
    (site.folder / "undone").unlink()


@situation
def a_file_that_the_run_generates(site):
    (site.checkout("ann") / "render").write_text('echo "$1" >conf\n')
    script(site, """ctx:rolling({ "web1", "web2", "web3" }, { serial = 1 }, function(name)
      ctx:step("conf", function()
        machine.run { "sh", "render", name }
        ssh.connect { host = name }:put("conf", site .. "/" .. name .. "/conf")
      end)
      ctx:step("start", { repeatable = true, run = function() machine.run { site .. "/gate", name, "start" } end })
    end)""")
    for host in ("web1", "web3"):
        expect(site.run("ann", "run", "one.lua", fault=f"{host} start fail"), 2)
        expect_silence(site.run("ann", "resume", "last"))


def main(binary, *names):
    failures = 0
    with tempfile.TemporaryDirectory() as folder, world.site(binary, folder) as site:
        for function in (one for one in SITUATIONS if not names or one.__name__ in names):
            site.reset()
            site.style = "own"
            try:
                function(site)
                print("ok     ", function.__name__, flush=True)
            except (AssertionError, StopIteration, IndexError):
                failures += 1
                print("not ok ", function.__name__, "\n  " + traceback.format_exc(-3).replace("\n", "\n  "), flush=True)
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
