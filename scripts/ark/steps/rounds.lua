-- The rounds of ark.recover: survey, ask, run the phases. A resume replays them from the journal.
local agendas = require "ark.lib.recovery.agenda"
local closing = require "ark.lib.checks.closing"
local container_steps = require "ark.lib.container_steps"
local diagnosis = require "ark.lib.recovery.diagnosis"
local held_back = require "ark.lib.recovery.held_back"
local maintenance = require "ark.lib.recovery.maintenance"
local ops = require "ops"
local planned = require "shared.planned"
local report = require "ark.lib.report"
local settings = require "ark.recovery.settings"
local targets = require "ark.lib.recovery.targets"
local worlds = require "ark.lib.recovery.world"

local M = {}

-- Texts ---------------------------------------------------------------------------------------------------------------

local KINDS = { software = "software", crash = "host crash", hardware = "lost hardware" }

--- The findings as text, in the order of their recovery.
---@param world any
---@param findings ark.Finding[]
---@return string
function M.table_of(world, findings)
  local rows = { { "phase", "host", "container", "kind", "what is wrong" } }
  for _, stage in ipairs(world.agenda:stages(findings, world.phases)) do
    for _, batch in ipairs(stage) do
      for _, one in ipairs(batch) do
        rows[#rows + 1] = { one.phase, one.host, one.container, KINDS[one.fault], one.seen }
      end
    end
  end
  return report.columns(rows, 5)
end

-- The containers of a host that is down cannot be asked; they are looked at once it is back.
---@param seen table
---@return string
local function awaited_text(seen)
  local lines = {}
  for _, finding in ipairs(seen.findings) do
    local names = finding.procedure == "host" and seen.awaited[finding.host]
    if names then
      lines[#lines + 1] = ("Then, on %s, its databases and what has not come back by itself of: %s\n"):format(
        finding.host, table.concat(names, ", "))
    end
  end
  return table.concat(lines)
end

-- One finding ---------------------------------------------------------------------------------------------------------

-- Errors of one recovery after which it counts as failed.
local PASSING = { "docker.*", "ssh.*", "zk.*", "mysql.*", "http.*", "local.*", "service.*", "group.failed",
  "procedure.goal", "procedure.failed", "procedure.guard", "procedure.require" }

-- Errors that leave it as it is: a question without an answer, a no, or another run on its host.
local WAITING = { "answer.needed", "procedure.refused", "procedure.target_busy", "procedure.unfinished" }

-- The deployment's folders do not always tell on which host a lost container was.
---@param ctx any
---@param finding ark.Finding
---@param states table<string, string>
---@return string
local function host_of(ctx, finding, states)
  if finding.host then return finding.host end
  local hosts = {}
  for name, state in pairs(states) do hosts[#hosts + 1] = state == "up" and name or nil end
  table.sort(hosts)
  hosts[#hosts + 1] = "none"
  local answer = ctx:choose("its host", {
    text = ("%s has a run script and is on no host. On which host should it be recreated?"):format(finding.container),
    choices = hosts,
    assume = "none",
  })
  return answer ~= "none" and answer or ctx:fail(finding.container .. " is left out")
end

-- A plan does not see what a recovery would do after an error, and has to say so.
---@param ctx any
---@param name string
---@param failure any
local function end_plan(ctx, name, failure)
  ctx:step(name, {
    done = function() return false, failure.message end,
    run = function() end,
  })
end

-- Returns whether it succeeded.
---@param ctx any
---@param world any
---@param finding ark.Finding
---@param states table<string, string>
---@return boolean
local function recover(ctx, world, finding, states)
  ctx:log(("%s%s: %s (%s)"):format(finding.host or "no host", finding.container and " " .. finding.container or "",
    finding.seen, KINDS[finding.fault]))
  local _, failure = ctx:try("recovery", function()
    if finding.procedure == "detached" then
      ctx:call("ark.cleanup_detached", { host = finding.host, container = finding.container })
      return
    end
    ctx:call("ark.recovery." .. finding.procedure, { target = host_of(ctx, finding, states),
      container = finding.container, port = finding.port, fault = finding.fault, force = finding.force })
  end, PASSING)
  -- A second attempt would restart or recreate the container again.
  if finding.force then world.force, world.forced_failure = nil, failure and failure.message end
  if not failure then return true end
  ctx:log("not recovered: " .. failure.message)
  if world.is_planned then end_plan(ctx, "what follows", failure) end
  return false
end

-- Who answers "stop" about a change in doubt means the whole run.
---@param failure any
---@return boolean
local function is_waiting(failure)
  if failure.detail and failure.detail.is_in_doubt then return false end
  return ops.list.contains(WAITING, failure.code)
end

-- Recovers findings at the same time, or leaves them to a person. Returns how many succeeded.
---@param ctx any
---@param world any
---@param batch ark.Finding[]
---@param states table<string, string>
---@return integer
local function attend_to(ctx, world, batch, states)
  local agenda, items, succeeded = world.agenda, {}, 0
  for _, finding in ipairs(batch) do
    -- The recovery of a pair takes both of its servers.
    local is_over = finding.is_decided_once and agenda.decided[finding.pair or ""]
    local name, is_left = not is_over and agenda:begin(finding), is_over or agenda:is_left(finding)
    local other = not is_left and agenda:leave_with(finding)
    if other then
      ctx:log(("%s is left as it is: it waits for %s"):format(name, other))
    elseif not is_left then
      if finding.procedure == "host" and finding.fault == "crash" then agenda:follow(finding.host) end
      items[#items + 1] = { name = name, finding = finding }
    end
  end
  -- A resume runs failed items again. `ctx:try` would record that nobody has answered.
  local results = ctx:each(items, { on_error = "collect" }, function(item)
    return recover(ctx, world, item.finding, states)
  end)
  for _, failed in ipairs(results.failed) do
    if not is_waiting(failed.error) then error(failed.error, 0) end
    agenda:leave(failed.item.finding, failed.error)
    ctx:log(failed.item.name .. " is left as it is; the end of this run says why")
    if world.is_planned then end_plan(ctx, "what follows for " .. failed.item.name, failed.error) end
  end
  for _, result in ipairs(results.succeeded) do
    agenda:finish(result.item.finding, result.value)
    if result.value then succeeded = succeeded + 1 end
  end
  world.has_recovered = world.has_recovered or succeeded > 0
  return succeeded
end

-- Looks ---------------------------------------------------------------------------------------------------------------

-- If none answers, the way from here is broken, and not the site.
---@param ctx any
---@param world any
---@param states table<string, string>
local function require_an_answer(ctx, world, states)
  for _, state in pairs(states) do
    if state == "up" then return end
  end
  for _, machine in ipairs(world.machines) do
    if states[machine.name] == "unknown" then
      ctx:refuse(("no host can be checked; no access to %s: %s"):format(machine.name,
        world.swarm.problems[machine.name]))
    end
  end
  if #world.machines > 1 then
    ctx:refuse(("none of the %d hosts answers: check the network connection from this machine"):format(#world.machines))
  end
end

--- The findings that concern the target. Those of hosts that had crashed are put down to the crash.
---@param ctx any
---@param world any
---@return table
function M.look(ctx, world)
  local seen = diagnosis.read(world)
  require_an_answer(ctx, world, seen.states)
  maintenance.leave_out(world, seen)
  local findings = seen.findings
  for _, finding in ipairs(findings) do
    if world.agenda.crashed[finding.host or ""] and finding.fault == "software" then finding.fault = "crash" end
  end
  seen.findings = targets.select(findings, world.target)
  seen.unseen, seen.left_alone = targets.unseen(seen.unseen, world.target)
  -- What the target needs may be among them.
  seen.others = #findings - #seen.findings
  return seen
end

-- Rounds --------------------------------------------------------------------------------------------------------------

---@param name string
---@param round integer
---@return string
local function named(name, round) return round == 1 and name or ("%s, %d"):format(name, round) end

---@param ctx any
---@param world any
---@param heading string
---@param new ark.Finding[]
---@param seen table
local function confirm(ctx, world, heading, new, seen)
  ctx:confirm("begin", {
    text = ("%s:\n%s\n%sRecover that, in this order?"):format(heading, M.table_of(world, new), awaited_text(seen)),
  })
end

-- Asks about the findings that nobody has agreed to. Without a yes the first round ends the run, and a later one leaves
-- them. They keep their places among the others, so that a resume with a yes has the same steps around them.
---@param ctx any
---@param world any
---@param seen table
---@param round integer
local function agree(ctx, world, seen, round)
  local agenda = world.agenda
  local new = agenda:unagreed(seen.findings)
  if #new == 0 then return end
  if round == 1 then
    confirm(ctx, world, "This is broken", new, seen)
    agenda:agree(new)
    return
  end
  -- A resume asks again unless a step of the same group has followed. So it keeps a yes, and no other answer.
  local results = ctx:each({ "round " .. round }, { on_error = "collect" }, function()
    confirm(ctx, world, "This is still broken, or broke meanwhile", new, seen)
    ctx:step("agreed", { run = function() end })
  end)
  local failure = results.failed[1] and results.failed[1].error
  if failure and not is_waiting(failure) then error(failure, 0) end
  if not failure then agenda:agree(new) end
  for _, finding in ipairs(failure and new or {}) do agenda:leave(finding, failure) end
end

-- Recorded: a resume may succeed where nobody had answered, and still has to come by the steps behind it.
---@param ctx any
---@param world any
---@param stage string
---@param succeeded integer
---@return boolean
local function is_to_look(ctx, world, stage, succeeded)
  return not world.is_planned and ctx:fact("look again after " .. stage, function() return succeeded > 0 end)
end

-- Returns whether to look again.
---@param ctx any
---@param world any
---@param list ark.Finding[]
---@param states table<string, string>
---@param round integer
---@return boolean
local function recover_all(ctx, world, list, states, round)
  local succeeded, stages = 0, world.agenda:stages(list, world.phases)
  for index, stage in ipairs(stages) do
    for _, batch in ipairs(stage) do succeeded = succeeded + attend_to(ctx, world, batch, states) end
    if index < #stages and is_to_look(ctx, world, ("part %d of round %d"):format(index, round), succeeded) then
      return true
    end
  end
  return succeeded > 0
end

-- What is to do, or nil. Only a look that finds something is recorded: at the end a resume looks anew, because what was
-- repaired meanwhile may show more. `is_over`: it has found only what a person has decided about. The second result is
-- the look, if it is not from the journal.
---@param ctx any
---@param world any
---@param round integer
---@return table?
---@return table?
local function look_for_work(ctx, world, round)
  local now
  local seen = ops.try(function()
    return ctx:fact(named("what is broken", round), function()
      now = M.look(ctx, world)
      local open = world.agenda:open(now.findings, settings.attempts)
      local held = held_back.unasked(world, now.held_back or {}, world.asked_hosts)
      local is_over = #open == 0 and #held == 0
      if is_over and not world.agenda:has_decided(now.findings) then ctx:fail("nothing is to do") end
      return { findings = open, notes = now.notes, awaited = now.awaited, states = now.states, held_back = held,
        is_over = is_over or nil }
    end)
  end, { "procedure.failed" })
  return seen, now
end

-- Offers to give held-back containers a restart policy again. Then the next survey finds them as stopped ones.
---@param ctx any
---@param world any
---@param held ark.HeldBack
---@return boolean is_released
local function offer_start(ctx, world, held)
  local answer = ctx:choose("held back on " .. held.host, {
    text = ('These containers on %s are stopped with the restart policy "no", as ark.maintenance.stop leaves them: %s. '
      .. 'If the maintenance is over, set the policy "always" and recover them (start)? If the journal of that stop '
      .. "exists, use ark.maintenance.start on its machine instead, which also puts the DRDS nodes back.")
      :format(held.host, table.concat(held.containers, ", ")),
    choices = { "start", "leave" },
    default = "leave",
  })
  if answer == "leave" then return false end
  local machine = worlds.also(ctx, world, held.host).machine
  for _, name in ipairs(held.containers) do
    container_steps.set_policy(ctx, machine, name, ("restart policy of %s on %s"):format(name, held.host), "always")
  end
  return true
end

-- Returns whether to look again.
---@param ctx any
---@param world any
---@param round integer
---@return boolean
local function one_round(ctx, world, round)
  local seen, now = look_for_work(ctx, world, round)
  for _, note in ipairs(round == 1 and (seen or now).notes or {}) do ctx:log(note) end
  world.last_look = (not seen or seen.is_over) and now or nil
  world.agenda.is_replaying = now == nil
  local is_finished = not seen or seen.is_over and now
  if is_finished then return false end
  ---@cast seen table
  -- An earlier command ended here, and its operator may have changed their mind.
  if seen.is_over then world.agenda.decided = {} end
  local is_released = false
  for _, held in ipairs(seen.held_back or {}) do
    world.asked_hosts[held.host] = true
    is_released = offer_start(ctx, world, held) or is_released
  end
  agree(ctx, world, seen, round)
  -- A plan changes nothing, so there is nothing new to see after it.
  if round == 1 then world.is_planned = planned.is_plan(ctx, "look at the site again") end
  -- A plan does not come to the verdict, so it lists here what the run will not repair.
  for _, text in ipairs(world.is_planned and now and now.left_alone or {}) do ctx:found(text) end
  -- The other containers may need those that were released.
  if is_released and not world.is_planned then return true end
  local has_changed = recover_all(ctx, world, seen.findings, seen.states, round)
  return not world.is_planned and (has_changed or now == nil)
end

--- Recovers what concerns `world.target`, until nothing is left to try. Sets `agenda`, `is_planned`, `has_recovered`,
--- `last_look` and `forced_failure` of `world`.
---@param ctx any
---@param world any
---@param phases string[]
function M.run(ctx, world, phases)
  world.agenda, world.phases, world.asked_hosts = agendas.new(), phases, {}
  local round = 1
  closing.is_deferred = true
  while one_round(ctx, world, round) do round = round + 1 end
  closing.is_deferred = false
end

return M
