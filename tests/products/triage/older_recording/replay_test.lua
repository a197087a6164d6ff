-- healthy.rec was recorded by f468e618, whose survey was shorter, and which read no logs and no nginx configuration.
local t = require "ops.test"

t.test("a recorded triage of a healthy host still replays", function(site)
  site:replay "healthy.rec"
  t.equal(site:run({ "triage.site" }).exit_code, 0)
end)
