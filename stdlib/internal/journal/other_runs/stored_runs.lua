-- Gives check.lua the facts about the later runs of this state directory, for a resume or a rollback.
local native = ...

local check = native.internal("journal/other_runs/check")
local footprint = native.internal("journal/footprint")
local Overlap = native.internal("journal/overlap")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")

local MOST_CHANGES = 3

---@class history.Obstacle
---@field id string
---@field text string
---@field blocks boolean?  it needs --ignore-later-runs
---@field can_roll_back boolean?
---@field overlap history.Overlap?  it blocks if the run reaches one of its subjects

---@class history.Continuation  the run that is to continue
---@field run history.Footprint
---@field folder { id: string, path: string }
---@field rolls_back boolean
---@field is_done boolean?
---@field is_partial boolean?  it does only its pending work

--- An override for a rollback does not hold for a resume, which also reaches hosts that the run has not changed yet.
---@param run history.Footprint
---@param rolls_back boolean
---@return table<string, string?>  id of a run -> the time at which the operator last ignored it
local function ignored_times(run, rolls_back)
  local times = {}
  for _, session in ipairs(run.sessions) do
    if rolls_back or not session.rolls_back then
      for _, id in ipairs(session.ignored_runs) do times[id] = session.order_time end
    end
  end
  return times
end

--- True if the subjects of a run show all that it has changed.
---@param run history.Footprint
---@param folder { id: string, path: string }
---@return boolean
local function has_known_subjects(run, folder)
  if run.by_hand then return false end
  local steps = native.internal("journal/run").read(folder, 0).last_record
  return not text.map(run.calls, function(call)
    local step = steps[step_kind.forward(call.step or "")] or {}
    return check.hides_subjects { is_command = call.is_command, is_of_handler = call.is_of_handler,
      is_of_block = step.block or step_kind.is_cleanup(call.step), needs_no_undo = step.needs_no_undo }
  end)[1]
end

--- Compares a run with a later one.
---@param own history.Continuation
---@param overlap history.Overlap
---@param folder { id: string, path: string }  of the later run
---@return others.Own
---@return others.Run
---@return table[] changes  of the later run, that may be in the way
local function facts_of(own, overlap, folder)
  local later, facts = overlap.later, { is_done = own.is_done }
  local other = { id = later.id, order = "later",
    state = later.summary.state == "rolled_back" and "rolled back" or "ended",
    procedure = later.start.prompt and "prompt" or later.is_script and "script"
      or footprint.relation(own.run.start, later.start),
    is_passed = not own.rolls_back and own.run.start.urgent
      and native.internal("journal/other_runs/urgent")(own.run.start.urgent, own.run.targets, folder) }
  local changes = overlap:on_subjects(text.map(own.run.subjects, function(subject)
    return (subject.call or not own.rolls_back) and subject
  end), own.rolls_back)
  other.shares_subject = changes[1] ~= nil
  if changes[1] then return facts, other, changes end
  changes = (other.procedure == "same" or other.procedure == "namesake") and overlap:on_hosts(not own.rolls_back) or {}
  other.shares_host = changes[1] ~= nil
  -- A resume does not know the subjects of the steps that it has not reached.
  if other.shares_host and own.rolls_back then
    facts.has_known_subjects = has_known_subjects(own.run, own.folder)
    other.has_known_subjects = facts.has_known_subjects and text.map(later.subjects, function(subject)
      return subject.call
    end)[1] ~= nil and has_known_subjects(later, folder)
  end
  if other.shares_host then return facts, other, changes end
  -- A shard cannot check a further step against the later runs, so its hosts count as a whole.
  changes = own.rolls_back and overlap:with_commands() or own.run.start.fleet and overlap:on_servers() or {}
  other.has_command_in_way = changes[1] ~= nil
  return facts, other, changes
end

