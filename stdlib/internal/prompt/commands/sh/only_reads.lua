-- Tells whether a shell line is known to only read: each of its commands is in readers.lua, and it has no substitution
-- and no redirection into a file. Syntax that this file does not know makes the line a change.
local native = ...

local readers = native.internal("prompt/commands/sh/readers")
local text = native.internal("front/text")

--- Variables that change only how programs print. Any name in lower case also passes: programs do not read those.
local HARMLESS_VARIABLES = text.words("LANG LC_ALL LC_COLLATE LC_TIME TZ COLUMNS")
local SYSTEM_FOLDERS = text.words("/bin/ /sbin/ /usr/bin/ /usr/sbin/")
--- Each pattern ends with the position after the redirection. For dash, a word after &>/dev/null is a new command.
local HARMLESS_REDIRECTIONS = { "^%d?>&%d%f[%s;&|%z]()", "^%d?>>?[ \t]*/dev/null%f[%s;&|%z]()",
  "^&>>?[ \t]*/dev/null[ \t]*%f[\n;&|%z]()", "^<[ \t]*/dev/null%f[%s;&|%z]()" }
local INPUT_FILE = "^<[ \t]*[%w_./~-]+%f[%s;&|%z]()"

---@class prompt.Word
---@field text string  without its quotes
---@field is_pattern boolean?  it has a wildcard or braces, so it may become several words
---@field may_be_option boolean?  the shell may expand it to an option
---@field is_assignment boolean?

---@class prompt.Command
---@field [integer] prompt.Word
---@field has_input boolean?  its stdin is a file, or a pipe from something else than a bare `echo`

--- The position after the `$` and its name. Other forms, such as ${name@P}, can run commands.
---@param line string
---@param at integer
---@param word prompt.Word
---@return integer?
local function after_dollar(line, at, word)
  local after = line:match("^%$[%w_?$]+()", at) or line:match("^%${[%w_]+}()", at)
  if after then word.is_pattern, word.may_be_option = true, true end
  return after
end

---@param line string
---@param at integer  after the opening quote
---@param word prompt.Word
---@return integer?  the position after the closing quote
local function add_double_quoted(line, at, word)
  while not line:find('^"', at) do
    local after = line:match('^[^"\\$`]+()', at) or line:match("^\\.()", at) or line:match('^%$()["%s|)/]', at)
      or after_dollar(line, at, word)
    if not after then return nil end
    word.text = word.text .. line:sub(at, after - 1):gsub("^\\\n", ""):gsub('^\\(["\\$`])', "%1")
    at = after
  end
  return at + 1
end

---@param line string
---@param at integer
---@param word prompt.Word
---@return integer?  the position after the next part of the word
local function add_part(line, at, word)
  if line:find('^"', at) then return add_double_quoted(line, at + 1, word) end
  if line:find("^%$", at) then return after_dollar(line, at, word) end
  local part, after = line:match("^'([^']*)'()", at)
  if not part then part, after = line:match("^\\\n()", at) and "", at + 2 end
  if not part then part, after = line:match("^\\(.)()", at) end
  if not part then part, after = line:match("^([^%c ;&|<>()`$'\"\\*?[{]+)()", at) end
  if not part and line:find("^[*?[{]", at) then
    part, after = line:sub(at, at), at + 1
    -- A bracket by itself is the program `test`.
    if not (word.text == "" and line:find("^%[ ", at)) then
      word.is_pattern, word.may_be_option = true, word.may_be_option or not word.text:find("^[^-]")
    end
  end
  word.text = word.text .. (part or "")
  return part and after
end

