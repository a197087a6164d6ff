-- The last comparison. Before a resumed run or a rollback ends, it reads from the targets what its ready steps should
-- have left: the journal shows only what was sent, and people work on the hosts while a run is stopped.
local native = ...

local difference = native.internal("ensure/resume/difference")
local edits = native.internal("inputs/edits")
local explain = native.internal("ensure/resume/explanation")
local fan_out = native.internal("fan_out")
local frames = native.internal("process/frame")
local notes = native.internal("journal/notes")
local points = native.internal("process/points")
local ready_steps = native.internal("process/ready_steps")
local records = native.internal("ensure/resume/record")
local results = native.internal("journal/last_comparison")
local run = native.internal("process/run")
local skips = native.internal("operator/questions/skips")
local step_kind = native.internal("step_kind")
local subjects = native.internal("journal/subjects")
local text = native.internal("front/text")

--- A goal that has left its subject, or a part of it.
---@class procedure.Compared
---@field ready ensure.Ready
---@field position integer  of the goal
---@field goal ensure.Goal
---@field recorded ensure.Record?
---@field subject ensure.RecordedSubject  empty without a record
---@field path string  of the step or its undo
---@field state table  its native.step_state
---@field since integer  the record at which it last saw or made its state
---@field order integer
---@field followers procedure.Compared[]  the later goals that set only a part of the subject
---@field is_superseded boolean?
---@field has_old_content boolean?  the step wants another state now, and has not run again

local comparison = {}

local PARALLEL_TARGETS, MOST_NAMED = 32, 20

local passes = 0

--- True if only `new` says what the subject should be, and no longer the earlier `old`.
---@param new procedure.Compared
---@param old procedure.Compared
---@return boolean
local function supersedes(new, old)
  if new.goal.parts then return false end
  if run.mode == "rollback" then return true end
  if new.goal.is_edit then return old.ready.kind == "absent" end
  if new.state.changed then return true end
  -- It found nothing to do. The earlier step still counts if it has set more, and nothing else.
  if new.ready.kind == "directory" and old.ready.kind == "tree" then return false end
  local has_more = false
  for _, attribute in ipairs(new.subject.left and old.subject.left or {}) do
    local same = text.find(new.subject.left, attribute.name, "name")
    if same and same.digest ~= attribute.digest then return true end
    has_more = has_more or not same
  end
  return not has_more
end

--- The goals of the finished steps or undos, the latest last.
---@param steps ensure.Ready[]
---@param with_old_content table<string, true?>  paths of steps
---@return procedure.Compared[]
local function finished_goals(steps, with_old_content)
  local all = {}
  for _, ready in ipairs(steps) do
    local path = (run.mode == "rollback" and step_kind.UNDO or "") .. ready.step.path
    local state = native.step_state(path)
    local is_compared = state and state.finished and state.state ~= "skipped"
    local recorded = is_compared and records.read(ready.step.path) or nil
    for position, goal in ipairs(is_compared and not ready.goals[1].is_event and ready.goals or {}) do
      all[#all + 1] = { ready = ready, position = position, goal = goal, recorded = recorded, path = path,
        subject = recorded and recorded.subjects[position] or {}, state = state, order = #all, followers = {},
        has_old_content = with_old_content[path],
        since = run.mode == "rollback" and state.last_change or records.last_seen(state, recorded) }
    end
  end
  table.sort(all, function(one, other)
    if run.mode == "rollback" and one.path ~= other.path then return one.state.ended < other.state.ended end
    return one.since < other.since or one.since == other.since and one.order < other.order
  end)
  return all
end

