-- Control databases in an installation: only servers that were never a pair are joined.
local driver = require "products.driver"
local fake = require "products.ark.fake_site"
local t = require "testing"
local test = t.test

local REPLICATES = "Slave_IO_Running: Yes\nSlave_SQL_Running: Yes\nSeconds_Behind_Master: 0\n"

-- A host with one side. `server`: {role, replication, is_mute}; `is_mute`: it does not tell about its replication.
local function host(number, server)
  local function answer(words)
    if words:find("SHOW DATABASES", 1, true) then return "Database\nmysql\norders\n" end
    if words:find("SELECT 6 * 7", 1, true) or words:find("^pgrep") then return "42\n" end
    local role = ("mysql 3306 [%s]\n--- and then ---\n"):format(server.role)
    if server.is_mute then return { exit_code = 1, stdout = role, stderr = "too many connections" } end
    return role .. (server.replication or "")
  end
  local function on_run(words)
    if words == "my 3306" then server.replication = REPLICATES end
    if words:find("read_only = 0", 1, true) then server.role = "RW" end
  end
  return fake.machine { name = "h" .. number, answers = { ["openssl rand -hex 16"] = "0123\n" },
    containers = { { name = "db_" .. number, status = "running", answers = { any = answer }, on_run = on_run } } }
end

local function site_of(one, other)
  local world, scripts = { of = { h1 = host(1, one), h2 = host(2, other) } }, {}
  world.client = world.of.h1
  for i = 1, 2 do scripts[i] = { name = "db_" .. i, host = "h" .. i, pair = "ark-metadb", address = "10.0.0." .. i } end
  return world, { "products.ark.drivers.join_and_ask", world, scripts, { ["ark-metadb"] = "new" } }
end

test("empty servers are joined, and a resume takes the same steps", function(site)
  local world, call = site_of({ role = "RO" }, { role = "RO" })
  local run = driver.run(site, call, { questions = { { "finish", "yes" } } })
  t.equal(world.of.h1.did, { "exec db_1: my 3306", "exec db_1: my 3306 -e SET GLOBAL read_only = 0" })
  t.equal(run.said[#run.said], "did ark-metadb/make db_1 writable")
end)

test("new containers on the volumes of a pair in use keep their logs, and no side is chosen to write", function(site)
  for _, first in ipairs { { role = "RO" }, { role = "RO", replication = REPLICATES } } do
    local world, call = site_of(first, { role = "RO", replication = REPLICATES })
    local failure = driver.run(site, call, { fails = "procedure.goal" })
    t.truthy(failure.message:find("no server is writable.*ark.recover repairs it"), failure.message)
    t.equal({ world.of.h1.did, world.of.h2.did }, { {}, {} })
  end
end)

test("a server that does not tell about its replication is not taken for a new one", function(site)
  local world, call = site_of({ role = "RO" }, { role = "RO", is_mute = true })
  local failure = driver.run(site, call, { fails = "procedure.failed" })
  t.equal(failure.message, "db_2: its replication could not be queried: too many connections")
  t.equal({ world.of.h1.did, world.of.h2.did }, { {}, {} })
end)
