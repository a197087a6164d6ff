-- Runs a procedure: parameters, journal, the run itself, clean-ups, rollback.
local native = ...

local definitions = native.internal("process/definitions")
local doubt = native.internal("operator/questions/doubt")
local held = native.internal("process/held_locks")
local hook_errors = native.internal("engine/hook_errors")
local hooked = native.internal("engine/hooked")
local left = native.internal("journal/left")
local notes = native.internal("journal/notes")
local run = native.internal("process/run")
local frames = native.internal("process/frame")
local pause = native.internal("operator/questions/pause")
local points = native.internal("process/points")
local rules = native.internal("procedure/rules")
local inputs = native.internal("resume/inputs")
local params = native.internal("library/params")
local planned = native.internal("engine/plans/planned")
local registry = native.internal("library/registry")
local replay = native.internal("process/replay")
local skips = native.internal("operator/questions/skips")
local site_file = native.internal("site/file")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")

local raw_pcall, raw_error = native.pcall, error

local main = {}

local function is_in_hook()
  return native.frame() ~= 0
    and text.any(text.chain(frames.current(), "parent"), function(frame) return frame.hook or frame.is_in_hook end)
end

function site_file.call_as_hook(fn, ...)
  return frames.marked("is_in_hook", frames.scoped, { uses = site_file.uses_with(frames.current().uses) }, fn, ...)
end

-- nil: the site wants none
local notifications
-- nil: the run keeps no records on its hosts
local record_key, host_records
-- the result of a run that is done
local returned

local function body(definition, p)
  inputs.confirm_hosts(definition, p)
  return pause.until_deadline(hooked.procedure, definition.run, definitions.context, params.strict(definition, p))
end

-- Calls fn(...) in the frame of the whole run, under the rules of the present mode.
local function in_root(uses, fn, ...)
  rules.choose()
  return frames.root(uses, fn, ...)
end

-- Others may have worked meanwhile, and the run has locked nothing. A block in effect has kept its state.
local function forget_past()
  if native.has_own_change() or run.fleet or run.shard or notes.first_task():read() then return end
  if not text.any(native.owed_cleanups(), step_kind.left_block) then notes.without_past():set() end
end

local function run_script(definition, p)
  if run.resuming and run.mode == "run" then forget_past() end
  if run.resuming then native.internal("resume/dropped_steps").begin() end
  return in_root(definition.uses, body, definition, p)
end

local function report_done(with_old_content)
  rules.choose()
  points.call("run_done", with_old_content)
end

-- The checks that `opshost resume --rollback` makes before it loads the procedure.
local function check_rollback_allowed()
  native.check_rollback_allowed()
  if not run.resuming then return end
  -- The rollback's first change fails without the copy, unless the run may continue without it.
  native.internal("team/later_runs")(native.run_folder(),
    { rolls_back = true, ignore = run.options.ignore_later_runs }, true)
end

local function may_roll_back()
  if run.resuming and native.internal("resume/stale_facts").forbids_own_rollback then
    native.warn("the run stops instead of rolling back: only `resume --rollback` gives the undos the recorded facts")
    return false
  end
  local is_allowed, refusal = frames.catch(check_rollback_allowed)
  if not is_allowed then native.warn("the run stops instead of rolling back: " .. native.to_error(refusal).message) end
  return is_allowed
end

-- True if the run only lacks an answer, and has either nothing to undo, or an operator who has just given another one.
local function can_await_answer(failure)
  failure = native.to_error(failure)
  for _, code in ipairs(native.internal("operator/next_commands").codes_of(run.fleet and failure.cause or failure)) do
    if code ~= "answer.needed" then return false end
  end
  if run.resuming and not run.options.on_failure and (run.options.answer_words or {})[1] then return true end
  if run.fleet then return not run.fleet.has_acted() end
  return not next(run.undos) and native.internal("journal/run").read(native.run_folder()).change_count == 0
end

