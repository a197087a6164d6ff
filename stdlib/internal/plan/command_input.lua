-- The standard input of a command, or the data of a node, on the plan page. An input has no names that tell a secret,
-- so in doubt it is hidden.
local native = ...

local classifier = native.internal("secrets/classifier")
local text = native.internal("front/text")
local values = native.internal("secrets/values")

local MOST_LINES, MOST_BYTES = 8, 600

--- A word alone in its line may be the answer to a prompt for a password. "yes", "ruok" and "a=1" are not.
---@param line string
---@return boolean
local function may_be_password(line)
  local word = line:match("^%s*(%S+)%s*$")
  return word ~= nil and not (values.is_plain(word) and not word:find("%d%d%d") or word:find("^%a%a?%a?%a?$")
    or word:find("^[%a_][%w_.-]*=[^=]") or word:find("^%a+;$") or word:find("^%p+$") and #word <= 3
    or word:find("^[%w_.-]+:%*%*%*$") or word == "***")
end

--- The lines to show; nil: the input is long, is no text, or may be a secret.
---@param input string?  with "***" for the passwords of programs that are known to read some
---@param command string
---@return string[]?
return function(input, command)
  if not input or #input > MOST_BYTES or input:find("[%z\1-\8\11\12\14-\31\127]") then return nil end
  local lines = text.lines(classifier.mask(input, { is_private = true, random = true }))
  if #lines > MOST_LINES or not input:find("%S") then return nil end
  local is_doubtful = native.speaks_of_credentials(command)
  for i, line in ipairs(lines) do
    line = line:gsub("\r$", "")
    if may_be_password(line) or is_doubtful and not line:find("%*%*%*$") then return nil end
    lines[i] = line:find("^[%w_.-]+:%*%*%*$") and line or native.without_credentials(line)
  end
  return lines
end
