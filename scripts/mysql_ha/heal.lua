-- opshost run mysql_ha.heal [--servers HOSTS]: for a timer. Allows writes on a primary that has restarted read-only.
-- With the setting heal.failover, it also starts a failover that needs no person.
-- Exit code 0: clients can write. 5: they cannot, and that needs a person. 2 or 4: an error; the next call tries again.
--
-- It is no procedure, because an interrupted one would lock the servers until somebody resumes it. Each change
-- of its own can be repeated, and a failover is a run of its own.
local list, ops, zk = require "ops.list", require "ops", require "zk"
local clients, decision = require "mysql_ha.lib.clients", require "mysql_ha.lib.decision"
local events, evidence = require "mysql_ha.lib.events", require "mysql_ha.lib.evidence"
local groups, replication = require "mysql_ha.lib.group", require "mysql_ha.lib.replication"
local report, restarted = require "mysql_ha.lib.report", require "mysql_ha.lib.unattended.restarted"
local settings = require("mysql_ha.library").settings
local single, watcher_of = require "mysql_ha.lib.single", require "mysql_ha.lib.unattended.watcher"
local findings, unfinished = require "mysql_ha.lib.findings", require "mysql_ha.lib.checks.unfinished"

local EXIT_FAILED, EXIT_REFUSED = 2, 5
local REQUEST = { procedure = "repair" }

local group = groups.of_arguments(ops.args)
local began, first_survey = ops.now(), group:survey()
local watcher = watcher_of(group, first_survey)
local poll = watcher.known.primary

---@class mysql_ha.Healing  Without a field: a primary is writable.
---@field refusal string?
---@field repair mysql_ha.Repair?
---@field members mysql_ha.Member[]?
---@field exit_code integer?  of a failover
---@field is_back boolean?  true: a silent primary answers again

---@param reason string
---@return mysql_ha.Healing
local function refuse(reason)
  return { refusal = ("%s. `%s` names the next command"):format(reason, group:command "status") }
end

--- Whether the server that the replicas follow is writable.
---@param survey table
---@return boolean
local function is_serving(survey) return survey.root ~= nil and list.contains(survey.writable, survey.root) end

--- The cheap checks come first: the evidence for a failover includes a scan of the binary log.
---@return mysql_ha.Healing
local function decide()
  local survey = group:survey()
  if is_serving(survey) then return {} end
  if survey.writable[1] then
    local result = decision.decide(evidence.read(group, REQUEST, survey), settings)
    return { refusal = not result.primary and decision.sentence(result.findings[1]) or nil }
  end
  local run = unfinished.runs(group)[1]
  if run then
    return { refusal = ("the run %s of %s holds the servers (%s). See `opshost show %s`"):format(run.run,
      run.procedure, run.state, run.run) }
  end
  local silent = list.filter(survey.members, function(member) return not member.reachable end)
  for _, member in ipairs(silent) do
    if not poll or (survey.root or poll.name) ~= poll.name
      or not (findings.is_down(member) and restarted.was_down(group, poll, member.name)) then
      return refuse(("%s does not answer: %s"):format(member.name, member.error.message))
    end
    survey.root = poll.name
  end
  -- Selected by itself, the old primary of a cluster looks like a single server after a failover.
  if group:selection() == "" then survey.root = survey.root or single.name(survey) end
  if not survey.root then return refuse "the replicas do not show which server was the primary" end
  local doubt = restarted.doubt(restarted.read(group:get(survey.root)))
  if doubt then return refuse(("%s stays read-only: %s"):format(survey.root, doubt)) end

  local facts = evidence.read(group, REQUEST, survey)
  local gap = silent[1] and poll and restarted.gap(facts.members, poll)
  if gap then return refuse(("%s stays read-only: %s"):format(survey.root, gap)) end
  facts.members = list.filter(facts.members, function(member) return survey.by_name[member.name].reachable end)
  local result = decision.decide(facts, settings, REQUEST)
  local repair = result.action
  if not repair then return { refusal = decision.sentence(result.refusal) } end
  local obstacle = repair.primary ~= survey.root and repair.primary .. " may have been the primary"
    or restarted.obstacle(facts.members, repair)
  if obstacle then return refuse(("%s stays read-only: %s"):format(survey.root, obstacle)) end
  return { repair = repair, members = facts.members }
