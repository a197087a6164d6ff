-- Splits a shell script into words, as the shell would, without running it. Only texts are understood: what the script
-- would compute is an error.
local M = {}

-- Characters that mean more than text.
local OPERATORS = "[$`&|<>()]"
local PLAIN, PLAIN_IN_QUOTES = "^[^%s;$`&|<>()'\"\\]+", '^[^"$`\\]+'

local function fail(text, at)
  local line = 1
  for _ in text:sub(1, at):gmatch("\n") do line = line + 1 end
  error(("line %d: %s is shell syntax that is not supported here"):format(line, text:sub(at, at)), 0)
end

-- The text in double quotes, and the position behind it.
local function quoted(text, at)
  local parts = {}
  while true do
    local plain = text:match(PLAIN_IN_QUOTES, at) or ""
    parts[#parts + 1], at = plain, at + #plain
    local char, escaped = text:sub(at, at), text:sub(at + 1, at + 1)
    if char == "" then error("a double quote is not closed", 0) end
    if char == '"' then return table.concat(parts), at + 1 end
    if char ~= "\\" then fail(text, at) end
    parts[#parts + 1] = escaped == "\n" and "" or escaped:find('["$`\\]') and escaped or "\\" .. escaped
    at = at + 2
  end
end

-- One word, and the position behind it.
local function word(text, at)
  local parts = {}
  while true do
    local plain = text:match(PLAIN, at) or ""
    parts[#parts + 1], at = plain, at + #plain
    local char = text:sub(at, at)
    if char == "" or char:find("[%s;]") then return table.concat(parts), at end
    if char:find(OPERATORS) then fail(text, at) end
    if char == "'" then
      local stop = text:find("'", at + 1, true) or error("a single quote is not closed", 0)
      parts[#parts + 1] = text:sub(at + 1, stop - 1)
      at = stop + 1
    elseif char == '"' then
      parts[#parts + 1], at = quoted(text, at + 1)
    else
      local escaped = text:sub(at + 1, at + 1)
      if escaped ~= "\n" then parts[#parts + 1] = escaped end
      at = at + 2
    end
  end
end

--- The commands of a script: a list of lists of words. Raises a text for what is not understood.
function M.commands(text)
  local commands, words, at = {}, {}, 1
  local function finish()
    if #words > 0 then commands[#commands + 1] = words end
    words = {}
  end
  text = text:gsub("\r\n", "\n"):gsub("^\239\187\191", "")
  while at <= #text do
    local char = text:sub(at, at)
    if char == "\n" or char == ";" then
      finish()
      at = at + 1
    elseif char == "#" then
      at = text:find("\n", at, true) or #text + 1
    elseif char:find("%s") then
      at = at + 1
    elseif text:sub(at, at + 1) == "\\\n" then
      at = at + 2
    else
      words[#words + 1], at = word(text, at)
    end
  end
  finish()
  return commands
end

return M
