-- The channel by which the primary of a two-way pair replicates from the passive side. decision/pair.lua has the rules.
local list, ops = require "ops.list", require "ops"
local FAILURES = require("mysql_ha.lib.group").FAILURES
local replication, transactions = require "mysql_ha.lib.replication", require "mysql_ha.lib.transactions"
local keys, settings = require("ops.table").keys, require("mysql_ha.library").settings
local timeouts = require "mysql_ha.lib.checks.timeouts"
local server_text = require "shared.lib.server.text"

local ring = {}

local AGAIN = { repeatable = true }

--- Whether the setting `two_way` names these servers.
---@param one string
---@param other string
---@return boolean
function ring.is_declared(one, other)
  return #settings.two_way == 2 and list.contains(settings.two_way, one) and list.contains(settings.two_way, other)
end

--- A step that removes the channel of one side. A channel that is only stopped would start again with the server, and
--- fetch the errant transactions of the other side.
---@param ctx ops.procedure.Context
---@param replica mysql_ha.Server  the side that loses its channel
---@param source mysql_ha.Server
---@param discards boolean?  true: what it has received is errant. Otherwise that may be the last copy, and is applied
function ring.cut(ctx, replica, source, discards)
  ctx:step("cut the ring", { repeatable = true,
    title = ("remove the channel by which %s replicates from %s"):format(replica.name, source.name),
    run = function() replica.db:reset_replica { discard_relay_log = discards } end,
    -- Only a rejoin may close the ring again, because it compares the servers first.
    undo = function() end })
end

--- A step that waits until the primary has what clients wrote on the passive side, unless its channel is stopped.
--- Without it, writes that are still in transit would count as errant, and be discarded with the channel.
---@param ctx ops.procedure.Context
---@param primary mysql_ha.Server
---@param passive mysql_ha.Server
function ring.drain(ctx, primary, passive)
  ctx:wait(("%s has the writes of %s"):format(primary.name, passive.name), function()
    local follows, seen = replication.follows(primary, passive)
    if not follows then return true, seen end
    local extra = transactions.extra(passive, primary)
    return extra == "", "it lacks " .. (extra == "" and "none" or extra)
  end, { timeout = settings.times.apply, every = "50ms" })
end

