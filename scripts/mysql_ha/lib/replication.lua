-- Attaches replicas to a primary. Every change here can be repeated.
local mysql, ops, secret = require "mysql", require "ops", require "ops.secret"
local inventory = require "ops.inventory"
local FAILURES = require("mysql_ha.lib.group").FAILURES
local semi_sync, transactions = require "mysql_ha.lib.semi_sync", require "mysql_ha.lib.transactions"
local settings = require("mysql_ha.library").settings

local replication = {}

---@class mysql_ha.How  How a future primary is replicated. Without it, the servers' present state decides.
---@field channel table?  the settings for a server that is no replica yet
---@field semi_sync table<string, string>?  the primary's variables; nil: asynchronous
---@field old string?  the former primary, whose semi-sync the caller switches off

local password

---@return { user: string, password: any }
function replication.account()
  password = password or secret.from(settings.replication.password)
  return { user = settings.replication.user, password = password }
end

--- TLS and retries of a replica's connection; nil: it has no primary.
---@param server mysql_ha.Server
---@return table?
function replication.settings(server) return server.db:replica_settings() end

--- Tries the replication account on a future primary: through ssh from the host of `replica`, else from this machine.
---@param primary mysql_ha.Server
---@param replica mysql_ha.Server
---@param channel table?  the settings that the replica will have
---@return boolean
---@return string seen
function replication.can_log_in(primary, replica, channel)
  local account, vars = replication.account(), inventory.host(primary.name).vars
  if not settings.replication.check_login then return true, "not tried" end
  ---@param options table
  ---@return table[]
  local function grants(options)
    options.user, options.password, options.connect_timeout = account.user, account.password, settings.times.query
    -- A replica without TLS fetches the key too. One with TLS has its certificates on its own host.
    options.get_server_public_key = true
    local has_own_tls = not options.via and (vars.mysql_tls or vars.mysql_defaults_file)
    options.tls = channel and channel.tls and not has_own_tls and { verify = false } or nil
    return ops.with(mysql.connect(options), function(db) return db:query("SHOW GRANTS") end)
  end
  local rows, failure = ops.try(function()
    return replica.service and ops.try(function()
      return grants { host = primary.address, port = primary.port, via = replica:host() }
    end, { "ssh.*", "mysql.unreachable" }) or grants { host = inventory.host(primary.name) }
  end, { "mysql.*" })
  if not rows then return false, failure.message end
  for _, row in ipairs(rows) do
    local grant = row[row.columns[1]]
    if grant:find("REPLICATION SLAVE") or grant:find("ALL PRIVILEGES ON %*%.%*") then return true, account.user end
  end
  return false, ("%s lacks REPLICATION SLAVE on %s"):format(account.user, primary.name)
end

--- Whether a server is connected to that primary, and applies.
---@param server mysql_ha.Server
---@param primary mysql_ha.Server
---@return boolean
---@return string seen
function replication.follows(server, primary)
  local status = server.db:replica_status { timeout = settings.times.query }
  if not status then return false, server.name .. " has no primary" end
  local failure = status.io_error or status.applier_error
  -- The I/O thread also counts as running before the primary has accepted its position.
  local is_connected = status.io == "running" and status.received.file ~= "" and status.applier == "running"
  return is_connected and status.primary_host == primary.address and status.primary_port == primary.port,
    ("%s replicates from %s:%d; I/O thread %s, applier %s%s"):format(server.name, status.primary_host,
      status.primary_port, status.io, status.applier, failure and ": " .. failure.message or "")
end

---@param group mysql_ha.Group
---@param former table?  those that a replica had before its promotion
---@return table?  the settings of the first replica that answers
function replication.usual_settings(group, former)
  for _, other in ipairs(group.servers) do
    local found = other:answers() and replication.settings(other)
    if found then return found end
  end
  return former or settings.replication.ca and { tls = true, ca = settings.replication.ca } or nil
end

--- Makes a server a read-only replica of `primary`, without waiting for its connection.
---@param group mysql_ha.Group
---@param server mysql_ha.Server
---@param primary mysql_ha.Server
---@param how mysql_ha.How?
function replication.follow(group, server, primary, how)
  how = how or { semi_sync = semi_sync.of_primary(primary) }
  local own, account = replication.settings(server), replication.account()
  -- Read-only comes first: switching semi-sync off would acknowledge the commits that wait for a replica.
  if server:is_writable() then server.db:set_read_only(true) end
  local acknowledges = how.semi_sync ~= nil
  -- A replica of a `lossless` site acknowledges exactly if its primary waits; a failover relies on that.
  local sets_replica = settings.lossless or acknowledges and not own
  semi_sync.set(server, { source_enabled = server.name ~= how.old and "OFF" or nil,
    replica_enabled = sets_replica and (acknowledges and "ON" or "OFF") or nil })
  server.db:replicate_from({ host = primary.address, port = primary.port, user = account.user,
    password = account.password, settings = own or how.channel or replication.usual_settings(group) },
    { discard_relay_log = own ~= nil and transactions.extra(server, primary) == "" })
end

--- Switches semi-sync on for a primary, once its acknowledging replicas are connected. In the other order, MariaDB
--- waits for good for a commit that a replica has received before it connected again.
---@param group mysql_ha.Group
---@param primary mysql_ha.Server
---@param values table<string, string>
function replication.acknowledge(group, primary, values)
  ops.each(group:others(primary.name), {}, function(server)
    local status = server:answers() and server.db:replica_status()
    if not status or group:source_of(status) ~= primary.name or status.applier ~= "running" then return end
    local changed = settings.lossless and semi_sync.set(server, { replica_enabled = "ON" })
    -- A replica announces semi-sync only when it connects.
    local is_announced = status.io == "running" and semi_sync.read(server, "STATUS").replica_status == "ON"
    if is_announced and not changed or semi_sync.read(server).replica_enabled ~= "ON" then return end
    server.db:stop_replica { thread = "io" }
    server.db:start_replica { thread = "io" }
  end)
  ops.wait_until(function() return semi_sync.has_replicas(primary) end,
    { timeout = settings.times.attach, every = "10ms" })
  semi_sync.set(primary, values)
end

--- A step that attaches a server.
---@param ctx any
---@param group mysql_ha.Group
---@param server mysql_ha.Server
---@param primary mysql_ha.Server
---@param how mysql_ha.How?
function replication.attach(ctx, group, server, primary, how)
  ctx:step("replicate from " .. primary.name, {
    title = "replicate from " .. primary.name, repeatable = true, timeout = settings.times.attach, every = "50ms",
    done = function()
      if server:is_writable() or semi_sync.of_primary(server) then return false, server.name .. " acts as a primary" end
      return replication.follows(server, primary)
    end,
    run = function() replication.follow(group, server, primary, how) end,
  })
end

--- Steps that attach servers in parallel. One that fails is reported and left behind: the primary works without it.
---@param ctx any
---@param group mysql_ha.Group
---@param names string[]
---@param primary mysql_ha.Server
---@param how mysql_ha.How
function replication.attach_all(ctx, group, names, primary, how)
  ctx:group("replicas", function()
    ctx:each(names, {}, function(name)
      local _, failure = ctx:try("attach", function()
        replication.attach(ctx, group, group:get(name), primary, how)
      end, FAILURES)
      if failure then
        ctx:found(("%s does not replicate from %s: %s. Attach it with `%s`"):format(name, primary.name, failure.message,
          group:command("rejoin --target " .. name)))
      end
    end)
  end)
end

return replication
