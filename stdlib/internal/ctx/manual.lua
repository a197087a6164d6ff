-- ctx:manual: a task for a person. A confirmed task is never ordered again.
local native = ...

local hooked = native.internal("engine/hooked")
local notes = native.internal("journal/notes")
local run = native.internal("process/run")
local frames = native.internal("process/frame")
local planned = native.internal("engine/plans/planned")
local question = native.internal("operator/questions/question")
local site_file = native.internal("site/file")
local step_kind = native.internal("step_kind")
local steps = native.internal("engine/step")

local fail = frames.fail

--- True if a resume asks whether the result still holds. The default recognises a fence by its words, or by an
--- answer that names a state, such as "fenced" or "out".
---@param name string
---@param options table  ManualOptions
---@return boolean
local function is_rechecked(name, options)
  if options.recheck ~= nil then return options.recheck end
  local words = (name .. " " .. options.text):lower()
  return options.answer ~= "done" or (words:find("%f[%a]fenc") or words:find("%f[%a]make sure")) ~= nil
end

---@param path string
---@param text string
---@param answer string
---@return procedure.Question
local function task(path, text, answer)
  local asked = question.with_choices(path, text, { answer })
  asked.kind, asked.prompt = "manual", "> "
  if not planned.lists_changes() then asked.text = text .. "\nWhen it is done, type: " .. answer end
  return asked
end

--- "by alice@jump1 at 2026-03-01T05:02:11Z"
---@param path string
---@return string
local function confirmed_text(path)
  local first = native.internal("front/text").find(
    native.internal("journal/run").read(native.run_folder()):records_of("answer"), path, "path")
  return ("by %s at %sZ"):format(first.session.first.who_text, first.t:sub(1, 19))
end

--- Asks a person for the undo, unless the site has a function for it.
---@param path string  of the task
---@param options table
---@return fun()
local function undo_of(path, options)
  local hook = options.undo_hook and (site_file.in_use.hooks or {})[options.undo_hook]
  return function()
    if hook and hook(options.args) == false then
      fail("procedure.goal", ('"%s" is not undone: the site\'s function %s returned false'):format(path,
        options.undo_hook))
    end
    if hook then return end
    local asked = task(step_kind.undo_of(path), options.undo, "done")
    asked.is_undo = true
    if run.mode == "plan" then question.plan(asked) else question.answer_of(asked) end
  end
end

--- Calls the site's hook instead of asking a person; `done` checks the result, if given.
---@param path string
---@param name string
---@param options table
---@param hook function
local function by_hook(path, name, options, hook)
  steps.without_hooks(name, { done = options.done, timeout = options.timeout, every = options.every,
    undo = options.undo and undo_of(path, options), is_of_site = true,
    run = function()
      local result = hook(options.args)
      if result ~= false then return result end
      local seen = ("the site's function %s returned false"):format(options.hook)
      -- Nobody knows whether it waits for what the plan changes.
      if planned.lists_changes() and native.planned_changes() > 0 then
        error(native.new_stop("plan.unknown", "before these changes " .. seen), 0)
      end
      fail("procedure.goal", ('"%s" is not done: %s'):format(name, seen))
    end })
end

---@param path string
---@param options table
---@param is_new boolean  false: the person has not seen the task in this process
local function await_done(path, options, is_new)
  local give_up = native.now() + options.timeout
  while true do
    local reached, seen = frames.reading(options.done)
    if type(reached) ~= "boolean" then
      fail("procedure.not_boolean", '`done` of "' .. path .. '" returned ' .. type(reached) .. ", not a boolean")
    end
    if reached then return end
    if native.now() >= give_up then
      fail("procedure.goal", 'the manual step "' .. path .. '" was confirmed, but ' .. native.duration_text(
        options.timeout) .. " later its `done` is still false; last seen: " .. native.seen_in_error(seen)
        .. (is_new and "" or "\nThe task was: " .. options.text))
    end
    native.sleep(math.min(options.every, give_up - native.now()))
  end
end

---@param path string
---@param options table
---@return boolean
local function is_done(path, options)
  if not options.done then return false end
  if not planned.lists_changes() then return (frames.reading(options.done)) == true end
  local behind, _, reached, seen = planned.ask(path, { yes = "already done", no = "not done now" }, options.done)
  if behind or not reached then return false end
  planned.tell(path, "already done", seen)
  return true
end

