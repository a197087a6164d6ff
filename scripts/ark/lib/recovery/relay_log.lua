-- The changes that a server has received from its dead partner, and not applied. They exist nowhere else. Applied after
-- the server is opened, they would overwrite the rows that clients write meanwhile.
local site = require "ark.site"
local server_text = require "shared.lib.server.text"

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
local function is_deleted_by_start(status)
  return (status.Using_Gtid or "No") ~= "No" and status.Slave_IO_Running == "No" and status.Slave_SQL_Running == "No"
end

---@param server ark.PairServer
---@return boolean is_applied
---@return string? seen
---@return table? stopped  its status, if it needs an applier that does not run
local function check(server)
  local rows, problem = query(server, "SHOW SLAVE STATUS")
  if not rows then return false, problem end
  local status = rows[1]
  if not status then return true, "it has no replication source" end
  if (status.Master_Log_File or "") == "" or status.Relay_Master_Log_File == status.Master_Log_File
    and status.Exec_Master_Log_Pos == status.Read_Master_Log_Pos then
    return true, "it has applied all that it received"
  end
  -- After its restart, its positions are out of date.
  if is_deleted_by_start(status) and status.Gtid_IO_Pos == "" then return true, "it will discard its relay log" end
  local seen = ("it has received up to %s:%s, and applied up to %s:%s"):format(status.Master_Log_File,
    status.Read_Master_Log_Pos, status.Relay_Master_Log_File, status.Exec_Master_Log_Pos)
  if status.Slave_SQL_Running ~= "Yes" then return false, seen, status end
  -- The last transaction may be incomplete, and is then never applied.
  if (status.Slave_SQL_Running_State or ""):find("read all relay log", 1, true) then
    return workers_are_idle(server, status)
  end
  return false, seen
end

---@param ctx ops.procedure.Context
---@param name string
---@param seen string?
---@param why string
local function refuse(ctx, name, seen, why)
  ctx:fail(("%s stays read-only, because its relay log is not applied: %s, and %s. Have database support apply or "
    .. "discard it, and run this again"):format(name, seen, why))
end

--- A step that ends when the relay log is applied, and fails if that cannot happen.
---@param ctx ops.procedure.Context
---@param name string  of the container
---@param server ark.PairServer
---@param execute fun(sql: string)?  to start a stopped applier; nil: an earlier step has started it
function relay_log.apply(ctx, name, server, execute)
  local may_be_stopped = execute ~= nil
  ---@return boolean, string?
  local function is_applied()
    local applied, seen, stopped = check(server)
    if stopped and not may_be_stopped and not ctx.planning then
      local has_error = (tonumber(stopped.Last_SQL_Errno) or 0) ~= 0
      refuse(ctx, name, seen, "its applier has stopped"
        .. (has_error and (" with error %s, %s"):format(stopped.Last_SQL_Errno,
        server_text.message(stopped.Last_SQL_Error)) or ""))
    end
    return applied, seen
  end
  if not execute then
    ctx:wait(name .. " has applied its relay log", is_applied, { timeout = site.times.database_start, recheck = false })
    return
  end
  ctx:step(name .. " has applied its relay log", {
    title = ("apply the relay log of %s, and start its applier if that is stopped"):format(name),
    trust_done = true,
    done = is_applied,
    run = function()
      local _, seen, stopped = check(server)
      if stopped and is_deleted_by_start(stopped) then
        refuse(ctx, name, seen, "MariaDB would delete it at the start of a replication thread")
      end
      -- A plan may not have started the server yet.
      if stopped or ctx.planning then execute("START SLAVE SQL_THREAD") end
      may_be_stopped = false
    end,
    timeout = site.times.database_start,
  })
end

return relay_log
