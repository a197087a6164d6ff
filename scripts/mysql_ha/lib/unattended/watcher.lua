-- The part of mysql_ha.heal that polls, starts and resumes a failover, and reports why it does not.
local list, machine, ops, procedure = require "ops.list", require "local", require "ops", require "ops.procedure"
local evidence, findings = require "mysql_ha.lib.evidence", require "mysql_ha.lib.findings"
local settings, topology = require("mysql_ha.library").settings, require "mysql_ha.lib.decision.topology"
local decision, groups = require "mysql_ha.lib.decision", require "mysql_ha.lib.group"
local memory, rules = require "mysql_ha.lib.unattended.memory", require "mysql_ha.lib.unattended.rules"
local observation = require "mysql_ha.lib.unattended.observation"
local rehearsal, unfinished = require "mysql_ha.lib.checks.rehearsal", require "mysql_ha.lib.checks.unfinished"
local refusing_replicas, merge = require "mysql_ha.lib.decision.refusing", require("ops.table").merge

-- The mark of its own runs. It is in their first record, so no kill can separate a run from it.
local NOTE = "started by mysql_ha.heal"
local MOST_RESUMES = 2
-- A run that ends before its first change leaves nothing to resume, but each one calls on_finish.
local MOST_STARTS = 3
local EXIT_FAILED, EXIT_REFUSED = 2, 5

---@class mysql_ha.Watcher
---@field group mysql_ha.Group
---@field known mysql_ha.Memory
---@field primary mysql_ha.Member?  of this poll: the server that the replicas follow, if it is writable
local Watcher = {}
Watcher.__index = Watcher

---@param primary mysql_ha.Member
---@param survey table
---@return mysql_ha.Poll
local function poll_of(primary, survey)
  return { name = primary.name, time = os.time(), calls = 0, version = primary.version, variables = primary.variables,
    written = topology.own(primary.executed, primary),
    down = topology.names(list.filter(survey.members, findings.is_down)) }
end

--- Records a poll.
---@param group mysql_ha.Group
---@param survey table
---@return mysql_ha.Watcher
local function open(group, survey)
  local known, seen = memory.read(group), survey.by_name[survey.root or ""]
  local primary = seen and seen.writable and evidence.of_server(group:get(seen.name), seen) or nil
  if memory.is_outdated(known) then known.semi_sync_on, known.primary = nil, nil end
  if known.primary then known.primary.calls = known.primary.calls + 1 end
  -- A primary that dies during the poll shows only a part of its state.
  if primary and primary.state == "up" and not seen.error then
    known.semi_sync_on = (primary.semi_sync or {}).primary_active and primary.name or nil
    if primary.variables or not primary.unread then known.primary = poll_of(primary, survey) end
  end
  known.polled_at = os.time()
  memory.write(group, known)
  return setmetatable({ group = group, known = known, primary = primary }, Watcher)
end

--- The finding of `status` if the writable primary of this poll cannot commit. A wait that passes by itself is none.
---@return string?
function Watcher:outage()
  if not decision.decide({ members = { self.primary }, selection = "" }, settings).outage then return nil end
  ops.sleep(settings.times.query)
  local survey = self.group:survey()
  -- The next call deals with a primary that has failed meanwhile.
  if not list.contains(survey.writable, self.primary.name) then return nil end
  local outage = decision.decide(evidence.read(self.group, nil, survey), settings).outage
  return outage and "clients cannot write: " .. decision.sentence(outage)
end

---@param changes mysql_ha.Memory
function Watcher:remember(changes)
  for name, value in pairs(changes) do self.known[name] = value end
  memory.write(self.group, self.known)
end

--- The next outage gets new attempts and new reports.
function Watcher:end_outage()
  if not (self.known.starts or self.known.reported) then return end
  self.known.starts, self.known.reported = nil, nil
  memory.write(self.group, self.known)
end

