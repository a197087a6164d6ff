-- Sends the clients to a new primary: by keepalived, by the site's hook, or both.
local keepalived, ops, ssh = require "keepalived", require "ops", require "ssh"
local address, list = require "mysql_ha.lib.checks.address", require "ops.list"
local library, probe = require "mysql_ha.library", require "mysql_ha.lib.evidence.probe"

local clients = {}

--- The hosts that answer and have keepalived.
---@param servers mysql_ha.Server[]
---@return any cluster
---@return table<string, any> hosts
local function cluster_of(servers)
  local hosts = {}
  for _, server in ipairs(servers) do
    local host = ssh.connect { host = server.name, as_user = "root" }
    hosts[server.name] = ops.try(function()
      probe.require_host(server)
      return host:exists("/etc/keepalived/keepalived.conf")
    end, { "ssh.*" }) and host or nil
  end
  return next(hosts) and keepalived.cluster(hosts), hosts
end

---@param servers mysql_ha.Server[]
---@param new mysql_ha.Server
---@param absent string?
---@return string?
local function obstacle(servers, new, absent)
  local cluster, hosts = cluster_of(servers)
  if not hosts[new.name] then
    return new.name .. " has no ssh or no /etc/keepalived/keepalived.conf; set keepalived up there, or choose another "
      .. "server with --to"
  end
  local why, failure = ops.try(function() return address.obstacle(cluster, new.name, absent) end,
    { "keepalived.*", "ssh.*" })
  return failure and failure.message or why
end

--- The servers that answer by ssh, and have a configuration of keepalived.
---@param servers mysql_ha.Server[]
---@return mysql_ha.Server[]
function clients.with_keepalived(servers)
  local _, hosts = cluster_of(servers)
  return list.filter(servers, function(server) return hosts[server.name] ~= nil end)
end

--- The one of these servers that has all addresses of keepalived; nil: there is none, or that is unknown.
---@param servers mysql_ha.Server[]
---@return string?
function clients.holder(servers)
  local cluster, holder = cluster_of(servers), nil
  local status = cluster and ops.try(function() return cluster:status() end, { "keepalived.*", "ssh.*" })
  for _, entry in ipairs(status and status.addresses or {}) do
    if #entry.holders ~= 1 or (holder or entry.holders[1]) ~= entry.holders[1] then return nil end
    holder = entry.holders[1]
  end
  return holder
end

--- Whether the address can move to that server.
---@param group mysql_ha.Group
---@param new mysql_ha.Server
---@return boolean
---@return string seen
function clients.can_move(group, new)
  if not library.settings.keepalived then return true, "without keepalived" end
  local why = obstacle(group.servers, new)
  return not why, why or ("the address can move to " .. new.name)
end

--- Why the address would not move to `new` once `old` is fenced; nil: it would. The host of `old` is not contacted.
---@param group mysql_ha.Group
---@param old mysql_ha.Server
---@param new mysql_ha.Server
---@return string?
function clients.obstacle_to_failover(group, old, new)
  return library.settings.keepalived and obstacle(group:others(old.name), new, old.name) or nil
end

--- A step that calls a hook of the site.
---@param ctx ops.procedure.Context
---@param name string  without "mysql_ha."
---@param args table
---@return boolean  false: the site has no such hook
function clients.hook(ctx, name, args)
  local hook = library:hook("mysql_ha." .. name)
  if not hook then return false end
  ctx:step("hook " .. name, { repeatable = true, run = function()
    if hook(args) == false then ctx:fail(("the hook mysql_ha.%s returned false"):format(name)) end
  end })
  return true
end

---@param ctx ops.procedure.Context
---@param group mysql_ha.Group
---@param old mysql_ha.Server
---@param new mysql_ha.Server
---@param leaves_address boolean?  true: the operator has accepted that keepalived cannot move its address
function clients.move(ctx, group, old, new, leaves_address)
  if library.settings.keepalived and leaves_address then
    ctx:found(("the keepalived address has not moved. Send the clients to %s:%d"):format(new.address, new.port))
  elseif library.settings.keepalived then
    ctx:step("move the address", { repeatable = true, title = "move the keepalived address to " .. new.name,
      run = function()
        local cluster, hosts = cluster_of(group.servers)
        if not hosts[new.name] then ctx:fail(new.name .. " has no ssh or no /etc/keepalived/keepalived.conf") end
        cluster:switch(new.name)
      end })
  end
  local is_moved = clients.hook(ctx, "move_clients",
    { old = old.name, new = new.name, address = new.address, port = new.port })
  if not is_moved and not library.settings.keepalived then
    ctx:log(("Clients have to write to %s:%d now; the site has no hook that moves them."):format(new.address, new.port))
  end
end

return clients
