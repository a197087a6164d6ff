-- `opshost plan --resume`. The resume's own code decides what is left: `run.mode` is "run", and its records change only
-- the history in memory. Where a resume would call the function of a step, this file plans it instead.
local native = ...

local continuation = native.internal("engine/replay/continuation")
local frames = native.internal("process/frame")
local notes = native.internal("plan/notes")
local plan_step = native.internal("engine/plans/step_plan")
local planned = native.internal("engine/plans/planned")
local run = native.internal("process/run")
local skips = native.internal("operator/questions/skips")
local step_options = native.internal("engine/step_options")
local step_result = native.internal("engine/step_result")
local text = native.internal("front/text")

local raw_pcall, raw_error = native.pcall, error

local resume_plan = {}

--- True if the plan has assumed that the operator accepts edited inputs.
local has_accepted_edits = false

--- The path of the step that is being planned. A plan runs the fibers of a fan-out one after the other.
---@type string?
local current

--- Lists a step that an earlier process has finished. A saved plan allows only the undos of the steps that it has.
---@param path string
function resume_plan.show_finished(path)
  local step = planned.replayed[path]
  planned.describe_step(path, step.name, step.frame, step.options.undo ~= nil)
  planned.tell(path, "finished earlier")
  notes.finished_steps = notes.finished_steps + 1
end

-- Steps ---------------------------------------------------------------------------------------------------------------

---@param options table
---@param changes table
---@return table  StepOptions
local function with(options, changes) return setmetatable(changes, { __index = options }) end

