-- The question before more hosts of a ctx:rolling are out of service than its `serial` allows.
local native = ...

local answers = native.internal("operator/questions/answers")
local doubt = native.internal("operator/questions/doubt")

local hosts_out = {}

--- Ends the run, unless the operator accepts that this block is entered.
---@param block procedure.Block
---@param out string[]  the hosts that are out already
---@param cause string  a sentence: why they are
---@param skips string[]  the hosts without which the first of them has its turn next
---@param occasion string?  the answer holds only for it
function hosts_out.confirm(block, out, cause, skips, occasion)
  local safe_way = skips[1] and not block.frame.forbid_skips
    and ("To finish %s first, and the others with a further resume: %s\n"):format(out[1], answers.line_without(skips))
  doubt.ask("serial", { path = block.path, name = out[1], subject = occasion or out[2] and table.concat(out, ", "),
    text = ('%s With "%s", more hosts would be out than `serial` allows.\n%s'):format(cause, block.path,
      safe_way or ""),
    choices = { "continue" }, in_tests = "continue" })
end

return hosts_out
