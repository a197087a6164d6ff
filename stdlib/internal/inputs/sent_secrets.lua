-- A resume reads its secrets again, and a source may give another value by then. So a step that stores a secret leaves
-- a fact with the keyed digest of the value, and a resume asks before another step stores a different one.
local native = ...

local Turns = native.internal("turns")
local notes = native.internal("journal/notes")
local run = native.internal("process/run")
local points = native.internal("process/points")
local text = native.internal("front/text")

local MOST_NAMED = 3

---@class inputs.SecretSource
---@field name string  "env DB_PASSWORD", as the journal has it
---@field values string[]  what it has given in this process
---@field stored { step: string, digest: string, key_id: string }[]?  its facts, once they are read
---@field is_noted table<string, true?>  by step and digest, for the facts of this process
---@field is_accepted boolean?

---@type inputs.SecretSource[]
local sources = {}
local values_read = 0
--- By the name of a source, while the operator is asked about it.
local turns = Turns.new(true)

local function add_new_sources()
  for _, read in ipairs(native.secrets_read_after(values_read)) do
    local name = native.redact_as_stored(read.source)
    local source = text.find(sources, name, "name")
    if not source then
      source = { name = name, values = {}, is_noted = {} }
      table.insert(sources, source)
    end
    table.insert(source.values, read.text)
    values_read = values_read + 1
  end
end

---@param source inputs.SecretSource
local function read_facts(source)
  source.stored = {}
  for number = 1, math.huge do
    local fact = notes.used_secret(number, source.name):read()
    if not fact then return end
    source.stored[number] = fact.value
  end
end

--- The other steps that have stored a value which the source no longer gives. The current step overwrites its own.
---@param source inputs.SecretSource
---@param step string
---@return string[]
local function steps_with_old_value(source, step)
  local digest, latest = native.internal("inputs/digest"), {}
  local current = text.map(source.values, digest.of)
  for _, fact in ipairs(source.stored) do latest[fact.step] = fact end
  return text.map(text.keys(latest), function(path)
    local fact = latest[path]
    return path ~= step and fact.key_id == digest.key_id() and not text.find(current, fact.digest)
      and (text.find(native.recorded_steps(path), path, "path") or {}).changed and path
  end)
end

---@param source inputs.SecretSource
---@param step string
---@param earlier string[]
local function ask(source, step, earlier)
  local question = native.internal("operator/questions/question")
  local asked = question.with_choices("changed " .. source.name, ('The secret from %s has another value than the one'
    .. ' that the run has stored in "%s"%s. The step "%s" would store the new value, and finished steps keep the old'
    .. " one. Restore the old value, or roll back, or accept the new one.\nIf the procedure generates this secret,"
    .. " let its next run use ctx:secret, which gives a resume the same value."):format(source.name,
    table.concat(earlier, '", "', 1, math.min(#earlier, MOST_NAMED)),
    #earlier > MOST_NAMED and (" and %d more steps"):format(#earlier - MOST_NAMED) or "", step), { "accept", "stop" })
  -- The name of a command has quotes and braces, which nobody wants to type.
  asked.path = "changed " .. source.name:gsub('[{}",]', "")
  local answer, by = question.decide(asked)
  native.internal("operator/questions/doubt").record_decision(asked.path, answer, by)
  if answer == "accept" then return end
  error(native.new_error("procedure.refused", ('the secret from %s has changed, and the step "%s" has not stored it.'
    .. " Restore its old value, then resume"):format(source.name, step)), 0)
end

--- Raises unless the value is that of the earlier steps, or the operator accepts it. Parallel steps share one question.
---@param source inputs.SecretSource
---@param step string
---@param digest string
local function confirm(source, step, digest)
  local what = "the answer about a changed secret"
  turns:await(source.name, what)
  local accepted = notes.accepted_secret(digest, source.name)
  if source.is_accepted or accepted:read() then return end
  local earlier = steps_with_old_value(source, step)
  if not earlier[1] then return end
  turns:take(source.name, what, ask, source, step, earlier)
  source.is_accepted = true
  accepted:set()
end

--- The fact becomes durable with the intent of the change.
---@param source inputs.SecretSource
---@param step string
---@param value string
local function before_storing(source, step, value)
  local digests = native.internal("inputs/digest")
  local digest = digests.of(value)
  if not digest or source.is_noted[step .. digest] then return end
  if not source.stored then read_facts(source) end
  if run.resuming then confirm(source, step, digest) end
  local fact = { step = step, digest = digest, key_id = digests.key_id() }
  table.insert(source.stored, fact)
  source.is_noted[step .. digest] = true
  notes.used_secret(#source.stored, source.name):append { value = fact }
end

---@param change string
---@param ... any
local function before_change(change, ...)
  add_new_sources()
  local step = sources[1] and native.step_path()
  if not step then return end
  local use, arguments = native.internal("inputs/secret_use"), { n = select("#", ...), ... }
  -- Storing the key takes two syncs. They come before the first change, because a later one may be within an outage.
  if run.mode == "run" then native.internal("inputs/digest").key_id() end
  for _, source in ipairs(sources) do
    for _, value in ipairs(source.values) do
      if use.is_stored(change, arguments, value, source.name) then before_storing(source, step, value) end
    end
  end
end

points.plug("inputs/sent_secrets", { before_change = before_change })

return {}
