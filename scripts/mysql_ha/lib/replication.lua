-- Attaches replicas to a primary. Every change here can be repeated.
local login, ops = require "mysql_ha.lib.login", require "ops"
local FAILURES = require("mysql_ha.lib.group").FAILURES
local semi_sync, transactions = require "mysql_ha.lib.semi_sync", require "mysql_ha.lib.transactions"
local settings, timeouts = require("mysql_ha.library").settings, require "mysql_ha.lib.checks.timeouts"
local server_text, together = require "shared.lib.server.text", require "mysql_ha.lib.evidence.together"

local replication = {}

---@class mysql_ha.How  How a future primary is replicated. Without it, the servers' present state decides.
---@field channel table?  the settings for a server that is no replica yet
---@field semi_sync table<string, string>?  the primary's variables; nil: asynchronous
---@field old string?  the former primary, whose semi-sync the caller switches off
---@field sources table<string, { host: string, port: integer }>?  how each replica has named the former primary
---@field position string?  MariaDB: where to continue, if the server's own positions do not show that
---@field attached table<string, boolean>?  replicas that have just been pointed to the primary, and need only a check
---@field is_way_back boolean?  true: the replicas return to the former primary, by these names
---@field keeps_channel boolean?  true: the server points to the primary already, and must keep its relay log
---@field is_detached boolean?  true: in a plan, an earlier step will have removed the server's channel

replication.account, replication.can_log_in = login.account, login.can_log_in

--- TLS and retries of a replica's connection; nil: it has no primary. The delay is left out: a replica keeps its own,
--- and must not get that of another one.
---@param server mysql_ha.Server
---@return table?
function replication.settings(server)
  local found = server.db:replica_settings { timeout = settings.times.query }
  if found then found.delay = nil end
  return found
end

--- Whether a replica's status names that server: by its address, or by the id that it has reported at the login.
---@param status mysql.ReplicaStatus
---@param primary mysql_ha.Server
---@return boolean
local function is_source(status, primary)
  if status.primary_host == primary.address and status.primary_port == primary.port then return true end
  if status.received.file == "" or not status.primary_server_id then return false end
  primary.id = primary.id or tostring(primary:value "@@server_id")
  return status.primary_server_id == primary.id
end
replication.is_source = is_source

--- Whether a server is connected to that primary, and applies.
---@param server mysql_ha.Server
---@param primary mysql_ha.Server
---@return boolean
---@return string seen
---@return boolean? has_failed  true: its applier has stopped with an error, so waiting does not help
function replication.follows(server, primary)
  local status = server.db:replica_status { timeout = settings.times.query }
  if not status then return false, server.name .. " has no primary" end
  local failure = status.io_error or status.applier_error
  -- The I/O thread also counts as running before the primary has accepted its position.
  local is_connected = status.io == "running" and status.received.file ~= "" and status.applier == "running"
  return is_connected and is_source(status, primary),
    ("%s replicates from %s:%d; I/O thread %s, applier %s%s"):format(server.name, status.primary_host,
      status.primary_port, status.io, status.applier, failure and ": " .. server_text.message(failure.message) or ""),
    status.applier == "stopped" and status.applier_error ~= nil
end

---@param group mysql_ha.Group
---@param former table?  those that a replica had before its promotion
---@return table?  the settings of the first replica that answers
function replication.usual_settings(group, former)
  for _, other in ipairs(group.servers) do
    local found = ops.try(function() return replication.settings(other) end, { "mysql.*" })
    if found then return found end
  end
  return former or settings.replication.ca and { tls = true, ca = settings.replication.ca } or nil
end

--- The settings of a server that replication.follow needs. They can be read before an outage begins.
---@class mysql_ha.ReadAhead
---@field own table?  of its present channel
---@field channel table?  of its future one
---@field semi_sync table[]

---@param group mysql_ha.Group
---@param server mysql_ha.Server
---@param own table?
---@param how mysql_ha.How
---@return table?
local function future_channel(group, server, own, how)
  return timeouts.fit(server, own or how.channel or replication.usual_settings(group))
end

---@param group mysql_ha.Group
---@param server mysql_ha.Server
---@param how mysql_ha.How
---@return mysql_ha.ReadAhead
function replication.read_ahead(group, server, how)
  local own, variables = together(function() return replication.settings(server) end,
    function() return { semi_sync.read(server) } end)
  return { own = own, channel = future_channel(group, server, own, how), semi_sync = variables }
end