--- Gives a confirmed task its place among the undos (undo_list.lua). As for a step, `done` has to be false after it.
---@param path string
---@param name string
---@param options table
local function register_undo(path, name, options)
  local frame, answer = frames.current(), native.answer(path)
  if not answer or not options.undo or frame.is_left_out then return end
  local own = { undo = undo_of(path, options), timeout = options.timeout, every = options.every,
    done = options.done and function() return options.done() end }
  run.undos[path] = { path = path, options = own, frame = frame, enclosure = frame.enclosure,
    s = { attempt = 0, in_doubt = false }, by_hand = { changed = true, last_change = answer.record } }
  planned.replayed[path] = native.is_plan() and { name = name, frame = frame, options = own } or nil
end

--- For a task with an undo that was ordered, and not confirmed: the person may have done it all the same.
---@param path string
---@param options table
---@param is_reached boolean  the result of `done`
local function settle_unconfirmed(path, options, is_reached)
  if native.answer(path) or not notes.ordered_task(path):read() or frames.current().is_left_out then return end
  if is_reached and not native.is_plan() then
    native.record_value("answer", { path = path, kind = "manual", text = options.text, by = "its `done`",
      no_return = frames.no_return() }, options.answer)
  elseif run.rolls_back then
    local finding = ('the task "%s" was ordered but not confirmed. If somebody has begun it, undo it first: %s')
      :format(path, options.undo)
    -- The operator has to see it before the undos, and not only in the last lines.
    native.warn(finding)
    if not native.is_plan() then native.internal("journal/left").set("ordered_task", finding, path) end
  end
end

---@param path string
---@param options table
local function plan(path, options)
  if is_done(path, options) then return end
  native.internal("plan/notes").steps[path] = options.undo and { has_manual_undo = true, manual_undo = options.undo }
  question.plan(task(path, options.text, options.answer))
end

---@param path string
---@param name string
---@param options table
---@return boolean  true: the person was asked now
---@return string?  the answer; nil: a replay skips the task
local function ask(path, name, options)
  local asked, is_new = task(path, options.text, options.answer), false
  asked.is_perishable = is_rechecked(name, options)
  function asked.before(outdated)
    is_new = true
    if not native.has_own_change() then notes.first_task():set(true) end
    if outdated then
      asked.shown = ("This task was already confirmed %s. Do not repeat it, but check that its result still holds.\n"
        .. "The task was: %s\nIf the result holds, type: %s"):format(confirmed_text(path), options.text, options.answer)
    elseif options.undo and not notes.ordered_task(path):read() then
      notes.ordered_task(path):record { value = true }
    end
  end
  frames.claim("question", path)
  local answer = question.answer_of(asked)
  return is_new, answer
end

---@param name string
---@param options table
---@return nil
local function manual(name, options)
  local path = question.path_of(name)
  if options.undo and native.step_path() then
    fail("procedure.step_in_step", ('the manual task "%s" has an `undo` inside the step "%s", which a rollback does not'
      .. " run again. Put the task before or after that step"):format(path, native.step_path()))
  end
  if options.undo_hook and not options.undo then
    fail("procedure.definition", ('the manual task "%s" has `undo_hook`, but no `undo` for a site without that'
      .. " function"):format(path))
  end
  local hook = options.hook and (site_file.in_use.hooks or {})[options.hook]
  if hook then return by_hook(path, name, options, hook) end
  -- Its undo is recorded like that of a step with this path.
  if options.undo then frames.claim("step", path) end
  if run.mode == "plan" then return plan(path, options) end
  local is_confirmed = native.answer(path) ~= nil
  if run.resume_plan and not is_confirmed and not frames.replaying_for_cleanup() then return plan(path, options) end
  register_undo(path, name, options)
  if run.mode == "settle" and is_confirmed then
    if native.is_plan() and not options.undo then
      planned.describe_step(path, "by hand: " .. name, frames.current(), false)
      native.internal("plan/notes").steps[path] = { remains = true }
      native.plan_remark(path, "was done by hand, so its changes remain")
    end
    -- An undo may have made `done` false again.
    if options.undo or native.rolling_back() then return end
  end
  local is_reached = is_done(path, options)
  if options.undo then settle_unconfirmed(path, options, is_reached) end
  if is_reached and frames.rechecks(frames.current()) then native.internal("resume/checks").pass(path) end
  if is_reached then return register_undo(path, name, options) end
  local checks = frames.rechecks(frames.current()) and not native.step_path()
    and native.internal("resume/checks")
  if checks and not is_confirmed then checks.before_task(path) end
  local is_new, answer = ask(path, name, options)
  if checks then checks.pass(path) end
  register_undo(path, name, options)
  if not run.resume_plan and answer and options.done then await_done(path, options, is_new) end
end

---@param name string
---@param options table  ManualOptions
return function(name, options)
  hooked.around(name, options, function(own) manual(name, own) end)
end
