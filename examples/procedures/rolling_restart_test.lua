local t = require "ops.test"

local CTL, CONF, HEALTH = "/srv/web/webctl", "/srv/web/web.conf", "/srv/web/health"
local RESTART = { "rolling_restart.lua", hosts = { "web1", "web2", "web3" }, workers = 8 }

-- Three servers that need `seconds` to start. `conf` is what a server runs with, or nil while it is stopped.
local function fleet(site, seconds)
  local servers = {}
  for i, name in ipairs(RESTART.hosts) do
    local host = site:host(name)
    local server = { files = { [CONF] = "workers=4\n", [HEALTH] = "serving" }, conf = "workers=4\n", ready_at = 0 }
    host.files, servers[i] = server.files, server
    host:on("run", { CTL, "stop" }, function()
      t.equal(host.files[HEALTH], "out")
      server.conf = nil
    end)
    host:on("run", { CTL, "start" }, function()
      if not server.conf then server.conf, server.ready_at = host.files[CONF], site:now() + seconds end
    end)
    site:at("http"):on("get", "http://" .. name .. ":8080/", function()
      return server.conf and site:now() >= server.ready_at and { status = 200 } or t.error "http.unreachable"
    end)
  end
  return servers
end

local function all_serve(servers, conf)
  for _, server in ipairs(servers) do
    t.equal({ server.files, server.conf }, { { [CONF] = conf, [HEALTH] = "serving" }, conf })
  end
end

t.test("a server that does not come back stays out, and the next batch does not begin", function(site)
  local servers = fleet(site, 3600)
  site:run(RESTART, { fails = "procedure.goal" })
  t.equal(servers[1].files[HEALTH], "out")
  all_serve({ servers[3] }, "workers=4\n")
end)

t.crash_test("a resume finishes all hosts", function(site)
  local servers = fleet(site, 3)
  site:run(RESTART)
  site:resume()
  all_serve(servers, "workers=8\n")
end)

t.crash_test("a rollback restores all hosts", function(site)
  local servers = fleet(site, 3)
  site:run(RESTART)
  site:rollback()
  all_serve(servers, "workers=4\n")
end)

t.failure_test("a rollback goes around a dead host, and finishes when the host is back", function(site)
  local servers = fleet(site, 3)
  site:run { "rolling_restart.lua", hosts = { "web1", "web2" }, workers = 8, batch = 1 }
  local fault = site:fault()
  if fault and fault.kind == "unreachable" then
    for _, work in ipairs(site:rollback { skip_host = fault.host }.pending) do t.equal(work.host, fault.host) end
    all_serve({ servers[fault.host == "web1" and 2 or 1] }, "workers=4\n")
    site:reconnect()
  end
  t.equal(site:rollback().state, "rolled_back")
  all_serve(servers, "workers=4\n")
end)
