-- healthy.rec was recorded by f468e618, whose survey was shorter, and which read no logs and no nginx configuration.
local t = require "ops.test"

t.test("a recorded triage of a healthy host still answers the survey", function(site)
  site:replay "healthy.rec"
  for _, script in ipairs { "SHOW_STAT=", "LISTED=" } do
    site:at("local"):on("read", t.like("^sh %-c export LC_ALL=C " .. script), { stdout = "end\n" })
  end
  t.equal(site:run({ "triage.site" }).exit_code, 0)
end)
