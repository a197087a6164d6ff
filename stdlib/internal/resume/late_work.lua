-- A resume does the work of a skipped or tolerated host after the steps that follow it in the procedure. Those steps
-- are finished and do not run again, so the last lines name the ones that this can leave outdated.
local native = ...

local notes = native.internal("journal/notes")
local run = native.internal("process/run")
local points = native.internal("process/points")
local skips = native.internal("operator/questions/skips")
local subjects = native.internal("journal/subjects")
local text = native.internal("front/text")

local late_work = {}

local MOST_NAMED = 20
--- The kinds of ready steps that replace all that was at their path.
local REPLACES = { file = true, template = true, copy = true, link = true, absent = true, archive = true }

---@alias procedure.Reached { path: string, options: table, position: integer, state: table? }

---@type procedure.Reached[]  in the order of the procedure
local ready_steps = {}
---@type table<string, true>
local followers = {}

--- True if the step began when the result of a fan-out lacked a skipped host. The script may reach it only then.
---@param path string
---@return boolean
function late_work.follows_skip(path) return notes.began_after_skip(path):read() ~= nil end

---@param step table
---@param record table?  native.step_state
local function note_step(step, record)
  if step.frame.is_left_out then return end
  local is_finished = record and record.ever_finished
  if not record and skips.has_ended_loop then notes.began_after_skip(step.path):set() end
  -- A ready step shows by itself whether it wants another state now.
  local may_be_outdated = not (step.frame.item_host or step.options.is_handler or step.options.is_ready_step)
  if record and is_finished and record.changed and may_be_outdated and late_work.follows_skip(step.path) then
    followers[step.path] = true
  end
  if not step.options.subjects then return end
  local reached = { path = step.path, options = step.options, position = #ready_steps + 1 }
  table.insert(ready_steps, reached)
  for _, subject in ipairs(step.options.subjects) do subjects.add(subject, "writer", reached) end
  if step.options.source_subject then subjects.add(step.options.source_subject, "reader", reached) end
end

--- Call it for a finished step that a resume has not reached. False: no skip explains that.
---@param path string
---@return boolean
function late_work.note_missed(path)
  if late_work.follows_skip(path) then followers[path] = true end
  return followers[path] == true
end

---@type history.Run?
local history

---@return history.Run
local function timeline()
  history = history or native.internal("journal/run").read(native.run_folder(), 0)
  return history
end

--- The record at which the step first finished, if an earlier process has finished it.
---@param path string
---@return integer?
function late_work.first_end(path) return timeline().first_end[path] end

--- True if a later process wrote the record `late`. Within one process, parallel items may run in any order.
---@param late integer
---@param early integer
---@return boolean
local function is_of_later_process(late, early)
  return late > early
    and text.any(timeline().sessions, function(session) return early < session.first.n and session.first.n < late end)
end

--- The earlier steps of the procedure that have written or read a subject of this one.
---@param step procedure.Reached
---@param kind "writer"|"reader"
---@return procedure.Reached[]
local function earlier_steps(step, kind)
  local found = {}
  for _, subject in ipairs(step.options.subjects) do text.append(found, subjects.at(subject, kind)) end
  return text.map(found, function(other) return other.position < step.position and other end)
end

--- The journal decides, because the resume that ran the late step may have stopped before it reached the later one.
---@param step procedure.Reached
---@return string?
local function overwritten(step)
  local by
  for _, other in ipairs(step.state.ever_finished and earlier_steps(step, "writer") or {}) do
    -- Two edits of a file keep each other's lines, so their order matters only if one step replaces the whole file.
    local counts = other.state.changed and (REPLACES[step.options.kind] or REPLACES[other.options.kind])
    if counts and other.state.last_change > (by and by.state.last_change or 0) then by = other end
  end
  return by and is_of_later_process(by.state.last_change, step.state.last_change)
    and ("%s (by %s)"):format(step.path, by.path) or nil
end

--- The steps that have read their source after this later step had changed it.
---@param step procedure.Reached
---@return string[]
local function late_readers(step)
  local function first_end(one) return timeline().first_end[one.path] or one.state.ended end
  return text.map(step.state.changed and step.state.ever_finished and earlier_steps(step, "reader") or {},
    function(reader)
      return reader.state.ever_finished and is_of_later_process(first_end(reader), first_end(step))
        and ("%s (changed by %s)"):format(reader.path, step.path)
    end)
end

---@param heading string
---@param lines string[]
local function warn(heading, lines)
  if lines[1] then native.warn(heading .. "\n  " .. table.concat(text.first_of(lines, MOST_NAMED), "\n  ")) end
end

function late_work.report()
  local readers = {}
  for _, step in ipairs(ready_steps) do
    step.state = native.step_state(step.path) or {}
    text.append(readers, late_readers(step))
  end
  if next(followers) and not skips.has_pending then
    native.internal("journal/left").set("old_results", "these steps ran while a host was skipped, and are not repeated."
      .. " If they used the results of the hosts, start a new run:" .. text.listing(text.keys(followers), MOST_NAMED))
  end
  local wrong = text.map(ready_steps, overwritten)
  warn("these finished steps were overwritten by an earlier step that ran late; start a new run to apply them again:",
    wrong)
  warn("these steps ran late, after a later step had changed their source; check what they have copied:", readers)
  if skips.has_pending or not text.append(wrong, readers)[1] then return end
  run.found = native.new_error("procedure.differs", "the run is finished, but its order has given these steps a wrong"
    .. " result: " .. table.concat(wrong, ", ", 1, math.min(#wrong, MOST_NAMED)))
end

points.plug("resume/late_work", { step_reached = note_step })

return late_work
