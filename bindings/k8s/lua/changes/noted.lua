-- What a step has begun. A later attempt (a retry, a resume) goes on with the same name, time or object instead of a
-- new one, so that nothing is made or ended twice.
local native = ...

local documents = native.internal("k8s/documents")
local notes = native.internal("journal/notes")
local step_kind = native.internal("step_kind")

local noted = {}

-- "STEP/ATTEMPT/what" -> how often this attempt has come by.
local counts = {}

--- Where the value is that a step notes under a name for the count-th time.
local function note_of(step, what, count) return notes.k8s_begun(step, step_kind.round_of(what, count)) end

--- The fact of an earlier attempt; nil: there is none, or a clean-up may have undone what followed from it.
local function valid(note, state)
  local record = note:read()
  return record and not (state.reopened and record.record < state.ended) and record or nil
end

--- The value that the first attempt of the step had at this place, and true; a new one from make(), and false. `what`
--- names it: "the restart of deployment web in shop in prod-a". Outside of a procedure's step it is always new. The
--- third result is for noted.finish.
function noted.value(what, make)
  local step = not native.is_plan() and native.step_path()
  if not step then return make(), false, nil end
  local state = native.step_state(step)
  local attempt = ("%s/%d/%s"):format(step, state.attempts, what)
  counts[attempt] = (counts[attempt] or 0) + 1
  local note = note_of(step, what, counts[attempt])
  local record = valid(note, state)
  if record then return record.value, true, note end
  return note:record_value(make()), false, note
end

--- Adds a value after those that all attempts of the step have noted under this name. A value that equals the last one
--- is not added, so that attempts without an effect do not fill the journal. The result is for noted.finish.
function noted.append(what, value)
  local step, count = native.step_path(), 1
  local state = native.step_state(step)
  while valid(note_of(step, what, count), state) do count = count + 1 end
  local last = count > 1 and note_of(step, what, count - 1)
  if last and not noted.result(last) and documents.same(valid(last, state).value, value) then return last end
  note_of(step, what, count):record_value(value)
  return note_of(step, what, count)
end

--- Notes what came of it.
function noted.finish(note, value)
  if note and value ~= nil then notes.k8s_result(note.path):record_value(value) end
end

--- What noted.finish was told; nil: nothing yet.
function noted.result(note)
  local record = valid(notes.k8s_result(note.path), native.step_state(native.step_path()))
  return record and record.value
end

--- What a step noted under this name, {value, result} for each time that it came by. `step`: its path; default: the
--- step whose `undo` runs.
function noted.of_undone(what, step)
  step = step or step_kind.is_undo(native.step_path()) and step_kind.forward(native.step_path()) or nil
  if not step then
    error(native.new_error("usage.argument", "call this in the `undo` of the step whose changes it reverts"), 0)
  end
  local values = {}
  while true do
    local note = note_of(step, what, #values + 1)
    local record, done = note:read(), notes.k8s_result(note.path):read()
    if not record then return values end
    values[#values + 1] = { value = record.value, result = done and done.value }
  end
end

return noted
