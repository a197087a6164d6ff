-- The coordinator of a fleet: a run whose steps start pods and serve the shards in them. Each process of the run makes
-- a round, and a rollback one more: new pods for the shards that have work left. What is left stands in their journals.
local native = ...

local notes = native.internal("journal/notes")
local run = native.internal("process/run")
local frames = native.internal("process/frame")
local cleanup = native.internal("engine/cleanup")
local record_setup = native.internal("locks/other_runs/record_setup")
local shardable = native.internal("engine/shardable")
local skips = native.internal("operator/questions/skips")
local fan_out = native.internal("fan_out")
local ending = native.internal("fleet/ending")
local supplies = native.internal("fleet/supplies")
local fleet_options = native.internal("fleet/options")

local raw_pcall, raw_error = native.pcall, error

local OWN = native.fleet_terms().own_steps
local DELETE = "delete the pods"

local coordinator = { uses = { k8s = "destroy" } }

-- id, options, hosts (of each shard), supplies, pods, shards (of this round); serving: how many have a process now;
-- is_stopping; failed_hosts
local fleet = { serving = 0, shards = {} }

--- What a shard has last told the coordinator beside its result.
---@param number integer
---@param note notes.Note
---@param of_last_process boolean?  ignores its earlier processes
---@return any
local function note_of_shard(number, note, of_last_process)
  local state, value = native.shard_state(number), nil
  for _, record in ipairs(state.records > 0 and native.read_run({ id = state.id, path = state.path }).records or {}) do
    if of_last_process and record.k == "session" then value = nil end
    if note:key_of(record) then value = record.note end
  end
  return value
end

-- Before the run ------------------------------------------------------------------------------------------------------

local function parameters_of(definition, p, number)
  local own = {}
  for name, value in pairs(p) do own[name] = value end
  own[shardable.parameter(definition)] = fleet.hosts[number]
  return own
end

