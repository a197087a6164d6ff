local t, alertmanager = require "ops.test", require "everyday.testing.alertmanager"

local MAINTAIN = { "procedures/maintain.lua" }

local function shop(site)
  local alerts = alertmanager(site)
  site:at("http"):allow("post", "http://web1/restart", function()
    t.truthy(alerts.active() > 0, "a silence during the restart")
    return { status = 200 }
  end)
  return alerts
end

for _, verb in ipairs { "resume", "rollback" } do
  t.crash_test("a " .. verb .. " after a crash asks nothing, and leaves no silence", function(site)
    local alerts = shop(site)
    site:run(MAINTAIN)
    site[verb](site, { after = "1m" })
    t.equal(alerts.active(), 0)
  end)
end

t.failure_test("a rollback after a failure leaves no silence", function(site)
  local alerts = shop(site)
  site:run(MAINTAIN)
  site:reconnect()
  site:rollback()
  t.equal(alerts.active(), 0)
end, { faults = { "error", "lost_reply" } })
