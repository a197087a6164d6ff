-- The output of a command on several hosts, for `opshost hosts` and `:sh --diff`.
local text = require "ops.text"

---@class shared.PeerResult
---@field stdout string?
---@field stderr string?
---@field exit_code integer?  nil: a signal has ended it, or it has an `error`
---@field truncated boolean?
---@field error { message: string, maybe_applied: boolean? }?

local peers = {}

---@param result shared.PeerResult
---@return string
function peers.output(result)
  if result.error then
    return ("[%s%s]\n"):format(result.error.message, result.error.maybe_applied and "; the command may have run" or "")
  end
  local output = (result.stdout or ""):gsub("[^\n]$", "%0\n") .. (result.stderr or ""):gsub("[^\n]$", "%0\n")
    .. (result.truncated and "[the output is truncated]\n" or "")
    .. (not result.exit_code and "[ended by a signal]\n"
      or result.exit_code ~= 0 and ("[exit code %s]\n"):format(result.exit_code) or "")
  return output ~= "" and output or "[no output]\n"
end

--- For each result, its difference from the most common output. Only the whole output of a successful command can be
--- that one, so hosts that fail in the same way never look like the normal case.
---@param results shared.PeerResult[]
---@return string[]
function peers.differences(results)
  local counts, common, shown = {}, nil, {}
  for index, result in ipairs(results) do
    local output = peers.output(result)
    shown[index] = output
    if result.exit_code == 0 and not result.truncated then
      counts[output] = (counts[output] or 0) + 1
      if not common or counts[output] > counts[common] then common = output end
    end
  end
  for index, result in ipairs(results) do
    if result.truncated then
      shown[index] = "[not compared, because the output is truncated; compare a checksum or a part of it]\n"
    elseif result.exit_code == 0 and shown[index] == common then
      shown[index] = "[the most common output]\n"
    elseif common and (result.exit_code == 0 or (result.stdout or "") ~= "") then
      shown[index] = text.diff(common, shown[index]):gsub("^%-%-%-[^\n]*\n%+%+%+[^\n]*\n", "")
    end
  end
  return shown
end

return peers
