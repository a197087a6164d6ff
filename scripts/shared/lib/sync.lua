-- When a replica is in sync, for Ark and HotDB: its threads run, it has applied what its source had written, and no
-- filter drops data. The lag does not show the second: a receiver whose packets are dropped reports no error and no lag
-- until slave_net_timeout, which is an hour in MySQL 5.6. The caller checks that the source is the right server.
local list, patience = require "ops.list", require "shared.patience"
local state = require "shared.replication.state"

local sync = {}

---@class shared.Replica
---@field replication table?  as shared.replication.state has it, with `filters`; nil: it has no source
---@field source_filters string[]?  of its source's binary log; set by sync.await
---@field backlog string?  why it lacks changes although it reports no lag; set by sync.await

---@class shared.FilterPolicy
---@field intended string[]  filters that the site has declared
---@field database string?  only this database counts; nil: all but the server's own

local SYSTEM_SCHEMAS = { mysql = true, sys = true, information_schema = true, performance_schema = true }

--- The filters in a row of SHOW SLAVE STATUS or SHOW MASTER STATUS: a sorted list of "NAME = VALUE"; nil: none.
---@param row table
---@return string[]?
function sync.filters(row)
  local filters = {}
  for name, value in pairs(row) do
    local is_filter = name:find("^Replicate_") or name:find("^Binlog_%a+_DB$")
    if is_filter and type(value) == "string" and value ~= "" and value ~= "NULL" then
      filters[#filters + 1] = name .. " = " .. value
    end
  end
  table.sort(filters)
  return filters[1] and filters
end

---@param name string
---@param like string  a pattern as for LIKE
---@return boolean
local function is_like(name, like)
  local pattern = like:gsub("\\?.", function(part)
    return part == "%" and ".*" or part == "_" and "." or (part:sub(-1):gsub("%p", "%%%0"))
  end)
  return name:find("^" .. pattern .. "$") ~= nil
end

---@param filter string
---@param database string?
---@return boolean
local function drops_data(filter, database)
  local kind, value = filter:match("^%a+_(%S+) = (.*)")
  local ignores = list.contains({ "Ignore_DB", "Ignore_Table", "Wild_Ignore_Table" }, kind)
  if database and kind == "Rewrite_DB" then return value:find(database, 1, true) ~= nil end
  if not ignores and not (database and (kind == "Do_DB" or kind == "Wild_Do_Table")) then return true end
  for name in value:gmatch("[^,]+") do
    local schema, tables = name:match("^%s*([^.]*)%.?(.*)")
    local counts = not database and not SYSTEM_SCHEMAS[schema]
      or database and (schema == database or kind:find("^Wild") and is_like(database, schema))
    if counts and (ignores or kind == "Do_DB" or tables == "%") then return ignores end
  end
  return not ignores
end

--- The problem of a replica that does not get all changes of its source; nil: none.
---@param replica shared.Replica
---@param policy shared.FilterPolicy
---@return string?
function sync.filter_problem(replica, policy)
  local own = replica.replication and replica.replication.filters
  for _, filters in ipairs { own or {}, replica.source_filters or {} } do
    for _, filter in ipairs(filters) do
      if drops_data(filter, policy.database) and not list.contains(policy.intended, filter) then
        return ('replicates with the filter "%s"'):format(filter)
      end
    end
  end
  return nil
end

--- What the status alone shows; nil: both threads run, and report no lag.
---@param replication table?
---@return string?
function sync.thread_problem(replication)
  if not replication then return "has no replication source" end
  if replication.errno then
    return ("does not replicate: error %d, %s"):format(replication.errno, replication.error or "no text")
  end
  if replication.connecting then return "does not reach " .. (replication.from or "its partner") end
  if not replication.io then return "has its I/O thread stopped" end
  if not replication.sql then return "has its SQL thread stopped" end
  if not replication.lag then return "does not report its replication lag" end
  return replication.lag > 0 and ("is %d s behind"):format(replication.lag) or nil
end

--- Why a replica is not in sync; nil: it is. Call sync.await first.
---@param replica shared.Replica
---@param policy shared.FilterPolicy
---@return string?
function sync.problem(replica, policy)
  return sync.thread_problem(replica.replication) or replica.backlog or sync.filter_problem(replica, policy)
end

---@param replication table?
---@return boolean
local function replicates(replication)
  return replication ~= nil and replication.io == true and replication.sql == true and not replication.errno
end

---@class shared.SyncReads
---@field replication fun(): table?  the replica's present state
---@field written (fun(): any, string?)?  the source's rows of SHOW MASTER STATUS, or nil and the problem. Without the
---  function or a row, only the lag counts: a source without a binary log gives its replica error 1236

--- Polls a replica until it has applied what its source has written by now, and updates its fields.
---@param replica shared.Replica
---@param reads shared.SyncReads
---@param time string  the limit, such as "10s"
function sync.await(replica, reads, time)
  if not replicates(replica.replication) then return end
  local rows, problem = {}, nil
  if reads.written then rows, problem = reads.written() end
  local row = rows and rows[1]
  local log, position = row and row.File, row and tonumber(tostring(row.Position))
  if not rows or (row or rows.is_unknown) and not (log and position) then
    replica.backlog = "cannot be compared with its primary: " .. (problem or "SHOW MASTER STATUS has an unknown format")
    return
  end
  replica.source_filters = row and sync.filters(row)
  ---@return boolean
  local function has_all() return not row or state.has_applied(replica.replication, log, position) end
  ---@return boolean
  local function is_settled()
    return not replicates(replica.replication) or replica.replication.lag == 0 and has_all()
  end
  if is_settled() then return end
  patience.look(time, function()
    replica.replication = reads.replication() or replica.replication
    return is_settled()
  end)
  replica.backlog = not has_all() and ("has not applied its primary's changes within %s, although it reports no lag")
    :format(time) or nil
end

return sync
