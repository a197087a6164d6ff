-- Ends what a server has begun before it became read-only. In spite of read_only, an open XA transaction can still be
-- prepared, MySQL commits a prepared one, and the end of a session can log the drop of its temporary tables.
local list, ops = require "ops.list", require "ops"
local settings = require("mysql_ha.library").settings

local sessions = {}

local UNKNOWN_THREAD = 1094
-- A saved plan allows so many scripts.
local PLANNED_ROUNDS = 5

---@param bytes string
---@return string
local function hex(bytes) return (bytes:gsub(".", function(byte) return ("%02X"):format(byte:byte()) end)) end

--- A condition on the process list. The accounts of opshost and of the replicas keep their sessions, unless one has
--- changed rows.
---@return string
local function is_client()
  local replication = hex(settings.replication.user)
  return "USER NOT IN ('system user', 'event_scheduler', 'unauthenticated user') AND COMMAND NOT IN ('Daemon', "
    .. "'Binlog Dump', 'Binlog Dump GTID') AND (HEX(USER) <> '" .. replication .. "' AND USER <> LEFT(USER(), "
    .. "CHAR_LENGTH(USER()) - LOCATE('@', REVERSE(USER()))) OR ID IN (SELECT trx_mysql_thread_id FROM "
    .. "information_schema.INNODB_TRX WHERE trx_rows_modified > 0))"
end

--- The ids of the prepared XA transactions, as XA COMMIT takes them.
---@param server mysql_ha.Server
---@param in_hex boolean?  true: also the parts that are readable text
---@return string[]
function sessions.prepared(server, in_hex)
  ---@param part string
  ---@return string
  local function literal(part)
    return not in_hex and part:find("[^%w%p ]") == nil and part:find("['\\]") == nil and "'" .. part .. "'"
      or "X'" .. hex(part):lower() .. "'"
  end
  return list.map(server.db:query("XA RECOVER"), function(row)
    local data, length = row.data or "", tonumber(row.gtrid_length) or 0
    return ("%s,%s,%d"):format(literal(data:sub(1, length)), literal(data:sub(length + 1)), tonumber(row.formatID))
  end)
end

---@param server mysql_ha.Server
---@param ids string[]  of prepared transactions
---@return boolean  there are none
---@return string seen
function sessions.none_prepared(server, ids)
  if #ids == 0 then return true, "no XA transaction is prepared" end
  return false, ("%s has the prepared XA transaction %s%s; let the application commit it or roll it back"):format(
    server.name, ids[1], #ids > 1 and (" and %d more"):format(#ids - 1) or "")
end

--- Whether the prepared transactions of this moment end within `max_lag`. A busy application always has some.
---@param server mysql_ha.Server
---@return boolean
---@return string seen
function sessions.prepared_ones_end(server)
  local left, deadline = sessions.prepared(server), ops.now() + math.max(settings.max_lag, 1)
  while #left > 0 and ops.now() < deadline do
    ops.sleep("20ms")
    local now = sessions.prepared(server)
    left = list.filter(left, function(id) return list.contains(now, id) end)
  end
  return sessions.none_prepared(server, left)
end

--- The killed sessions that still roll back or clean up.
---@param server mysql_ha.Server
---@return { id: integer, user: string }[]
function sessions.ending(server)
  return server.db:query("SELECT ID AS id, USER AS user FROM information_schema.PROCESSLIST WHERE COMMAND = 'Killed' "
    .. "AND " .. is_client())
end

---@param server mysql_ha.Server
local function kill_on_mariadb(server)
  local block = ("BEGIN NOT ATOMIC DECLARE CONTINUE HANDLER FOR %d BEGIN END; FOR client IN (SELECT ID FROM "
    .. "information_schema.PROCESSLIST WHERE %s) DO KILL CONNECTION client.ID; END FOR; END"):format(UNKNOWN_THREAD,
    is_client())
  -- The block has another syntax with sql_mode = ORACLE.
  server.db:execute(("SET STATEMENT sql_mode = '' FOR EXECUTE IMMEDIATE '%s'"):format((block:gsub("'", "''"))), nil,
    { repeatable = true })
end

--- MySQL kills only by id, and a script stops at a session that has ended by itself. So the idle ones come first, and
--- the rest gets a further script. One change for each session would cost a write of the journal each.
---@param ctx ops.procedure.Context
---@param server mysql_ha.Server
local function kill_on_mysql(ctx, server)
  local newest = 2 ^ 53
  ---@return boolean
  ---@return string
  local function left()
    local ids = list.map(server.db:query(("SELECT ID AS id FROM information_schema.PROCESSLIST WHERE %s AND COMMAND "
      .. "<> 'Killed' AND ID <= ? ORDER BY TIME DESC, ID"):format(is_client()), { newest }),
      function(row) return row.id end)
    -- A session that begins after read_only cannot write.
    newest = 0
    for _, id in ipairs(ids) do newest = math.max(newest, id) end
    return true, table.concat(ids, "; KILL ")
  end
  for round = 1, ctx.planning and PLANNED_ROUNDS or math.huge do
    -- The result of a wait is unknown in a plan, so a saved plan matches any ids.
    local ids = ops.wait_until(left)
    if not ctx.planning and ids == "" then return end
    local _, failure = ops.try(function() return server.db:script("KILL " .. ids, { repeatable = true }) end,
      { "mysql.script" })
    if not ctx.planning then
      if not failure then return end
      if failure.detail.errno ~= UNKNOWN_THREAD then error(failure, 0) end
      ops.sleep(math.min(0.002 * 3 ^ round, 0.2))
    end
  end
end

--- Ends the client sessions of a read-only server. Afterwards, all that they have logged is in its GTIDs.
--- Prepared transactions are left to their application, and waited for.
---@param ctx ops.procedure.Context
---@param server mysql_ha.Server
---@param timeout number
function sessions.end_all(ctx, server, timeout)
  ---@param condition fun(): boolean, string
  local function await(condition)
    if not ctx.planning then ops.wait_until(condition, { timeout = timeout, every = "1ms" }) end
  end
  ---@return boolean
  ---@return string
  local function none_prepared()
    local has_none, seen = sessions.none_prepared(server, sessions.prepared(server))
    -- A read-only MariaDB refuses XA COMMIT, so waiting would only prolong the outage.
    if not has_none and server:is_mariadb() then ctx:fail(seen) end
    return has_none, seen
  end
  await(none_prepared)
  if server:is_mariadb() then kill_on_mariadb(server) else kill_on_mysql(ctx, server) end
  await(function() return #sessions.ending(server) == 0, "a killed session has not ended" end)
  await(none_prepared)  -- a session may have prepared one just before its end
end

return sessions
