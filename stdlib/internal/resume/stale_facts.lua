-- A fact is stale once an earlier step is repeated, or its block is entered again: the position of a primary that has
-- run in between, for example. A resume reads such a fact again.
local native = ...

local checks = native.internal("resume/checks")
local doubt = native.internal("operator/questions/doubt")
local frames = native.internal("process/frame")
local notes = native.internal("journal/notes")
local planned = native.internal("engine/plans/planned")
local run = native.internal("process/run")
local probe = native.internal("engine/probe")
local renewed_facts = native.internal("process/renewed_facts")
local shapes = native.internal("shapes")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")
local variables = native.internal("engine/replay/variables")

local stale_facts = {
  --- True if the script has a newer value of a fact than its undos must get.
  forbids_own_rollback = false,
}

---@class procedure.Fact
---@field path string
---@field fn function
---@field frame table
---@field value any  for a forward run
---@field value_read integer  the record of that value
---@field last_read integer
---@field is_followed boolean  undos get another value

---@param path string
---@param fn function
---@return procedure.Fact
local function recorded_fact(path, fn)
  local first, followed = notes.script_fact(path):read(), notes.followed_fact(path):read()
  local current, kept = followed or first, notes.kept_fact(path):read()
  return { path = path, fn = fn, frame = frames.current(), value = shapes.restore(current.value, current.shapes),
    value_read = current.record, last_read = math.max(current.record, kept and kept.record or 0),
    is_followed = followed ~= nil }
end

--- The steps that have run again after they had finished, by path.
---@type table<string, { finished: integer, attempted: integer }>
local repeated = {}

--- Why the fact is stale; nil: it is not.
---@param fact procedure.Fact
---@return string?
local function cause_of(fact)
  if fact.frame.block then
    local gap, block = fact.frame.block:last_gap()
    if gap > fact.last_read then return ('"%s" was entered again'):format(block.path) end
  end
  for _, path in ipairs(checks.take_passed_steps()) do
    local finished = native.internal("resume/late_work").first_end(path)
    local attempted = native.step_state(path).attempted
    if finished and attempted > finished then repeated[path] = { finished = finished, attempted = attempted } end
  end
  for _, path in ipairs(text.keys(repeated)) do
    local is_since = repeated[path].finished < fact.last_read and repeated[path].attempted > fact.last_read
    if is_since and not frames.is_of_other_item(fact.frame, path) then
      return ('the step "%s" was repeated'):format(path)
    end
  end
  return nil
end

--- A step or manual task after the fact that has sent a change, perhaps with its value. The operator has already
--- answered for the changes with an earlier value.
---@param fact procedure.Fact
---@return string?
local function later_change(fact)
  local first
  for _, change in ipairs(native.sent_changes(fact.value_read)) do
    local path = change.step
    local block = step_kind.block_of(path, "enter") or step_kind.block_of(path, "leave")
    local is_passed = run.claimed["step:" .. (block and step_kind.of_block(block, "enter", 1) or path)]
      or run.claimed["question:" .. path]
    local is_later = path == native.step_path() or not is_passed and not step_kind.reverts(path)
    if is_later and not frames.is_of_other_item(fact.frame, path) and not (first and first.record < change.record) then
      first = change
    end
  end
  return first and first.step
end

---@param fact procedure.Fact
---@return string  under which the variables that its function sets are stored
local function variables_path(fact) return fact.path .. " (fact)" end

--- Reads the fact without recording it.
---@param fact procedure.Fact
---@return string? difference  nil: the value is the same
---@return { value: any }? new  nil: it is not known
local function compare(fact)
  local old = "  recorded: " .. native.seen_in_error(fact.value)
  local mark = notes.variables(variables_path(fact)):read() or {}
  if mark.names or mark.lost then return old .. "\n  now:      not read, because its function sets variables", nil end
  local new
  local ok, failure = probe.look(fact.path, frames.inside, fact.frame, frames.scoped, { uses = fact.frame.uses },
    function()
      new = { value = shapes.copy((frames.reading(fact.fn))) }
      return true
    end)
  if not ok then return old .. "\n  now:      cannot be read: " .. failure, nil end
  local digest = native.internal("inputs/digest").unkeyed
  if not new or digest(new) == digest { value = fact.value } then return nil, nil end
  return old .. "\n  now:      " .. native.seen_in_error(new.value), new
