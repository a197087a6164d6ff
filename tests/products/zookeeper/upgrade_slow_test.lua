local model, t = require "products.zookeeper.model", require "ops.test"
local DATA, SITE, contains, refused = model.DATA, model.SITE, model.contains, model.refused

local function upgrade(site, version, jar)
  jar = jar or "zookeeper-" .. version .. ".jar"
  site:host("local").files["/tmp/new.tar"] = t.archive { ["apache/lib/" .. jar] = "" }
  return { "zookeeper.upgrade", version = version, archive = "/tmp/new.tar" }
end

local function three(value) return { value, value, value } end

t.test("a downgrade, and a 3.4 that cannot talk to later versions, are refused", function(site)
  local state = model.ensemble(site)
  contains(refused(site, upgrade(site, "3.7.2")), "may not be able to read its data")
  for i = 1, 3 do state[i].version = "3.4.5" end
  contains(refused(site, upgrade(site, "3.8.4")), "Upgrade to 3.4.14 first")
end)

t.test("an archive without the server, or a zoo.cfg inside the old release, stops no member", function(site)
  local state = model.ensemble(site)
  local result = site:run(upgrade(site, "3.9.3", "pom.xml"),
    { inventory = SITE.inventory, fails = "procedure.require" })
  contains(result.error.message, "-bin")
  site:rollback()
  state[2].host:on("read", { "readlink", "-f", "--", model.CONFIG }, { stdout = "/opt/zookeeper-3.8.4/conf/zoo.cfg\n" })
  result = site:run(upgrade(site, "3.9.3"), { inventory = SITE.inventory, fails = "procedure.require" })
  contains(result.error.message, "is inside the old release; name it through /opt/zookeeper")
  t.equal(state.stops, {})
end)

t.test("a new minor version is rolled back until the last member, a patch version also later", function(site)
  local state = model.ensemble(site)
  site:run(upgrade(site, "3.8.5"), SITE)
  site:rollback()
  t.equal(state.all "version", three "3.8.4")
  state.leader, state.on_start = 1, function(i) state[i].nodes = i == 3 and state[i].version == "3.9.3" and 1 or 20 end
  site:run(upgrade(site, "3.9.3"), { inventory = SITE.inventory, fails = "procedure.goal" })
  site:rollback()
  t.equal(state.all "version", three "3.8.4")
  state.on_start = nil
  site:run(upgrade(site, "3.9.3"), SITE)
  site:rollback { fails = "procedure.no_return" }
end)

t.test("packages are installed and rolled back one member at a time", function(site)
  local state = model.ensemble(site)
  for i = 1, 3 do state[i].host.packages.zookeeper = "3.8.4" end
  site:run({ "zookeeper.upgrade", version = "3.8.5", packages = "zookeeper", package_version = "3.8.5" }, SITE)
  t.equal({ state.all "version", state.stops }, { three "3.8.5", { "zk2", "zk3", "zk1" } })
  site:rollback()
  t.equal(state.all "version", three "3.8.4")
end)

t.crash_test("a member of 3.4 without a snapshot gets one from the leader", function(site)
  local state = model.ensemble(site, { version = "3.4.14" })
  state[2].host.files[DATA .. "/version-2/snapshot.0"] = nil
  state[2].host.files[DATA .. "/version-2/currentEpoch"] = "1"
  site:run(upgrade(site, "3.8.4"), SITE)
  site:resume()
  t.equal(state.all "version", three "3.8.4")
  t.equal(state[2].host.files[DATA .. "/opshost-old-1/version-2/log.100000001"], model.LOG)
  t.equal(state[3].host.files[DATA .. "/version-2/log.100000001"], model.LOG)
end)