--- MariaDB: the end of the passive side's binary log. The primary's own position may be purged there, or unknown. It
--- keeps that only for domains in which neither side has logged, because nothing else records their GTIDs.
---@param primary mysql_ha.Server
---@param passive mysql_ha.Server
---@return string
local function position_of(primary, passive)
  local ends = passive:value "@@GLOBAL.gtid_binlog_pos"
  local logged, position = ends .. "," .. primary:value "@@GLOBAL.gtid_binlog_pos", { ends ~= "" and ends or nil }
  for gtid, domain in primary:value("@@GLOBAL.gtid_slave_pos"):gmatch("((%d+)%-%d+%-%d+)") do
    if transactions.last_in(logged, domain) == 0 then position[#position + 1] = gtid end
  end
  return table.concat(position, ",")
end

--- Waits until the channel would bring the primary nothing but its own transactions, which it ignores. MariaDB would
--- apply those of a third server twice.
---@param primary mysql_ha.Server
---@param passive mysql_ha.Server
---@return string?  MariaDB: where the channel begins
local function wait_until_equal(primary, passive)
  local own, position = { [tostring(primary:value "@@server_id")] = true }, nil
  ops.wait_until(function()
    if primary:is_mariadb() then
      local lacking = transactions.lacking(select(2, transactions.divide(primary:executed(), own)), "",
        passive:executed())
      if lacking ~= "" then return false, ("%s lacks %s"):format(passive.name, lacking) end
      position = position_of(primary, passive)
    end
    local extra = transactions.extra(passive, primary)
    return extra == "", ("%s has %s, which %s lacks"):format(passive.name, extra, primary.name)
  end, { timeout = settings.times.attach, every = "50ms" })
  return position
end

-- Strict mode refuses a position before the server's own last write, and clients keep writing. This is one statement,
-- so that the death of opshost cannot leave strict mode off.
local SET_POSITION = [[
BEGIN NOT ATOMIC
  DECLARE was_strict INT DEFAULT @@GLOBAL.gtid_strict_mode;
  DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN SET GLOBAL gtid_strict_mode = was_strict; RESIGNAL; END;
  SET GLOBAL gtid_strict_mode = OFF;
  SET GLOBAL gtid_slave_pos = @position;
  SET GLOBAL gtid_strict_mode = was_strict;
END]]

-- The fields of replica_settings that MariaDB has, with their options of CHANGE MASTER.
local OPTIONS = { tls = "SSL", verify = "SSL_VERIFY_SERVER_CERT", ca = "SSL_CA", capath = "SSL_CAPATH",
  cert = "SSL_CERT", key = "SSL_KEY", crl = "SSL_CRL", crlpath = "SSL_CRLPATH", cipher = "SSL_CIPHER",
  connect_retry = "CONNECT_RETRY", heartbeat = "HEARTBEAT_PERIOD" }

--- replicate_from cannot set such a position, so MariaDB gets its own statements.
---@param ctx ops.procedure.Context
---@param primary mysql_ha.Server
---@param passive mysql_ha.Server
local function point(ctx, primary, passive)
  local account, position = replication.account(), not ctx.planning and wait_until_equal(primary, passive) or ""
  local channel, db = timeouts.fit(primary, replication.settings(primary) or replication.settings(passive)) or {},
    primary.db
  if not primary:is_mariadb() then
    db:replicate_from({ host = passive.address, port = passive.port, user = account.user, password = account.password,
      settings = channel }, { discard_relay_log = true })
    return
  end
  local sql = "CHANGE MASTER TO MASTER_HOST = ?, MASTER_PORT = ?, MASTER_USER = ?, MASTER_PASSWORD = ?, "
    .. "MASTER_USE_GTID = slave_pos"
  local values = { passive.address, passive.port, account.user, account.password }
  for _, field in ipairs(keys(channel)) do
    local value = channel[field]
    if OPTIONS[field] and type(value) == "string" then
      sql, values[#values + 1] = ("%s, MASTER_%s = ?"):format(sql, OPTIONS[field]), value
    elseif OPTIONS[field] then
      sql = ("%s, MASTER_%s = %.14g"):format(sql, OPTIONS[field], value == true and 1 or value or 0)
    end
  end
  db:execute("STOP SLAVE", nil, AGAIN)
  db:session(function(session)
    -- A saved plan compares statements, and only the run knows the position.
    session:query("SELECT @position := ?", { position })
    session:execute(SET_POSITION, nil, AGAIN)
  end)
  db:execute(sql, values, AGAIN)
  db:execute("START SLAVE", nil, AGAIN)
end

--- Steps that make the writable primary replicate from its read-only replica. A failure is reported, and ends no run.
---@param ctx ops.procedure.Context
---@param group mysql_ha.Group
---@param primary mysql_ha.Server
---@param passive mysql_ha.Server
function ring.connect(ctx, group, primary, passive)
  local _, failure = ctx:try("ring", function()
    local is_new = ctx:fact("the channel is new", function() return not primary.db:replica_status() end)
    ctx:step("close the ring", { repeatable = true, timeout = settings.times.attach, every = "50ms",
      title = ("make %s replicate from %s"):format(primary.name, passive.name),
      trust_done = true,
      done = function()
        local follows, seen = replication.follows(primary, passive)
        return follows and primary.db:replica_status().uses_gtid, seen
      end,
      run = function()
        -- Before a resume, the roles may have changed. A channel from a writable server brings unchecked writes.
        if not ctx.planning and (passive:is_writable() or not primary:is_writable()) then
          ctx:fail(("%s is no longer the only writable side"):format(primary.name))
        end
        local status = not is_new and not ctx.planning and primary.db:replica_status()
        if status and group:source_of(status) ~= passive.name
          and status.primary_server_id ~= tostring(passive:value "@@server_id") then
          ctx:fail(("its channel leads to %s:%d, and is not replaced"):format(status.primary_host, status.primary_port))
        end
        point(ctx, primary, passive)
      end,
      undo = function()
        if is_new and primary:is_writable() then primary.db:reset_replica { discard_relay_log = true } end
      end })
  end, FAILURES)
  if failure then
    ctx:found(("the ring stays open, because %s does not replicate from %s: %s. `%s` names the next command"):format(
      primary.name, passive.name, server_text.message(failure.message), group:command "status"))
  end
end

return ring
