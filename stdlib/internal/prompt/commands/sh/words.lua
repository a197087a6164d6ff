-- Splits a shell line into commands and words, well enough to guess what it runs. Nothing is expanded.
local native = ...

local text = native.internal("front/text")

local shell_words = {}

---@param line string
---@param at integer  of the opening quote
---@return string? content  nil: it is not closed
---@return integer? after
local function double_quoted(line, at)
  local last = line:find('["\\]', at + 1)
  while last and line:sub(last, last) == "\\" do last = line:find('["\\]', last + 2) end
  if not last then return nil, nil end
  return (line:sub(at + 1, last - 1):gsub('\\(["$`\\])', "%1")), last + 1
end

--- The words of each command of the line, without their quotes.
---@param line string
---@return string[][]
function shell_words.commands_of(line)
  local commands, word, at = { {} }, nil, 1
  while at <= #line + 1 do
    local char = line:sub(at, at)
    local part, after = line:match("^'([^']*)'()", at)
    if char == '"' then part, after = double_quoted(line, at) end
    if not part then part, after = line:match("^\\(.)()", at) end
    if part then
      word, at = (word or "") .. part, after
    elseif char == "" or char:find("[%s;&|()`]") then
      text.append(commands[#commands], { word })
      if char:find("[\n;&|()`]") then table.insert(commands, {}) end
      word, at = nil, at + 1
    else
      word, at = (word or "") .. char, at + 1
    end
  end
  return commands
end

return shell_words
