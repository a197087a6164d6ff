-- Ark's procedures on recordings of a site. Record your own site, and put your edits into scripts/.
local t = require "ops.test"

local STOP = { "ark.maintenance.stop", target = "ark1", writable_side = "outage" }

local function options(fails) return { inventory = "site.yml", scripts = "scripts", fails = fails } end

t.test("a stop and a start make the recorded changes", function(site)
  site:replay "stop.rec"
  site:run(STOP, options())
  t.equal(site:differences(), {})
  site:replay "start.rec"
  site:run({ "ark.maintenance.start", target = "ark1" }, options())
  t.equal(site:differences(), {})
end)

t.test("Docker keeps running if a container cannot be stopped", function(site)
  site:replay "stop.rec"
  site:at("container ovs"):on("stop", t.error "docker.unreachable")
  local changes = site:run(STOP, options "docker.unreachable").changes
  t.equal(changes[#changes].text, "container ovs: stop")
end)

local function recovers(site)
  site:replay "recover.rec"
  -- The library reads these once in each process, so a resume reads them later than the recorded run did.
  site:unchanged(t.any, "alive")
  site:unchanged(t.any, "container")
  site:unchanged(t.any, "read", t.like "/run/systemd/system")
  site:unchanged(t.any, "read", t.like "^systemctl show")
  site:run("ark.recover", options())
  site:resume()
  t.equal(site:differences(), {})
end

t.crash_test("a recovery starts the dead container", recovers)
-- After the other faults the library tries other repairs, which the recording does not have.
t.failure_test("a recovery survives a lost reply and a pause", recovers, { faults = { "lost_reply", "pause" } })