-- True if the engine has stopped the run for a decision, which a rollback must not take for the operator.
local function awaits_decision()
  return run.aborted and run.aborted.is_refusal or doubt.awaits_reopened or run.fleet and run.fleet.awaits_decision()
end

local function wants_rollback(failure)
  if run.mode ~= "run" or native.is_stop(failure) or awaits_decision() then return false end
  local asks = run.on_failure == "ask" and native.has_terminal()
  if run.on_failure == "rollback" and can_await_answer(failure) then return false end
  if run.on_failure ~= "rollback" and not asks or not may_roll_back() then return false end
  return not asks or native.internal("operator/questions/menu").after_failure(failure)
end

-- The coordinator of a fleet runs `fn` in place of the procedure.
local function coordinate(fn)
  return in_root(run.fleet.uses, body, { params = {}, run = fn }, {})
end

local function roll_back(definition, p)
  if run.fleet then return coordinate(run.fleet.roll_back) end
  local rollback, after_failure = native.internal("rollback/rollback"), run.mode == "run"
  run.mode = native.is_plan() and "plan" or "rollback"
  local uses = site_file.uses_with(definition.uses)  -- the site's steps are undone too
  native.push_scope { uses = uses, step = false }
  local ok, failure = raw_pcall(in_root, uses, native.is_plan() and rollback.plan or rollback.run, after_failure)
  native.pop_scope()
  if not ok then raw_error(rawequal(failure, run.aborted) and failure.is_question and failure.failure or failure, 0) end
  local advice = definition.after_rollback and not run.shard and definition.after_rollback(p)
  if advice then native.warn(tostring(advice)) end
end

-- The rollback after a failure failed, too.
local function raise_both(first, second)
  local messages = native.internal("operator/messages")
  first = native.to_error(first)
  if native.is_stop(second) then
    native.log("error",
      ("the run failed before it was rolled back: %s [%s]"):format(messages.said_by(first), first.code))
    raw_error(second, 0)
  end
  second = native.to_error(second)
  -- The error of a fleet has that of its shards as its cause.
  raw_error(messages.both(first, second, run.fleet and second.cause or nil), 0)
end

-- Records what the run has left otherwise than its operator wanted. The coordinator of a fleet tells for its shards.
local function has_left_something(state)
  local may_have = state == "rolled_back" or run.resuming or run.fleet or skips.has_pending or left.has_finding
  if run.shard or state == "settled" or native.is_plan() or not may_have then return false end
  local entries = left.of(native.internal("journal/run").read(native.run_folder()))
  if entries[1] or notes.left():read() then notes.left():record_value(entries, true) end
  return entries[1] ~= nil
end

-- `state`, unless the operator has left work pending.
local function result_of(state, value)
  skips.report_unused()
  local is_incomplete = has_left_something(state) or nil
  if skips.has_pending then return { state = "partial" } end
  local foreign_block = host_records and state ~= "settled"
    and native.internal("locks/other_runs/foreign_blocks").left_in_effect()[1]
  return { state = state, value = native.exact_data(value), has_foreign_blocks = foreign_block and true or nil,
    is_incomplete = is_incomplete }
end

-- The change of an unfinished run may have made a precondition false.
local function is_of_precondition(failure)
  if native.is_stop(failure) or run.shard then return false end
  local codes = native.internal("operator/next_commands").codes_of(native.to_error(failure))
  return text.find(codes, "procedure.require") ~= nil
end