--- The goals to compare.
---@param steps ensure.Ready[]
---@param with_old_content table<string, true?>  paths of steps
---@return procedure.Compared[][]  by target
local function select_goals(steps, with_old_content)
  passes = passes + 1
  local ids, by_id, kind = {}, {}, "goal of the comparison " .. passes
  for _, new in ipairs(finished_goals(steps, with_old_content)) do
    local id = new.ready.target.id .. (new.ready.target.options.container or "")
    ids[#ids + 1], by_id[id] = id, text.append(by_id[id] or {}, { new })
    local subject = id .. " " .. (new.recorded and new.subject.names[1] or new.goal.subject)
    for _, old in ipairs(subjects.at(subject, kind)) do
      if new.goal.is_edit or new.goal.parts then table.insert(old.followers, new) end
      old.is_superseded = old.is_superseded or supersedes(new, old)
    end
    subjects.add(subject, kind, new)
  end
  return text.map(text.unique(ids), function(id)
    return text.map(by_id[id], function(one) return not one.is_superseded and one end)
  end)
end

--- Calls fn(one, ...) with the permissions of the step.
---@param fn function
---@param one { ready: ensure.Ready }
---@param ... any
---@return any ...
function comparison.as_step(fn, one, ...)
  local ready = one.ready
  return frames.with_view({ procedure = ready.frame.procedure }, frames.scoped, { uses = ready.frame.uses,
    sensitive = ready.given.sensitive }, fn, one, ...)
end

--- For a step whose goal knows only its new content. Of all edits of the target, only a return to the state before the
--- step can be recognised.
---@param one procedure.Compared
---@return ensure.Difference
local function probe_reverted(one)
  local is_back = one.state.changed and difference.is_none(difference.from_start(one.ready, one.position))
  if not is_back or difference.is_none(difference.probe(one.goal.compare or one.goal.check, one.ready.step)) then
    return {}
  end
  return { seen = "it is back in the state before the step" }
end

---@param one procedure.Compared
---@return ensure.Difference
local function probe(one)
  local ready = one.ready
  if run.mode == "rollback" then return difference.from_start(ready, one.position) end
  if one.has_old_content then return probe_reverted(one) end
  local found = difference.from_step(ready, one.position, one.recorded)
  -- A goal compares with its source as that is now, and a later step may have rewritten it.
  if found.seen and ready.kind == "tree"
    and (edits.rewritten[ready.step.path] or records.is_outdated(ready, one.recorded)) then
    found = { failure = native.new_error("ensure.changed", "its source has changed since the step") }
  end
  local reverted = found.failure and found.failure.code == "ensure.changed" and probe_reverted(one) or {}
  return reverted.seen and reverted or found
end

---@param one procedure.Compared
---@return history.ComparedSubject
local function entry_of(one)
  return { path = one.ready.step.path, host = one.ready.target.name,
    subject = native.redact_as_stored(one.goal.subject) }
end

---@param goals procedure.Compared[]  of one target
---@param is_strict boolean?  see explanation.lua
---@return history.Comparison
local function compare_target(goals, is_strict)
  local result, outage = { differences = {}, not_checked = {} }, nil
  for _, one in ipairs(goals) do
    local entry = entry_of(one)
    local found = one.recorded and (outage or comparison.as_step(probe, one))
    local code = found and found.failure and found.failure.code or ""
    -- Each further probe would wait for its timeout again.
    if code:find("%.unreachable$") or code:find("%.timeout$") then outage = found end
    if not found or found.failure then
      entry.reason = found and native.redact_as_stored(found.failure.message:match("[^\n]*"))
        or "an older opshost has run this step"
      entry.is_warning = found ~= nil and code ~= "test.no_answer"
      table.insert(result.not_checked, entry)
    elseif found.seen then
      local is_changed_later, command = comparison.as_step(explain, one, found, is_strict)
      entry.seen, entry.after, entry.is_warning = native.redact_as_stored(found.seen), command, command ~= nil
      if not is_changed_later then table.insert(result.differences, entry) end
    end
  end
  return result
end

---@param steps ensure.Ready[]
---@param with_old_content table<string, true?>
---@param is_strict boolean?
---@return history.Comparison
function comparison.of(steps, with_old_content, is_strict)
  local all = { differences = {}, not_checked = {} }
  local of_targets = fan_out.each(select_goals(steps, with_old_content), { parallel = PARALLEL_TARGETS },
    function(goals) return compare_target(goals, is_strict) end)
  for _, result in ipairs(of_targets) do
    for name, list in pairs(all) do text.append(list, result.value[name]) end
  end
  return all
end

---@param heading string
---@param entries history.ComparedSubject[]
local function warn(heading, entries)
  if not entries[1] then return end
  local lines = { heading }
  for i = 1, math.min(#entries, MOST_NAMED) do lines[i + 1] = native.printable(results.line(entries[i])) end
  lines[#lines + 1] = #entries > MOST_NAMED and ("and %d more; `opshost show` lists all"):format(#entries - MOST_NAMED)
    or nil
  native.warn(table.concat(lines, "\n  "))
end

---@param all history.Comparison
local function report(all)
  local what = run.mode == "rollback" and "rollback" or "run"
  warn("these steps could not be compared with their targets:",
    text.map(all.not_checked, function(entry) return entry.is_warning and entry end))
  warn(("these targets are not as the %s has left them:"):format(what), all.differences)
  local paths = text.unique(text.map(all.differences, function(entry) return not entry.is_warning and entry.path end))
  if not paths[1] then return end
  local message = ("the %s is finished, but the targets of these steps have changed since, and no later step explains"
    .. " that: %s"):format(what, native.internal("ensure/resource").short_list(paths))
  run.add_finding("procedure.differs", message)
end

--- Call it in the root frame.
---@param with_old_content table<string, true?>  the paths of the steps that are already named for it
function comparison.at_end(with_old_content)
  local all = comparison.of(ready_steps.all, with_old_content)
  -- A skipped host that has finished leaves no pending work, so no later resume would look at it.
  local is_last_resume = run.mode == "run" and not skips.has_pending
  for _, one in ipairs(is_last_resume and finished_goals(ready_steps.left_out, {}) or {}) do
    local entry = entry_of(one)
    entry.reason, entry.is_warning = "skipped with --skip-host", true
    table.insert(all.not_checked, entry)
  end
  local fact = notes.comparison(run.shard and native.run_folder().id)
  if all.differences[1] or all.not_checked[1] or fact:read() then fact:record_value(all, true) end
  report(all)
end

points.plug("ensure/resume/comparison", {
  run_done = function(with_old_content) frames.root(run.definition.uses, comparison.at_end, with_old_content) end,
})

return comparison
