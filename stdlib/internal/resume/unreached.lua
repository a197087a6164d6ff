-- No run ends as done with a failure that nobody has handled. A read outside of steps can lead a resume past a failed
-- step: "if the directory is missing, create it and migrate" now finds the directory.
local native = ...

local decision = native.internal("journal/decision")
local doubt = native.internal("operator/questions/doubt")
local frames = native.internal("process/frame")
local lanes = native.internal("process/lanes")
local notes = native.internal("journal/notes")
local run = native.internal("process/run")
local points = native.internal("process/points")
local skips = native.internal("operator/questions/skips")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")

--- The unfinished steps of earlier processes that have sent a change. A coordinator never returns to its own.
---@type string[]
local unfinished = text.map(run.resuming and not run.fleet and native.recorded_steps("") or {}, function(step)
  return step.changed and not step.ever_finished and not step.given_up and step_kind.is_of_script(step) and step.path
end)
--- True if this process makes up for earlier work, so that a new step may come before the place where the run stopped.
local has_late_work = next(skips.pending_before) ~= nil

--- The mark has the `group` in which the script has continued after the failure.
---@param path string
---@return table?
local function handling_of(path)
  local mark = notes.handled(path):read()
  return mark and mark.group and mark
end

--- The step in which this process has met each error.
---@type table<any, string?>
local failed_steps = {}

--- The script continues, so pcall, `collect` or max_fail has handled the failures of the lane so far.
---@param lane procedure.Lane?
---@param group string
local function note_handled(lane, group)
  if not lane then return end
  for _, path in ipairs(lane.failures) do notes.handled(path):append { group = group } end
  lane.failures = {}
  note_handled(lane.parent, lane.parent and lane.parent.scope or group)
end

---@param path string
---@param group string
---@param next_step string?  nil: the group has ended
local function ask(path, group, next_step)
  local record = text.find(native.recorded_steps(path), path, "path")
  -- The work by hand may lead the script to the step again. So `skip-rest` has the step's own key, under which it also
  -- replaces an earlier `retry`.
  local step_key = decision.key(path, native.step_state(path).sent)
  local given = doubt.given_for { path = path, key = step_key, choices = { "skip-rest" }, meanings = {} }
  if given then doubt.record_decision(path, given, "--answer") end
  local answer = given or doubt.ask("not reached", { path = path, record = record.attempted, step_key = step_key,
    text = ('The step "%s" has not finished, but the script %s. A value that it reads outside of steps has changed;'
      .. " read such values with ctx:fact. The step sent:\n%s"):format(path,
      next_step and ('goes on to "%s" without it'):format(next_step) or "no longer reaches it",
      native.attempt_text(path)),
    choices = next_step and { "skip-rest", "continue" } or { "skip-rest" },
    meanings = { continue = "the script will reach the step later" } })
  if answer ~= "skip-rest" then return end
  -- The branch that the script no longer takes may have finished steps, too.
  for _, missed in ipairs(text.append(native.unvisited(group), { path })) do notes.not_reached(missed):set() end
  native.record("end", { path = path, state = "skipped", by = native.person() }, true)
end

--- Asks about the steps of the group that the script should have reached by now.
---@param group string
---@param next_step string?
local function check(group, next_step)
  -- The steps that an edit has removed have a question of their own. In a plan, an unknown may have ended a group.
  if not unfinished[1] or native.internal("resume/dropped_steps").is_active then return end
  if native.is_plan() and native.planned_changes() > 0 then return end
  unfinished = text.map(unfinished, function(path)
    local is_settled = run.claimed["step:" .. path] or skips.steps_of_items[path]
    return not is_settled and not notes.not_reached(path):read() and path
  end)
  for _, path in ipairs(unfinished) do
    local handling = handling_of(path)
    local is_inside = group == "" or text.starts(path, group .. "/")
    if is_inside and not (handling and #handling.group >= #group) then ask(path, group, next_step) end
  end
end

points.plug("resume/unreached", {
  before_step = function(step, record)
    local lane = lanes.current()
    note_handled(lane, frames.current().path)
    has_late_work = has_late_work or record ~= nil and (record.ever_finished or handling_of(step.path) ~= nil)
    if not record and not has_late_work and lane.scope and lane.children == 0 then check(lane.scope, step.path) end
  end,
  after_step = function(step, _, ok, failure)
    if ok then return end
    table.insert(lanes.current().failures, step.path)
    failed_steps[failure or false] = step.path
  end,
  after_body = function(frame, ok, failure)
    local lane, path = lanes.current(), failed_steps[failure or false]
    if ok then
      note_handled(lane, frame.path)
      if not frame.settled and not frame.is_left_out then check(frame.path, nil) end
    elseif path and not native.is_stop(failure) and handling_of(path) and not text.find(lane.failures, path) then
      -- A failure that the script has raised again is not handled.
      notes.handled(path):set(true)
      table.insert(lane.failures, path)
    end
  end,
})

return {}