local function after(definition, p, ok, value)
  if not ok and record_key and is_of_precondition(value) then
    native.internal("locks/other_runs/warn_of_unfinished")()
  end
  if ok and run.resuming then
    local is_accepted, failure = raw_pcall(native.internal("inputs/old_content").confirm)
    if not is_accepted then ok, value = false, failure end
  end
  if not ok and native.is_stop(value) and value.code == "interrupted" then
    frames.shielded(native.internal("engine/replay/tracked").warn_of_running)
  end
  if run.aborted then ok, value = false, run.aborted.failure end
  if not ok then hook_errors.warn(value) end
  if run.shard and awaits_decision() then notes.shard_decision():append { note = true } end
  if not ok then native.internal("operator/rollback_offer").update() end
  if not ok and wants_rollback(value) then
    local undone, second = raw_pcall(roll_back, definition, p)
    if not undone then raise_both(value, second) end
    if not skips.has_pending then
      has_left_something "rolled_back"
      raw_error(value, 0)
    end
    run.found = native.to_error(value)
    return result_of("rolled_back")
  end
  local with_old_content = inputs.report(not ok and value)
  if run.resuming then native.internal("resume/late_work").report() end
  if not ok then raw_error(value, 0) end
  report_done(with_old_content)
  local result = result_of("done", value)
  if host_records and result.state == "done" then host_records.finish "ended" end
  if result.state == "done" then native.internal("engine/replay/temp_files").release(nil) end
  returned = result.value
  return result
end

local function settle(definition, p, rolls_back)
  -- The second is for host/runtime/declare/result_fields.cpp.
  run.mode, native.replays_to_revert = "settle", true
  replay.begin(rolls_back)
  if rolls_back and held.has_replaced_runs() then
    replay.expect_steps(native.internal("rollback/replaced_runs").paths())
  end
  local ok, failure = raw_pcall(run_script, definition, p)
  if run.aborted then raw_error(run.aborted.failure, 0) end
  if not ok and not frames.is_unwinding(failure) then
    -- An interrupt or a deadline is not the end of the replay.
    if native.is_stop(failure) and failure.code ~= "exit" then raw_error(failure, 0) end
    -- The script may fail as it did in the run. That matters only if it hides an undo or a clean-up.
    table.insert(replay.failures, { error = failure })
  end
  for _, command in pairs(native.internal("engine/replay/tracked").unended) do
    if command.is_running then raw_error(command.failure, 0) end
  end
  if run.options.hand_over then return native.internal("locks/hand_over")(definition.uses) end
  if replay.unleft then raw_error(replay.unleft, 0) end
  if rolls_back then roll_back(definition, p) end
  for _, path in ipairs(not skips.has_pending and native.owed_cleanups() or {}) do
    local cause = not run.claimed["cleanup:" .. path] and replay.failure_before(path)
    if cause then raw_error(cause.error, 0) end
  end
  return result_of(rolls_back and "rolled_back" or "settled")
end

local function plan(definition, p)
  run.mode = "plan"
  local function plan_all()
    if not run.fleet then return body(definition, p) end
    run.fleet.plan(definition, p, function(own) body(definition, own) end)
  end
  local ok, value = raw_pcall(in_root, definition.uses, plan_all)
  if not ok then raw_error(planned.passing(value, native.change_behind()) or value, 0) end
  report_done()
  return { state = "planned" }
end

-- Replays the run as a rollback does, and plans its clean-ups and undos.
local function plan_rollback(definition, p, refusal)
  -- The replay reads the journal, and must leave it and the locks of the hosts as they are.
  native.set_dry_run("no records")
  if refusal and host_records then
    native.internal("locks/other_runs/foreign_runs").named = (refusal.detail or {}).later_runs or {}
  end
  local ok, failure = raw_pcall(settle, definition, p, true)
  if refusal then native.internal("rollback/all_reasons")(refusal, not ok and failure) end
  if not ok then raw_error(failure, 0) end
  return { state = "planned" }
end

local function read_site(definition, request)
  local site = site_file.read()
  site_file.in_use = site
  if request.shard then return end
  if (site.on_start or site.on_finish) and not native.is_plan() then
    notifications = native.internal("procedure/start/notifications")
    notifications.prepare(definition, request.mode)
  end
  if definition.has_old_rules then return end
  -- A procedure's file need not require any module of its library.
  if not definition.name:find("/", 1, true) then registry.use(definition.name) end
  native.internal("site/validation").before_run(site, request.mode, definition.name, definition.urgent ~= nil)
  local copy = not definition.name:find("/", 1, true) and native.find_script(definition.name)
  if copy and not copy.is_built_in then
    native.internal("library/overrides").warn_if_outdated(definition.name, copy.file)
  end
