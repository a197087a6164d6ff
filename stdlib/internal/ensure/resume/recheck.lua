-- A resume checks a finished ready step before it skips it. Inside a handler that has not finished, the step runs again
-- if it wants another state now, or if its target is back in the state before it. Other steps are only named.
local native = ...

local difference = native.internal("ensure/resume/difference")
local doubt = native.internal("operator/questions/doubt")
local edits = native.internal("inputs/edits")
local effects = native.internal("journal/effects")
local frames = native.internal("process/frame")
local handler_rounds = native.internal("journal/handler_rounds")
local later_changes = native.internal("ensure/resume/later_changes")
local left = native.internal("journal/left")
local notes = native.internal("journal/notes")
local old_content = native.internal("inputs/old_content")
local records = native.internal("ensure/resume/record")
local run = native.internal("process/run")
local script_reads = native.internal("inputs/script_reads")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")
local undo_order = native.internal("journal/undo_order")

---@class ensure.Finished
---@field ready ensure.Ready
---@field path string
---@field state table  native.step_state
---@field recorded ensure.Record?
---@field handler procedure.Handler?  the innermost one around the step that has not finished
---@field may_repeat boolean
local Finished = {}
Finished.__index = Finished

--- The later changes of the run. A repeated earlier step is not later: it is the reason why this one has to follow.
---@param position integer  of the goal
---@return ensure.LaterChanges
function Finished:later(position)
  local ready, recorded = self.ready, self.recorded
  local goal, target = ready.goals[position], recorded and recorded.target or native.redact_as_stored(ready.target.id)
  local later = later_changes.of_run(self.path, records.last_seen(self.state, recorded), target,
    recorded and recorded.subjects[position].names or { effects.normalized(target, goal.subject) },
    ready.kind == "absent" or ready.kind == "tree")
  for name, list in pairs(later) do
    later[name] = text.map(list, function(effect)
      local is_repeated = effect.position < self.state.first_begun and undo_order.is_kept(effect.step)
      return not is_repeated and effect
    end)
  end
  return later
end

---@param effect procedure.Effect
---@return boolean  true: it is the work of a step, and not of the handler or a clean-up
function Finished:is_of_step(effect)
  return step_kind.first_round(effect.step) ~= self.handler.path and not step_kind.is_cleanup(effect.step)
end

---@param effect procedure.Effect
---@return boolean  true: a step of the script itself has sent it, in the body of the handler
function Finished:is_command_of_body(effect)
  local step = not effect.kind and text.find(native.recorded_steps(effect.step), effect.step, "path")
  return step and text.find(step.handlers, self.handler.path) ~= nil or false
end

