-- A resume does the work of a skipped or tolerated host after the steps that follow it in the procedure. Those steps
-- are finished and do not run again, so the last lines name the ones that this can leave outdated.
local native = ...

local run = native.internal("procedure/run")
local skips = native.internal("procedure/skips")
local text = native.internal("front/text")

local late_work = {}

local MOST_NAMED = 20
--- The kinds of ready steps that replace all that was at their path.
local REPLACES = { file = true, template = true, copy = true, link = true, absent = true, archive = true }

---@type table<string, string?>  subject -> the last such step that had not finished before this process
local replaced_by = {}
---@type table<string, string?>  the same for ready steps of any kind
local changed_by = {}
---@type table<string, string[]?>  subject -> the unfinished steps that have it as their source
local read_by = {}
---@type { path: string, by: string }[]
local overtaken, late_readers = {}, {}
---@type table<string, true>
local followers = {}

---@param path string
---@return string
local function fact_path(path) return "began after a skip: " .. path end

--- True if the step began when the result of a fan-out lacked a skipped host. The script may reach it only then.
---@param path string
---@return boolean
function late_work.follows_skip(path) return native.recorded("fact", fact_path(path)) ~= nil end

--- Call it for each step that a resume reaches.
---@param step table
---@param record table?  native.step_state
function late_work.note_step(step, record)
  local is_finished = record and record.ever_finished
  if not record and run.follows_skip then native.append("fact", { path = fact_path(step.path), value = true }) end
  if is_finished and not (step.frame.item_host or step.options.is_handler) and late_work.follows_skip(step.path) then
    followers[step.path] = true
  end
  local replaces, source = REPLACES[step.options.kind], not is_finished and step.options.source_subject
  if source then
    read_by[source] = read_by[source] or {}
    table.insert(read_by[source], step.path)
  end
  for _, subject in ipairs(step.options.subjects or {}) do
    if is_finished then
      -- Two edits of a file keep each other's lines, so their order matters only if one step replaces the whole file.
      local by = (replaces and changed_by or replaced_by)[subject]
      overtaken[#overtaken + 1] = by and { path = step.path, by = by } or nil
      for _, path in ipairs(read_by[subject] or {}) do table.insert(late_readers, { path = path, by = step.path }) end
    else
      changed_by[subject], replaced_by[subject] = step.path, replaces and step.path or replaced_by[subject]
    end
  end
end

--- Call it for a finished step that a resume has not reached. False: no skip explains that.
---@param path string
---@return boolean
function late_work.note_missed(path)
  if late_work.follows_skip(path) then followers[path] = true end
  return followers[path] == true
end

---@param heading string
---@param lines string[]
local function warn(heading, lines)
  if not lines[1] then return end
  native.warn(heading .. "\n  " .. table.concat(lines, "\n  ", 1, math.min(#lines, MOST_NAMED))
    .. (#lines > MOST_NAMED and ("\n  and %d more"):format(#lines - MOST_NAMED) or ""))
end

function late_work.report()
  warn("these steps ran while a host was skipped, and are not repeated. If they used the results of the hosts, they"
    .. " may be outdated; check them, or start a new run:", not skips.has_pending and text.keys(followers) or {})
  warn("these finished steps were overwritten by an earlier step that has run only now; start a new run to apply them"
    .. " again:", text.map(overtaken, function(step)
      local late, own = native.step_state(step.by), native.step_state(step.path)
      return late and late.changed and late.last_change > own.last_change and ("%s (by %s)"):format(step.path, step.by)
    end))
  warn("these steps have run only now, after a later step had changed their source; check what they have copied:",
    text.map(late_readers, function(step)
      local late, later = native.step_state(step.path), native.step_state(step.by)
      return late and late.ever_finished and later.changed and ("%s (changed by %s)"):format(step.path, step.by)
    end))
end

return late_work
