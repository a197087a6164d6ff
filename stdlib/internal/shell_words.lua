-- Splits text into words with the quoting of a POSIX shell. Nothing is expanded.
local native = ...

local shell_words = {}

--- The first three fields are characters, as parts of patterns.
---@class shell_words.Syntax
---@field ends string  like a blank, they end a word
---@field refused string  outside of quotes
---@field refused_quoted string  in double quotes
---@field is_guess boolean?  a quote that is not closed is text, as in a comment or a here-document

---@type shell_words.Syntax
local OF_SCRIPT = { ends = ";", refused = "$`&|<>()", refused_quoted = "$`" }
---@type shell_words.Syntax
local OF_LINE = { ends = "", refused = "", refused_quoted = "" }

--- The words of a simple command. `outputs` has the paths after ">", and `others` those after ">>" or "<".
---@alias shell_words.Command { outputs: string[]?, others: string[]?, [integer]: string }

---@param text string
---@param at integer
---@return nil, string
local function unsupported(text, at)
  local _, breaks = text:sub(1, at):gsub("\n", "")
  return nil, ("line %d: %s is shell syntax that is not supported here"):format(breaks + 1, text:sub(at, at))
end

--- The text in double quotes and the position after it; or nil and the problem.
---@param text string
---@param at integer
---@param syntax shell_words.Syntax
---@return string?, any
local function double_quoted(text, at, syntax)
  local parts = {}
  while true do
    local plain = text:match('^[^"\\' .. syntax.refused_quoted .. "]*", at)
    parts[#parts + 1], at = plain, at + #plain
    local char, escaped = text:sub(at, at), text:sub(at + 1, at + 1)
    if char == "" then return nil, "a double quote is not closed" end
    if char == '"' then return table.concat(parts), at + 1 end
    if char ~= "\\" then return unsupported(text, at) end
    parts[#parts + 1] = escaped == "\n" and "" or escaped:find('["$`\\]') and escaped or "\\" .. escaped
    at = at + 2
  end
end

--- One word and the position after it; or nil and the problem.
---@param text string
---@param at integer
---@param syntax shell_words.Syntax
---@return string?, any
local function word_at(text, at, syntax)
  local parts = {}
  while true do
    local plain = text:match("^[^%s'\"\\" .. syntax.ends .. syntax.refused .. "]*", at)
    parts[#parts + 1], at = plain, at + #plain
    local char = text:sub(at, at)
    if char == "" or char:find("[%s" .. syntax.ends .. "]") then return table.concat(parts), at end
    local part, after
    if char == "'" then
      part, after = text:match("^'([^']*)'()", at)
      after = after or "a single quote is not closed"
    elseif char == '"' then
      part, after = double_quoted(text, at + 1, syntax)
    elseif char == "\\" then
      local escaped = text:sub(at + 1, at + 1)
      part, after = escaped == "" and "\\" or escaped == "\n" and "" or escaped, at + 1 + #escaped
    else
      part, after = unsupported(text, at)
    end
    if not part and syntax.is_guess then part, after = char, at + 1 end
    if not part then return nil, after end
    parts[#parts + 1], at = part, after
  end
end

--- The words of one command line. Operators, `$` and `#` are text.
---@param line string
---@return string[]? nil: a quote is not closed
function shell_words.of_line(line)
  local words, at = {}, line:find("%S")
  while at do
    local word, after = word_at(line, at, OF_LINE)
    if not word then return nil end
    words[#words + 1], at = line:sub(at, after - 1) ~= "\\\n" and word or nil, line:find("%S", after)
  end
  return words
end

--- The words of each command; or nil and the problem, such as an operator or an expansion.
---@param script string
---@return string[][]?, string?
function shell_words.of_script(script)
  local text = native.internal("plain_text").split_mark(script):gsub("\r\n", "\n") .. "\n"
  local commands, words, at = {}, {}, 1
  while at <= #text do
    local char = text:sub(at, at)
    if (char == "\n" or char == ";") and words[1] then commands[#commands + 1], words = words, {} end
    local after_blank = text:match("^[%s;]()", at) or text:match("^#[^\n]*()", at) or text:match("^\\\n()", at)
    local word, after = nil, after_blank
    if not after_blank then
      word, after = word_at(text, at, OF_SCRIPT)
      if not word then return nil, after end
    end
    words[#words + 1], at = word, after
  end
  commands[#commands + 1] = words[1] and words or nil
  return commands
end

--- Splits any script into its simple commands, well enough to guess what it runs.
---@param script string
---@param finds_redirections boolean?
---@return shell_words.Command[]
local function guess(script, finds_redirections)
  local syntax = { ends = ";&|()`" .. (finds_redirections and "<>" or ""), refused = "", refused_quoted = "",
    is_guess = true }
  local commands, at, redirection = { { outputs = {}, others = {} } }, 1, nil
  while at <= #script do
    local command, operator = commands[#commands], finds_redirections and script:match("^%d?[<>][>|&]?", at)
    local after_blank = script:match("^%s()", at) or script:match("^\\\n()", at)
    if operator then
      redirection, at = operator:find("^%d?>|?$") and command.outputs or command.others, at + #operator
    elseif script:find("^[\n;&|()`]", at) then
      commands[#commands + 1], at = { outputs = {}, others = {} }, at + 1
    elseif after_blank then
      at = after_blank
    else
      local word, after = word_at(script, at, syntax)
      table.insert(redirection or command, word)
      redirection, at = nil, after
    end
  end
  return commands
end

--- The commands of any script. A redirection stays among the words.
---@param script string
---@return string[][]
function shell_words.commands_of(script) return guess(script) end

--- The same, with the paths of redirections apart.
---@param script string
---@return shell_words.Command[]
function shell_words.with_redirections(script) return guess(script, true) end

return shell_words
