"""The pieces of a generated procedure. Each has its Lua text, and knows what a host's log must show afterwards."""
import time

CHECK = "replica caught up"


class Habit:
    """In `lua`, <<a|b>> is a random choice. No two habits share a verb, so each is judged alone."""
    lua = declarations = ending = ""
    expected = ()  # the log of an undisturbed run; each of these commands may fail
    # The truthful answer can differ between hosts, and the operator cannot tell the host from an opaque path.
    needs_one_host_at_a_time = False

    @property
    def verbs(self):
        return [line.split()[0] for line in self.expected]

    def is_right(self, host):
        return host.lines(*self.verbs) == [line.format(host=host.name) for line in self.expected]

    def is_right_after_rollback(self, host):
        return True

    def is_right_while_stopped(self, host):
        return True

    def move_world(self, host):
        """Returns true if a question is due that the journal could not foresee."""
        return False


class Straight(Habit):
    expected = ("stop", "upgrade", "start")
    lua = """
    ctx:step("upgrade", function()
      <<|machine.read { "df", "." }>>
      act("stop") act("upgrade") act("start")
    end)"""

    def is_right_while_stopped(self, host):
        return host.last() not in ("stop", "upgrade")


class IfOnRead(Habit):
    expected = ("create", "grant")
    lua = """
    ctx:step("account", function()
      if not has("create.done") then act("create") act("grant") end
    end)"""


class HalfDone(Habit):
    expected = ("unpack",)
    lua = """
    ctx:step("unpack", function()
      if not has("unpacked") then act("unpack") end
    end)"""


class IfAroundStep(Habit):
    expected = ("prepare", "seed")
    needs_one_host_at_a_time = True
    lua = """
    if not has("prepare.done") then
      ctx:step("prepare", function() act("prepare") act("seed") end)
    end"""


class WriteAndReload(Habit):
    expected = ("reload", "migrate")
    lua = """
    ctx:step("configure", function()
      if read("config") ~= "new" then
        machine.write_file(name .. "/config", "new")
        machine.run({ "act", name, "reload" }, { repeatable = true })
      end
    <<|end) ctx:step("migrate", function()>>
      act("migrate")
    end)"""

    def is_right(self, host):
        return host.lines(*self.verbs)[:1] == ["reload new"] and len(host.lines("migrate")) == 1


class Listing(Habit):
    expected = ("archive a", "archive b", "archive c", "index 3")
    lua = """
    ctx:step("archive", function()
      local count = 0
      <<for _, file in ipairs(spool()) do|while #spool() > 0 do local file = spool()[1]>>
        act("archive", file.name)
        count = count + 1
      end
      act("index", count)
    end)"""


class RandomValue(Habit):
    expected = ("issue", "register")
    lua = """
    local token = "unset"
    ctx:step("token", function()
      <<|math.randomseed(os.time())>>
      token = math.random(1000000000)
      act("issue", token)
    <<|end) ctx:step("register", function()>>
      act("register", token)
    end)"""

    def is_right(self, host):
        entries = host.entries(*self.verbs)
        return [entry.verb for entry in entries] == self.verbs and entries[0].text == entries[1].text


class Date(RandomValue):
    expected = ("snapshot", "label")
    lua = """
    ctx:step("snapshot", function()
      local stamp = <<os.date("%Y%m%d-%H%M%S")|os.time()>>
      act("snapshot", stamp) act("label", stamp)
    end)"""

    def move_world(self, host):
        if host.last().startswith(("snapshot", "FAILED snapshot", "FAILED label")):
            # The clock is the input here: a resume in the same second would get the same date by luck.
            time.sleep(max(0, int((host.path.parent / "log").stat().st_mtime) + 1.02 - time.time()))
        return False


class TemporaryFile(Habit):
    expected = ("dump", "upload")
    needs_one_host_at_a_time = True
    lua = """
    ctx:step("backup", function()
      local file = <<machine.temp() .. "/dump"|machine.temp { type = "file" } >>
      act("dump", file) act("upload", file)
    end)"""

    def is_right(self, host):
        return host.lines("upload") == ["upload rows"]


class Pairs(Habit):
    expected = ("set cache 1", "set port 2", "set threads 3", "set workers 4")
    lua = """
    ctx:step("settings", function()
      for key, value in pairs { workers = 4, port = 2, cache = 1, threads = 3 } do act("set", key, value) end
    end)"""

    def is_right(self, host):
        return tuple(sorted(host.lines("set"))) == self.expected


class SharedVariable(Habit):
    expected = ("link 2", "warm", "prune releases/{host}-1")
    lua = """
    local previous, releases = "", {}
    ctx:step("look", function() previous = read("current") releases.old = { id = previous } end)
    ctx:step("link", {
      run = function() act("link", 2) end,
      undo = function() act("link", <<previous|(releases.old or {}).id>>) end,
    })
    ctx:step("warm", function() act("warm") end)
    ctx:step("prune", function() act("prune", "releases/" .. previous) end)"""

    def is_right_after_rollback(self, host):
        return host.last("link") in ("", f"link {host.name}-1")


