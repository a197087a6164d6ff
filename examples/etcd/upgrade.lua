-- opshost plan etcd.upgrade --version 3.4.23
local ensure, list, procedure = require "ops.ensure", require "ops.list", require "ops.procedure"
local service, ssh = require "ops.service", require "ssh"
local assumptions, cluster = require "etcd.lib.assumptions", require "etcd.lib.cluster"
local etcd, key = require "etcd.library", require "etcd.lib.key"
local param, settings = procedure.param, etcd.settings

---@param ctx any
---@param name string
---@param p { hosts: string[], version: string }
local function upgrade_member(ctx, name, p)
  local host = ssh.connect { host = name, as_user = "root" }
  local on, directory = ensure.on(ctx, host), settings.releases .. "/" .. p.version
  local overrides = ("/etc/systemd/system/%s.service.d"):format(settings.unit)
  local others = list.filter(p.hosts, function(other) return other ~= name end)

  on:archive(("%s/etcd-v%s-linux-amd64.tar.gz"):format(settings.archives, p.version), directory, { strip = 1 })
  on:directory(overrides)
  ctx:guard("the other members are healthy", function() return cluster.are_healthy(others) end, function()
    ctx:handler("restart", {
      run = function()
        host:run { "systemctl", "daemon-reload" }
        service.restart(host, settings.unit)
      end,
      verify = function()
        local version = cluster.version(name)
        if version ~= p.version then return false, name .. " runs " .. (version or "no etcd") end
        return cluster.are_healthy(p.hosts)
      end,
      verify_undo = function() return cluster.are_healthy { name } end,
      timeout = settings.timeout,
    }, function()
      on:template(etcd:path "templates/release.conf.j2", overrides .. "/release.conf",
        { name = "select the release", vars = { directory = directory } })
    end)
  end, { in_rollback = true })
end

return procedure.define {
  summary = "Upgrade etcd one member at a time, the leader last",
  forbid_skips = "the cluster could lose its quorum",
  params = {
    hosts = param.hosts { default = { "@etcd" }, doc = "all members" },
    version = param.string { doc = "the new version" },
  },
  uses = { ssh = "change", http = "observe" },
  run = function(ctx, p)
    assumptions:require(ctx, p.hosts, { "size", "health" })
    local leader = ctx:fact("leader", function() return list.filter(p.hosts, cluster.is_leader)[1] end)
    local old = ctx:fact("old version", function() return cluster.version(leader) end)
    ctx:manual("backup", { text = "Take a snapshot of the cluster on " .. leader, hook = "etcd.backup",
      args = { host = leader } })

    local order = list.filter(p.hosts, function(name) return name ~= leader end)
    order[#order + 1] = leader
    ctx:rolling(order, { serial = 1 }, function(name)
      if name == leader and old:match("^%d+%.%d+") ~= p.version:match("^%d+%.%d+") then
        ctx:point_of_no_return("last member", "the cluster then uses a protocol that the old version refuses")
      end
      upgrade_member(ctx, name, p)
    end)
    ctx:wait("all members are healthy", function() return cluster.are_healthy(p.hosts) end)
    key(ctx, ssh.connect { host = leader }, "/opshost/etcd-version", { value = p.version })
  end,
}
