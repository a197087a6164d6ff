-- Runs the fragments of reference pages, which guides_slow_test.sh has put into procedures.
local machine, t = require "local", require "ops.test"

local function deb(name, version)
  return machine.read({ "sh", "-ec", [[
    cd "$(mktemp -d)"; mkdir -m 755 p p/DEBIAN
    printf 'Package: %s\nVersion: %s\nArchitecture: all\n' "$0" "$1" >p/DEBIAN/control
    dpkg-deb --nocheck -b p p.deb >&2; cat p.deb]], name, version }).stdout
end

t.test("the silence is created, and expired by its id", function(site)
  local host, expired = site:host "db1", nil
  host:on("run", t.like "^amtool silence add ", { stdout = "7\n" })
  host:on("run", t.like "^xargs amtool silence expire", function(_, options) expired = options.stdin end)
  site:run "silence.lua"
  t.equal(expired, "7\n")
end)

t.test("the packages are installed, and rolled back", function(site)
  local host = site:host "web1"
  site:host("local").files["files/shop_2.0_all.deb"] = deb("shop", "2.0")
  host.files["/var/tmp/agent_3.1_all.deb"] = deb("agent", "3.1")
  host.packages.shop = "1.0"
  local before = host:snapshot()
  site:run "packages.lua"
  t.equal({ host.packages.shop, host.packages.agent }, { "2.0", "3.1" })
  site:rollback()
  t.equal(host:snapshot(), before)
end)
