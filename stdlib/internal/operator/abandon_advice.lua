-- The sentence with which the engine or a library says that a run can neither finish nor roll back.
local native = ...

local command = native.internal("operator/command")
local run = native.internal("process/run")

local abandon_advice = {}

local LEAD = "End this run with `"

---@param reason string?  nil: the operator fills it in
---@return string
function abandon_advice.sentence(reason)
  return LEAD .. command.line(command.abandon(run.id or "RUN", reason)) .. "`"
end

--- A check gives only a text as its reason, and a fact may keep it for a resume. So the sentence marks its error.
---@param message string
---@return boolean
function abandon_advice.is_in(message)
  return message:find(LEAD .. command.plain("abandon", run.id or "RUN"), 1, true) ~= nil
end

return abandon_advice
