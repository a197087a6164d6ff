-- The undo of an edit whose file also has the edit of a skipped step, such as the configuration of a load balancer with
-- a line for each host. The backup would revert both edits, so this undo reverts only its own lines. It is an edit with
-- a backup of its own, under the path of the undo.
local native = ...

local facts = native.internal("process/step_facts")
local line_reversal = native.internal("ensure/content/line_reversal")
local model = native.internal("ensure/model")
local path_undo = native.internal("ensure/paths/path_undo")
local probe = native.internal("ensure/paths/probe")
local split_lines = native.internal("ensure/content/split_lines")
local states = native.internal("ensure/paths/states")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")

---@class ensure.Edit
---@field target ensure.Target
---@field goal ensure.Goal
---@field options table  of the call
---@field is_secret boolean
---@field limit integer  the size of the largest file
---@field apply fun(text: string, refuse: fun(reason: string)): string
---@field goal_of function  content.edit_goal, for the edit that reverts it

local shared_file = {}

---@param whole string
---@return string
local function sorted_lines(whole)
  local lines = split_lines(whole).lines
  table.sort(lines)
  return table.concat(lines, "\n")
end

--- True if a step of this run that is not undone, or an undo of this kind, has left the file as it is now.
---@param edit ensure.Edit
---@param step ensure.Step
---@param now ensure.Situation
---@return boolean
local function is_state_of_run(edit, step, now)
  if model.of(edit.target).paths[now.found.path] then return true end
  local subject = native.redact_as_stored(edit.target.id .. " " .. edit.goal.subject)
  local own, writers = native.step_state(step.path).last_change, {}
  for _, other in ipairs(native.recorded_steps("")) do
    if other.changed and text.find(other.subjects, subject) then
      local undo = step_kind.undo_of(other.path)
      local is_skipped = native.step_state(other.path).last_change > own
        and not (native.step_state(undo) or {}).finished
      writers[#writers + 1] = is_skipped and other.path or facts.read(undo, "before") and undo or nil
    end
  end
  table.sort(writers, function(one, other)
    return native.step_state(one).last_change > native.step_state(other).last_change
  end)
  for _, path in ipairs(writers) do
    if edit.goal.is_as_left { path = path } then return true end
  end
  return false
end

--- The text of the file without the step's edit; nil: it cannot be separated from the other changes.
---@param edit ensure.Edit
---@param step ensure.Step
---@param now ensure.Situation
---@return string?
local function text_without_edit(edit, step, now)
  local before, current = states.parse(now.before), now.found.state
  for _, attribute in ipairs { "type", "mode", "uid", "gid" } do
    if before[attribute] ~= current[attribute] then return nil end
  end
  if not current.content or not is_state_of_run(edit, step, now) then return nil end
  local function refuse(reason) edit.target:fail("ensure.changed", "restore " .. edit.goal.subject, reason) end
  local old = probe.path(edit.target, now.backup .. "/old", { limit = edit.limit, timeout = edit.options.timeout })
    .state.content
  local new = old and edit.apply(old, refuse)
  -- The script or a secret may have changed since the step.
  if not old or not new or not now.after:find(native.sha256(new), 1, true) then return nil end
  local result = line_reversal.by_diff(old, new, current.content)
  -- A diff can confuse equal lines. An appended line may come back in another position.
  return result and sorted_lines(edit.apply(result, refuse)) == sorted_lines(current.content) and result or nil
end

---@param step ensure.Step
---@return ensure.Step
local function undo_step(step) return setmetatable({ path = step_kind.undo_of(step.path) }, getmetatable(step)) end

---@param edit ensure.Edit
---@param step ensure.Step
---@return boolean
function shared_file.is_reverted(edit, step) return edit.goal.is_as_left(undo_step(step)) end

--- False if this does not apply, and the backup has to be restored or the undo refused.
---@param edit ensure.Edit
---@param step ensure.Step
---@return boolean
function shared_file.revert(edit, step)
  if shared_file.is_reverted(edit, step) then return true end
  local now = path_undo.inspect(edit.target, step, { limit = edit.limit }, edit.options.timeout)
  if not now or not now.before or now.is_own or now.before == states.line(now.found.state) then return false end
  local result = text_without_edit(edit, step, now)
  if not result then return false end
  local goal = edit.goal_of(edit.target, now.fact.path,
    { timeout = edit.options.timeout, validate = edit.options.validate }, edit.is_secret, function(current, refuse)
      if current ~= now.found.state.content then refuse("somebody is changing it at the same time") end
      return result
    end)
  if not goal.check(undo_step(step)) then goal.apply(undo_step(step)) end
  return true
end

return shared_file
