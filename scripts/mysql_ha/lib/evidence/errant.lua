-- Reads errant transactions from the binary log of their server, by SQL alone.
local list, mysql, ops = require "ops.list", require "mysql", require "ops"
local sets, statements = require "mysql_ha.lib.salvage.sets", require "mysql_ha.lib.statements"
local times = require("mysql_ha.library").settings.times
local server_text = require "shared.lib.server.text"

-- MariaDB locks its binary log for one SHOW BINLOG EVENTS, so each reads only this many events.
local PAGE = 2000
local MOST_SHOWN = 20

---@class mysql_ha.Examined  Harmless only without `change` and `unread`.
---@field gtids string
---@field statements { gtid: string, text: string }[]  the first ones, one for each transaction
---@field has_more boolean?
---@field change string?  says which transaction changes data
---@field unread string?  says why some could not be read
---@field is_compared boolean?  some are harmless only because the source has the same database or time zone tables

---@class mysql_ha.Examination
---@field server mysql_ha.Server
---@field wanted mysql_ha.Ranges
---@field seen mysql_ha.Ranges
---@field databases string[]
---@field has_time_zones boolean?
---@field result mysql_ha.Examined

---@param server mysql_ha.Server
---@param sql string
---@param values any[]?
---@return table[]
local function query(server, sql, values)
  return server.db:query(sql, values, { timeout = times.query })
end

---@param server mysql_ha.Server
---@param file string
---@param position integer
---@param count integer
---@return table[]
local function events_of(server, file, position, count)
  return query(server, ("SHOW BINLOG EVENTS IN '%s' FROM %d LIMIT %d"):format(file:gsub("['\\]", "%0%0"), position,
    count))
end

--- The logs that have wanted transactions, the oldest first. Each log begins with the GTIDs of the earlier ones.
---@param job mysql_ha.Examination
---@return { name: string, gtids: string }[]
---@return string  the wanted GTIDs that are older than all logs
local function logs_of(job)
  local all, logs, rest = query(job.server, "SHOW BINARY LOGS"), {}, job.result.gtids
  for i = #all, 1, -1 do
    local before = ""
    for _, event in ipairs(events_of(job.server, all[i].Log_name, 4, 4)) do
      if event.Event_type == "Previous_gtids" or event.Event_type == "Gtid_list" then
        before = (event.Info or ""):gsub("[%[%]]", "")
      end
    end
    before = sets.common(job.wanted, before)
    local here = mysql.gtid_subtract(rest, before)
    if here ~= "" then table.insert(logs, 1, { name = all[i].Log_name, gtids = here }) end
    rest = before
    if rest == "" then break end
  end
  return logs, rest
end

---@param job mysql_ha.Examination
---@param transaction { gtid: string, text: string? }
---@param event table
local function note(job, transaction, event)
  local effect, result = statements.effect(event.Event_type, event.Info or ""), job.result
  transaction.text = transaction.text or effect.text
  if effect.kind == "change" then
    result.change = result.change or ("%s changes data (%s)"):format(transaction.gtid, effect.text)
  elseif effect.kind == "time zones" then
    job.has_time_zones = true
  elseif effect.kind == "database" then
    table.insert(job.databases, effect.database)
  end
end

