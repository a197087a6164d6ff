-- The check mysql.auto_increment: tables whose AUTO_INCREMENT column has no values left, so that inserts fail.
local ops = require "ops"
local server, limits = require "triage.checks.mysql.server", require("triage.library").settings.mysql

local BITS = { tinyint = 8, smallint = 16, mediumint = 24, int = 32, bigint = 64 }
-- Each suspect costs the server one more query of information_schema.
local MAX_SUSPECTS = 50
-- What a client logs for an insert into such a table. The server works for all other statements.
local FAILED_INSERT = { "out of range", "duplicate entry", "auto-increment" }

local OWN_TABLES = "FROM information_schema.TABLES "
  .. "WHERE TABLE_SCHEMA NOT IN ('information_schema', 'performance_schema', 'sys')"
local COLUMN = "SELECT COLUMN_NAME AS name, DATA_TYPE AS type, COLUMN_TYPE AS declared "
  .. "FROM information_schema.COLUMNS WHERE TABLE_SCHEMA = ? AND TABLE_NAME = ? AND EXTRA LIKE '%auto_increment%'"

--- From which value a column is reported. A small type often belongs to a list that never grows, so it must be full.
---@param largest number
---@return number
local function threshold(largest)
  return largest < 2 ^ 16 and largest or largest * limits.auto_increment_percent / 100
end

--- A condition for counters near the end of any type. Only for those are the columns read, which costs more.
---@return string
local function near_any_end()
  local ranges = {}
  for _, bits in ipairs { 7, 8, 15, 16, 23, 24, 31, 32, 63, 64 } do
    ranges[#ranges + 1] = ("AUTO_INCREMENT BETWEEN %.0f AND %.0f"):format(threshold(2 ^ bits - 1), 2 ^ bits)
  end
  return table.concat(ranges, " OR ")
end

---@param db mysql.Database
---@param report triage.Report
---@param host triage.Host
---@return nil
local function read(db, report, host)
  -- Only root is known to see all tables.
  local is_root = host.mysql_socket ~= nil
  -- Reading the counters opens each table, which can overload a server with many tables. Counting opens none.
  local count = db:query("SELECT COUNT(*) AS n " .. OWN_TABLES)[1].n
  if count == 0 and not is_root then
    return report:not_seen("AUTO_INCREMENT counters (needs SELECT on the tables)", nil, "grant SELECT")
  end
  if count > limits.tables then
    return report:not_seen(("AUTO_INCREMENT counters, because there are more than %d tables"):format(limits.tables),
      nil, "raise the setting mysql.tables")
  end
  local suspects = db:query(("SELECT TABLE_SCHEMA AS db, TABLE_NAME AS name, CAST(AUTO_INCREMENT AS CHAR) AS counter "
    .. "%s AND (%s) ORDER BY AUTO_INCREMENT DESC LIMIT %d"):format(OWN_TABLES, near_any_end(), MAX_SUSPECTS))
  for _, suspect in ipairs(suspects) do
    local column = db:query(COLUMN, { suspect.db, suspect.name })[1]
    local bits = column and BITS[column.type]
    local largest = bits and 2 ^ (bits - (column.declared:find("unsigned") and 0 or 1)) - 1
    local next = tonumber(suspect.counter)
    if largest and next >= threshold(largest) then
      local quoted = ("`%s`.`%s`"):format((suspect.db:gsub("`", "``")), (suspect.name:gsub("`", "``")))
      -- MySQL keeps the counter at the largest value, and MariaDB moves it one further.
      report:problem { stage = "resource", next = { sql = "SHOW CREATE TABLE " .. quoted },
        subjects = { ("table:%s.%s"):format(suspect.db, suspect.name), unpack(server.subjects(host)) },
        cause = next >= largest and "auto_increment" or nil, explains = FAILED_INSERT,
        text = ("%s.%s %s"):format(suspect.db, suspect.name, next >= largest
          and "has no AUTO_INCREMENT values left, so inserts fail"
          or ("has used %d%% of its AUTO_INCREMENT values"):format(next / largest * 100)),
        evidence = { ("%s is %s, and the counter is at %s"):format(column.name, column.declared, suspect.counter) } }
    end
  end
end

--- A replica has the counters of its primary.
---@param seen triage.MysqlServer
---@param report triage.Report
---@param host triage.Host
---@return nil
return function(seen, report, host)
  if seen.values.read_only ~= "OFF" then return end
  if seen.is_crowded then return report:not_seen("AUTO_INCREMENT counters, because MySQL has few connections left") end
  local _, failure = ops.try(function()
    return ops.deadline(server.patience(), read, seen.db, report, host)
  end, { "deadline.exceeded", "mysql.timeout" })
  if failure then report:not_seen("AUTO_INCREMENT counters, because the server took too long to list them") end
end
