-- The changes that a server has received from its dead partner, and not applied. They exist nowhere else. Applied after
-- the server is opened, they would overwrite the rows that clients write meanwhile.
local relay_log = {}

local THREADS = "SELECT STATE AS state FROM information_schema.PROCESSLIST WHERE USER = 'system user' "
  .. "AND COMMAND <> 'Daemon'"
-- Parts of the states of the receiver, and of an applier or worker without work.
local IDLE = { "master", "source", "connect", "read all relay log", "waiting for an event", "waiting for work" }

---@param server ark.PairServer
---@param sql string
---@return table[]?, string?
local function query(server, sql)
  local rows, problem = server.query(sql)
  if rows and rows --[[@as table]].is_unknown then return nil, "the output of its client has an unknown format" end
  return rows, problem
end

--- With parallel replication, the applier has "read all relay log" while its workers still apply it.
---@param server ark.PairServer
---@param before table  its status
---@return boolean, string?
local function workers_are_idle(server, before)
  local rows, problem = query(server, THREADS)
  if not rows then return false, problem end
  for _, row in ipairs(rows) do
    local is_idle = false
    for _, part in ipairs(IDLE) do is_idle = is_idle or row.state:lower():find(part, 1, true) ~= nil end
    if not is_idle then return false, ('a worker is in the state "%s"'):format(row.state) end
  end
  -- A busy worker is idle for a moment between two transactions.
  rows, problem = query(server, "SHOW SLAVE STATUS")
  if not rows then return false, problem end
  local has_stood_still = (rows[1] or before).Exec_Master_Log_Pos == before.Exec_Master_Log_Pos
  return has_stood_still, has_stood_still and "its applier has read all of it" or "its workers still apply it"
end

--- A MariaDB with GTIDs deletes its relay log when the first replication thread starts.
---@param status table
---@return boolean
function relay_log.is_deleted_by_start(status)
  return (rawget(status, "Using_Gtid") or "No") ~= "No" and status.Slave_IO_Running == "No"
    and status.Slave_SQL_Running == "No"
end

---@param server ark.PairServer
---@return boolean is_applied
---@return string? seen
---@return table? stopped  its status, if it needs an applier that does not run
function relay_log.check(server)
  local rows, problem = query(server, "SHOW SLAVE STATUS")
  if not rows then return false, problem end
  local status = rows[1]
  if not status then return true, "it has no replication source" end
  if (status.Master_Log_File or "") == "" or status.Relay_Master_Log_File == status.Master_Log_File
    and status.Exec_Master_Log_Pos == status.Read_Master_Log_Pos then
    return true, "it has applied all that it received"
  end
  -- After its restart, its positions are out of date.
  if relay_log.is_deleted_by_start(status) and status.Gtid_IO_Pos == "" then
    return true, "it will discard its relay log"
  end
  local seen = ("it has received up to %s:%s, and applied up to %s:%s"):format(status.Master_Log_File,
    status.Read_Master_Log_Pos, status.Relay_Master_Log_File, status.Exec_Master_Log_Pos)
  if status.Slave_SQL_Running ~= "Yes" then return false, seen, status end
  -- The last transaction may be incomplete, and is then never applied.
  if (rawget(status, "Slave_SQL_Running_State") or ""):find("read all relay log", 1, true) then
    return workers_are_idle(server, status)
  end
  return false, seen
end

return relay_log
