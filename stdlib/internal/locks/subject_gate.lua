-- Compares each change with the other runs of the state directory, just before it is sent. A run locks each subject
-- that it has changed, and a resume or a rollback stops before the work of a later run. A refusal ends the whole run,
-- because an error would be caught by ctx:try, or counted as one failed item.
local native = ...

local check = native.internal("journal/other_runs/check")
local file_effects = native.internal("file_effects")
local footprint = native.internal("journal/footprint")
local frames = native.internal("process/frame")
local notes = native.internal("journal/notes")
local places = native.internal("journal/same_place")
local points = native.internal("process/points")
local run = native.internal("process/run")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")
local tracked = native.internal("engine/replay/tracked")

--- The change as the journal will have it.
---@param step string
---@param name string
---@param ... any
---@return history.Call
local function call_of(step, name, ...)
  local is_method, arguments = name:find(":", 1, true), { ... }
  local subject = is_method and tostring(table.remove(arguments, 1)):gsub("^<(.*)>$", "%1")
    or name:find("^local%.") and places.THIS_MACHINE or ""
  -- The content of a file may be a secret, which has no fields.
  arguments[file_effects.of(name).content or false] = nil
  ---@type any
  local call = { step = step, called = name, subject = subject, arguments = arguments }
  return call
end

--- The ready steps whose own subjects are checked.
---@type table<string, true?>
local is_checked = {}

---@param call history.Call
---@param options table  of its step
---@return history.Subject[]
local function subjects_of(call, options)
  local ready = options.is_ready_step
    and { subjects = options.subjects or {}, left = notes.state_left(call.step):value() } or nil
  if ready and ready.left and not rawget(ready.left, "outcomes") then ready.left = nil end
  local found = footprint.of_call(call, ready, nil)
  if not ready or is_checked[call.step] then return found end
  is_checked[call.step] = true
  return text.append(found, footprint.of_ready_step(ready))
end

-- Later runs ----------------------------------------------------------------------------------------------------------

---@type history.Obstacle[]?
local later_runs

--- A later run of the same procedure also counts if it has found the subject as it wanted: that is the newer release.
---@param call history.Call
---@param subjects history.Subject[]
local function refuse_later_work(call, subjects)
  local rolls_back = run.mode == "rollback"
  later_runs = later_runs or native.internal("journal/other_runs/stored_runs")(native.run_folder(),
    { rolls_back = rolls_back, with_all = true })
  for _, later in ipairs(later_runs) do
    local overlap = later.overlap
    local is_same = overlap and not rolls_back and footprint.relation(overlap.own.start, overlap.later.start) == "same"
    local change = overlap and (overlap:on_subjects(subjects, false, is_same)[1]
      or rolls_back and call.is_command
      and overlap:at_places({ places.of(call.subject, {}) }, frames.current().host)[1])
    if change then
      local message = text.join("\n", ('the step "%s" would overwrite %s of the later run %s: %s'):format(
        call.step, change.is_unchanged and "the wanted state" or "a change", later.id,
        native.printable(native.internal("journal/run").without_checksums(change.call))),
        "Check that change and add --ignore-later-runs, or abandon this run")
      local failure = native.new_error("procedure.refused", message,
        { detail = { later_runs = { later.id }, blocks_resume = true } })
      if rolls_back then run.abort(failure) else run.refuse(message, failure) end
    end
  end
end

-- Unfinished runs -----------------------------------------------------------------------------------------------------

---@class others.Unfinished
---@field folder history.Folder
---@field stamp string?  of its journal, when it was read
---@field overlap history.Overlap?  nil: it locks no subject

--- By id.
---@type table<string, others.Unfinished>
local unfinished = {}
---@type string?
local stamp_of_runs

---@param other others.Unfinished
local function read(other)
  -- The run that meets the lock of a damaged journal reports it.
  local found = footprint.try_read(other.folder, "")
  local state = found and found.summary.state
  local has_ended = not found or not found.summary.unfinished or state == "done" or state == "rolled_back"
  other.overlap = nil
  if not found or not check.locks_subjects { state = has_ended and "ended" or "unfinished", is_script = found.is_script,
    is_running = state == "running" or state == "rolling back", is_replaceable = found.start.replaceable } then
    return
  end
  if state == "partial" then footprint.keep_pending(found) end
  other.overlap = native.internal("journal/overlap").new({ targets = text.keys(run.targets), changes = {} }, found)
end

