-- The files of `opshost new --library NAME`, by their paths in its directory. They operate a service with a `key value`
-- configuration on the hosts of the inventory's group NAME.
return {
  ["library.lua"] = [[
-- `opshost help NAME` shows this library, and docs/guides/writing-a-library.md explains its parts.
local library, param = require "ops.library", require("ops.procedure").param

return library.define {
  summary = "Operate NAME", version = "0.1.0", requires = "VERSION",
  -- A site changes them in its site.lua: return { settings = { NAME = { timeout = "5m" } } }
  settings = {
    service = param.string { default = "NAME", doc = "the name of the service" },
    config = param.string { default = "/etc/NAME/NAME.conf", doc = "the configuration file on each host" },
    timeout = param.duration { default = "1m", doc = "how long a host may take to become healthy" },
  },
  assumptions = "NAME.lib.assumptions",
}
]],
  ["lib/node.lua"] = [[
-- One host of NAME.
local service, ssh = require "ops.service", require "ssh"
local settings = require("NAME.library").settings

local node = {}

---@param name string  of a host in the inventory
---@return any
function node.connect(name) return ssh.connect { host = name, as_user = "root" } end

--- Add the check that a client would make, such as http.answers(URL) or host:read { "redis-cli", "ping" }.
---@param name string
---@return boolean
---@return string seen
function node.is_healthy(name)
  local status = service.status(node.connect(name), settings.service)
  return status.state == "running", status.seen
end

return node
]],
  ["status.lua"] = [[
-- opshost run NAME.status
-- The exit code is 2 if a host is not healthy. `resume last` passes over this run, because it only reads.
local ops, procedure = require "ops", require "ops.procedure"
local node = require "NAME.lib.node"

---@param name string
---@return { host: string, state: string, seen: string }
local function examine(name)
  local is_healthy, seen = ops.deadline("20s", function() return node.is_healthy(name) end)
  return { host = name, state = is_healthy and "healthy" or "unhealthy", seen = seen }
end

return procedure.define {
  summary = "Show the state of NAME on each host", uses = { ssh = "observe" },
  params = { hosts = procedure.param.hosts { default = { "@NAME" }, doc = "the hosts" } },
  run = function(ctx, p)
    -- With "collect", a dead host does not hide the others. What could not be read is unknown, and never healthy.
    local results, rows = ops.each(p.hosts, { on_error = "collect" }, examine), {}
    for i, result in ipairs(results) do
      rows[i] = result.ok and result.value or { host = result.item, state = "unknown", seen = result.error.message }
    end
    ops.print(rows, { columns = { "host", "state", "seen" } })
    for _, row in ipairs(rows) do
      if row.state ~= "healthy" then ctx:found(row.host .. " is " .. row.state, row.seen) end
    end
  end,
}
]],
  ["set.lua"] = [[
-- opshost plan NAME.set --key workers --value 8
local ensure, procedure, service = require "ops.ensure", require "ops.procedure", require "ops.service"
local node = require "NAME.lib.node"
local param, settings = procedure.param, require("NAME.library").settings

return procedure.define {
  summary = "Change a setting of NAME, and restart one host at a time", uses = { ssh = "change" },
  params = {
    hosts = param.hosts { default = { "@NAME" }, doc = "the hosts, in the order of their restarts" },
    key = param.string { doc = "the name of the setting" },
    value = param.string { doc = "its new value" },
  },
  run = function(ctx, p)
    -- A restart while another host is down could stop the whole service.
    for _, name in ipairs(p.hosts) do
      ctx:require(name .. " is healthy", function() return node.is_healthy(name) end)
    end
    -- A host that does not become healthy ends the run, so a bad value reaches no other host.
    ctx:rolling(p.hosts, { serial = 1 }, function(name)
      local host = node.connect(name)
      -- The handler runs only if its body has changed the file. A rollback restores the file, and runs it again.
      ctx:handler("restart", {
        run = function() service.restart(host, settings.service) end,
        verify = function() return node.is_healthy(name) end,
        timeout = settings.timeout,
      }, function()
        ensure.on(ctx, host):setting(settings.config, p.key, p.value, { format = "key value" })
      end)
    end)
  end,
}
]],
  ["doctor.lua"] = [[
-- Checks what the library NAME assumes about the hosts of the group NAME. Changes nothing.
require("NAME.lib.assumptions"):doctor(require("ops.inventory").hosts("@NAME"))
]],
  ["lib/assumptions.lua"] = [[
local doctor, node = require "ops.doctor", require "NAME.lib.node"
local settings = require("NAME.library").settings

---@param hosts { name: string }[]
---@return { name: string }[]
local function each_host(hosts) return hosts end

return doctor.declare("NAME", {
  { id = "config", text = "Each host has the configuration file.", setting = "settings.NAME.config",
    subjects = each_host,
    check = function(host) return node.connect(host.name):exists(settings.config) ~= nil, settings.config end },
  { id = "service", text = "The service is healthy on each host.", setting = "settings.NAME.service",
    subjects = each_host, check = function(host) return node.is_healthy(host.name) end },
})
]],
  ["test_hosts.ini"] = "[NAME]\nnode1\nnode2\nnode3\n",
  ["NAME_test.lua"] = [[
-- `opshost test` runs these tests. They change no file and reach no server; `opshost help testing` explains them.
local t = require "ops.test"
local settings = require("NAME.library").settings

local NAMES, OLD, NEW = { "node1", "node2", "node3" }, "port 8080\nworkers 4\n", "port 8080\nworkers 8\n"
local SET = { "NAME.set", key = "workers", value = "8" }

-- The models of three healthy hosts. The service does not start with "workers none".
---@param site any
local function cluster(site)
  local hosts = {}
  for i, name in ipairs(NAMES) do
    local host = site:host(name)
    hosts[i], host.files[settings.config], host.services[settings.service] = host, OLD, "running"
    function host.on_service()
      if host.files[settings.config]:find("workers none") then host.services[settings.service] = "failed" end
    end
  end
  return hosts
end

---@param hosts table[]
local function configs(hosts)
  local texts = {}
  for i, host in ipairs(hosts) do texts[i] = host.files[settings.config] end
  return texts
end

---@param site any
---@param procedure table|string
---@param fails? string|boolean
local function run(site, procedure, fails)
  return site:run(procedure, { inventory = "test_hosts.ini", fails = fails })
end

t.test("the status shows the other hosts while one is dead", function(site)
  cluster(site)[2]:on("read", t.any, t.error "ssh.unreachable")
  local output = run(site, "NAME.status", "procedure.found").output
  for _, row in ipairs { "node1%s+healthy", "node2%s+unknown", "node3%s+healthy" } do
    t.truthy(output:find(row), output)
  end
end)

t.test("a second run changes nothing", function(site)
  cluster(site)
  run(site, SET)
  t.equal(run(site, SET).changes, {})
end)

t.test("nothing begins while a host is down", function(site)
  cluster(site)[3].services[settings.service] = "stopped"
  t.equal(run(site, SET, "procedure.require").changes, {})
end)

t.test("a bad value reaches only the first host, and is rolled back", function(site)
  local hosts = cluster(site)
  run(site, { "NAME.set", key = "workers", value = "none" }, "group.failed")
  t.equal(configs(hosts), { "port 8080\nworkers none\n", OLD, OLD })
  site:rollback()
  t.equal({ configs(hosts), hosts[1].services[settings.service] }, { { OLD, OLD, OLD }, "running" })
end)

t.crash_test("each host gets the value and a restart, wherever the run has crashed", function(site)
  local hosts = cluster(site)
  run(site, SET)
  site:resume()
  t.equal(configs(hosts), { NEW, NEW, NEW })
  for _, host in ipairs(hosts) do t.truthy(host.restarts[settings.service], "a restart") end
end)

t.failure_test("a rollback restores each host, whichever change has failed", function(site)
  local hosts = cluster(site)
  run(site, SET)
  site:reconnect()  -- one of the faults makes a server unreachable
  site:rollback()
  t.equal(configs(hosts), { OLD, OLD, OLD })
end)
]],
}
