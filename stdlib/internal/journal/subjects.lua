-- One list for each target and subject: what the run has done there. A subject is a path or a name such as
-- "service shop", after its target: "<host 10.0.0.7> /etc/app.conf".
local native = ...

local effects = native.internal("journal/effects")
local notes = native.internal("journal/notes")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")

local subjects = {}

--- True if `subject` is `outer`, or a path below it.
---@param subject string
---@param outer string
---@return boolean
function subjects.is_within(subject, outer)
  return text.starts(subject, outer) and (#subject == #outer or subject:sub(#outer, #outer + 1):find("/") ~= nil)
end

--- True if they are equal, or one is a directory above the other. Both have their target, or neither has.
---@param subject string
---@param other string
---@return boolean
function subjects.overlaps(subject, other)
  return subjects.is_within(subject, other) or subjects.is_within(other, subject)
end

--- subject -> kind of entry -> the entries in their order. "below KIND" has those of the paths below it.
---@type table<string, table<string, table[]?>?>
local lists = {}

---@param subject string
---@param kind string
---@return table[]
function subjects.at(subject, kind) return (lists[subject] or {})[kind] or {} end

---@param subject string
---@return string[]
local function directories_of(subject)
  local directories = {}
  for slash in subject:gmatch("[^ ]()/") do directories[#directories + 1] = subject:sub(1, slash - 1) end
  return directories
end

---@param subject string
---@param kind string
---@param entry table
function subjects.add(subject, kind, entry)
  for i, place in ipairs(text.append({ subject }, directories_of(subject))) do
    local name = i == 1 and kind or "below " .. kind
    lists[place] = lists[place] or {}
    lists[place][name] = text.append(subjects.at(place, name), { entry })
  end
end

---@alias procedure.Relation "at"|"above"|"below"|"unknown"

--- The entries of all subjects that overlap this one.
---@param subject string
---@param kind string
---@return { relation: procedure.Relation, entries: table[] }[]
local function around(subject, kind)
  return text.append({ { relation = "at", entries = subjects.at(subject, kind) },
    { relation = "below", entries = subjects.at(subject, "below " .. kind) } },
    text.map(directories_of(subject), function(directory)
      return { relation = "above", entries = subjects.at(directory, kind) }
    end))
end

--- An element of native.recorded_steps, as it was when this process first asked.
---@class procedure.SubjectStep
---@field path string
---@field first_begun integer
---@field changed boolean
---@field subjects string[]
---@field is_undone boolean?
---@field outcomes ensure.RecordedOutcome[]

---@type table<string, procedure.SubjectStep?>?
local steps
---@type table<string, procedure.Effect[]?>, procedure.Effect[]
local changes_by_step, all = {}, {}
local positions, last_cleanup = nil, 0

---@param path string  of a step
---@return number  higher for the steps that began later
function subjects.position(path)
  if not positions then
    positions = {}
    for _, step in ipairs(native.recorded_steps("")) do positions[step.path] = step.first_begun end
  end
  return positions[path] or math.huge
end

--- A change with unknown effects enters the lists "unknown" and "unknown on MACHINE".
local function read_new_changes()
  local changes = native.sent_changes(all[1] and all[#all].record or 0)
  table.sort(changes, function(one, other) return one.record < other.record end)
  for _, change in ipairs(changes) do
    local ready = notes.state_left(step_kind.forward(change.step)):read()
    local effect = effects.of_change(change, ready and ready.value)
    local machine, is_remote = effects.machine_of(effect.target)
    last_cleanup = step_kind.is_cleanup(change.step) and change.record or last_cleanup
    effect.position, effect.last_cleanup = subjects.position(change.step), last_cleanup
    all[#all + 1], changes_by_step[effect.step] = effect, text.append(changes_by_step[effect.step] or {}, { effect })
    for _, name in ipairs(effect.subjects) do subjects.add(machine .. " " .. name, "change", effect) end
    if not effect.is_complete then
      subjects.add("unknown", "change", effect)
      subjects.add("unknown on " .. (is_remote and machine or "any machine"), "change", effect)
    end
  end
end

---@param record integer
---@return procedure.Effect[]  the later ones, in their order
function subjects.changes_since(record)
  read_new_changes()
  local first = #all + 1
  while first > 1 and all[first - 1].record > record do first = first - 1 end
  return table.move(all, first, #all, 1, {})
end

---@param path string  of a step
---@return procedure.Effect[]
function subjects.changes_of(path)
  read_new_changes()
  return changes_by_step[path] or {}
end

--- The changes that have touched a subject, and then those that may have.
---@param target string
---@param names string[]  of one subject: a path as the script has it, and with its links resolved
---@return { relation: procedure.Relation, entries: procedure.Effect[] }[]
function subjects.changes_on(target, names)
  read_new_changes()
  local found, machine, is_remote = {}, effects.machine_of(target)
  for _, name in ipairs(names) do text.append(found, around(machine .. " " .. name, "change")) end
  for _, list in ipairs(is_remote and { "unknown on " .. machine, "unknown on any machine" } or { "unknown" }) do
    table.insert(found, { relation = "unknown", entries = subjects.at(list, "change") })
  end
  return found
end

--- One reading is enough, because only a later process returns to a reopened step or a skipped undo.
---@param path string
---@return procedure.SubjectStep?
function subjects.step(path)
  if steps then return steps[path] end
  steps = {}
  for _, step in ipairs(native.recorded_steps("")) do
    local fact = (step.ever_finished or step.changed) and notes.state_left(step.path):read()
    steps[step.path], step.outcomes = step, fact and fact.value.outcomes or {}
    step.is_undone = step.subjects[1] and (native.step_state(step_kind.undo_of(step.path)) or {}).finished
    for _, subject in ipairs(step_kind.is_undo(step.path) and {} or step.subjects) do
      subjects.add(subject, "step", step)
    end
    for i, outcome in ipairs(step.outcomes) do
      local sent = subjects.changes_of(step.path)
      outcome.step, outcome.is_finished, outcome.target = step.path, step.ever_finished, fact.value.target
      outcome.record = math.max(fact.record, sent[1] and sent[#sent].record or 0)
      outcome.first_begun = step.first_begun + i / (#step.outcomes + 1)
      subjects.add(outcome.target .. " " .. outcome.subject, "outcome", outcome)
    end
  end
  return steps[path]
end

--- The recorded ready steps on the subjects that overlap this one, or what they have left, in the order of the run.
---@param subject string
---@param kind "step"|"outcome"
---@param except procedure.Relation?
---@return table[]
function subjects.recorded_on(subject, kind, except)
  subjects.step("")
  local found = {}
  for _, list in ipairs(around(subject, kind)) do text.append(found, list.relation ~= except and list.entries or {}) end
  table.sort(found, function(one, other) return one.first_begun < other.first_begun end)
  return found
end

return subjects
