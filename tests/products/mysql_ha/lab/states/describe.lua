-- describe.lua STATE: writes the facts that decide to the files "model" and "real", one a line, for a diff.
-- The numbers in GTIDs differ between the two, so only the order between the sets is written.
local machine, mysql, ops = require "local", require "mysql", require "ops"
local decision, evidence = require "mysql_ha.lib.decision", require "mysql_ha.lib.evidence"
local groups, settings = require "mysql_ha.lib.group", require("mysql_ha.library").settings
local space, survey = require "products.mysql_ha.states.space", require "products.mysql_ha.states.survey"

local function exceeds(set, other) return mysql.gtid_subtract(set, other) ~= "" end

local function order(set, other)
  if exceeds(set, other) then return exceeds(other, set) and "diverges from" or "is ahead of" end
  return exceeds(other, set) and "is behind" or "equals"
end

local function fields_of(member)
  local channel, log = member.replica or {}, member.log or {}
  return { state = member.state, writable = member.writable, source = channel.source, io = channel.io,
    applier = channel.applier, applier_error = channel.applier_error and channel.applier_error.errno,
    is_empty = member.is_empty, disk = member.disk ~= nil, lock = member.lock ~= nil,
    backlog = member.executed and exceeds(member.received, member.executed), errant = (member.errant or "") ~= "",
    purged = (member.purged or log.purged or "") ~= "", log_is_read = log.gtids ~= nil,
    log_is_complete = log.is_complete }
end

local function describe(facts)
  local lines, sets = {}, {}
  for _, member in ipairs(facts.members) do
    for name, value in pairs(fields_of(member)) do
      if value then lines[#lines + 1] = ("%s %s: %s"):format(member.name, name, value) end
    end
    local log = member.log or {}
    for name, set in pairs { executed = member.executed, received = member.received, log = log.gtids } do
      sets[member.name .. " " .. name] = set
    end
  end
  for name, set in pairs(sets) do
    for other_name, other in pairs(sets) do
      if name < other_name then lines[#lines + 1] = ("%s %s %s"):format(name, order(set, other), other_name) end
    end
  end
  table.sort(lines)
  local first = decision.decide(facts, settings).findings[1]
  print(first and decision.sentence(first) or "no findings")
  lines[#lines + 1] = "first command: " .. (first and (first.command or "none") or "healthy")
  return table.concat(lines, "\n") .. "\n"
end

machine.write_file("model", describe(survey.facts(space.build(space.parse(ops.args[1])))))
machine.write_file("real", describe(evidence.read(groups.open { "db1", "db2", "db3" })))
