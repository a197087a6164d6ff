-- Upgrades the web servers one by one. Each is out of the pool and has a silence meanwhile.
local data, http, ssh = require "data", require "http", require "ssh"
local ensure, inventory, procedure = require "ops.ensure", require "ops.inventory", require "ops.procedure"

local ADMIN_SOCKET = { "socat", "stdio", "/run/haproxy/admin.sock" }
local NO_PROMPTS = { env = { DEBIAN_FRONTEND = "noninteractive" } }

local function silenced(alertmanager, name)
  local function utc(offset) return os.date("!%Y-%m-%dT%H:%M:%SZ", os.time() + offset) end
  return {
    enter = function()
      local silence = { matchers = { { name = "instance", value = name, isRegex = false } }, createdBy = "patch.lua",
        comment = "upgrade", startsAt = utc(0), endsAt = utc(3600) }
      return data.from_json(http.post(alertmanager .. "/silences", { json = silence }).body).silenceID
    end,
    leave = function(id) http.delete(alertmanager .. "/silence/" .. id) end,
    on_failure = "leave",
  }
end

local function statistics(balancer, name)
  local csv = balancer:read(ADMIN_SOCKET, { stdin = "show stat\n" }).stdout
  for _, row in ipairs(data.from_csv(csv:sub(3))) do
    if row.svname == name then return row end
  end
  error(name .. " is in no pool of HAProxy")
end

local function drained(balancer, name)
  local function set(state)
    balancer:run(ADMIN_SOCKET, { stdin = ("set server web/%s state %s\n"):format(name, state) })
  end
  return {
    enter = function() set "drain" end,
    verify = function() return http.answers("http://" .. inventory.host(name).address .. "/") end, timeout = "10s",
    leave = function() set "ready" end,
  }
end

return procedure.define {
  summary = "Upgrade the web servers", api = 2,
  params = { hosts = procedure.param.hosts { default = "@web", doc = "the servers to upgrade" } },
  uses = { ssh = "change", http = "destroy" },
  run = function(ctx, p)
    local balancer = ssh.connect { host = "@balancer", as_user = "root" }
    local alertmanager = "http://" .. inventory.host("dk1").address .. ":9093/api/v2"
    ctx:rolling(p.hosts, { serial = 1 }, function(name)
      local host = ssh.connect { host = name, as_user = "root" }
      ctx:during("silenced", silenced(alertmanager, name), function()
        ctx:during("drained", drained(balancer, name), function()
          ctx:wait("idle", function() return statistics(balancer, name).scur == "0" end)
          ctx:step("upgrade", {
            run = function()
              host:run { "apt-get", "update" }
              host:run({ "apt-get", "-y", "dist-upgrade" }, NO_PROMPTS)
            end,
            undo = function() host:run({ "dpkg", "-i", "/opt/shop/updates/shop-base_1.deb" }, NO_PROMPTS) end,
          })
          ensure.on(ctx, host):rebooted { if_exists = "/run/reboot-required" }
        end)
      end)
    end)
  end,
}