--- Plans each shard with its own hosts, as its pod runs it. plan_one(p) plans the procedure.
function coordinator.plan(definition, p, plan_one)
  native.plan_remark("the run", ("is made by %d shards in pods of %s, which do not wait for each other; their Job is "
    .. "not listed"):format(#fleet.hosts, fleet.options.on))
  local numbers = {}
  for number = 1, #fleet.hosts do numbers[number] = { name = "shard " .. number } end
  native.internal("engine/group").each(numbers, { parallel = #numbers, on_error = "stop" }, function(_, number)
    shardable.work_for(fleet.hosts[number])
    plan_one(parameters_of(definition, p, number))
  end)
end

local function assignment_maker(definition, p, request)
  local given = request.options
  local chosen = native.chosen_inventory() and native.internal("inventory/chosen")
  local hosts = chosen and native.internal("inventory/outside_hosts").with_selected()
  -- `is_first`: an answer about steps in doubt is for those that the person has seen, not for those of a later crash.
  return function(number, state, mode, is_first)
    local work, own = native.surroundings(true), parameters_of(definition, p, number)
    work.id, work.script = state.id, native.fleet_of_run().script
    work.edited, work.any_edit = request.edited, given.edited
    work.inventory = chosen and chosen.absolute()
    work.limit, work.sudo = native.chosen_limit(), native.chosen_sudo()
    work.request = { mode = mode, name = definition.name, script = work.script, params = own, shard = {
      parallel = fleet.options.parallel, hosts = hosts,
      inventory = chosen and { file = work.inventory, limit = work.limit, outside = chosen.outside_record() },
      host_records = record_setup.own,
      -- Whether to roll back is decided here, for all shards.
      options = { yes = given.yes, answers = fleet.answers, on_failure = "stop",
        answer_words = given.answer_words, answers_file = given.answers_file,
        resume_command = { program = native.program_for_runs(), verb = "resume", run = native.run_folder().id },
        skip_hosts = given.skip_hosts, skip_steps = given.skip_steps,
        obstacles = given.obstacles or not run.rolls_back and run.on_failure == "rollback" and "postpone" or nil,
        in_doubt = is_first and given.in_doubt or nil } } }
    local its = fleet.supplies[number]
    return { name = "shard " .. number, journal = state.path, program = fleet.pods.container.command[1],
      files = its.files, variables = its.variables, secrets = supplies.secrets(its.secrets), work = work }
  end
end

--- Checks all that can be known before the run begins or goes on. Returns the options for its first record.
function coordinator.prepare(definition, p, request)
  local known = native.fleet_of_run()
  local options = fleet_options.of(definition, p, request, known and (notes.fleet_options():value() or known.options))
  local folders
  fleet.options, fleet.answers = options, request.options.answers
  fleet.hosts = known and notes.fleet_hosts():value()
    or fleet_options.divide(p[shardable.parameter(definition)], options.shards)
  fleet.supplies, folders = supplies.collect(definition, p, fleet.hosts, options.with or {})
  native.globals.require("k8s")
  -- A plan asks no cluster about the pods, but it finds the mistakes in the files.
  if request.mode == "plan" then
    native.internal("fleet/job").pod(options, folders)
    return options
  end
  fleet.pods = native.internal("fleet/pods").connect(options, folders)
  fleet.assignment = assignment_maker(definition, p, request)
  return options
end

-- A round -------------------------------------------------------------------------------------------------------------

local function tell_all(word)
  fleet.is_stopping = true
  for _, shard in pairs(fleet.shards) do shard:tell(word) end
end

function fleet.host_failed(host)
  if not fleet.failed_hosts[host.name] then table.insert(fleet.failed_hosts, host) end
  fleet.failed_hosts[host.name] = true
  fleet.is_over_limit = #fleet.failed_hosts > (fleet.options.max_fail or math.huge)
  if (host.stops or fleet.is_over_limit) and not fleet.is_stopping then tell_all("stop") end
end

-- Not ctx:step: a resume never takes up a step of an earlier round.
local function step(name, fn)
  local path = frames.path(name)
  native.append("step", { path = path })
  native.append("attempt", { path = path, number = 1 })
  native.step_state(path)
  native.log_step(path .. ": begins")
  local scope = { step = { path = path, repeatable = true, is_whole = true } }
  local ok, seen = raw_pcall(frames.scoped, scope, fn, path)
  if not ok and native.is_stop(seen) then raw_error(seen, 0) end
  native.record("end", { path = path, state = ok and "done" or "failed", seen = ok and seen or nil,
    error = not ok and native.to_error(seen) or nil }, true)
  if not ok then raw_error(seen, 0) end
  native.log_step(path .. ": " .. (seen or "done"))
end

local function serve(shard, mode_of, stops_others)
  local ok, failure = raw_pcall(step, shard.name, function(path)
    shard.step = path
    shard.outcome, shard.error = shard:serve(mode_of)
    local failed = shard.error
    if failed then raw_error(native.new_error(failed.code or "group.failed", failed.message or "it failed"), 0) end
    return shard.outcome == "stopped" and "stopped early" or nil
  end)
  if not ok and not shard.error then
    shard.outcome = native.is_stop(failure) and "stopped" or "failed"
    shard.error = shard.outcome == "failed" and native.to_error(failure) or nil
  end
  if shard.error and stops_others and not fleet.is_stopping then tell_all("stop") end
end

local function serve_all(numbers, mode_of, stops_others)
  local ended, failure = raw_pcall(fan_out.group, function(group)
    local left = #numbers
    for _, number in ipairs(numbers) do
      group:spawn(function()
        serve(fleet.shards[number], mode_of, stops_others)
        left = left - 1
      end)
    end
    -- This fiber is the one that Ctrl-C and --until reach.
    local ok, stop = raw_pcall(function()
      while left > 0 do native.sleep(0.05) end
    end)
    if ok then return end
    tell_all("interrupt")
    raw_error(stop, 0)
  end, {})
  if ended then return end
  if native.is_stop(failure) and (failure.code == "interrupted" or failure.code == "deadline.exceeded") then
    failure.message = failure.message .. " while waiting for the shards"
  end
  raw_error(failure, 0)
end

local function delete_pods_at_end()
  local round = frames.current().path
  cleanup.register(DELETE, function()
    -- The round is over whatever its end, so this clean-up reopens none of its steps.
    native.record("group", { path = round }, true)
    fleet.pods:delete(fleet.id)
  end, { timeout = 60 })
end

-- Pods of a coordinator that was killed. While they are there, they can tell at once that their shards have ended.
local function end_earlier_rounds(last)
  for _, shard in pairs(fleet.shards) do shard:has_no_process() end
  for round = 1, last do
    local state = native.cleanup_state(OWN .. "round " .. round .. "/" .. DELETE)
    if state and state ~= "ran" then frames.within(OWN .. "round " .. round, delete_pods_at_end) end
  end
end

--- `mode_of(state)` is what a shard in that state has to do, or nil.
local function make_round(mode_of, stops_others)
  fleet.id, fleet.shards, fleet.failed_hosts, fleet.is_stopping = native.fleet_of_run().id, {}, {}, false
  fleet.is_over_limit = false
  native.visit_within("")
  if not notes.fleet_hosts():value() then notes.fleet_hosts():record_value(fleet.hosts) end
  if not fleet.has_made_round then notes.fleet_options():record_value(fleet.options) end
  local numbers, round = {}, (notes.fleet_round():value() or 0) + 1
  for number = 1, #fleet.hosts do
    if mode_of(native.shard_state(number)) then
      numbers[#numbers + 1], fleet.shards[number] = number, native.internal("fleet/shard").new(fleet, number)
    end
  end
  for _, number in ipairs(numbers) do supplies.secrets(fleet.supplies[number].secrets) end
  if not fleet.has_made_round then end_earlier_rounds(round - 1) end
  fleet.has_made_round = true
  local ok, failure = true, nil
  if #numbers > 0 then
    notes.fleet_round():record_value(round)
    ok, failure = raw_pcall(frames.within, OWN .. "round " .. round, function()
      delete_pods_at_end()
      step("start the pods", function() fleet.pods:start(fleet.id, round, numbers) end)
      serve_all(numbers, mode_of, stops_others)
    end)
  end
  ending.note_owed(fleet)
  if not ok then raw_error(failure, 0) end
  ending.check(fleet)
end

local function to_clean_up(state) return state.owes and "cleanup" or nil end

-- The run is partial if one of its shards is.
local function take_pending()
  for number = 1, #fleet.hosts do
    for _, work in ipairs(native.shard_state(number).pending) do skips.add_pending(work.path, work.host) end
  end
end

local function has_undone()
  for number = 1, #fleet.hosts do
    local state = native.shard_state(number)
    if state.is_bound_to_rollback or state.state == "rolling back" then return true end
  end
  return false
end

--- Makes the shards finish. Returns the list of their results, or nil.
function coordinator.run()
  make_round(function(state)
    if state.state == "done" then return to_clean_up(state) end
    return state.records == 0 and "run" or "resume"
  end, true)
  take_pending()
  local results
  results, run.found = ending.results(fleet, "done")
  return results
end

--- True if a shard may have changed a host.
function coordinator.has_acted()
  for number = 1, #fleet.hosts do
    if native.shard_state(number).has_acted then return true end
  end
  return false
end

--- True if the engine has stopped a shard of this round for a decision.
function coordinator.awaits_decision()
  for number, shard in pairs(fleet.shards) do
    if shard.error and note_of_shard(number, notes.shard_decision, true) then return true end
  end
  return false
end

--- The hooks of the site that have matched in the shards; nil: one has not told, because it has skipped a host.
function coordinator.hook_matches()
  local all = {}
  for number = 1, #fleet.hosts do
    local matches = note_of_shard(number, notes.shard_hooks)
    if not matches then return nil end
    native.internal("front/text").append(all, matches)
  end
  return all
end

function coordinator.clean_up() make_round(to_clean_up, false) end

function coordinator.roll_back()
  if not native.rolling_back() then native.record("rollback", { state = "begun" }, true) end
  local ok, failure = raw_pcall(make_round, function(state)
    if state.state == "rolled_back" or not (state.has_acted or state.pending[1]) then return to_clean_up(state) end
    return "rollback"
  end, false)
  if not ok then
    if not has_undone() then native.append("rollback", { state = "withdrawn" }, true) end
    raw_error(failure, 0)
  end
  take_pending()
  run.found = select(2, ending.results(fleet, "rolled_back"))
  native.record("rollback", { state = skips.has_pending and "partial" or "done" }, true)
end

return coordinator