---@param step table
---@return string
local function name_of(step)
  local reached = planned.replayed[step.path]
  return reached and reached.name or step.frame.path == "" and step.path or step.path:sub(#step.frame.path + 2)
end

--- The options of ctx:batches, from where the resume continues.
---@param step table
---@param options table
---@return table
local function at_cursor(step, options)
  local batches = native.internal("engine/batches")
  local position, reason = batches.position(step)
  local remark = reason and "starts at its first batch again, because " .. reason
    or position.count > 0 and "continues with " .. batches.text_of(position)
  if remark then native.internal("plan_remarks").add({ kind = "cursor" }, step.path, remark) end
  return with(options, { batches = { from = position.cursor } })
end

--- Lists the changes of a step, and records it as finished.
---@param step table
---@param options table
---@param continues boolean?
---@return table  StepResult
local function plan(step, options, continues)
  local before, has_changed = native.planned_changes(), native.step_state(step.path).changed
  if options.batches then options = at_cursor(step, options) end
  local result = plan_step(step.path, options, name_of(step), step.s)
  if planned.changing[step.path] then
    native.append("attempt", { path = step.path, api = not step.is_whole and 2 or nil, continues = continues })
  end
  if planned.changing[step.path] == "surely" then native.pretend_sent(before) end
  native.append("end", { path = step.path, state = "done" })
  if has_changed then rawset(result, "changed", true) end
  return result
end

--- Plans a step that begins with the check of its `done`.
---@param step table
---@return table  StepResult
function resume_plan.from_start(step)
  local block = not step.is_of_block and step.frame.block
  local rechecks = frames.rechecks(step.frame) and (block or native.planned_changes() == 0)
  if rechecks or block and not block.has_worked then
    local function has_goal() return step.options.done and step_options.ask(step, "done") end
    local behind, _, ok, reached = planned.look(has_goal)
    local has_work = behind or not (ok and reached)
    if has_work and block then block:begin_work() end
    if has_work and rechecks then native.internal("resume/rechecks").before_function(step) end
  end
  return plan(step, step.options)
end

--- Plans the function of an unfinished step. With a `position`, the journal answers its finished calls.
---@param step table
---@param position procedure.Position?
---@return table  StepResult
function resume_plan.attempt(step, position)
  local has_returned, result = continuation.run(step, position, function(from)
    local function continued(s)
      -- The watch compares the function's result with nil, which an unknown does not allow.
      local value
      continuation.watch(step, from, function() value = step.options.run(s) end)
      return value
    end
    step.decided, step.has_failed = nil, nil
    return plan(step, with(step.options, { done = false, run = from and continued or nil }), from and true)
  end)
  if has_returned then return result end
  native.append("end", { path = step.path, state = "skipped" })
  return step_result.new(step.path, true)
end

--- Calls take_on(step, state), which decides about the step as a resume does. An unknown ends only that step.
---@param step table
---@param state table?  native.step_state
---@param take_on function
---@return table  StepResult
function resume_plan.take_on(step, state, take_on)
  local outer, options = current, step.options
  -- The resume first waits for the goal of a function that has returned, and a plan does not wait.
  local waits = state and state.state == "begun" and state.verdict == "verify" and not run.options.in_doubt
    and options.is_handler
  current, step.options = step.path, with(options, { timeout = 0, unless_so = waits or nil,
    undo = step.is_of_block and function() end or nil })
  planned.describe_step(step.path, name_of(step), step.frame, step.options.undo ~= nil)
  local ok, result = raw_pcall(take_on, step, state)
  current, step.options = outer, options
  if ok then return result end
  if not planned.is_unknown(result) then raw_error(result, 0) end
  native.plan_unknown(step.path, result)
  planned.changing[step.path] = "surely"
  native.append("end", { path = step.path, state = "done" })
  return step_result.new(step.path, true, nil, native.unknown(('value of the step "%s"'):format(step.path)))
end

--- Shows a question of the engine. The plan continues with the first choice, which is the one that does the work.
---@param asked procedure.Question
---@return string
function resume_plan.ask(asked)
  local choices, said = asked.choices or {}, asked.text:match("^(.-)%s*$")
  -- Of the engine's questions, only that about edited inputs takes "yes".
  has_accepted_edits = has_accepted_edits or choices[1] == "yes"
  if not asked.lists_choices then
    said = said .. "\n" .. native.internal("operator/questions/answers").valid_text(asked)
  end
  local path = current or frames.path(asked.path)
  native.plan_question({ path = path, kind = "choose", text = said, answer = choices[1] },
    ("the resume will ask: %s\n  this plan assumes the answer %s"):format(said:gsub("\n", "\n  "), choices[1]))
  return choices[1]
end

-- The whole plan ------------------------------------------------------------------------------------------------------

local function describe_blocks()
  for _, block in ipairs(run.blocks) do
    for _, kind in ipairs { "enter", "verify", "leave" } do
      planned.describe_step(block:step_path(kind, 1), block:step_name(kind, 1), block.frame, true)
    end
  end
end

--- The options that the resume needs to follow this plan; nil: none.
---@param request table
---@return string[]?
local function option_words(request)
  local options, words = run.options, {}
  local kept = native.internal("operator/command").kept_options(options, "plan",
    { edited = (run.is_edited or has_accepted_edits) and true or false,
      inventory = request.corrects_hosts and native.chosen_inventory() })
  for _, option in ipairs(kept) do text.append(words, { option.name, option.value }) end
  for _, word in ipairs(options.answer_words or {}) do
    text.append(words, { "--answer", native.redact_as_stored(word) })
  end
  return words[1] and words or nil
end

--- Call it in place of the run's work. `body` runs the procedure.
---@param request table  that of main.run
---@param about table  for native.about_run
---@param body fun()
---@return { state: string }
function resume_plan.make(request, about, body)
  if run.fleet then
    frames.fail("procedure.refused", ("the run %s is a fleet, whose resume cannot be planned; `%s` lists"
      .. " the hosts that are left"):format(request.run,
      native.internal("operator/command").plain("show", request.run)))
  end
  about.summary = ("Resume the run %s: %s"):format(request.run, about.summary)
  native.about_run(about)
  run.resume_plan = resume_plan
  native.set_dry_run("in memory")
  local last_record = native.journal_length()
  native.append("session", { mode = "resume", skip_hosts = run.options.skip_hosts })
  local ok, failure = raw_pcall(body)
  if ok then ok, failure = raw_pcall(native.internal("inputs/old_content").confirm) end
  notes.resume = { run = request.run, record = last_record, options = option_words(request) }
  if run.aborted then raw_error(run.aborted.failure, 0) end
  describe_blocks()
  for _, item in ipairs(skips.items) do
    if skips.error_of(item.path) then native.plan_remark(item.path, "is skipped, so its work stays pending") end
  end
  if not ok then raw_error(planned.passing(failure, native.change_behind()) or failure, 0) end
  skips.report_unused()
  return { state = "planned" }
end

return resume_plan
