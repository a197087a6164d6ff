-- The standard input of a command, or the data of a node, on the plan page. An input has no names that tell a secret,
-- so in doubt it is hidden.
local native = ...

local classifier = native.internal("secrets/classifier")
local text = native.internal("front/text")
local values = native.internal("secrets/values")

-- The same limit as for the diff of a file.
local MOST_BYTES = 128 * 1024

--- The lines to show; nil: the input is too large, is no text, or may be a secret.
---@param input string?  with "***" for the passwords of programs that are known to read some
---@param command string
---@return string[]?
return function(input, command)
  if not input or #input > MOST_BYTES or input:find("[%z\1-\8\11\12\14-\31\127]") then return nil end
  local lines = text.lines(classifier.mask(input, { is_private = true, random = true }))
  if not input:find("%S") then return nil end
  local is_doubtful = native.speaks_of_credentials(command)
  for i, line in ipairs(lines) do
    line = line:gsub("\r$", "")
    if values.may_be_password(line) or is_doubtful and not line:find("%*%*%*$") then return nil end
    lines[i] = line:find("^[%w_.-]+:%*%*%*$") and line or native.without_credentials(line)
  end
  return lines
end