end

local function take_options(definition, request)
  run.options = request.options or {}
  run.resuming = request.mode ~= "run"
  run.options.answers = run.options.answers
    and native.internal("operator/questions/answers").parse(run.options.answers)
  if run.options.plan_checksum or run.resuming and run.options.as_planned then
    run.options.answers = native.internal("plan/saved_answers").add_to(run.options.answers,
      (native.saved_plan_inputs() or {}).questions)
  end
  run.on_failure = run.options.on_failure or definition.on_failure
  run.is_edited = request.edited ~= nil or run.options.edited
  if request.mode == "cleanup" and not run.shard then
    run.options.resume_command = { verb = "cleanup", run = native.run_folder().id }
  end
  if request.mode ~= "run" and request.mode ~= "plan" then
    run.rolls_back = request.mode:find("rollback") ~= nil or request.mode == "resume" and native.rolling_back()
    step_kind.is_rollback = run.rolls_back
    for _, work in ipairs(native.pending_work()) do skips.pending_before[work.path] = true end
  end
  if request.mode ~= "cleanup" and not run.rolls_back then pause.check_allowed(definition) end
  if run.options.obstacles and not run.rolls_back and not run.shard then
    frames.fail("usage.option", "--obstacles is only for a rollback; add --rollback")
  end
  if run.options.skip_hosts or run.options.skip_steps then native.internal("resume/skip_options")(definition) end
  if run.options.on_failure == "repl" then native.internal("operator/questions/repair").prepare() end
  run.id = request.run
  if run.id then held.visit_inherited() end
  inputs.find_departed_hosts(request)
  left.is_of_shard = request.shard ~= nil
  if not native.chosen_limit() then return end
  native.internal("inventory/limit").is_in_hook = is_in_hook
  if run.id then native.internal("inputs/wider_limit").check(request.wider_limit) end
end

local function work_as_fleet(definition, p, request)
  if request.mode == "cleanup" then
    coordinate(run.fleet.clean_up)
    return { state = "settled" }
  elseif run.rolls_back then
    roll_back(definition, p)
    return result_of("rolled_back")
  end
  return after(definition, p, raw_pcall(coordinate, run.fleet.run))
end

--- Returns the options of the fleet; nil: the run is none.
local function prepare_fleet(definition, p, request)
  if request.mode == "plan rollback" then return nil end  -- it reads the journals of all shards here
  if not (request.options or {}).fleet and not native.fleet_of_run() then return nil end
  run.fleet = main.load_fleet()
  return run.fleet.prepare(definition, p, request)
end

local function begin_host_records(definition)
  local history = not run.shard and native.internal("journal/run").read(native.run_folder(), 0) or nil
  local setup = native.internal("locks/other_runs/record_setup").begin(definition, history)
  if run.fleet then return end
  host_records = native.internal("locks/other_runs/host_records")
  host_records.begin(setup, history)
end

local function work(definition, p, request)
  if run.fleet then return work_as_fleet(definition, p, request) end
  if request.mode == "cleanup" then return settle(definition, p, false) end
  if run.rolls_back then return settle(definition, p, true) end
  return after(definition, p, raw_pcall(run_script, definition, p))
end