--- Makes a server a read-only replica of `primary`, without waiting for its connection. That deletes its relay log,
--- so the caller first checks rejoin.obstacle or evidence.needs_relay_log.
---@param group mysql_ha.Group
---@param server mysql_ha.Server
---@param primary mysql_ha.Server
---@param how mysql_ha.How?
---@param ahead mysql_ha.ReadAhead?
function replication.follow(group, server, primary, how, ahead)
  how = how or { semi_sync = semi_sync.of_primary(primary) }
  local own, account = ahead and ahead.own, replication.account()
  if not ahead and not how.is_detached then own = replication.settings(server) end
  -- Read-only comes first: switching semi-sync off would acknowledge the commits that wait for a replica.
  if server:is_writable() then server.db:set_read_only(true) end
  local acknowledges = how.semi_sync ~= nil
  -- A replica of a `lossless` site acknowledges exactly if its primary waits; a failover relies on that.
  local sets_replica = settings.lossless or acknowledges and (not own or server.name == how.old)
  semi_sync.set(server, { source_enabled = server.name ~= how.old and "OFF" or nil,
    replica_enabled = sets_replica and (acknowledges and "ON" or "OFF") or nil }, ahead and ahead.semi_sync)
  if how.keeps_channel then
    -- A replica announces semi-sync only when it connects.
    server.db:stop_replica { thread = "io" }
    server.db:start_replica()
    return
  end
  local source = how.is_way_back and (how.sources or {})[server.name] or { host = primary.address, port = primary.port }
  local channel = ahead and ahead.channel or future_channel(group, server, own, how)
  -- The relay log is discarded only if the primary has all its transactions. Otherwise it may be their last copy.
  server.db:replicate_from({ host = source.host, port = source.port, user = account.user,
    password = account.password, settings = channel },
    { discard_relay_log = own ~= nil and transactions.extra(server, primary) == "", position = how.position })
end

--- Switches semi-sync on for a primary, once its acknowledging replicas are connected. In the other order, MariaDB can
--- wait forever for the acknowledgement of a commit that a replica received before it reconnected.
---@param group mysql_ha.Group
---@param primary mysql_ha.Server
---@param values table<string, string>
function replication.acknowledge(group, primary, values)
  local limit, failures = { timeout = settings.times.query }, {}
  ops.each(group:others(primary.name), {}, function(server)
    -- One replica that hangs must not keep the others from acknowledging.
    local _, failure = ops.try(function()
      local status = server.db:replica_status(limit)
      local is_its_replica = status and (group:source_of(status) == primary.name or is_source(status, primary))
      -- A stopped replica stays stopped: with both threads stopped, MariaDB deletes the relay log at the next start.
      if not is_its_replica or status.applier ~= "running" and status.io == "stopped" then return end
      local changed = settings.lossless and semi_sync.set(server, { replica_enabled = "ON" })
      -- A replica announces semi-sync only when it connects.
      local is_announced = status.io == "running" and semi_sync.read(server, "STATUS").replica_status == "ON"
      if is_announced and not changed or semi_sync.read(server).replica_enabled ~= "ON" then return end
      server.db:stop_replica { thread = "io", timeout = settings.times.attach }
      server.db:start_replica { thread = "io", timeout = settings.times.attach }
    end, { "mysql.*" })
    failures[#failures + 1] = failure and "; " .. server_text.message(failure.message)
  end)
  ops.wait_until(function()
    local has_replicas, seen = semi_sync.has_replicas(primary)
    return has_replicas, seen .. table.concat(failures)
  end, { timeout = settings.times.attach, every = "10ms" })
  semi_sync.set(primary, values)
end

--- A step that attaches a server.
---@param ctx ops.procedure.Context
---@param group mysql_ha.Group
---@param server mysql_ha.Server
---@param primary mysql_ha.Server
---@param how mysql_ha.How?
function replication.attach(ctx, group, server, primary, how)
  local is_pointed = how ~= nil and how.attached ~= nil and how.attached[server.name]
  ctx:step("replicate from " .. primary.name, {
    title = "replicate from " .. primary.name, repeatable = true, timeout = settings.times.attach, every = "50ms",
    trust_done = true,
    done = function()
      -- A writable replica could diverge. With a primary's semi-sync, its applier would wait for replicas of its own.
      if server:is_writable() or semi_sync.of_primary(server) then return false, server.name .. " acts as a primary" end
      local follows, seen, has_failed = replication.follows(server, primary)
      if is_pointed and has_failed and not ctx.planning then ctx:fail(seen) end
      return follows, seen
    end,
    run = function()
      if not is_pointed then replication.follow(group, server, primary, how) end
      is_pointed = true
    end,
  })
end

--- Steps that attach servers in parallel. One that fails is reported and left behind: the primary works without it.
---@param ctx ops.procedure.Context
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
        ctx:found(("%s does not replicate from %s: %s. Attach it with `%s`"):format(name, primary.name,
          server_text.message(failure.message), group:command("rejoin --target " .. name)))
      end
    end)
  end)
end

return replication