--- A live run has a lock on each subject that its process has changed, so its journal is read again only if one of
--- these is in the way.
---@param with_live boolean
local function refresh(with_live)
  local stamp = native.stamp_of(native.state_folder() .. "/runs")
  if with_live or stamp ~= stamp_of_runs then
    for _, folder in ipairs(native.find_runs { with = { "unfinished", "no_result" }, without = { "script" } }) do
      unfinished[folder.id] = unfinished[folder.id] or folder.id ~= run.id and { folder = folder } or nil
    end
  end
  stamp_of_runs = stamp
  for _, other in pairs(unfinished) do
    stamp = native.stamp_of(other.folder.path .. "/journal.jsonl")
    local must_read = with_live or not other.stamp or stamp == ""
    if stamp ~= other.stamp and (must_read or not native.is_run_busy(other.folder)) then
      other.stamp = stamp
      read(other)
    end
  end
end

--- Runs for the contexts of two clusters are common, so a lock does not take them for one, as the later runs do.
---@param call history.Call?
---@return string?
local function cluster_of(call) return call and ((call.subject or "") .. " > "):match("^cluster (.-) > ") end

---@param subject history.Subject
---@return string
local function server_of(subject)
  local servers = subject.place.servers
  local server = servers[servers[1] and servers[1].name == "localhost" and #servers or 1] or { name = "" }
  return cluster_of(subject.call) and "the cluster " .. cluster_of(subject.call)
    or text.join(":", server.name, server.port)
end

--- False if the process of another run has changed the subject, or a directory above it, or something in it.
---@param subject history.Subject
---@return boolean
local function lock(subject)
  local prefix, above = server_of(subject) .. " ", {}
  for slash in subject.name:gmatch(".()/") do above[#above + 1] = prefix .. subject.name:sub(1, slash - 1) end
  return native.lock_subject(prefix .. subject.name, above)
end

---@param subject history.Subject
---@return string
local function label_of(subject)
  return subject.name == subject.place.kind and ("the %s at %s"):format(subject.name, server_of(subject))
    or ("%s on %s"):format(native.printable(subject.name), server_of(subject))
end

---@param subject history.Subject
---@return procedure.Holder[]
local function holders_of(subject)
  return text.map(text.keys(unfinished), function(id)
    local overlap = unfinished[id].overlap
    local has_changed = overlap and text.any(overlap:on_subjects({ subject }, false), function(call)
      return (not call.error or call.error.maybe_applied) and cluster_of(call) == cluster_of(subject.call)
    end)
    return has_changed and { run = id, subject = label_of(subject), is_shared = true }
  end)
end

--- The keys of the subjects that this process may change.
---@type table<string, true?>
local is_locked = {}

---@param subject history.Subject
local function take(subject)
  local key = server_of(subject) .. " " .. subject.name
  if is_locked[key] or subject.only_exists or not subject.place.servers[1] then return end
  local is_free = lock(subject)
  refresh(not is_free)
  local holders = holders_of(subject)
  if not is_free and not holders[1] then
    error(native.new_error("procedure.target_busy",
      label_of(subject) .. " is in use by another run; wait until it has ended (`opshost runs` lists it)"), 0)
  end
  -- The operator has answered for these: with `replace`, or with --ignore-later-runs.
  holders = text.map(holders, function(holder)
    local is_later = run.resuming and holder.run > run.id and is_free
    return not is_later and not notes.replaces(holder.run):read() and holder
  end)
  native.internal("locks/locks").take({}, function() end, holders)
  is_locked[key] = true
end

---@param name string
---@param ... any
local function before_change(name, ...)
  local path = native.step_path()
  -- A clean-up and a `leave` end a state, which must not stay because of another run.
  if not path or native.is_plan() or step_kind.is_cleanup(path) or step_kind.block_of(path, "leave") then return end
  local step = tracked.step(path) or { options = {} }
  local is_own_undo = not (step.is_of_block or step.options.is_ready_step or step.options.is_handler)
  if run.mode == "rollback" and not (is_own_undo and run.resuming) then return end
  local call = call_of(path, name, ...)
  local subjects = subjects_of(call, step.options)
  if run.resuming and not run.options.ignore_later_runs then refuse_later_work(call, subjects) end
  for _, subject in ipairs(run.mode == "run" and subjects or {}) do
    local ok, failure = frames.catch(take, subject)
    if not ok then run.refuse("another run is in the way", native.to_error(failure)) end
  end
end

points.plug("locks/subject_gate", { before_change = before_change })

return {}
