local t = require "ops.test"

local function reloads_once(site)
  local here, http, workers, reloads = site:host "local", site:at "http", "4", 0
  here.files["service.conf"] = "port = 8080\nworkers = 4\n"
  http:on("get", "http://127.0.0.1:8080", function() return { status = 200, body = workers .. " workers\n" } end)
  http:on("post", "http://127.0.0.1:8080/reload", function()
    workers, reloads = here.files["service.conf"]:match("workers = (%d+)"), reloads + 1
  end)
  site:run "more_workers.lua"
  site:reconnect()
  site:resume { in_doubt = "correct" }
  t.equal({ workers, reloads }, { "8", 1 })
end

t.crash_test("the service reloads once", reloads_once)
t.failure_test("the service reloads once after a failure", reloads_once)
