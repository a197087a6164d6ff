-- Upgrades all packages of a pool of servers behind HAProxy, and reboots them. Each server is drained and has a silence
-- meanwhile. A server that is not healthy afterwards, or lacks one of its daemons, stays drained, and the run stops.
-- No rollback undoes an upgrade.
--
--   opshost plan patch.lua --hosts web1,web2 --balancer lb1 --alertmanager http://alerts:9093
local ensure, procedure, ssh = require "ops.ensure", require "ops.procedure", require "ssh"
local alertmanager, haproxy = require "everyday.alertmanager", require "everyday.haproxy"
local packages = require "everyday.packages"
local param = procedure.param

---@param name string
---@return any
local function connect(name) return ssh.connect { host = name, as_user = "root" } end

return procedure.define {
  summary = "Patch and reboot a pool of servers",
  params = {
    hosts = param.hosts { doc = "the servers; HAProxy and the label `instance` have the name or the address" },
    balancer = param.hosts { doc = "the hosts of HAProxy" },
    alertmanager = param.string { doc = "the URL of Alertmanager" },
    serial = param.integer { default = 1, doc = "how many servers are patched at a time" },
    reboot = param.boolean { default = true, doc = "reboot each server after its upgrade" },
    open_sessions = param.choice { choices = { "fail", "continue" }, default = "fail",
      doc = "what to do if sessions, such as event streams, are still open after 5 minutes" },
  },
  uses = { ssh = "change", http = "destroy" },
  run = function(ctx, p)
    local balancers, outdated, await_daemons = {}, {}, {}
    for i, name in ipairs(p.balancer) do balancers[i] = connect(name) end
    for _, name in ipairs(p.hosts) do
      local host = connect(name)
      local is_due = #packages.pending(ctx, host) > 0 or p.reboot and packages.needs_reboot(ctx, host)
      if is_due then
        table.insert(outdated, name)
        await_daemons[name] = packages.daemons(ctx, host, { reboot = p.reboot })
      end
    end
    haproxy.check(ctx, balancers, { servers = outdated, serial = p.serial, whole_host = true, repairs = true })

    ctx:rolling(outdated, { serial = p.serial }, function(name)
      local host = connect(name)
      local silence = { instance = name, address_of = host, comment = "patching" }
      local drain = { server = name, whole_host = true, open_sessions = p.open_sessions }
      alertmanager.silenced(ctx, p.alertmanager, silence, function()
        haproxy.drained(ctx, balancers, drain, function()
          packages.upgraded(ctx, host)
          if p.reboot then ensure.on(ctx, host):rebooted() end
          await_daemons[name]()
        end)
      end)
    end)
  end,
}