---@param line string
---@return prompt.Command[]?  nil: the line has other syntax than words, pipes, lists and harmless redirections
local function commands_of(line)
  local commands = { {} }
  ---@type integer?
  local at = 1
  while at and at <= #line do
    local after_blank = line:match("^[ \t]+()", at) or line:match("^\\\n()", at) or line:match("^#[^\n]*()", at)
      or text.first(HARMLESS_REDIRECTIONS, function(pattern) return line:match(pattern, at) end)
    local after_operator = line:match("^&&()", at) or line:match("^|[|&]?()", at) or line:match("^[;\n]()", at)
    local command = commands[#commands]
    if after_blank then
      at = after_blank
    elseif line:find(INPUT_FILE, at) then
      command.has_input, at = true, line:match(INPUT_FILE, at)
    elseif after_operator then
      local is_bare_echo = #command == 1 and command[1].text == "echo"
      local is_pipe = line:find("^|", at) and not line:find("^||", at)
      -- A pipe may continue after a line break.
      local has_input = is_pipe and not is_bare_echo or not command[1] and command.has_input
      commands[#commands + 1], at = { has_input = has_input }, after_operator
    else
      local word = { text = "", is_assignment = line:find("^[%a_][%w_]*=", at) ~= nil }
      repeat at = add_part(line, at, word) until not at or at > #line or line:find("^[ \t\n;&|<>]", at)
      table.insert(command, word)
    end
  end
  return at and commands
end

---@param word prompt.Word
---@return boolean
local function is_harmless_assignment(word)
  local name = word.is_assignment and word.text:match("^[^=]+")
  return name and (not name:find("%u") or text.find(HARMLESS_VARIABLES, name) ~= nil) or false
end

--- The options in one word, such as -nk2 or --key=2.
---@param word string
---@param reader prompt.Reader
---@return string? name  of the last one; nil: one is not listed
---@return string|boolean|nil value  true: it is the next word
local function option_in(word, reader)
  local name, sign, value = word:match("^%-%-([^=]*)(=?)(.*)$")
  if name then
    local names = text.words(reader.long or "")
    if text.find(names, name .. "=") then return name, sign == "" or value end
    return text.find(names, name), nil
  end
  for i = 2, #word do
    name = word:sub(i, i)
    local at = name:find("%w") and (reader.short or ""):find(name, 1, true)
    if not at then return nil, nil end
    if reader.short:sub(at + 1, at + 2) == "::" then return name, word:sub(i + 1) end
    if reader.short:sub(at + 1, at + 1) == ":" then return name, i == #word or word:sub(i + 1) end
  end
  return name, nil
end

local command_reads

---@param reader prompt.Reader
---@param words prompt.Word[]  its arguments
---@param has_input boolean?
---@return boolean
local function arguments_read(reader, words, has_input)
  if reader.takes_anything then return true end
  local operands, values, position, has_options = {}, {}, 1, not reader.has_own_syntax
  while words[position] do
    local word = words[position]
    if word.may_be_option or word.is_pattern and not reader.takes_patterns then return false end
    if has_options and word.text == "--" then
      has_options = false
    elseif has_options and word.text:find("^%-.") then
      local name, value = option_in(word.text, reader)
      if value == true then
        position = position + 1
        -- Another version of the program may take the next word for an option.
        word = words[position]
        if not word or word.is_pattern or word.text:find("^%-[%a-]") then return false end
        value = word.text
      end
      if not name then return false end
      values[name] = text.append(values[name] or {}, { value })
    elseif reader.subcommands then
      local subcommand = reader.subcommands[word.text]
      return subcommand ~= nil and arguments_read(subcommand, { unpack(words, position + 1) }, has_input)
    elseif reader.runs_after == #operands then
      -- With assignments but no program, `sudo -i` starts a shell that reads stdin.
      local command = { unpack(words, position) }
      return text.any(command, function(one) return not one.is_assignment end) and command_reads(command, has_input)
    else
      table.insert(operands, word.text)
    end
    position = position + 1
  end
  if reader.runs_after or reader.sends_input and has_input then return false end
  return not reader.accepts or reader.accepts(operands, values) and true or false
end

---@param words prompt.Word[]
---@param has_input boolean?
---@return boolean
function command_reads(words, has_input)
  local first = words[1] and words[1].text == "export" and 2 or 1
  while words[first] and is_harmless_assignment(words[first]) do first = first + 1 end
  if not words[first] then return true end
  if words[first].is_pattern or words[1].text == "export" then return false end
  local folder, program = words[first].text:match("^(.-)([^/]*)$")
  local reader = (folder == "" or text.find(SYSTEM_FOLDERS, folder)) and readers[program]
  return reader and arguments_read(reader, { unpack(words, first + 1) }, has_input) or false
end

--- It prevents mistakes, and is no security boundary: a host may have another program under a listed name.
---@param line string
---@return boolean
return function(line)
  local commands = commands_of(line)
  return commands ~= nil
    and not text.any(commands, function(command) return not command_reads(command, command.has_input) end)
end