end

---@return mysql_ha.Healing
local function heal()
  local found = decide()
  if not found.repair then return found end
  local primary = group:get(found.repair.primary)
  -- Semi-sync comes first, or the first commits would succeed without a copy on a replica.
  if found.repair.semi_sync == "on" then
    local names = list.map(restarted.acknowledgers(found.members, primary.name), function(one) return one.name end)
    replication.acknowledge(groups.open { primary.name, unpack(names) }, primary, { source_enabled = "ON" })
    -- That has waited for the replicas, and an operator may have begun meanwhile.
    found = decide()
    if not found.repair then return found end
    if found.repair.primary ~= primary.name then return refuse(primary.name .. " is no longer the primary") end
  end
  print(("%s has restarted read-only, and has all transactions of its replicas. Allowing writes."):format(primary.name))
  primary.db:set_read_only(false)
  return found
end

--- Unlike a procedure, it does not wait for the lock: the holder is changing the roles.
---@return mysql_ha.Healing
local function heal_under_lock()
  if not settings.zookeeper then return heal() end
  local found, busy = ops.try(function()
    return zk.connect { hosts = settings.zookeeper }:lock(settings.lock, { timeout = "2s", acl = "open" }, heal)
  end, { "zk.lock_busy" })
  return found or { refusal = "another run has the lock: " .. busy.message }
end

--- Whether no server is writable, and the last primary may be one that does not answer.
---@param survey table
---@return boolean
local function may_have_failed(survey)
  local silent = list.filter(survey.members, function(member) return not member.reachable end)
  local root = survey.by_name[survey.root or poll and poll.name or ""]
  return not survey.writable[1] and silent[1] ~= nil and not (root and root.reachable)
end

--- The failover starts outside of the ZooKeeper lock, because it takes that lock itself.
---@return mysql_ha.Healing
local function heal_or_fail_over()
  local may_fail_over = settings.heal.failover
  -- It may have been killed after the promotion, and before it has moved the clients.
  local run = may_fail_over and watcher:own_run()
  if run then return watcher:resume(run) end
  if watcher.primary then return { refusal = watcher:outage() } end
  local found = may_fail_over and may_have_failed(first_survey) and watcher:fail_over(first_survey, began)
  if found and not found.is_back then return found end
  found = heal_under_lock()
  if not (found.refusal and may_fail_over) then return found end
  -- The short outage of a switchover is no reason to page somebody.
  ops.sleep(settings.times.query)
  return is_serving(group:survey()) and {} or heal_under_lock()
end

local result, failure = ops.try(heal_or_fail_over,
  { "mysql.*", "ssh.*", "zk.*", "local.*", "wait.timeout", "group.failed" })
-- An error is a reason to page somebody too.
if failure then
  watcher:report(report.printable(failure.message))
  error(failure, 0)
end
if result.refusal then
  local refusal = report.printable(result.refusal)
  print("Not healed: " .. refusal)
  watcher:report(refusal)
  os.exit(EXIT_REFUSED)
end
if result.exit_code then os.exit(result.exit_code) end
watcher:end_outage()
if not result.repair then return end

local primary = group:get(result.repair.primary)
-- A switchover starts the scheduler only until the next restart.
local idle = primary:value "@@GLOBAL.event_scheduler" == "OFF" and events.enabled(primary) or {}
if idle[1] then
  print(report.printable(("Only with event_scheduler = ON does %s run %s"):format(primary.name,
    table.concat(idle, ", "))))
end
-- A check script of keepalived may have moved the address during the restart.
local holder = settings.keepalived and clients.holder(group.servers)
if holder and holder ~= primary.name then
  local text = ("The keepalived address is on the replica %s, so its clients cannot write. Run `%s`"):format(holder,
    group:command("switchover --to " .. holder))
  print(text)
  watcher:report(text)
  os.exit(EXIT_FAILED)
end
