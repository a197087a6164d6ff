-- The closing health check of every procedure that restarts a program or changes a config database. It names what it
-- has not checked. A problem ends the run with exit code 2 and starts no rollback, because clients may be served.
local cluster = require "hotdb.lib.cluster"
local config_db = require "hotdb.lib.config_db"
local environment = require "hotdb.lib.program.environment"
local ops = require "ops"
local patience = require "shared.patience"
local probes = require "hotdb.lib.program.probes"
local server_text = require "shared.lib.server.text"
local site = require "hotdb.site"
local site_access = require "hotdb.lib.site_access"
local start_failure = require "hotdb.lib.program.start_failure"

local M = {}

---@class hotdb.HealthScope what a run has worked on
---@field hosts any[] the inventory's
---@field programs any[] of one kind
---@field goals table<string, table>? not for nodes: by the host's name, as `probes.serves` takes them
---@field before table<string, any>? for nodes: their snapshots by name
---@field version string? that all nodes must have
---@field each_serves boolean? the nodes are single ones
---@field pair any? from `pair_checks.open`, if the nodes are a pair
---@field primary any? the node of the pair that must serve
---@field switched_off table<string, boolean>? nodes that need not run, by name

---@class hotdb.HealthReport
---@field checked string[]
---@field problems string[]
---@field warnings string[]
---@field unchecked string[]
---@field has_ended boolean? a process is gone, so waiting is useless