--- True if the step has another subject than it had, or a later ready step works on it or below it.
---@return boolean
function Finished:shares_subject()
  local steps = native.recorded_steps("")
  local own = text.find(steps, self.path, "path").subjects
  for i, goal in ipairs(self.ready.goals) do
    local ending = native.redact_as_stored(" " .. goal.subject)
    if own[i] and own[i]:sub(-#ending) ~= ending then return true end
  end
  for _, step in ipairs(steps) do
    local is_later = step.first_begun > self.state.first_begun and (step.changed or step.finished)
    for _, subject in ipairs(is_later and step.subjects or {}) do
      if text.map(own, function(mine) return text.starts(subject .. "/", mine .. "/") end)[1] then return true end
    end
  end
  return false
end

--- True if a new state can replace that of the step, without overwriting the work of later steps.
---@return boolean
function Finished:may_replace()
  if self:shares_subject() then return false end
  for position, goal in ipairs(self.ready.goals) do
    local subject = self.recorded and self.recorded.subjects[position] or {}
    if text.map(self:later(position).all, function(effect) return self:is_of_step(effect) end)[1] then
      local found = subject.left and not goal.is_transient and difference.from_record(goal, subject)
        or goal.is_as_left and self.state.changed and not goal.is_transient
        and difference.probe(goal.is_as_left, self.ready.step)
      if not found or not difference.is_none(found) then return false end
    end
  end
  return true
end

--- What the step would find if it ran now.
---@return ensure.Difference
function Finished:check()
  for _, goal in ipairs(self.ready.goals) do
    local found = difference.probe(goal.check, self.ready.step)
    if not difference.is_none(found) then return found end
  end
  return {}
end

--- Makes the step unfinished again, also after a crash.
---@param reason string
function Finished:reopen(reason)
  old_content.confirm()
  native.log("info", ('the step "%s" runs again, because %s'):format(self.path, reason))
  local ready = self.ready
  local unrepeated = text.map(native.recorded_steps(""), function(step)
    return step.first_begun > self.state.first_begun and step.finished and step.changed and not step.subjects[1]
      and text.find(step.handlers, self.handler.path) and step.path
  end)
  if unrepeated[1] then
    left.set("old_results", ('the step "%s" has run again, but these finished steps after it have not. If they use its'
      .. " result, start a new run: %s"):format(self.path, table.concat(unrepeated, ", ")), self.path)
  end
  undo_order.keep(self.path, self.state)
  native.append("step", { path = self.path, subjects = ready.subjects, handlers = frames.handler_paths(),
    undo = ready.goals[1].undo and true })
  ready.is_repeated = true
end

--- For a step that wants another state than the one that it has left.
---@param source inputs.Outdated?  the edit of its source, which the operator has accepted
function Finished:update(source)
  local may_replace = self.may_repeat and self:may_replace()
  if source and not may_replace then return end
  local found = self:check()
  -- Only an option has changed, or the operator has already corrected the target.
  if difference.is_none(found) and not source then
    records.write(self.ready)
    return
  end
  -- A refusal would come again in each resume. Other failures, such as a lost connection, have to stop the step.
  local is_repeated = may_replace and not (found.failure and found.failure.code == "ensure.refused")
  if not source then old_content.add(self.ready, is_repeated) end
  if is_repeated then self:reopen(source and "its source was edited" or "it wants another state now") end
end

--- For a step whose new value may be a result of the run itself, such as the copy of a file that it has then replaced.
function Finished:keep_value()
  self.may_repeat, self.ready.has_unsure_value = false, true
  left.set("old_results", ('the step "%s" wants another state now, but does not run again: the script reads values'
    .. " outside of ctx:fact, and the run itself may have changed them. If you have edited its value, start a new run")
    :format(self.path), self.path)
end

--- True if later steps have made the present state of the subject.
---@param position integer
---@param changes procedure.Effect[]
---@param found ensure.Difference
---@return boolean
function Finished:is_work_of(position, changes, found)
  local last, own = changes[#changes], self.recorded.subjects[position]
  if self.ready.goals[position].parts then
    return later_changes.cover(text.map(changes, function(effect)
      return ((records.read(effect.step) or {}).subjects or {})[1] or {}
    end), found.parts)
  end
  local recorded = last and records.read(last.step)
  for _, subject in ipairs(recorded and self.ready.goals[position].read_path and recorded.subjects or {}) do
    if subject.names[1] == own.names[1] and subject.left then
      return not difference.from_record(self.ready.goals[position], subject).seen
    end
  end
  return last ~= nil
end

--- True if a command of the handler's body has removed the path that the step has created, or if a clean-up names the
--- subject, as one that removes a maintenance flag does. That clean-up would not run a second time. What a clean-up has
--- reverted after a failure is reopened by engine/reopened.lua.
---@param position integer
---@param of_body procedure.Effect[]
---@param commands procedure.Effect[]  all later ones
---@return boolean
function Finished:is_reverted_on_purpose(position, of_body, commands)
  local names = text.append({ self.ready.goals[position].subject }, self.recorded.subjects[position].names)
  local function removes(effect) return effects.mentions(effect, names) and effects.removes(effect) end
  local function cleans_up(effect) return step_kind.is_cleanup(effect.step) and effects.mentions(effect, names) end
  local was_absent = (self.ready.step:recall("before") or {}).state == "absent"
  return was_absent and text.any(of_body, removes) or text.any(commands, cleans_up)
end

--- Asks whether the step runs again, whose target is back in the state before it.
---@return boolean
function Finished:is_wanted_again()
  local fact = notes.stays_reverted(self.path)
  if fact:read() then return false end
  if doubt.repeats_finished(self.path, "reverted") then return true end
  fact:set()
  return false
end

--- For a step whose handler is still to run.
function Finished:compare()
  for position, goal in ipairs(self.ready.goals) do
    local found = not goal.is_transient and difference.from_step(self.ready, position, self.recorded) or {}
    local later = found.seen and self:later(position)
    if later and not self:is_work_of(position, later.of_subject, found) then
      -- These may have made this state on purpose. A package can take another one with it.
      local commands = text.append(text.map(later.commands, function(effect)
        return self:is_command_of_body(effect) and effect
      end), goal.parts and later.of_subject or {})
      local is_back = self.state.changed and difference.is_none(difference.from_start(self.ready, position))
      local is_meant = is_back and self:is_reverted_on_purpose(position, commands, later.commands)
      if is_back and not is_meant and self.may_repeat and (not commands[1] or self:is_wanted_again()) then
        return self:reopen(goal.subject .. " is back in the state before it")
      end
      -- A later step that has written the whole subject names the difference itself.
      local is_replaced = not goal.parts and text.any(later.of_subject, function(effect) return not effect.is_edit end)
      if not is_meant and not is_replaced and (is_back or not commands[1]) then
        native.warn(('the handler "%s" has yet to run, and %s is not as the step "%s" has left it: %s. It stays as it'
          .. " is"):format(self.handler.path, goal.subject, self.path, found.seen))
      end
    end
  end
end

--- Call it when a resume reaches a ready step.
---@param ready ensure.Ready
return function(ready)
  local path, frame = ready.step.path, frames.current()
  local state = native.step_state(path)
  if not state or not state.finished or state.state == "skipped" or ready.goals[1].is_event then return end
  -- The record is that of another step with the same name, which is an error.
  if run.claimed["step:" .. path] then return end
  local handler, is_innermost = handler_rounds.unfinished_around(frame)
  local has_handler_run = not handler
  -- While a block keeps the host out, a corrected input may be what its `verify` needs. The handler gets a new round.
  local block = not handler and frames.rechecks(frame) and frame.handler and frame.handler.path
    and frame.handler.frame.block
  if block and block:phase() ~= "ended" then handler, is_innermost = frame.handler, true end
  local self = setmetatable({ ready = ready, path = path, state = state, recorded = records.read(path),
    handler = handler,
    -- The hooks of the site have run, and a replay begins no step.
    may_repeat = is_innermost and (edits.outdated[path] or not edits.rewritten[path])
      and not frames.replaying_for_cleanup() and not notes.hooks_apply(path):read() }, Finished)
  local source, recorded = edits.outdated[path], self.recorded
  if source or not edits.rewritten[path] and records.is_outdated(ready, recorded) then
    -- Of the steps with an edited source, only a template also has values of the script in its content.
    local has_values = not source or ready.kind == "template"
    if not (has_values and recorded and recorded.wanted) or script_reads.are_as_in(recorded) then
      self:update(source)
      return
    end
    self:keep_value()
    if source then return end
  end
  if not has_handler_run and self.recorded and not state.reopened and not frame.is_left_out then self:compare() end
end
