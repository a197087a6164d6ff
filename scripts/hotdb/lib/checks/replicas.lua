-- Whether the servers of a config database are in sync: who has to follow whom, and shared.lib.sync for each.
local list, mysql, ops = require "ops.list", require "mysql", require "ops"
local site, sync = require "hotdb.site", require "shared.lib.sync"
local version = require "ops.version"
local server_text = require "shared.lib.server.text"

local replicas = {}

--- The rows of SHOW MASTER STATUS; nil and the problem if the server refuses that.
---@param db mysql.Database
---@param member table  of mysql.topology
---@return any, string?
local function written(db, member)
  local release = member.version and not member.version:find("MariaDB") and member.version:match("^[%d.]*%d")
  local sql = release and version.compare(release, "8.2") >= 0 and "SHOW BINARY LOG STATUS" or "SHOW MASTER STATUS"
  local rows, failure = ops.try(function() return db:query(sql) end, { "mysql.*" })
  return rows, failure and server_text.message(failure.message)
end

--- In the form of shared.replication.state.
---@param status table
---@param source string?
---@return table
local function replication_of(status, source)
  local failure = (status.io ~= "running" or status.applier ~= "running") and (status.applier_error or status.io_error)
  return { from = source, io = status.io == "running", connecting = status.io == "connecting",
    sql = status.applier == "running", lag = status.lag, errno = failure and failure.errno or nil,
    error = failure and server_text.message(failure.message) or nil, log = status.applied.file,
    position = status.applied.position, filters = status.filters }
end

---@param db table  of hotdb.lib.config_db
---@param member table
---@param index integer  of the channel
---@param by_name table<string, table>
---@return string?
local function channel_problem(db, member, index, by_name)
  local name = member.primaries and member.primaries[index]
  local replica, source = { replication = replication_of(member.replicas[index], name) }, by_name[name]
  if source and source.reachable and not sync.thread_problem(replica.replication) then
    sync.await(replica, {
      written = function() return written(db.servers[name], source) end,
      replication = function()
        local status = db.servers[member.name]:replica_channels()[index]
        return status and replication_of(status, name)
      end,
    }, site.times.lag)
  end
  return sync.problem(replica, { intended = site.replication_filters, database = db.database })
end

---@param db table  of hotdb.lib.config_db
---@param member table
---@param by_name table<string, table>
---@param leader string?  the server that replicates from nobody, and that the others follow
---@return string?
local function problem_of(db, member, by_name, leader)
  if not member.reachable then return "does not answer: " .. member.error.message end
  if member.error then return "does not report its replication: " .. member.error.message end
  if #member.replicas == 0 then return member.name ~= leader and sync.thread_problem(nil) or nil end
  for index in ipairs(member.replicas) do
    local problem = channel_problem(db, member, index, by_name)
    if problem then return problem end
  end
  -- A copy follows another room.
  if db.is_copy or not member.primaries then return nil end
  if not list.filter(member.primaries, function(name) return by_name[name] ~= nil end)[1] then
    return ("replicates from %s, not from another server of the config database"):format(member.primaries[1])
  end
  -- Nodes write to the first server. The own transactions of another one are usually from the load of a dump.
  if leader and member.name == db.names[1] and member.writable and (member.errant or "") ~= "" then
    return ("has transactions that %s lacks (%s), because that server has no replication source"):format(leader,
      member.errant)
  end
  return nil
end

--- One text for each server that is not in sync.
---@param db table  of hotdb.lib.config_db
---@return string[]
function replicas.problems(db)
  local members, by_name, leader, problems = mysql.topology(db.servers).members, {}, nil, {}
  for _, member in ipairs(members) do
    by_name[member.name] = member
    local follows_nobody = member.reachable and member.replicas ~= nil and #member.replicas == 0
    leader = leader or follows_nobody and member.writable and not db.is_copy and member.name or nil
  end
  for _, member in ipairs(members) do
    local problem = problem_of(db, member, by_name, leader)
    problems[#problems + 1] = problem and member.name .. " " .. problem
  end
  return problems
end

return replicas
