-- The reason for the lag of a replica.
local list, ops = require "ops.list", require "ops"

local MOST_TABLES = 5

---@param name string
---@return string
local function quoted(name) return "`" .. name:gsub("`", "``") .. "`" end

--- Row-based replication scans such a table once for each changed row.
---@param db mysql.Database
---@param lines string[]
local function add_tables_without_key(db, lines)
  for index, open in ipairs(db:query "SHOW OPEN TABLES WHERE In_use > 0 AND `Database` <> 'mysql'") do
    if index > MOST_TABLES then return end
    local keys = db:query(("SHOW KEYS FROM %s.%s WHERE Non_unique = 0"):format(quoted(open.Database),
      quoted(open.Table)))
    if not keys[1] then
      lines[#lines + 1] = ("the table %s.%s is in use, and has no primary key"):format(open.Database, open.Table)
    end
  end
end

---@param member triage.MysqlMember
---@return string[] evidence
return function(member)
  local lines, is_blocked = {}, false
  local busy = list.filter(member.seen.sessions or {}, function(row)
    local state = (row.State or ""):lower()
    return row.User == "system user" and row.Command ~= "Daemon" and row.Command ~= "Slave_IO"
      and not (state:find("to send event") or state:find("^waiting for an event") or state:find("^waiting for work")
        or state:find("has read all relay log"))
  end)
  for index, row in ipairs(busy) do
    is_blocked = is_blocked or (row.State or ""):find("^Waiting for .*lock") ~= nil
    if index <= 2 then
      lines[index] = ("its applier is in the state %q%s"):format(row.State or "", row.Info and ": " .. row.Info or "")
    end
  end
  if not busy[1] then return { "its applier is idle, so check the network and the primary's clock" } end
  -- SHOW KEYS would queue behind the same lock.
  if is_blocked then return lines end
  -- SHOW KEYS can still wait for a metadata lock. Without the deadline, the check would time out and not report the
  -- lag.
  local _, failure = ops.try(function() ops.deadline(1, add_tables_without_key, member.seen.db, lines) end,
    { "mysql.*", "deadline.exceeded" })
  lines[#lines + 1] = failure and "its tables could not be checked: " .. failure.message
  return lines
end
