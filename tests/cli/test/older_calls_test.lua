-- The reads that older recordings and stubs lack.
local machine, procedures, t = require "local", require "procedures", require "ops.test"

local SOURCE = os.getenv "OPSHOST_SOURCE"
local added_reads, added_checks = {}, {}
for _, library in ipairs { "ark", "everyday", "hotdb", "mysql_ha", "shared", "tianqing", "triage", "zookeeper" } do
  local declared = require(library .. ".internal.earlier_versions")
  for _, read in ipairs(declared.added_reads or {}) do table.insert(added_reads, read) end
  for module, name in pairs(declared.added_checks or {}) do added_checks[module] = name end
end

t.test("the libraries name scripts and functions that exist", function()
  for _, read in ipairs(added_reads) do
    local text = machine.read_file(SOURCE .. "/scripts/" .. read.file)
    local is_script = read.mark == "first_line" or read.mark == "script_name" or read.mark == "none"
    for _, pattern in ipairs(is_script and read or {}) do
      t.truthy(text:find((pattern:gsub("^^", ""):gsub("%$$", ""))), read.file .. " having " .. pattern)
    end
  end
  for module, name in pairs(added_checks) do t.equal(type(require(module)[name]), "function") end
end)

-- A command of zookeeper/lib/backups.lua.
machine.write_file("snapshot", "recorded")
local reading = procedures.write [[
  return require("local").read({ "sh", "-c", 'tail -c 18 -- "$1"', "sh", "snapshot" }).stdout]]
procedures.opshost("run", "--record", "today.rec", reading)
local today = machine.read_file "today.rec"
local older = today:gsub(',"unmarked":true', "")
machine.write_file("marked.rec", (older:gsub("tail %-c", "# opshost: health check\\n%0")))
machine.write_file("other.rec", older)

for name, case in pairs {
  ["a recording of today answers the read"] = { "today.rec", "recorded" },
  ["a recording of 0.4.0 answers it by its mark"] = { "marked.rec", "recorded" },
  ["an older call with the same text does not answer it"] = { "other.rec", "" },
} do
  local path = reading:gsub("[^/]*$", case[1], 1)
  t.test(name, function(site)
    site:replay(path)
    t.equal(site:run(reading).value, case[2])
  end)
end

t.test("a recording has the read as it was sent", function() t.equal(today:find "health check", nil) end)

t.test("a procedure's own query needs an answer, even if a library has the same text", function()
  local report = procedures.failure('require("mysql").connect({ host = "db1" }):query "SHOW GRANTS"', "site:run(P)")
  t.truthy(report:find('on("query", "SHOW GRANTS", TODO)', 1, true), report)
end)

t.test("a stub for the statement of 0.3.0 answers the query for long writes", function(site)
  site:at("mysql db1"):on("query", t.like "t%.trx_started, NOW%(%)%)",
    { { id = 7, user = "app", seconds = 90, statement = "UPDATE t" } })
  local run = site:run(procedures.write [[
    local server = { db = require("mysql").connect { host = "db1" } }
    return require("mysql_ha.lib.writes").blockers(server)[1].id]])
  t.equal(run.value, 7)
end)
