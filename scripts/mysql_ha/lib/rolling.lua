-- The order of restart and upgrade: the replicas one at a time, a switchover, then the former primary.
local assumptions, findings = require "mysql_ha.lib.assumptions", require "mysql_ha.lib.findings"
local group, member = require "mysql_ha.lib.group", require "mysql_ha.lib.member"
local list, param = require "ops.list", require("ops.procedure").param
local evidence, memory_tables = require "mysql_ha.lib.evidence", require "mysql_ha.lib.checks.memory_tables"
local scheduler = require "mysql_ha.lib.server.scheduler"

local M = {}

--- The parameters of both procedures, with their own.
---@param params table
---@return table
function M.params(params)
  params.servers = group.PARAM
  params.only = param.strings { optional = true, doc = "only these servers; default: all" }
  params.to = param.string { optional = true, doc = "the next primary; default: the switchover chooses" }
  params.allow_stall = member.ALLOW_STALL
  return params
end

--- A restart empties MEMORY tables, and the server logs that as a transaction of its own, even if they were empty.
---@param servers mysql_ha.Group
---@param survey table
---@param names string[]
---@param version string?
---@return string?
local function memory_obstacle(servers, survey, names, version)
  for _, name in ipairs(names) do
    local tables = survey.by_name[name].version:match("^[%d.]+") ~= version and memory_tables.names(servers:get(name))
    if tables and tables[1] then
      return ("a restart would empty the MEMORY tables of %s (%s), and give it errant transactions. Drop them, or "
        .. "convert each on %s with `ALTER TABLE %s ENGINE = InnoDB`"):format(name, table.concat(tables, ", "),
        survey.primary, tables[1])
    end
  end
  return nil
end

--- MariaDB deletes the relay log when replication starts after a restart. So does MySQL with relay_log_recovery.
---@param servers mysql_ha.Group
---@param survey table
---@param names string[]
---@param version string?
---@return string?
local function relay_log_obstacle(servers, survey, names, version)
  for _, name in ipairs(names) do
    local own, server = survey.by_name[name], servers:get(name)
    local is_deleted = name ~= survey.primary and own.is_source_known and own.version:match("^[%d.]+") ~= version
      and (server:is_mariadb() or server.db:variables("relay_log_recovery").relay_log_recovery == "ON")
    local why = is_deleted and evidence.needs_relay_log(servers, server, servers:get(own.source))
    if why then
      return ("a restart would delete the relay log of %s, but %s. Let it apply the relay log, with a shorter delay if "
        .. "it has one, or leave it out with --only"):format(name, why)
    end
  end
  return nil
end

--- Refuses unless all servers are healthy. Returns the names of the selected ones, and of the primary.
---@param ctx ops.procedure.Context
---@param servers mysql_ha.Group
---@param p table
---@param version string?  servers that have this version are not restarted
---@return string[]
---@return string
function M.check(ctx, servers, p, version)
  for _, name in ipairs(p.only or {}) do servers:get(name) end
  if p.to then servers:get(p.to) end
  local names = list.filter(servers.names, function(name) return not p.only or list.contains(p.only, name) end)
  assumptions:require(ctx, servers, { "supported", "identity", "gtid", "login" })
  local start = ctx:fact("state at the start", function()
    local survey = servers:survey()
    local finding = findings.of(servers, survey)[1]
    return { primary = survey.primary, finding = finding,
      memory = not finding and memory_obstacle(servers, survey, names, version) or nil,
      relay_log = not finding and relay_log_obstacle(servers, survey, names, version) or nil }
  end)
  -- With one replica broken, stopping another could leave the primary without any. The switchover would also refuse,
  -- but only after the replicas have been restarted.
  if start.finding then
    ctx:refuse("all servers must be healthy first, but " .. findings.sentence(start.finding))
  end
  if start.memory or start.relay_log then ctx:refuse(start.memory or start.relay_log) end
  for _, name in ipairs(names) do member.require_restartable(ctx, servers:get(name)) end
  return names, start.primary
end

--- Calls work(server) for each name, the primary last. Returns the name of the primary at the end.
---@param ctx ops.procedure.Context
---@param servers mysql_ha.Group
---@param p table
---@param names string[]
---@param primary string
---@param work fun(server: mysql_ha.Server)  stops and starts it
---@param allow_older boolean?  true: the former primary may have an older version, until its turn
---@return string
function M.run(ctx, servers, p, names, primary, work, allow_older)
  local switches = list.contains(names, primary)
  if switches and p.to == primary then ctx:refuse("--to names the present primary, " .. primary) end
  ---@param name string
  ---@param source string
  local function visit(name, source)
    local server = servers:get(name)
    ctx:group(name, function()
      scheduler.around_restart(ctx, server, function() work(server) end)
      member.replicate(ctx, servers, server, source)
    end)
  end
  for _, name in ipairs(names) do
    if name ~= primary then visit(name, primary) end
  end
  if not switches then return primary end
  local switched = ctx:call("mysql_ha.switchover",
    { servers = p.servers, to = p.to, resumable = true, allow_older = allow_older })
  visit(primary, switched.new)
  return switched.new
end

return M
