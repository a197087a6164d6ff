-- The rollback of a run also undoes the runs that it has replaced. Their steps are copied into its journal, as
-- "PATH (run ID)". A step on a path gets its undo from its backup, in the place of the script's step of that name. Any
-- other one has no undo: that would need the old script with the old facts. It is then listed as not undone.
local native = ...

local footprint = native.internal("journal/footprint")
local frames = native.internal("process/frame")
local notes = native.internal("journal/notes")
local points = native.internal("process/points")
local run = native.internal("process/run")
local Run = native.internal("journal/run")
local step_kind = native.internal("step_kind")
local subjects = native.internal("journal/subjects")
local text = native.internal("front/text")
local undo_order = native.internal("journal/undo_order")

local replaced_runs = {}

--- Between the undos of two copied steps. Those of the run itself are at least 1 apart.
local ORDER_STEP = 2 ^ -20

--- The steps that the script has reached, also those that a replay skips.
---@type table<string, table?>
local reached = {}

--- The runs that this one has replaced, and those that they had, latest first. `old` is nil for a deleted one.
---@param newer history.Run
---@return { id: string, old: history.Run? }[]
local function runs_before(newer)
  local ids, found = text.unique(notes.replaces:keys_in(newer)), {}
  table.sort(ids, function(one, other) return one > other end)
  for _, id in ipairs(ids) do
    local folder = { id = id, path = native.state_folder() .. "/runs/" .. id }
    local old = native.path_exists(folder.path .. "/journal.jsonl") and Run.read(folder) or nil
    if not old or old.abandoned and old.abandoned.reason:sub(-#newer.id) == newer.id then
      text.append(found, text.append({ { id = id, old = old } }, old and runs_before(old) or {}))
    end
  end
  return found
end

---@type history.Run?, { id: string, old: history.Run? }[]?
local own, replaced

---@return { id: string, old: history.Run? }[]
local function all_runs()
  own = own or Run.read(native.run_folder(), 0)
  replaced = replaced or runs_before(own)
  return replaced
end

--- The steps whose changes remain, latest first. The run's own handlers and blocks stand for those of the old one.
---@param old history.Run
---@return table[]
local function steps_to_undo(old)
  local is_handler = {}
  for _, record in pairs(old.last_record) do
    for _, path in ipairs(record.handlers or {}) do is_handler[path] = true end
  end
  local steps = text.map(old.steps, function(step)
    local is_covered = is_handler[step_kind.first_round(step.path)] and step.has_undo
    return step.changed and step_kind.is_of_script(step) and not step.is_coordinator and not step.undone
      and not old.last_record[step.path].needs_no_undo and not is_covered and step
  end)
  table.sort(steps, function(one, other) return one.changes[#one.changes] > other.changes[#other.changes] end)
  return steps
end

--- False if the whole run stays. A fetched journal is only data, so it chooses no path and no login.
---@param old history.Run?
---@return boolean
local function has_way_back(old)
  if not old or footprint.relation(old.start, assert(own).start) ~= "same" then return false end
  return not old.start.fleet and native.fetched_records(old.path) == 0 and not text.any(old.records, function(record)
    return (record.no_return or "") ~= "" and (record.k == "answer" or old.step[record.path].changed)
  end)
end

--- The steps that a replay has to reach, because the handlers and blocks of the copied steps are around them.
---@return string[]
function replaced_runs.paths()
  local paths = {}
  for _, one in ipairs(all_runs()) do
    for _, step in ipairs(has_way_back(one.old) and steps_to_undo(one.old) or {}) do paths[#paths + 1] = step.path end
  end
  return paths
end

--- The step of the script in whose frame the old one belongs; nil: the script has not reached its handler or block.
---@param old history.Run
---@param step table
---@return { frame: table, enclosure: table?, options: table }?
local function place_of(old, step)
  local same = reached[step.path] or run.undos[step.path]
  if same then return not same.frame.is_left_out and same or nil end
  local record, group = assert(old.last_record[step.path]), table.concat(step.own_parts, "/", 1, #step.own_parts - 1)
  local handler = text.find(run.handlers, (record.handlers or {})[1] or false, "path")
  local frame = handler and setmetatable({ handler = handler }, { __index = handler.frame, __newindex = handler.frame })
    or not record.handlers and frames.current()
  if record.guarded or not frame then return nil end
  if frame.path == group then return { frame = frame, enclosure = frame.enclosure, options = { sensitive = true } } end
  return text.first(text.keys(run.undos), function(path)
    local other = run.undos[path].frame
    return other.path == group and other.handler == handler and { frame = other, options = { sensitive = true } }
  end)
end

--- Copies what the step has remembered for its undo.
---@param old history.Run
---@param from string
---@param to string
local function copy_memory(old, from, to)
  local prefixes = { from .. "/", ("step %s/"):format(step_kind.id_of(from)) }
  for _, record in ipairs(old:records_of("fact")) do
    for _, prefix in ipairs(notes.step_memory:owns(record) and prefixes or {}) do
      local name = text.starts(record.path, prefix) and record.path:sub(#prefix + 1):match("^[^/]+$")
      if name then notes.step_memory(to, name):record_value(native.stored_value(old.path, record.value)) end
    end
  end
  local left = notes.state_left(from):last_in(old)
  if left then notes.state_left(to):record_value(native.stored_value(old.path, left.value)) end
end

--- The place of its undo: that of the script's step, but after the newer undos on its subjects.
---@param path string  of the old step
---@param old_subjects string[]
---@return number
local function order_of(path, old_subjects)
  local order = (native.step_state(path) or {}).first_begun or native.journal_length()
  for _, subject in ipairs(old_subjects) do
    for _, newer in ipairs(subjects.recorded_on(subject, "step")) do
      local record = newer.changed and native.step_state(newer.path)
      order = record and math.min(order, undo_order.of(newer.path, record)) or order
    end
  end
  return order
end

---@param path string
---@param place { frame: table, enclosure: table?, options: table }
---@param old_subjects string[]
local function add_undo(path, place, old_subjects)
  local recorded_step = native.internal("ensure/resume/recorded_step")
  local recorded = recorded_step.read { path = path, name = path, subjects = old_subjects }
  if recorded then recorded.is_sensitive = place.options.sensitive end
  local options = recorded and recorded_step.undo_options(recorded, place.frame)
  if not options then return end
  run.undos[path] = { path = path, options = options, frame = place.frame, enclosure = place.enclosure,
    s = { attempt = 0, in_doubt = false } }
  for _, handler in ipairs(text.chain(place.frame.handler, "outer")) do
    if not text.find(handler.steps, path) then table.insert(handler.steps, path) end
  end
end

---@param path string
---@param fields table  of its record
---@param frame table
local function add_step(path, fields, frame)
  run.claimed["step:" .. path] = true
  native.internal("engine/plans/planned").replayed[path] =
    { name = frame.path == "" and path or path:sub(#frame.path + 2), frame = frame, options = {} }
  if native.step_state(path) then return end
  fields.path = path
  native.append("step", fields)
  native.append("end", { path = path, state = "done" })
end

--- The order of the latest copied step; each older one comes after it.
local last_order = math.huge

---@param old history.Run
---@param step table
local function copy(old, step)
  local path, record = ("%s (run %s)"):format(step.path, old.id), assert(old.last_record[step.path])
  local place, old_subjects = step.has_undo and record.subjects and place_of(old, step), record.subjects or {}
  if record.subjects and not native.step_state(path) then
    copy_memory(old, step.path, path)
    last_order = math.min(last_order, order_of(step.path, old_subjects)) - ORDER_STEP
    notes.undo_order(path):append { value = last_order }
  end
  local parts = text.append({}, step.own_parts)
  parts[#parts] = ("%s (run %s)"):format(parts[#parts], old.id)
  add_step(path, { of_run = old.id, parts = parts, undo = place and true or nil },
    place and place.frame or frames.current())
  if place then add_undo(path, place, old_subjects) end
end

--- Call it in the rollback's root frame, before its undos are listed.
function replaced_runs.add()
  local outer = native.is_plan() and native.set_dry_run("in memory")
  for _, one in ipairs(all_runs()) do
    if has_way_back(one.old) then
      for _, step in ipairs(steps_to_undo(one.old)) do copy(one.old, step) end
    else
      add_step("the replaced run " .. one.id, { of_run = one.id }, frames.current())
    end
  end
  if outer then native.set_dry_run(outer) end
end

points.plug("rollback/replaced_runs", { step_reached = function(step) reached[step.path] = step end })

return replaced_runs
