-- Which program of HotDB a Java process belongs to.
local program = require "hotdb.lib.program"
local site = require "hotdb.site"
local t = require "testing"
local test = t.test

local ROOT = "/usr/local/hotdb/"

local function owners(folder, command)
  local processes, kinds = { { pid = 1, folder = folder, command = command } }, {}
  local host = { name = "db1", java_programs = function() return processes end }
  for kind in pairs(site.programs) do
    if #program.open(host, kind):processes() > 0 then kinds[#kinds + 1] = kind end
  end
  return kinds
end

test("by class, jar, class path or working folder", function()
  t.equal(owners("/", "/jdk/bin/java org.example.HotdbStartup "), { "node" })
  t.equal(owners("/root", "java -jar ../hotdb-management-2.5.3.jar "), { "platform" })
  t.equal(owners("/", "java -cp " .. ROOT .. "hotdb_backup/lib/a.jar Main "), { "backup_program" })
  t.equal(owners(ROOT .. "hotdb-listener/bin", "java -cp ../lib Main "), { "listener" })
end)

test("a command line that an old kernel has cut off", function()
  t.equal(owners("/", ("java -cp " .. (ROOT .. "hotdb-server/lib/a.jar:"):rep(200)):sub(1, 4096)), { "node" })
end)

test("other processes", function()
  t.equal(owners(ROOT .. "hotdb-backup", "java -jar /opt/hotdb-management-2.5.3.jar "), { "platform" })
  t.equal(owners("/", "grep java " .. ROOT .. "hotdb-listener/logs/a.log "), {})
  t.equal(owners("/", "java -jar " .. ROOT .. "hotdb-server/utils/hotdb_license.jar -i "), {})
end)
