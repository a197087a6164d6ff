-- Tests the edits of docs/guides/customising.md on the recordings of the libraries. guide_long_test.sh runs it.
local t = require "ops.test"

local function options(library, edit, fails)
  return { inventory = library .. "/site.yml", scripts = edit, fails = fails }
end

--- The position of the first change with this text.
local function position(changes, text)
  for index, change in ipairs(changes) do
    if change.text:find(text) then return index end
  end
end

t.test("another stop order", function(site)
  site:replay "ark/stop.rec"
  local changes = site:run({ "ark.maintenance.stop", target = "ark1", writable_side = "outage" },
    options("ark", "edit1")).changes
  t.truthy(position(changes, "ark%-metadb.*: stop") < position(changes, "hitsdb%-mysql.*: stop"))
end)

t.test("a pause before a HotDB node starts", function(site)
  site:replay "hotdb/pair.rec"
  local given = options("hotdb", "edit2", "procedure.refused")
  given.answers = { ["backup/site: before start the compute node on hotdb2/DBA agrees"] = "no" }
  local changes = site:run({ "hotdb.upgrade.pair", nodes = { "hotdb1", "hotdb2" },
    package = "hotdb-server-2.5.4-20200320-linux.tar.gz", sql = "hotdb_config_2.5.4.sql" }, given).changes
  t.truthy(position(changes, "chown"))
  t.equal(position(changes, '"hotdb_server", "start"'), nil)
end)

t.test("a stop that fails cannot be rolled back, but resumed", function(site)
  site:replay "ark/stop.rec"
  for _, call in ipairs { "alive", "container", "containers", "find_container", "read", "status", "inspect", "info" } do
    site:unchanged(t.any, call)
  end
  site:at("container task_1207_g0_ark-metadb_ark_2"):once("run", { "myadm", "stop" }, { exit_code = 1 })
  site:run({ "ark.maintenance.stop", target = "ark1", writable_side = "outage" },
    options("ark", "edit1", "docker.exit"))
  t.equal(site:rollback({ fails = "procedure.no_return" }).changes, {})
  t.truthy(position(site:resume().changes, "hitsdb%-mysql.*: stop"))
end)

t.test("a silence around Tianqing's installer", function(site)
  site:replay "tianqing/upgrade.rec"
  for _, word in ipairs { "silence", "lift" } do site:at("local"):once("run", { "/opt/site/monitor", word }, {}) end
  site:run({ "tianqing.upgrade", target = "tianqing", package = "tianqing-server_10.7.0.2800.tar.gz",
    password = "env:LAB_TIANQING_PASSWORD", first = "10.5.0.1000" }, options("tianqing", "edit3"))
  local differences = table.concat(site:differences(), "\n")
  t.truthy(differences:find('^added: [^\n]*"silence"[^\n]*\nadded: [^\n]*"lift"[^\n]*$'), differences)
end)
