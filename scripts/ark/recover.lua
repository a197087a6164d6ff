-- opshost run ark.recover --inventory FILE [--target WHAT]: finds what is broken in an Ark site and recovers it, each
-- part by its own procedure. WHAT is what the alarm names: an address, a container, a host or a business database.
local agendas = require "ark.lib.recovery.agenda"
local assumptions = require "ark.lib.assumptions"
local component = require "ark.lib.recovery.component"
local diagnosis = require "ark.lib.recovery.diagnosis"
local maintenance = require "ark.lib.recovery.maintenance"
local ops = require "ops"
local planned = require "shared.planned"
local procedure = require "ops.procedure"
local report = require "ark.lib.report"
local settings = require "ark.recovery.settings"
local site_hooks = require "ark.lib.site_hooks"
local survey = require "ark.lib.survey"
local targets = require "ark.lib.recovery.targets"
local worlds = require "ark.lib.recovery.world"
local param = procedure.param

-- Texts ---------------------------------------------------------------------------------------------------------------

local KINDS = { software = "software", crash = "host crash", hardware = "lost hardware" }

local function table_of(findings)
  local rows = { { "host", "container", "kind", "what is wrong" } }
  for _, finding in ipairs(findings) do
    rows[#rows + 1] = { finding.host, finding.container, KINDS[finding.fault], finding.seen }
  end
  return report.columns(rows, 4)
end

-- The containers of a host that is down cannot be asked; they are looked at once it is back.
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
local function end_plan(ctx, name, failure)
  ctx:step(name, {
    done = function() return false, failure.message end,
    run = function() end,
  })
end

-- Returns whether it succeeded.
local function recover(ctx, world, finding, states)
  ctx:log(("%s%s: %s (%s)"):format(finding.host or "no host", finding.container and " " .. finding.container or "",
    finding.seen, KINDS[finding.fault]))
  local _, failure = ctx:try("recovery", function()
    if finding.procedure == "detached" then
      ctx:call("ark.cleanup_detached", { host = finding.host, container = finding.container })
      return
    end
    ctx:call("ark.recovery." .. finding.procedure, { target = host_of(ctx, finding, states),
      container = finding.container, port = finding.port, fault = finding.fault })
  end, PASSING)
  if not failure then return true end
  ctx:log("not recovered: " .. failure.message)
  if world.is_planned then end_plan(ctx, "what follows", failure) end
  return false
end

-- Who answers "stop" about a change in doubt means the whole run.
local function is_waiting(failure)
  if failure.detail and failure.detail.is_in_doubt then return false end
  for _, code in ipairs(WAITING) do
    if failure.code == code then return true end
  end
  return false
end

-- Recovers findings at the same time, or leaves them to a person. Returns how many succeeded.
local function attend_to(ctx, world, batch, states)
  local agenda, items, succeeded = world.agenda, {}, 0
  for _, finding in ipairs(batch) do
    local name, is_left = agenda:begin(finding), agenda:is_left(finding)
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

-- The findings that concern the target. Those of hosts that had crashed are put down to the crash.
local function look(ctx, world)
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

local function named(name, round) return round == 1 and name or ("%s, %d"):format(name, round) end

local function confirm(ctx, heading, new, seen)
  ctx:confirm("begin", {
    text = ("%s:\n%s\n%sRecover that, in this order?"):format(heading, table_of(new), awaited_text(seen)),
  })
end

-- Asks about the findings that nobody has agreed to. Without a yes the first round ends the run, and a later one leaves
-- them. They keep their places among the others, so that a resume with a yes has the same steps around them.
local function agree(ctx, world, seen, round)
  local agenda = world.agenda
  local new = agenda:unagreed(seen.findings)
  if #new == 0 then return end
  if round == 1 then
    confirm(ctx, "This is broken", new, seen)
    return agenda:agree(new)
  end
  -- A resume asks again unless a step of the same group has followed. So it keeps a yes, and no other answer.
  local results = ctx:each({ "round " .. round }, { on_error = "collect" }, function()
    confirm(ctx, "This is still broken, or broke meanwhile", new, seen)
    ctx:step("agreed", { run = function() end })
  end)
  local failure = results.failed[1] and results.failed[1].error
  if not failure then return agenda:agree(new) end
  if not is_waiting(failure) then error(failure, 0) end
  for _, finding in ipairs(new) do agenda:leave(finding, failure) end
end

-- Recorded: a resume may succeed where nobody had answered, and still has to come by the steps behind it.
local function is_to_look(ctx, world, stage, succeeded)
  return not world.is_planned and ctx:fact("look again after " .. stage, function() return succeeded > 0 end)
end

-- Returns whether to look again.
local function recover_all(ctx, world, list, states, round)
  local succeeded, stages = 0, world.agenda:stages(list)
  for index, stage in ipairs(stages) do
    for _, batch in ipairs(stage) do succeeded = succeeded + attend_to(ctx, world, batch, states) end
    if index < #stages and is_to_look(ctx, world, ("part %d of round %d"):format(index, round), succeeded) then
      return true
    end
  end
  return succeeded > 0
end

-- What is to do, or nil. Only a look that finds something is recorded: at the end a resume looks anew, because what was
-- repaired meanwhile may show more. The second result is the look, if it is not from the journal.
local function look_for_work(ctx, world, round)
  local now
  local seen = ops.try(function()
    return ctx:fact(named("what is broken", round), function()
      now = look(ctx, world)
      local open = world.agenda:open(now.findings, settings.attempts)
      if #open == 0 then ctx:fail("nothing is to do") end
      return { findings = open, notes = now.notes, awaited = now.awaited, states = now.states }
    end)
  end, { "procedure.failed" })
  return seen, now
end

-- Returns whether to look again.
local function one_round(ctx, world, round)
  local seen, now = look_for_work(ctx, world, round)
  for _, note in ipairs(round == 1 and (seen or now).notes or {}) do ctx:log(note) end
  world.last_look = not seen and now or nil
  if not seen then return false end
  agree(ctx, world, seen, round)
  -- A plan changes nothing, so there is nothing new to see after it.
  if round == 1 then world.is_planned = planned.is_plan(ctx, "look at the site again") end
  -- A plan does not come to the verdict, so it lists here what the run will not repair.
  for _, text in ipairs(world.is_planned and now and now.left_alone or {}) do ctx:found(text) end
  local has_changed = recover_all(ctx, world, seen.findings, seen.states, round)
  return not world.is_planned and (has_changed or now == nil)
end

local function look_at_butler(ctx, world)
  -- In a plan the site's function would see the alarms that there are now.
  if world.is_planned and site_hooks.find("ark.butler.green") then return end
  ctx:manual("Butler", {
    text = "In Butler's console check every product: all rows are green, and the alarm has cleared.",
    answer = "green",
    hook = "ark.butler.green",
    args = { host = world.target and world.target.host },
  })
end

-- False for a container that was replaced by another one.
local function is_there(world)
  local target = world.target
  if not target or not target.container then return true end
  return #survey.select(survey.containers(world.swarm), { host = target.host, name = target.container }) > 0
end

-- What the verdict does not cover.
local function left_out_text(world, seen)
  local texts, target = {}, world.target
  for _, one in ipairs(seen.skipped) do
    local concerns = not target or not target.container
      and (not one.host or one.host == target.host and not target.port)
    if concerns then texts[#texts + 1] = one.seen end
  end
  return texts[1] and "left out: " .. table.concat(texts, "; ")
end

-- Ends the run with what waits for a person, is still broken or could not be looked at. This look is not recorded,
-- because nothing depends on it.
local function conclude(ctx, world)
  local seen, agenda = world.last_look or look(ctx, world), world.agenda
  local title = world.target and world.target.title or "the site"
  if seen.others > 0 then
    ctx:log(("%d other faults of the site are left alone; without --target they are recovered, too"):format(
      seen.others))
  end
  local broken, problems, unseen = agenda:open(seen.findings), {}, table.concat(seen.unseen, "; ")
  if #agenda.left > 0 then problems[1] = "these parts were skipped, and the others continued:\n" .. agenda:text() end
  for _, text in ipairs(seen.left_alone or {}) do problems[#problems + 1] = text end
  if #broken > 0 then
    problems[#problems + 1] = "this is still broken:\n" .. table_of(broken)
  end
  if unseen ~= "" then
    problems[#problems + 1] = (#problems == 0 and "no fault was found in " .. title .. ", but this" or "this")
      .. " could not be checked: " .. unseen
  end
  local left_out = left_out_text(world, seen)
  if problems[1] then problems[#problems + 1] = left_out end
  local text = table.concat(problems, "\n")
  if #agenda.left > 0 then error(agenda:failure(text), 0) end
  if text ~= "" then ctx:fail(text) end
  local verdict = not is_there(world) and "no longer exists, and is not needed"
    or left_out and "is healthy as far as it was checked" or "is healthy"
  ctx:log(("%s %s: %d containers were checked%s"):format(title, verdict, seen.count,
    left_out and "; " .. left_out or ""))
  if world.has_recovered then look_at_butler(ctx, world) end
end

local function run(ctx, p)
  local world, round = worlds.open(ctx), 1
  assumptions:require(ctx, world, { "settings", "recoveries" })
  world.agenda = agendas.new()
  world.target = p.target and ctx:fact("target", function() return targets.find(ctx, world, p.target) end) or nil
  maintenance.check(ctx, world)
  while one_round(ctx, world, round) do round = round + 1 end
  if world.is_planned then look_at_butler(ctx, world) else conclude(ctx, world) end
end

return procedure.define {
  summary = "Find what is broken in an Ark site, and recover it",
  source = "Ark fault recovery guide",
  api = 1,
  forbid_skips = "a database pair could get two primaries, or ZooKeeper could lose its quorum",
  params = {
    target = param.string {
      optional = true, doc = "what the alarm names: an address, a container or a host; default is the whole site",
    },
  },
  uses = component.USES,
  run = run,
}
