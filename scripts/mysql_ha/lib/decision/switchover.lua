-- Which replica takes over from a healthy primary.
local list, preference = require "ops.list", require "mysql_ha.lib.decision.preference"
local rejoin, topology = require "mysql_ha.lib.decision.rejoin", require "mysql_ha.lib.decision.topology"
local drift, transactions = require "mysql_ha.lib.decision.drift", require "mysql_ha.lib.transactions"

local switchover = {}

--- An estimate for a replica's applier. Smaller differences are noise, because the servers are not read at one instant.
local TRANSACTIONS_PER_SECOND = 1000

--- The whole seconds that a replica needs to catch up. Its lag alone would not do: that is 0 while a slow link keeps
--- its relay log empty.
---@param member mysql_ha.Member
---@param old mysql_ha.Member
---@return integer
local function seconds_behind(member, old)
  local count, lacking, is_counted = 0, transactions.lacking(old.executed, "", member.executed), {}
  for part in lacking:gmatch("[^,]+") do
    local domain = part:match("^(%d+)%-%d+%-%d+$")
    if domain and not is_counted[domain] then
      is_counted[domain] = true
      count = count + transactions.last_in(old.executed, domain) - transactions.last_in(member.executed, domain)
    end
    for first, last in part:gmatch(":(%d+)%-?(%d*)") do count = count + (tonumber(last) or first) - first + 1 end
  end
  return math.max(member.replica.lag or 0, math.floor(count / TRANSACTIONS_PER_SECOND))
end

---@param view mysql_ha.View
---@param member mysql_ha.Member
---@param allow_older boolean?
---@return string?
local function obstacle(view, member, allow_older)
  local old = view.roles.primary --[[@as mysql_ha.Member]]
  if member == old then return old.name .. " is the primary already" end
  local partner = view:partner(old)
  if partner and partner ~= member then
    return ("promoting %s would end the ring of %s and %s; for that, remove the setting two_way, and run STOP REPLICA; "
      .. "RESET REPLICA ALL on %s"):format(member.name, old.name, partner.name, old.name)
  end
  if view.source[member] ~= old then return ("%s does not replicate directly from %s"):format(member.name, old.name) end
  for _, other in ipairs(view.up) do
    if topology.series(member) > topology.series(other) and not (other == old and allow_older) then
      return ("%s (%s) could not replicate from %s (%s)%s"):format(other.name, other.version, member.name,
        member.version, other == old and "; if you upgrade it next, add --allow-older" or "")
    end
  end
  -- Without the plugin, the new primary would acknowledge commits that no replica has.
  if old.semi_sync and old.semi_sync.primary_enabled and not (member.semi_sync and member.semi_sync.wait_point) then
    return member.name .. " lacks the plugin for a semi-sync primary"
  end
  -- With a filter, the new primary would lack data. A delayed or locked one could not catch up during the outage.
  local filtering = old.filter and old or member.filter and member
  return filtering and ("%s has the filter %s"):format(filtering.name, filtering.filter) or member.unchecked
    or member.replica.delay > 0 and member.name .. " is a delayed replica"
    or member.lock and ("%s is blocked by %s"):format(member.name, member.lock) or preference.objection(member)
end

--- A replica that is down can be left out.
---@param view mysql_ha.View
---@param problem mysql_ha.Finding
---@param request mysql_ha.Request
---@return mysql_ha.Finding
local function refusal_for(view, problem, request)
  local member = view.by_name[problem.server or ""]
  if not (view.roles.primary and member and member.state ~= "up") or member.name == request.to then return problem end
  if view:partner(view.roles.primary) == member then return problem end
  local names = topology.names(list.filter(view.members, function(other) return other ~= member end))
  return { server = problem.server, command = problem.command, text = ("%s. To switch over without it, use "
    .. "`opshost run mysql_ha.switchover%s --servers %s`"):format(topology.sentence(problem),
    request.to and " --to " .. request.to or "", table.concat(names, ",")) }
end

---@param view mysql_ha.View
---@param request mysql_ha.Request
---@return { old: string, new: string, replicas: string[], sources: table<string, table>, is_pair: boolean?,
---  damage: string?, differences: string[]? }?
---@return mysql_ha.Finding? refusal
function switchover.decide(view, request)
  -- A replica that lags, is stopped or has errant transactions could prolong the outage, or fail to follow afterwards.
  local problem = list.filter(view.findings, function(finding)
    -- A replica that is down for maintenance is expected. Commits that wait for it are a finding of the primary.
    local member = view.roles.primary and view.by_name[finding.server or ""]
    local is_expected = member and member.in_maintenance and member.state == "down" and member.name ~= request.to
    return not finding.is_warning and not is_expected
  end)[1]
  if problem then return nil, refusal_for(view, problem, request) end
  local old, obstacles = view.roles.primary --[[@as mysql_ha.Member]], {}
  local candidates = request.to and { view.by_name[request.to] } or view:others(old)
  local new = topology.best(list.filter(candidates, function(member)
    local why = obstacle(view, member, request.allow_older)
    obstacles[#obstacles + 1] = why
    return not why
  end), function(member)
    local found = drift.of(view, member, old)
    return { not view.settings.keepalived or member.has_keepalived ~= false, not found.damage, not member.has_filters,
      preference.rank(member, old), -found.weight, -seconds_behind(member, old) }
  end)
  if not new then
    return nil, view:finding(nil, "no switchover is possible: "
      .. (obstacles[1] and table.concat(obstacles, "; ") or "there is no replica"), "status", "See the servers with")
  end

  -- Replicas of replicas keep their source. So does a replica that the new primary could not serve, or that a backup
  -- has locked: the old primary passes the transactions on.
  local replicas, sources, chained = { old.name }, {}, {}
  for _, member in ipairs(view:below(old)) do
    if view.source[member] == old then
      sources[member.name] = { host = member.replica.host, port = member.replica.port }
      if member ~= new and not rejoin.obstacle(member, new) then
        table.insert(member.kept_source == old.name and chained or replicas, member.name)
      end
    end
  end
  -- A replica with mysql_source keeps that source too, unless the new primary would have too few replicas to
  -- acknowledge, so that its commits would hang.
  local required = old.semi_sync and old.semi_sync.primary_enabled and old.semi_sync.required or 1
  for _, name in ipairs(#replicas < required and chained or {}) do replicas[#replicas + 1] = name end
  local found = drift.of(view, new, old)
  return { old = old.name, new = new.name, replicas = replicas, sources = sources,
    is_pair = view:partner(old) == new or nil, damage = found.damage,
    differences = found.differences[1] and found.differences or nil }
end

return switchover