end

--- True if the run continues with a new value.
---@param fact procedure.Fact
---@param cause string
---@param difference string
---@param use string  what has used the recorded value
---@return boolean
local function asks_to_follow(fact, cause, difference, use)
  -- The key has no value: that of a running server may differ in each resume.
  return doubt.ask("stale", { path = fact.path, record = fact.last_read, frame = fact.frame,
    text = ('The fact "%s" was read before %s:\n%s\n%s.\n'):format(fact.path, cause, difference, use),
    choices = fact.frame.settled and { "keep" } or { "follow", "keep" }, in_tests = "keep",
    meanings = { follow = "continue with the new value, and repeat the checks after it; undos get the recorded one",
      keep = "continue with the recorded value: it describes the state before this run's changes" } }) == "follow"
end

--- A finished block is entered again only when one of its steps has to run, so the script has passed the fact by then.
---@param fact procedure.Fact
local function check_passed(fact)
  local cause = cause_of(fact)
  local difference = cause and compare(fact)
  if cause and difference and asks_to_follow(fact, cause, difference, "The finished steps after it may have used it")
    and not native.is_plan() then
    -- host/cli/run/procedure_run.cpp starts the resume again, which enters the block before it reaches the fact.
    local key = doubt.about("stale", { path = fact.path, record = fact.last_read, choices = {} }).key
    run.abort(native.new_error("procedure.refused", "the resume starts again, to use the new value",
      { detail = { continues_with = { ("--answer=%s=follow"):format(key) } } }))
  end
  if cause then notes.kept_fact(fact.path):set() end
end

--- True if the fact gets a new value; the second result is that value.
---@param fact procedure.Fact
---@param cause string
---@param read fun(entry: notes.Entry): any
---@return boolean
---@return any
local function renew(fact, cause, read)
  checks.compare_before_read()
  local later = later_change(fact)
  local behind, difference, new
  if native.is_plan() then
    native.plan_remark(fact.path, ("is read again, because %s%s"):format(cause,
      later and "; the resume asks if it differs" or ""))
    local _, ok
    behind, _, ok, difference, new = planned.look(compare, fact)
    if not ok then error(difference, 0) end
    if behind then native.rely_on(behind) end
  else
    difference, new = compare(fact)
  end
  if not difference then return false, nil end
  local use = later and ('The later step "%s" has sent a change, perhaps with the recorded value'):format(later)
    or fact.frame.settled and "The ctx:try around it has ended with the recorded value"
  if use and not asks_to_follow(fact, cause, difference, use) then return false, nil end
  local entry = (use or fact.is_followed) and notes.followed_fact(fact.path) or notes.script_fact(fact.path)
  native.log("info", ('the fact "%s" has a new value, because %s'):format(fact.path, cause))
  notes.renewed_fact(fact.path):set()
  if new then return true, entry:record_with_shapes(new.value) end
  local of_variables = notes.variables(variables_path(fact))
  if of_variables:read() then of_variables:set() end
  return true, read(entry)
end

--- The value of a recorded fact in a forward resume.
---@param path string
---@param fn function  of the script
---@param read fun(entry: notes.Entry): any  calls it as for a new fact, and records its value
---@return any
function stale_facts.value(path, fn, read)
  local fact = recorded_fact(path, fn)
  local cause, is_new, value = cause_of(fact), false, nil
  if cause then is_new, value = renew(fact, cause, read) end
  if cause and not is_new then notes.kept_fact(path):set() end
  if not is_new then variables.restore(variables_path(fact), { done = fn }) end
  local current, block = recorded_fact(path, fn), fact.frame.block
  -- The undos of this process would get the new value, so only a later process may roll back.
  if current.is_followed then stale_facts.forbids_own_rollback = true end
  local renewal = notes.renewed_fact(path):read()
  if renewal then renewed_facts.add(path, renewal.record) end
  if block and not block.has_worked then table.insert(block.passed_facts, function() check_passed(current) end) end
  if is_new then return value end
  return fact.value
end

return stale_facts
