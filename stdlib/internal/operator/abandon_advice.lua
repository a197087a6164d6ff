-- The sentence with which the engine or a library says that a run can neither finish nor roll back.
local native = ...

local command = native.internal("operator/command")

local abandon_advice = {}

---@type table<string, true>  the sentences that this process has made
local made = {}

---@param run string
---@param reason string?  nil: the operator fills it in
---@return string
function abandon_advice.sentence(run, reason)
  local sentence = ("End this run with `%s`"):format(command.line(command.abandon(run, reason)))
  made[sentence] = true
  return sentence
end

--- A check gives only a text as its reason, so the sentence itself marks the error that has it.
---@param message string
---@return boolean
function abandon_advice.is_in(message)
  for sentence in pairs(made) do
    if message:find(sentence, 1, true) then return true end
  end
  return false
end

return abandon_advice