--- True if this run is in the way of a rollback of the other one, too.
---@param own history.Continuation
---@param folder { id: string, path: string }  of the other run
---@return boolean
local function blocks_in_turn(own, folder)
  local other = assert(footprint.read(folder, ""))
  local since = ignored_times(other, true)[own.run.id] or own.run.id > other.id and "" or other.start.order_time
  local overlap = Overlap.new(other, assert(footprint.read(own.folder, since)))
  return check.would_overwrite(facts_of({ run = other, folder = folder, rolls_back = true }, overlap, own.folder))
end

---@param own history.Continuation
---@param folder { id: string, path: string }
---@param later history.Footprint
---@return history.Obstacle?
local function obstacle_of(own, folder, later)
  if not later.changes[1] and not later.by_hand then return nil end
  local Run, overlap = native.internal("journal/run"), Overlap.new(own.run, later)
  local facts, other, changes = facts_of(own, overlap, folder)
  local blocks, start, state = check.would_overwrite(facts, other), later.start, later.summary.state
  if not changes[1] then changes = overlap:on_servers() end
  if state == "rolled_back" then
    local left = (changes[1] or later.by_hand) and Run.read(folder):remains()[1]
    return left and { id = later.id, text = ("the run %s is rolled back, except for %s"):format(later.id, left) } or nil
  end
  if not changes[1] then changes = overlap:with_commands() end
  local name = start.procedure == "shared.hosts" and "`opshost hosts run`"
    or start.prompt and ("`opshost %s`"):format(start.procedure) or start.procedure
  local calls = text.unique(text.map(changes, function(change) return Run.without_checksums(change.call) end))
  return { id = later.id, blocks = blocks, overlap = check.may_overwrite(facts, other) and overlap or nil,
    can_roll_back = own.rolls_back and blocks and not later.is_script and state ~= "abandoned"
      and not blocks_in_turn(own, folder),
    text = calls[1] and ("the run %s of %s (%s), for example: %s"):format(later.id, name, state,
      table.concat(calls, "; ", 1, math.min(#calls, MOST_CHANGES))) }
end

---@param start table  the first record of a run
---@return boolean
local function only_observes(start)
  return start.uses ~= nil and not text.map(text.keys(start.uses), function(name)
    return start.uses[name] ~= "observe"
  end)[1]
end

--- With `with_all`, the list also has the runs that have worked elsewhere. They have no `text`.
---@param folder { id: string, path: string }
---@param options { rolls_back: boolean, is_done: boolean?, with_all: boolean? }
---@return history.Obstacle[]  latest first
return function(folder, options)
  local start = native.run_summary(folder).start
  local others, pruned = footprint.runs_after(folder, start), native.latest_removed_run()
  if not others[1] and pruned <= folder.id then return {} end
  local run = assert(footprint.read(folder, ""))
  local pending, ignored_at = run.summary.pending, ignored_times(run, options.rolls_back)
  if not run.changes[1] and (options.rolls_back or only_observes(start)) then return {} end
  local own = { run = run, folder = folder, rolls_back = options.rolls_back, is_done = options.is_done,
    is_partial = run.summary.state == "partial" }
  if own.is_partial and pending[1] and step_kind.is_undo(pending[1].path) == options.rolls_back then
    footprint.keep_pending(run)
  end
  local found = text.map(others, function(other)
    local is_later = other.id > folder.id
    local later, problem = footprint.try_read(other, ignored_at[other.id] or is_later and "" or start.order_time)
    local obstacle = later and obstacle_of(own, other, later)
    if obstacle then return (obstacle.text or options.with_all) and obstacle end
    return problem and is_later and not ignored_at[other.id] and { id = other.id, blocks = own.rolls_back,
      text = ("the run %s: %s"):format(other.id, problem) }
  end)
  if pruned > folder.id and not ignored_at[pruned] then
    -- Pruning keeps the later runs for an unfinished run, but not for one that has stopped before its first change.
    local is_unprotected = not run.changes[1] and not run.summary.unfinished
    found[#found + 1] = { id = pruned, blocks = options.is_done or is_unprotected,
      text = ("runs up to %s were deleted (by --prune or a retention), so their changes are unknown"):format(pruned) }
  end
  return found
end
