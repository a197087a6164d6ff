-- The upgrade of Tianqing on a recording. Record your own site, and put your edits into scripts/.
local t = require "ops.test"

local UPGRADE = { "tianqing.upgrade", target = "tianqing", package = "tianqing-server_10.7.0.2800.tar.gz",
  password = "env:LAB_TIANQING_PASSWORD", first = "10.5.0.1000" }
local SITE = { inventory = "site.yml", scripts = "scripts" }

t.crash_test("the upgrade makes the recorded changes, each once", function(site)
  site:replay "upgrade.rec"
  -- Each old object is saved to a file before it is deleted. A resume between the two still finds it.
  site:unchanged(t.any, "read", t.like "/default%-sabre%-server/")
  site:run(UPGRADE, SITE)
  site:resume()
  t.equal(site:differences(), {})
end)

t.failure_test("a resume after a failed change finishes the upgrade", function(site)
  site:replay "upgrade.rec"
  site:unchanged(t.any, "read", t.like "/default%-sabre%-server/")
  site:run(UPGRADE, SITE)
  site:resume { in_doubt = "correct" }
  -- The upload retries by itself, so the run sends its commands again.
  for _, line in ipairs(site:differences()) do t.truthy(line:find("^added: upload/"), line) end
end, { faults = { "error" } })
