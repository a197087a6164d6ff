-- What a restart keeps of the variables and limits of a process, with real processes on this machine.
local environment = require "hotdb.lib.program.environment"
local machine = require "local"
local t = require "testing"
local test = t.test

local SCRIPT = [[
# LANG=C
export CLASSPATH=old.jar TZ=${TZ:-UTC} PATH=$PATH:/opt/tools
. "$(dirname "$0")/common.sh"
]]

-- `before`: shell lines for the old process. `sudo`: the same for a new shell.
local function read(before, sudo)
  local folder = machine.temp()
  machine.write_file(folder .. "/start", SCRIPT, { parents = true })
  machine.write_file(folder .. "/common.sh", "PROGRAM_HOME=/old\n")
  machine.write_file(folder .. "/unrelated.sh", "JAVA_HOME=/other\n")
  local function after(lines, command)
    return machine.read({ "sh", "-c", lines .. '; exec "$@"', "sh", unpack(command) })
  end
  return environment.read({
    kind = "node", about = { control = "start" }, path = function(_, file) return folder .. "/" .. file end,
    machine = {
      -- The pid "self" is the `cat` that reads it.
      read = function(_, command) return after(before, command) end,
      ssh = { read = function(_, command) return after(sudo or ":", command) end },
    },
  }, { pid = "self", user = "hotdb" })
end

test("variables of the login are kept, but not those of the session or of the start script", function()
  t.equal(read("export LANG=zh_CN.GBK JAVA_HOME='/a b' TZ=PRC SSH_TTY=1 CLASSPATH=old.jar PROGRAM_HOME=/old"),
    { variables = { LANG = "zh_CN.GBK", JAVA_HOME = "/a b", TZ = "PRC" }, limits = {}, lost = {} })
end)

test("a start is unchanged if the process has nothing of its own", function()
  t.equal({ environment.apply(read ":", { "true" }) }, { { "true" } })
end)

test("limits are set in the units of ulimit", function()
  local found = read("ulimit -S -n 300; ulimit -S -s 4000; ulimit -S -p 900 || ulimit -S -u 900",
    "ulimit -S -n 200; ulimit -S -p 899 || ulimit -S -u 899")
  local command = environment.apply(found,
    { "awk", "/stack|processes|open files/ { print $(NF - 2) }", "/proc/self/limits" })
  t.equal(machine.read(command).stdout, "4096000\n900\n300\n")
end)

test("passwords and limits above the hard one are reported as lost", function()
  local before = "export JAVA_TOOL_OPTIONS=-Dssl.keyStorePassword=abc; ulimit -S -n 500"
  t.equal(read(before, "ulimit -n 400; ulimit -Sn 99"), {
    variables = {}, limits = { ["open files"] = "400" },
    lost = {
      "JAVA_TOOL_OPTIONS, which may hold a password; export it in the start script",
      "the limit of 500 for open files, because sudo allows hotdb only 400; raise the hard limit in "
        .. "/etc/security/limits.conf",
    },
  })
end)

test("a limit of open files that the site has raised since the start is not lowered", function()
  t.equal(read("ulimit -S -n 300", "ulimit -S -n 400").limits, {})
end)

test("credentials stay out of the journal", function()
  local found = read("export REDISCLI_AUTH=a OSS_SK=a ENCRYPT_KEY=a CONN=scott/a@db http_proxy=u:a@h KEYS=/etc/keys")
  t.equal({ found.variables, #found.lost }, { { KEYS = "/etc/keys" }, 5 })
end)
