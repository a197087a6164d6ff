-- The state of an ensemble for zookeeper.status: its members, and each problem with the command that helps.
local list, ops, procedure = require "ops.list", require "ops", require "ops.procedure"
local service, tables = require "shared.service", require "ops.table"
local decision, files = require "zookeeper.lib.decision", require "zookeeper.lib.files"
local health, layout = require "zookeeper.lib.health", require "zookeeper.lib.layout"
local survey = require "zookeeper.lib.survey"

---@alias zookeeper.Finding { server: string?, text: string, command: string? }

local findings = {}

-- These settings normally differ between members. layout.lua compares the server.N lines.
local OWN = { "^server%.", "^dataDir$", "^dataLogDir$", "^dynamicConfigFile$", "^peerType$", "^version$",
  "[cC]lientPort", "Address$", "^ssl%..*[sS]tore%.", "^admin%.serverPort$", "^metricsProvider%.http" }

--- The settings that differ between members. Values are left out, because some are passwords.
---@param configs table<string, zookeeper.Config>
---@return string[]
function findings.differences(configs)
  local hosts, names, texts = tables.keys(configs), {}, {}
  for _, host in ipairs(hosts) do names = tables.merge(names, configs[host]) end
  for _, name in ipairs(tables.keys(names)) do
    local others = list.filter(hosts, function(host) return configs[host][name] ~= configs[hosts[1]][name] end)
    if others[1] and not list.filter(OWN, function(pattern) return name:find(pattern) end)[1] then
      texts[#texts + 1] = ("%s differs between %s and %s"):format(name, hosts[1], table.concat(others, ","))
    end
  end
  return texts
end

---@param member zookeeper.Member
---@param own zookeeper.MemberFacts
---@return table
local function row_of(member, own)
  local has_data, failure
  if not own.error then
    has_data, failure = ops.try(function()
      own.free = own.free or files.free(member)
      return files.has_log(member)
    end, service.ERRORS)
    if failure then own.error, own.disk, own.held_by = failure.message, nil, nil end
  end
  local row = { name = member.name, id = member.layout.id, voter = member.layout.is_voter, mode = own.mode,
    version = own.version, zxid = own.zxid and health.zxid_text(own.zxid), lag = own.lag, nodes = own.nodes,
    in_sync = not own.problem, error = own.error, free = own.free, has_data = has_data,
    digest_mismatches = own.has_digests and own.mismatches or nil }
  if own.disk then
    row.is_down, row.files = own.state == "down", own.disk.state
    row.epoch, row.last_zxid = own.disk.epoch, health.zxid_text(own.disk.zxid)
  end
  return row
end

---@param group zookeeper.Group
---@param problem zookeeper.Problem
---@return zookeeper.Finding
local function finding_of(group, problem)
  local text = problem.text
    .. (problem.afterwards and (". Then run `%s`"):format(group:command(problem.afterwards)) or "")
  for _, choice in ipairs(problem.choices or {}) do
    text = ("%s. To keep %s: `%s`"):format(text, choice.keeps, group:command(choice.action))
  end
  return { server = problem.server, text = text, command = problem.action and group:command(problem.action) }
end

--- Puts the end of each unfinished run before the commands that its locks would refuse. A run that has failed would
--- meet the same problem again, and the findings show what it has left.
---@param group zookeeper.Group
---@param found zookeeper.Finding[]
local function unblock(group, found)
  local advised = list.filter(found, function(one) return one.command or one.text:find("`opshost ", 1, true) end)
  if not advised[1] then return end
  for _, run in ipairs(procedure.unfinished(list.map(group.members, function(member) return member.name end))) do
    local text, command = ("the run %s of %s (%s) locks the hosts"):format(run.run, run.procedure, run.state), nil
    local is_live = run.state == "running" or run.state == "rolling back"
    local has_failed = run.state == "refused" or run.state:find("failed", 1, true)
    if has_failed then
      command = ("opshost abandon %s --reason superseded"):format(run.run)
    elseif not is_live then
      command = "opshost resume " .. run.run
    end
    -- The run may still change the members, which outdates the other commands.
    for _, finding in ipairs(has_failed and {} or found) do finding.command = nil end
    table.insert(found, 1, { text = text .. (is_live and ". Wait until it has ended" or ""), command = command })
  end
end

---@param group zookeeper.Group
---@return table  the JSON of zookeeper.status
---@return zookeeper.Facts  what it was made from
function findings.with_facts(group)
  local read, configs = layout.read(group)
  layout.apply(group, read)
  local facts, rows = survey.read(group), {}
  ops.each(group.members, {}, function(member, i) rows[i] = row_of(member, facts.members[i]) end)
  local advice = decision.decide(facts, { action = "status" })
  local state = { leader = facts.leader, voters = group.voters, in_sync = advice.in_sync, servers = rows,
    healthy = false, findings = { { text = read.problem } }, problem = read.problem, has_conflict = read.has_conflict }
  -- The answers may then be those of other servers.
  if read.problem then return state, facts end

  local found, versions = list.map(advice.findings, function(problem) return finding_of(group, problem) end), {}
  for i, member in ipairs(group.members) do
    found[#found + 1] = member.layout.control_problem and { server = member.name, text = member.layout.control_problem }
    if rows[i].version then versions[rows[i].version] = true end
  end
  if #tables.keys(versions) > 1 then
    found[#found + 1] = { text = ("the members run the versions %s. Finish the upgrade with zookeeper.upgrade"):format(
      table.concat(tables.keys(versions), " and ")) }
  end
  for _, text in ipairs(findings.differences(configs)) do
    found[#found + 1] = { text = text, command = group:command("restart --set " .. text:match("^%S+") .. "=VALUE") }
  end
  unblock(group, found)
  state.survives, state.healthy, state.findings = advice.survives, found[1] == nil, found
  return state, facts
end

---@param group zookeeper.Group
---@return table  the JSON of zookeeper.status
function findings.read(group) return (findings.with_facts(group)) end

return findings
