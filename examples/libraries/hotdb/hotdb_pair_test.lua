-- The upgrade of a HotDB pair on a recording. Record your own site with `opshost plan --record` or `run --record`.
local t = require "ops.test"

local UPGRADE = { "hotdb.upgrade.pair", nodes = { "hotdb1", "hotdb2" },
  package = "hotdb-server-2.5.4-20200320-linux.tar.gz", sql = "hotdb_config_2.5.4.sql" }
local SITE = { inventory = "site.yml" }

t.test("the upgrade makes the recorded changes", function(site)
  site:replay "pair.rec"
  site:run(UPGRADE, SITE)
  t.equal(site:differences(), {})
end)

t.test("the primary keeps running if the upgraded backup does not start", function(site)
  site:replay "pair.rec"
  site:at("host hotdb2"):on("run", t.like " hotdb_server start$", { exit_code = 1 })
  local changes = site:run(UPGRADE, { inventory = SITE.inventory, fails = "ssh.exit" }).changes
  for _, change in ipairs(changes) do t.equal(change.step:match("^primary/.*"), nil) end
end)