--- Reads one log up to the end of its last wanted transaction.
---@param job mysql_ha.Examination
---@param log { name: string, gtids: string }
local function scan(job, log)
  local result, position, first, transaction, is_last = job.result, 4, 1, nil, false
  while true do
    local events = events_of(job.server, log.name, position, PAGE)
    for i = first, #events do
      local kind, info = events[i].Event_type, events[i].Info or ""
      if kind == "Gtid" or kind == "Gtid_tagged_log_event" or kind == "Anonymous_Gtid" then
        if is_last or result.change and result.has_more then return end
        local gtid = info:match("GTID_NEXT= '(.*)'") or info:match("GTID (%d+%-%d+%-%d+)") or ""
        local origin, digits = gtid:match("^(.*)[:-](%d+)$")
        local number = tonumber(digits) or 0
        transaction = origin and sets.contains(job.wanted, origin, number) and { gtid = gtid } or nil
        if transaction then
          sets.add(job.seen, origin, number, number)
          is_last = mysql.gtid_subtract(log.gtids, sets.text(job.seen)) == ""
          if #result.statements < MOST_SHOWN then table.insert(result.statements, transaction)
          else result.has_more = true end
        end
      elseif transaction then
        note(job, transaction, events[i])
      end
    end
    if #events < PAGE then return end
    -- The next page begins with the last event of this one, because MariaDB 11 does not show where an event ends. The
    -- events of a compressed transaction all have one position.
    local last = events[#events]
    position, first = last.Pos > position and last.Pos or last.End_log_pos, last.Pos > position and 2 or 1
  end
end

--- Compares what the transactions have left on the server with its source.
---@param job mysql_ha.Examination
---@param source mysql_ha.Server
---@return string?  the difference
local function difference(job, source)
  ---@param sql string  returns at most one row, with the column Checksum
  ---@param values any[]?
  ---@return boolean
  local function is_equal(sql, values)
    local own, other = query(job.server, sql, values)[1] or {}, query(source, sql, values)[1] or {}
    return own.Checksum ~= nil and own.Checksum == other.Checksum
  end
  for _, name in ipairs(job.databases) do
    if not is_equal("SELECT CONCAT(SCHEMA_NAME, ' ', DEFAULT_COLLATION_NAME) AS Checksum FROM "
      .. "information_schema.SCHEMATA WHERE CAST(SCHEMA_NAME AS BINARY) = CAST(? AS BINARY)", { name }) then
      return ("%s lacks the database %s, or has it with another collation"):format(source.name,
        (name:gsub("[^ -~]+", "?")))
    end
  end
  for _, one in ipairs(job.has_time_zones and statements.TIME_ZONES or {}) do
    if not is_equal(("SELECT CONCAT(COUNT(*), ' ', BIT_XOR(CAST(CONV(LEFT(SHA2(CONCAT_WS(' ', %s), 256), 16), 16, 10) "
      .. "AS UNSIGNED))) AS Checksum FROM mysql.%s"):format(one.columns, one.name)) then
      return ("the table mysql.%s differs from that of %s"):format(one.name, source.name)
    end
  end
  return nil
end

---@param job mysql_ha.Examination
---@param source mysql_ha.Server
local function examine(job, source)
  local result, logs, purged = job.result, logs_of(job)
  for _, log in ipairs(logs) do
    if not (result.change and result.has_more) then scan(job, log) end
  end
  if result.change then return end
  local missing = purged ~= "" and purged or mysql.gtid_subtract(result.gtids, sets.text(job.seen))
  if missing ~= "" then
    result.unread = ("its binary logs no longer have %s, or never had"):format(missing)
  else
    result.change, result.is_compared = difference(job, source), job.has_time_zones or job.databases[1] ~= nil
  end
end

---@param server mysql_ha.Server
---@param gtids string  the errant ones
---@param source mysql_ha.Server  that lacks them
---@param known string  the GTIDs of the source. One GTID of MariaDB stands for all that follow those
---@param timeout number
---@return mysql_ha.Examined
return function(server, gtids, source, known, timeout)
  local result = { gtids = gtids, statements = {} }
  local job = { server = server, wanted = sets.between(gtids, known), seen = {}, databases = {}, result = result }
  local _, failure = ops.try(function() return ops.deadline(timeout, function() examine(job, source) end) end,
    { "mysql.*", "deadline.exceeded" })
  if failure and not result.change then
    result.unread = failure.code == "deadline.exceeded"
      and ("reading its binary log takes more than %s"):format(ops.duration_text(timeout))
      or server_text.message(failure.message)
  end
  result.statements = list.map(result.statements, function(one)
    return { gtid = one.gtid, text = one.text or (failure and "not read" or "an empty transaction") }
  end)
  return result
end
