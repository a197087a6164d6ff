-- What a resume knows about the edited inputs of its run.
local native = ...

local edits = {
  --- True if the journal has the sources of steps.
  has_sources = false,
  --- True once the operator has accepted the edits.
  are_accepted = false,
  ---@type table<string, inputs.Outdated?>  the finished steps whose source was edited since, by path
  outdated = {},
  ---@type table<string, true?>  the steps whose source the run itself has changed since
  rewritten = {},
}

--- The one question about edits. Returns the error that ends the resume; nil: the operator has accepted them.
---@param message string
---@param ask (fun(question: string): boolean?)?  its nil: there is no terminal. Default: for a run that has begun
---@return table?
function edits.confirm(message, ask)
  ask = ask or function(question)
    if not native.has_terminal() then return nil end
    return native.internal("operator/questions/question").choose_at_terminal(question, { "yes", "no" }) == "yes"
  end
  local answer, fields = ask(message .. "\nResume with the edited inputs?"), { detail = { edited_inputs = true } }
  if answer == nil then
    fields.detail.option = "--edited"
    return native.new_error("answer.needed", message
      .. "\nThere is no terminal to confirm this; restore the inputs, or resume with --edited", fields)
  end
  edits.are_accepted = answer
  return not answer and native.new_error("procedure.refused", "not resumed with edited inputs", fields) or nil
end

return edits
