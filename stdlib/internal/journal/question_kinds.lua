-- The kinds of question that have a label in their key, as in `web1/drained (unverified)`. A kind has one set of
-- answers wherever it is asked. docs/internals/engine.md lists all questions with the fault that each prevents.
local native = ...

local kinds = {}

local CHECK = { again = "you have made it true: check again", continue = "continue although it does not hold" }

--- label -> what its answers mean
---@type table<string, table<string, string>>
local MEANINGS = {
  check = CHECK,
  -- The same question about a check that protects a block or an undo. The label is the process that asks.
  resume = CHECK,
  rollback = CHECK,
  found = { ["end"] = "nobody needs that state: end it with the block",
    keep = "somebody has set it on purpose: it stays" },
  hook = { start = "run the hook now, although the run has made later changes",
    skip = "continue without it here: you have checked, or done by hand, what it is for" },
  irreversible = { continue = "you have checked that nothing is lost: roll back the other steps" },
  ["new value"] = { continue = "the two values may differ" },
  ["not reached"] = { continue = "continue without it for now; its changes stay",
    ["skip-rest"] = "you have done the rest by hand: treat the whole step as done" },
  outdated = { ["repeat"] = "do that work again: its result is lost or too old, and nothing newer is overwritten",
    keep = "you have checked that its result still holds" },
  serial = { continue = "the other hosts can carry the load: take this one out too" },
  skipped = { continue = "the other hosts may be two loops away from the skipped ones" },
  stale = { follow = "continue with the new value", keep = "continue with the earlier value" },
  unverified = { continue = "you have checked it: run `leave`" },
  variables = { continue = "the rest of the run needs no lost variable, of this step or of others" },
}

---@param name string
---@param number integer|string
---@param label string?
---@return string
function kinds.key(name, number, label)
  return ("%s%s@%s"):format(name, label and " (" .. label .. ")" or "", number)
end

--- True if an answer under this key is for a question of the engine.
---@param key string
---@return boolean
function kinds.is_key(key) return key:find("@%x+$") ~= nil or MEANINGS[key:match(" %(([%l ]+)%)$") or ""] ~= nil end

--- At most one of `record`, `attempt` and `subject` ties the answer to this occasion.
---@class procedure.QuestionFields : procedure.Asked
---@field key string?
---@field meanings table<string, string>?  where the kind's own words are too general
---@field name string?  in the key; default: the path
---@field record integer?  that has caused the question
---@field attempt integer?
---@field subject string?  the answer holds while this text is the same

---@param label string
---@param fields procedure.QuestionFields
---@param numbered notes.Record?
---@return string
local function key_of(label, fields, numbered)
  local name = fields.name or fields.path
  if fields.subject then return kinds.key(name, native.sha256(fields.subject):sub(1, 4), label) end
  -- Until the run's first answer or resume, no question of that name can have been answered or outdated.
  local is_later = fields.record and numbered and fields.record > (numbered.record or numbered.n)
  local number = is_later and fields.record or fields.attempt
  return number and kinds.key(name, number, label) or ("%s (%s)"):format(name, label)
end

--- Completes the fields with their key and their meanings.
---@param label string
---@param fields procedure.QuestionFields
---@param numbered notes.Record?  the mark `numbered_keys`
---@return procedure.Asked
function kinds.question(label, fields, numbered)
  local meanings = {}
  for _, word in ipairs(fields.choices) do
    meanings[word] = (fields.meanings or {})[word] or assert(MEANINGS[label][word], word)
  end
  fields.key, fields.meanings = key_of(label, fields, numbered), meanings
  return fields
end

return kinds
