local t = require "ops.test"

t.crash_test("a stop makes the recorded changes, each once", function(site)
  site:replay "stop.rec"
  -- The library reads these once in each process, so a resume reads them later than the recorded run did.
  site:unchanged(t.any, "alive")
  site:unchanged(t.any, "container")
  site:unchanged(t.any, "find_container")
  site:unchanged(t.any, "read", t.like "/run/systemd/system")
  site:unchanged(t.any, "read", t.like "^systemctl show")
  -- The hook takes the DRDS node out of its instance first. Its container still runs then.
  site:unchanged("container task_1207_g0_drds-server_drds_1", "status")
  site:run({ "ark.maintenance.stop", target = "ark1", writable_side = "outage" },
    { inventory = "site.yml", scripts = "scripts" })
  site:resume()
  t.equal(site:differences(), {})
end)
