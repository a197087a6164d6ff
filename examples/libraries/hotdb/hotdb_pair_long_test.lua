local t = require "ops.test"

local UPGRADE = { "hotdb.upgrade.pair", nodes = { "hotdb1", "hotdb2" },
  package = "hotdb-server-2.5.4-20200320-linux.tar.gz", sql = "hotdb_config_2.5.4.sql" }
local SITE = { inventory = "site.yml" }

local function upgrades(site)
  site:replay "pair.rec"
  -- A resume reads the packages and the settings again, at points where the recorded run did not.
  site:unchanged("local", "read", t.like "^tar ")
  site:unchanged(t.any, "exists", t.like "^/usr/local/hotdb/")
  site:unchanged(t.any, "read_file", t.like "^/usr/local/hotdb/")
  site:unchanged(t.any, "read", { "cat", "--", "/etc/keepalived/keepalived.conf" })
  site:unchanged(t.any, "read", t.like "\nfind %. %-mindepth 1 ")
  site:unchanged(t.any, "read", t.like " sha256sum %-%- ")
  -- It also lists an old folder under its new name, which the recorded run never did.
  for _, name in ipairs { "host hotdb1", "host hotdb2" } do
    site:at(name):allow("read", t.like "\nfind %. %-mindepth 1 .*_2%.5%.3/%.$", { stdout = "d 4096 bin\0\0end\n" })
    site:at(name):allow("read", t.like " sha256sum %-%- .*_2%.5%.3/%.$", {})
  end
  site:unchanged(t.any, "stat", t.like "^/usr/local/hotdb/")
  site:unchanged(t.any, "query", "show @@session")
  site:unchanged("host hotdb2", "read", t.like " test /etc/keepalived/keepalived.conf ")
  site:run(UPGRADE, SITE)
  site:resume()
  t.equal(site:differences(), {})
end

t.crash_test("the upgrade makes the recorded changes, each once", upgrades)
t.failure_test("a pause repeats no change", upgrades, { faults = { "pause" } })