--- Calls on_finish, unless that has succeeded for this reason. Only the first clause counts: the details may vary.
---@param reason string
function Watcher:report(reason)
  local clause, reported = reason:match("^(.-)[:;.] ") or reason, self.known.reported or {}
  if reported[clause] or not settings.heal.failover then return end
  local is_sent = procedure.notify { procedure = "mysql_ha.heal", summary = "Keep a primary writable",
    hosts = self.group.names, uses = groups.USES, error = reason }
  if is_sent then self:remember { reported = merge(reported, { [clause] = true }) } end
end

--- The unfinished failover that it has started. One that has ended by itself is the operator's from now on, also if
--- the operator abandons it, or kills its resume.
---@return ops.procedure.UnfinishedRun?
function Watcher:own_run()
  local run = list.filter(procedure.unfinished(self.group.names), function(one)
    return one.procedure == "mysql_ha.failover" and one.note == NOTE
  end)[1]
  if run and not unfinished.is_live(run) and not unfinished.is_killed(run) then
    self:remember { starts = MOST_STARTS, resumed = { run = run.run, times = MOST_RESUMES } }
  end
  return run
end

--- Runs opshost without a terminal and without answers, so that each question stops it.
---@param command string
---@param words string[]
---@return mysql_ha.Healing
function Watcher:call(command, words)
  local result = machine.run(procedure.command_line(command, words),
    { accept = "any", on_line = function(line) print(line) end })
  self:own_run()
  return { exit_code = result.exit_code or EXIT_FAILED }
end

---@param run ops.procedure.UnfinishedRun  its own
---@return mysql_ha.Healing
function Watcher:resume(run)
  local sentence = decision.sentence(unfinished.finding(run))
  if unfinished.is_live(run) then
    -- It has outlived the call that started it, and calls on_finish itself.
    print("Not healed: " .. sentence)
    return { exit_code = EXIT_REFUSED }
  end
  local resumed = self.known.resumed
  local times = resumed and resumed.run == run.run and resumed.times or 0
  if times >= MOST_RESUMES then
    self:remember { starts = MOST_STARTS }
    return { refusal = sentence }
  end
  local mark = rules.maintenance(self.group)
  if mark then return { refusal = ("%s, and %s"):format(mark, sentence) } end
  self:remember { resumed = { run = run.run, times = times + 1 } }
  print(("The failover %s was killed. Resuming it."):format(run.run))
  return self:call("resume", { run.run })
end

---@param observed mysql_ha.Observed
---@return string?
function Watcher:obstacle(observed)
  local run, action = unfinished.findings(self.group)[1], observed.result.action
  if run then return decision.sentence(run) end
  local refusal, outage = observed.result.refusal, observed.result.outage
  -- A primary that refuses opshost is alive, and the finding of `status` has its error.
  local refuses = list.filter(observed.facts.members, function(member)
    return member.state == "unknown" and outage ~= nil and member.name == outage.server
  end)[1]
  if not action then return decision.sentence(assert(refuses and outage or refusal)) end
  if observed.change then return ("%s may still work: %s has changed meanwhile"):format(action.old, observed.change) end
  if (self.known.starts or 0) >= MOST_STARTS then
    return ("the failover of %s has not succeeded, and is not started again. `%s` names the next command")
      :format(action.old, self.group:command "status")
  end
  return rules.obstacle(self.group, observed.facts, action, self.known)
    or rehearsal.failure_of_run(self.group, merge(action, { refusing = refusing_replicas(action.survivors) }))
end

--- For a primary that has not answered the survey.
---@param survey table
---@param began number  ops.now() before that survey
---@return mysql_ha.Healing
function Watcher:fail_over(survey, began)
  local observed = observation.confirm(self.group, survey, began)
  if observed.is_back then return { is_back = true } end
  local obstacle = self:obstacle(observed)
  if obstacle then return { refusal = "no unattended failover, because " .. obstacle } end
  self:remember { starts = (self.known.starts or 0) + 1 }
  print(("%s has failed. Starting a failover."):format(observed.result.action.old))
  return self:call("run", { "--note", NOTE, "mysql_ha.failover", "--servers", table.concat(self.group.names, ",") })
end

return open