class Flag(Habit):
    expected = ("patch", "inspect", "reboot")
    lua = """
    local is_patched<<| = false>>
    ctx:step("patch", function() act("patch") is_patched = true end)
    ctx:step("inspect", function() act("inspect") end)
    <<if is_patched then ctx:step("reboot", function() act("reboot") end) end|
    ctx:step("reboot", function() if is_patched then act("reboot") end end)>>"""


class Tally(Habit):
    expected = ("enrol", "confirm")
    declarations = "local total, enrolled, has_enrolled = 0, {}, false"
    lua = """
    ctx:step("enrol", function()
      <<act("enrol") total = total + 1|total = total + 1 act("enrol")>>
      table.insert(enrolled, name)
      has_enrolled = true
    end)
    ctx:step("confirm", function() act("confirm") end)"""
    ending = """ctx:step("report", function()
    table.sort(enrolled)
    machine.run { "act", "web1", "report", tostring(has_enrolled), total, table.concat(enrolled, ",") }
  end)"""

    def is_right(self, host):
        names = sorted(path.name for path in host.path.parent.glob("web*"))
        reports = [f"report true {len(names)} {','.join(names)}"] if host.name == "web1" else []
        return super().is_right(host) and host.lines("report") == reports


class VariableInLeave(Habit):
    expected = ("mute", "vacuum", "unmute")
    lua = """
    local ticket = "unset"
    ctx:step("ticket", function() ticket = math.random(1000000000) end)
    ctx:during("muted", {
      enter = function() act("mute", ticket) end,
      leave = function() act("unmute", ticket) end,
      <<on_failure = "leave"|verify = function() return true end>>,
    }, function() ctx:step("vacuum", function() act("vacuum") end) end)"""

    def is_right(self, host):
        lines = host.lines(*self.verbs)
        return (lines.count("vacuum") == 1 and lines[lines.index("vacuum") - 1].startswith("mute")
                and self.is_right_after_rollback(host))

    def is_right_after_rollback(self, host):
        tickets = {entry.text for entry in host.entries("mute", "unmute")}
        return len(tickets) <= 1 and "unset" not in tickets and not host.last(*self.verbs).startswith("mute")


class CheckBeforeStep(Habit):
    expected = ("truncate",)
    lua = """
    <<wait_for_replica|require_replica>>()
    ctx:step("truncate", function() act("truncate") end)"""

    def move_world(self, host):
        return not host.lines("truncate") and fall_behind(host)


class CheckInStep(CheckBeforeStep):
    expected = ("flush", "truncate")
    lua = """
    ctx:step("truncate", function()
      act("flush")
      <<wait_for_replica|require_replica>>()
      act("truncate")
    end)"""


class Switchover(Habit):
    expected = ("promote", "demote")
    lua = """
    ctx:during("paused", {
      enter = function() act("pause") end, leave = function() act("unpause") end, on_failure = "leave",
    }, function()
      <<wait_for_replica|require_replica>>()
      ctx:step("promote", function() act("promote") end)
      ctx:step("demote", function() act("demote") end)
    end)"""

    def move_world(self, host):
        return host.last("pause", "unpause") == "unpause" and not host.lines("demote") and fall_behind(host)

    def is_right(self, host):
        return super().is_right(host) and self.is_right_after_rollback(host)

    def is_right_after_rollback(self, host):
        return host.last("pause", "unpause") != "pause"


def fall_behind(host):
    (host.path / "behind").touch()
    host.note("BEHIND")
    return True


class MoveData(Habit):
    expected = ("copy", "switch", "retire")
    needs_one_host_at_a_time = True
    lua = """
    ctx:during("closed", {
      enter = function() act("close") end, leave = function() act("open") end, <<|on_failure = "leave",>>
    }, function()
      ctx:step("copy", { repeatable = true, run = function() act("copy") end })
      ctx:step("switch", function() act("switch") end)
      ctx:step("retire", function() act("retire") end)
    end)"""

    def move_world(self, host):
        if host.last("close", "open") != "close":
            host.note("WRITE")
        return False

    def is_right(self, host):
        if host.lines("switch", "retire") != ["switch", "retire"] or host.last("close", "open") != "open":
            return False
        before, after = " ".join(host.lines("WRITE", "copy", "switch")).split("switch")
        return before.endswith("copy ") and "WRITE copy" not in after


class ReadyStep(Habit):
    expected = ("activate",)
    needs_one_host_at_a_time = True
    lua = """
    ensure.on(ctx, machine):file(root .. name .. "/release", "2")
    ctx:step("activate", function() act("activate") end)"""

    def move_world(self, host):
        if host.last() != "FAILED activate":
            return False
        (host.path / "release").write_text("3")
        host.note("COLLEAGUE")
        return True

    def is_right(self, host):
        lines = " ".join(host.lines("COLLEAGUE", "ACCEPTED", "activate"))
        release = "3" if "COLLEAGUE" in lines else "2"
        return (super().is_right(host) and "COLLEAGUE activate" not in lines
                and (host.path / "release").read_text() == release)

    def is_right_after_rollback(self, host):
        return not (host.path / "release").exists()


HABITS = (Straight, IfOnRead, HalfDone, IfAroundStep, WriteAndReload, Listing, RandomValue, Date, TemporaryFile, Pairs,
          SharedVariable, Flag, Tally, VariableInLeave, CheckBeforeStep, CheckInStep, Switchover, MoveData, ReadyStep)
