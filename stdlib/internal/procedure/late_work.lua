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

---@type { path: string, subjects: string[], source: string?, replaces: boolean? }[]  in the order of the procedure
local ready_steps = {}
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
  local options = step.options
  if options.subjects then
    table.insert(ready_steps, { path = step.path, subjects = options.subjects, source = options.source_subject,
      replaces = REPLACES[options.kind] })
  end
end

--- Call it for a finished step that a resume has not reached. False: no skip explains that.
---@param path string
---@return boolean
function late_work.note_missed(path)
  if late_work.follows_skip(path) then followers[path] = true end
  return followers[path] == true
end

---@type { resumes: integer[], first_end: table<string, integer?> }?
local known_timeline

--- The journal records at which each resume began, and at which each step first finished.
---@return { resumes: integer[], first_end: table<string, integer?> }
local function timeline()
  if known_timeline then return known_timeline end
  local resumes, first_end = {}, {}
  for _, record in ipairs(native.read_run(native.run_folder()).records) do
    if record.k == "session" then table.insert(resumes, record.n) end
    if record.k == "end" and record.state ~= "failed" and not first_end[record.path] then
      first_end[record.path] = record.n
    end
  end
  known_timeline = { resumes = resumes, first_end = first_end }
  return known_timeline
end

--- True if a later process wrote the record `late`. Within one process, parallel items may run in any order.
---@param late integer
---@param early integer
---@return boolean
local function is_of_later_process(late, early)
  return late > early and text.map(timeline().resumes, function(at) return early < at and at < late end)[1] ~= nil
end

--- The journal decides, because the resume that ran the late step may have stopped before it reached the later one.
---@return string[]
local function overwritten_steps()
  -- subject -> the step with the latest change so far: of any kind, and of the kinds that replace it
  local changed_by, replaced_by, lines = {}, {}, {}
  for _, step in ipairs(ready_steps) do
    local state = native.step_state(step.path) or {}
    for _, subject in ipairs(step.subjects) do
      -- Two edits of a file keep each other's lines, so their order matters only if one step replaces the whole file.
      local by = (step.replaces and changed_by or replaced_by)[subject]
      if by and state.ever_finished and is_of_later_process(by.at, state.last_change) then
        table.insert(lines, ("%s (by %s)"):format(step.path, by.path))
      end
      for _, latest in ipairs(state.changed and { changed_by, step.replaces and replaced_by } or {}) do
        if not latest[subject] or latest[subject].at < state.last_change then
          latest[subject] = { path = step.path, at = state.last_change }
        end
      end
    end
  end
  return lines
end

--- The steps that have read their source after a later step had changed it.
---@return string[]
local function late_readers()
  local read_by, lines = {}, {}
  local function first_end(path)
    local state = native.step_state(path)
    return state and state.ever_finished and (timeline().first_end[path] or state.ended)
  end
  for _, step in ipairs(ready_steps) do
    for _, subject in ipairs(step.subjects) do
      for _, reader in ipairs(read_by[subject] or {}) do
        local read, written = first_end(reader), first_end(step.path)
        if read and written and native.step_state(step.path).changed and is_of_later_process(read, written) then
          table.insert(lines, ("%s (changed by %s)"):format(reader, step.path))
        end
      end
    end
    if step.source then read_by[step.source] = text.append(read_by[step.source] or {}, { step.path }) end
  end
  return lines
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
  warn("these finished steps were overwritten by an earlier step that ran late; start a new run to apply them again:",
    overwritten_steps())
  warn("these steps ran late, after a later step had changed their source; check what they have copied:",
    late_readers())
end

return late_work
