-- No parser takes empty, failed, truncated or foreign output of a command for a healthy state.
local backup_tasks = require "hotdb.lib.backup_tasks"
local connections = require "hotdb.lib.connections"
local hotdb_machine = require "hotdb.lib.machine"
local inventory = require "ops.inventory"
local java = require "hotdb.lib.java"
local machine = require "local"
local program = require "hotdb.lib.program"
local t = require "testing"
local test = t.test

local INVENTORY = machine.temp() .. "/site.ini"
machine.write_file(INVENTORY, "db1 address=127.0.0.1 user=root\n")
local HOST = inventory.load(INVENTORY):host("db1")

-- A host on which every command prints `text` and ends with `code`.
local function host_with(text, code)
  local host = hotdb_machine.open(HOST)
  host.ssh = {
    exists = function() return "file" end,
    list = function() return { { name = "hotdb.log", size = 1 } } end,
    read = function(_, _, options)
      return machine.read({ "sh", "-c", 'printf %s "$0"; printf %s "$0" >&2; exit $1', text, tostring(code or 0) },
        { accept = options.accept })
    end,
  }
  return host
end

local PARSERS = {
  ps = { "    1 init\n   71 java\n", backup_tasks.dumps_on },
  ss = { "Recv-Q Send-Q Local Peer\n0 0 10.0.0.1:3330 10.0.0.2:51000\n",
    function(host) return connections.clients(host, 3330) end },
  df = { "Filesystem 1-blocks Used Available Capacity Mounted on\n/dev/sda1 900 100 800 12% /usr\n",
    function(host) return host:disk("/usr") end },
  processes = { "812\troot\t/\tsh -c xargs grep -ls java\nend 812\n", function(host) return host:java_programs() end },
  logs = { "ERROR one\nend\n", function(host) return program.open(host, "node"):log_errors({}) end },
  java = { 'Picked up JAVA_TOOL_OPTIONS\nopenjdk version "1.8.0_252"\n', function(host) assert(java.has_8(host)) end },
}

for name, parser in pairs(PARSERS) do
  test(name, function()
    local good, parse = parser[1], parser[2]
    parse(host_with(good))
    for kind, host in pairs {
      empty = host_with(""), failed = host_with(good, 1), truncated = host_with(good:sub(1, -3)),
      foreign = host_with("This account is not available.\n"),
    } do t.equal({ kind, (pcall(parse, host)) }, { kind, false }) end
  end)
end

test("a search for processes that misses its own shell does not work", function()
  local host = host_with("end 812\n")
  t.equal({ pcall(host.java_programs, host) }, { false, "db1: the output of the search for Java processes has an "
    .. 'unknown format: "end 812"; run hotdb.doctor to check the site' })
end)