local function perform(procedure, request)
  local definition = definitions.of(procedure, request.name)
  if request.mode == "help" then return params.asks_for_help(definition, request.arguments) end
  run.definition = definition
  native.internal("inputs/stdin").note_procedure()
  if native.chosen_sudo() then native.internal("inventory/sudo_option").check_in_time() end
  if request.has_old_rules then native.internal("rollback/old_run").complete(definition) end
  if request.mode ~= "preflight" then read_site(definition, request) end
  local p = request.params or params.parse(definition, request.arguments or {})
  -- A saved plan knows the run by the paths with which it began.
  local recorded_p = p
  if request.moves then
    run.checkout = native.internal("inputs/checkout")
    run.checkout.enter(request)
    p = run.checkout.parameters(definition, p)
  end
  if request.own_checkout then
    run.fetched = native.internal("team/fetched")
    run.fetched.enter(request)
    run.fetched.check_parameters(definition, p, request.options)
  end
  if request.unsafe_texts then native.internal("inventory/ansible_templates").allow(request.unsafe_texts) end
  if native.chosen_inventory() and not request.shard then
    if request.params then native.internal("inputs/resumed_hosts")(request) end
    if not request.params then native.internal("inventory/chosen").packed() end
  end
  inputs.check(definition.name, request)
  if not request.params then native.internal("procedure/start/selection")(definition, p) end
  if native.chosen_limit() then native.internal("inventory/chosen").note_parameters(definition, p) end
  if definition.shardable then native.internal("engine/shardable").begin(definition, p, request) end
  if request.mode == "preflight" then return native.internal("procedure/start/preflight")(definition, p) end
  definitions.context.planning, definition.makes_changes = native.is_plan(), definitions.makes_changes(definition)
  if definition.makes_changes and (request.mode == "run" or request.mode == "plan") then
    native.internal("engine/host_names")(definition, p)
  end
  for _, name in ipairs(definitions.targets(definition, p)) do run.targets[name] = true end
  held.locks_hosts = definition.makes_changes and not held.is_unlocked()
  local uses = site_file.uses_with(definition.uses)
  record_key = uses.ssh and native.internal("locks/other_runs/record_setup").key(definition, uses)
  local fleet_options = prepare_fleet(definition, p, request)
  take_options(definition, request)
  if not native.is_plan() then
    native.internal("procedure/start/open_journal")(definition, p, request, fleet_options)
  end
  if request.wider_limit and not native.is_plan() then native.internal("inputs/wider_limit").record() end
  if record_key and request.mode ~= "plan" then begin_host_records(definition) end
  local about = native.internal("procedure/start/about")(definition, recorded_p)
  about.procedure = request.recorded_name or about.procedure
  if request.mode == "plan rollback" then
    about.summary = ("Roll back the run %s: %s"):format(request.run, about.summary)
  end
  if request.mode == "resume" and native.is_plan() then
    return native.internal("procedure/start/resume_plan").make(request, about,
      function() run_script(definition, p) end)
  end
  native.about_run(about)
  if request.mode == "plan rollback" then return plan_rollback(definition, p, request.refusal) end
  if request.mode == "plan" then return plan(definition, p) end
  if notifications then
    -- The rules for changes apply to those of `on_start`, too.
    rules.choose()
    notifications.start(definitions.targets(definition, p))
  end
  if not run.resuming and not host_records then return work(definition, p, request) end
  local ok, result = raw_pcall(work, definition, p, request)
  local is_interrupted = native.is_stop(result) and result.code ~= "gate.not_planned"
  if host_records and not is_interrupted then host_records.flush(not ok) end
  if run.resuming then native.internal("resume/leftovers").tell() end
  if not ok then raw_error(result, 0) end
  return result
end

--- request: {mode = "run" | "plan" | "resume" | "cleanup" | "rollback" | "plan rollback" | "preflight" | "help",
---   name =, arguments = | params =, options =}; "help" only checks whether the arguments ask for help.
function main.run(procedure, request)
  local ok, result = raw_pcall(perform, procedure, request)
  if not ok then raw_error(native.internal("procedure/failure_hints")(result), 0) end
  return result
end

main.describe = definitions.describe

--- Called when the result of the run is recorded and reported.
function main.finished(ending)
  local terminal = ending.state == "done" and not native.is_json_output() and native.screen()
  local says_nothing = returned == nil or returned == true or type(returned) == "table" and next(returned) == nil
  if terminal and not says_nothing then native.internal("echo").show(returned, terminal) end
  if notifications then notifications.finish(ending) end
end

return main