---@param list string[]
---@param text string
local function add(list, text)
  if not ops.list.contains(list, text) then list[#list + 1] = text end
end

-- Runs one check, which returns a boolean and what was seen.
---@param report hotdb.HealthReport
---@param subject string
---@param check fun(): boolean, any
---@return boolean
local function judge(report, subject, check)
  local result, failure = ops.try(function() return { check() } end, { "ssh.*", "mysql.*", "keepalived.*" })
  if result and result[1] then
    add(report.checked, subject)
    return true
  end
  add(report.problems, ("%s: %s"):format(subject, server_text.message(result and result[2] or failure.message)))
  return false
end

---@param report hotdb.HealthReport
---@param program any
---@param goal table
---@return boolean
local function check_program(report, program, goal)
  local subject = ("%s on %s"):format(program.title, program.name)
  return judge(report, subject, function()
    local process = program:processes()[1]
    if not process then
      report.has_ended = true
      return false, "it has ended: " .. start_failure.reason(program)
    end
    local missing = environment.missing(program, process.pid)
    if missing[1] then return false, "its restart has lost " .. table.concat(missing, ", ") end
    return probes.serves(program, goal)
  end)
end

-- One that was unavailable before the run is only a warning.
---@param report hotdb.HealthReport
---@param scope hotdb.HealthScope
---@param node any
---@return boolean
---@return string
local function has_sources(report, scope, node)
  local lost = {}
  for _, source in ipairs(node:manager(scope.before[node.name].ports.manager):datasources()) do
    local name, was_available = ("%s:%d/%s"):format(source.host, source.port, source.schema), true
    for _, state in pairs(scope.before) do
      if state.status == "ON" and ops.list.contains(state.unavailable, name) then was_available = false end
    end
    if not source.available and was_available then add(lost, name) end
    if not source.available and not was_available then
      add(report.warnings, ("the data source %s is not available"):format(name))
    end
  end
  return #lost == 0, ("%s cannot use %s"):format(node.name, table.concat(lost, ", "))
end

-- A problem that the pair had before the run is only a warning, but the pair is not called healthy then.
---@param report hotdb.HealthReport
---@param scope hotdb.HealthScope
local function check_failover(report, scope)
  local problems, has_old = {}, false
  local is_passed = judge(report, "virtual address and failover", function()
    for _, problem in ipairs(scope.pair.pair:problems(scope.primary, scope.pair.ports)) do
      local is_old = ops.list.contains(scope.pair.problems or {}, problem)
      add(is_old and report.warnings or problems, is_old and "no failover, as before the run: " .. problem or problem)
      has_old = has_old or is_old
    end
    return #problems == 0, table.concat(problems, "; ")
  end)
  if is_passed and has_old then table.remove(report.checked) end
end

-- What the nodes of the room that serves have to achieve together.
---@param report hotdb.HealthReport
---@param scope hotdb.HealthScope
---@param center any[]
local function check_center(report, scope, center)
  local serving, has_served = {}, false
  for _, node in ipairs(center) do
    local state = scope.before[node.name]
    has_served = has_served or state.status == "ON"
    if node.machine:port_answers(state.ports.service) then serving[#serving + 1] = node end
    if not scope.pair and (state.vip or "") ~= "" then add(report.unchecked, "keepalived on " .. node.name) end
  end
  if has_served or #serving > 0 then
    judge(report, "service port", function() return #serving > 0, "no node has it open" end)
  end
  for _, node in ipairs(serving) do
    judge(report, "data sources", function() return has_sources(report, scope, node) end)
  end
  local members = scope.before[center[1].name].cluster
  if members and members.size == #center then
    judge(report, "cluster", function() return cluster.agree(cluster.look(center, scope.before)) end)
  end
  if scope.pair then check_failover(report, scope) end
end

---@param report hotdb.HealthReport
---@param scope hotdb.HealthScope
local function check_nodes(report, scope)
  local center, has_recovery_room = {}, false
  for _, node in ipairs(scope.programs) do
    local state, roles = scope.before[node.name], probes.STARTED
    if state.room == "recovery" then
      roles, has_recovery_room = probes.WAITING, true
      if (state.vip or "") ~= "" then add(report.unchecked, "keepalived on " .. node.name) end
    elseif scope.each_serves or state.cluster and state.status == "ON" then
      roles = probes.SERVING
    end
    if scope.switched_off and scope.switched_off[node.name] then
      add(report.unchecked, ("%s on %s, which is stopped"):format(node.title, node.name))
    elseif check_program(report, node, { ports = state.ports, version = scope.version, open = roles.open,
      closed = roles.closed }) and state.room ~= "recovery" then
      center[#center + 1] = node
    end
  end
  if #report.problems > 0 then
    add(report.unchecked, "data sources and config database")
    return
  end
  if center[1] then check_center(report, scope, center) else add(report.unchecked, "data sources") end
  local first = center[1] or scope.programs[1]
  -- The problems of a pair include it.
  judge(report, "config database", function()
    if scope.pair then return true end
    return config_db.open(first):is_level()
  end)
  if has_recovery_room and center[1] then
    judge(report, "config database of the recovery room", function() return config_db.open_copy(first):is_level() end)
  end
end

-- The programs of the inventory that the run has not worked on.
---@param report hotdb.HealthReport
---@param scope hotdb.HealthScope
local function add_others(report, scope)
  for _, kind in ipairs(site_access.KINDS) do
    local own = scope.programs[1].kind == kind and site_access.names(scope.programs) or {}
    local all = site_access.names(site_access.select(scope.hosts, site_access.GROUPS[kind]))
    local names = ops.list.filter(all, function(name) return not ops.list.contains(own, name) end)
    if names[1] then add(report.unchecked, site.programs[kind].title .. " on " .. table.concat(names, ", ")) end
  end
end

---@param scope hotdb.HealthScope
---@return hotdb.HealthReport
local function look(scope)
  local report = { checked = {}, problems = {}, warnings = {}, unchecked = {} }
  if scope.before then
    check_nodes(report, scope)
  else
    for _, program in ipairs(scope.programs) do check_program(report, program, scope.goals[program.name]) end
    add(report.unchecked, "data sources and config databases")
  end
  add_others(report, scope)
  add(report.unchecked, "the clients' SQL, backups, and the replication of the clients' data")
  return report
end

--- Checks what a run has worked on, and reports the result. Call it last.
---@param ctx any
---@param scope hotdb.HealthScope
function M.close(ctx, scope)
  if ctx.planning then return end
  local report = ctx:fact("closing health check", function()
    return (select(2, patience.look(site.times.switch, function()
      local seen = look(scope)
      return #seen.problems == 0 or seen.has_ended, seen
    end)))
  end)
  for _, text in ipairs(report.warnings) do ctx:log("warning: " .. text) end
  if report.checked[1] then ctx:log("healthy: " .. table.concat(report.checked, "; ")) end
  ctx:log("not checked: " .. table.concat(report.unchecked, "; "))
  for _, text in ipairs(report.problems) do
    ctx:found(("all changes were made, but the closing health check fails for the %s. Repair that, and check it with "
      .. "hotdb.facts"):format(text))
  end
end

return M
