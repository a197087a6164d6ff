-- The structure of a line of bash: its statements, pipelines and compound commands, with their positions.
local native = ...

local words = native.internal("shell/words")

local take, fail, skip_blanks = words.take, words.fail, words.skip_blanks

---@alias shell.List shell.Statement[]

--- Pipelines joined by && and ||.
---@class shell.Statement
---@field is_background boolean?
---@field [integer] shell.Pipeline

---@class shell.Pipeline
---@field first integer  its position, with `!` and `time`
---@field is_negated boolean?
---@field is_timed boolean?
---@field operator "&&"|"||"|nil  after it
---@field [integer] shell.Command  its stages

---@class shell.Command
---@field kind "simple"|"test"|"group"|"subshell"|"if"|"case"|"for"|"while"|"until"|"function"
---@field first integer
---@field last integer
---@field words string[]  of a simple command, as written and without the assignments before them; a function's name
---@field program_at integer?  the position of the first of them
---@field conditions shell.List[]
---@field bodies shell.List[]
---@field substitutions shell.List[]
---@field opens_file boolean?  it has a redirection that can fail
---@field falls_through boolean?  a `case` with ";&"
---@field stderr_pipe_at integer?  the position of the "|&" after it

local ENDS_LIST = { ["then"] = true, ["elif"] = true, ["else"] = true, fi = true, ["do"] = true, done = true,
  esac = true, ["}"] = true }

local read_list, read_command

---@param reader shell.Reader
local function skip_lines(reader)
  skip_blanks(reader)
  while take(reader, "^\n") do
    words.skip_documents(reader)
    skip_blanks(reader)
  end
end

--- The next word, if it has no quotes or expansions. Only such a word can be a keyword.
---@param reader shell.Reader
---@return string?
local function bare_word(reader)
  local word, following = reader.text:match("^([^ \t\n;&|<>()'\"\\$`]+)(.?.?)", reader.at)
  if word and (following == "\\\n" or not following:find("^['\"\\$`]")) then return word end
  return nil
end

---@param reader shell.Reader
---@param keyword string
---@return boolean
local function take_keyword(reader, keyword)
  skip_blanks(reader)
  if bare_word(reader) ~= keyword then return false end
  reader.at = reader.at + #keyword
  return true
end

---@param reader shell.Reader
---@param keyword string
local function expect(reader, keyword)
  if not take_keyword(reader, keyword) then fail(reader, ('"%s" is missing'):format(keyword)) end
end

---@param reader shell.Reader
---@param command shell.Command
---@return string?
local function next_word(reader, command)
  skip_blanks(reader)
  return words.read(reader, command.substitutions)
end

---@param reader shell.Reader
---@param command shell.Command
---@return boolean  false: no redirection is next
local function read_redirection(reader, command)
  skip_blanks(reader)
  if reader.text:find("^%d*[<>]%(", reader.at) then return false end
  take(reader, "^{[%w_]+}%f[<>]")
  local operator = take(reader, "^%d*<<[<-]?") or take(reader, "^%d*[<>][>&|]?") or take(reader, "^&>>?")
  if not operator then return false end
  local target = next_word(reader, command) or fail(reader, ('"%s" has no file'):format(operator)) or ""
  if operator:find("^%d*<<%-?$") then
    table.insert(reader.documents, { delimiter = (target:gsub("['\"\\]", "")), strips_tabs = operator:sub(-1) == "-",
      is_quoted = target:find("['\"\\]") ~= nil, substitutions = command.substitutions })
  end
  if target ~= "/dev/null" and not operator:find("<<") and not operator:find("&$") then command.opens_file = true end
  command.last = reader.at - 1
  return true
end

---@param reader shell.Reader
---@param command shell.Command
local function read_loop_body(reader, command)
  skip_lines(reader)
  local closing = take_keyword(reader, "{") and "}" or "done"
  if closing == "done" then expect(reader, "do") end
  table.insert(command.bodies, read_list(reader))
  expect(reader, closing)
end

--- By its first keyword, which has been read: how to read the rest of a compound command.
---@type table<string, fun(reader: shell.Reader, command: shell.Command)>
local COMPOUND = {}

COMPOUND["{"] = function(reader, command)
  command.kind, command.bodies[1] = "group", read_list(reader)
  expect(reader, "}")
end

COMPOUND["[["] = function(reader, command)
  command.kind = "test"
  repeat
    take(reader, "^[%s&|<>();]*")
    local word = words.read(reader, command.substitutions, true) or fail(reader, '"]]" is missing')
  until word == "]]"
end

COMPOUND["if"] = function(reader, command)
  command.kind = "if"
  repeat
    table.insert(command.conditions, read_list(reader))
    expect(reader, "then")
    table.insert(command.bodies, read_list(reader))
  until not take_keyword(reader, "elif")
  if take_keyword(reader, "else") then table.insert(command.bodies, read_list(reader)) end
  expect(reader, "fi")
end

COMPOUND["case"] = function(reader, command)
  command.kind = "case"
  next_word(reader, command)
  skip_lines(reader)
  expect(reader, "in")
  skip_lines(reader)
  while not take_keyword(reader, "esac") do
    take(reader, "^%(")
    repeat
      if not next_word(reader, command) then fail(reader, '"esac" is missing') end
      skip_blanks(reader)
    until not take(reader, "^|")
    if not take(reader, "^%)") then fail(reader, 'a ")" is missing after a pattern') end
    table.insert(command.bodies, read_list(reader))
    if take(reader, "^;;?&") then command.falls_through = true end
    take(reader, "^;;")
    skip_lines(reader)
  end
end

COMPOUND["for"] = function(reader, command)
  command.kind = "for"
  skip_blanks(reader)
  if not words.skip_arithmetic(reader, command.substitutions) then
    next_word(reader, command)
    skip_lines(reader)
    if take_keyword(reader, "in") then
      repeat until not next_word(reader, command)
    end
  end
  skip_blanks(reader)
  take(reader, "^;")
  read_loop_body(reader, command)
end
COMPOUND["select"] = COMPOUND["for"]

for _, keyword in ipairs { "while", "until" } do
  COMPOUND[keyword] = function(reader, command)
    command.kind, command.conditions[1] = keyword, read_list(reader)
    read_loop_body(reader, command)
  end
end

-- It runs in the background, so nothing in it is checked.
COMPOUND["coproc"] = function(reader, command)
  command.kind = "test"
  take(reader, "^[ \t]+[%w_]+[ \t]+%f[{(]")
  read_command(reader)
end

---@param reader shell.Reader
---@param command shell.Command
local function read_function_body(reader, command)
  skip_lines(reader)
  command.kind, command.bodies[1] = "function", { { { first = reader.at, read_command(reader) } } }
  command.last = command.bodies[1][1][1][1].last
end

COMPOUND["function"] = function(reader, command)
  command.words[1] = next_word(reader, command)
  take(reader, "^[ \t]*%([ \t]*%)")
  read_function_body(reader, command)
end

---@param reader shell.Reader
---@param command shell.Command
local function read_simple_command(reader, command)
  while true do
    repeat until not read_redirection(reader, command)
    local at = reader.at
    local word = words.read(reader, command.substitutions)
    if not word then break end
    command.last = reader.at - 1
    if command.words[1] or not (word:find("^[%a_][%w_]*%+?=") or word:find("^[%a_][%w_]*%[.-%]%+?=")) then
      command.program_at = command.program_at or at
      table.insert(command.words, word)
    end
  end
  if command.last < command.first then fail(reader, "a command is missing") end
  if #command.words == 1 and take(reader, "^%([ \t]*%)") then read_function_body(reader, command) end
end

---@param reader shell.Reader
---@return shell.Command
function read_command(reader)
  skip_blanks(reader)
  ---@type shell.Command
  local command = { kind = "simple", first = reader.at, last = 0, words = {}, conditions = {}, bodies = {},
    substitutions = {} }
  local keyword = bare_word(reader) or ""
  if ENDS_LIST[keyword] then fail(reader, ('a command is missing before "%s"'):format(keyword)) end
  if COMPOUND[keyword] then
    take_keyword(reader, keyword)
    COMPOUND[keyword](reader, command)
  elseif words.skip_arithmetic(reader, command.substitutions) then
    command.kind = "test"
  elseif take(reader, "^%(") then
    command.kind, command.bodies[1] = "subshell", read_list(reader)
    if not take(reader, "^%)") then fail(reader, 'a ")" is missing') end
  else
    read_simple_command(reader, command)
    return command
  end
  if command.kind ~= "function" then command.last = reader.at - 1 end
  repeat until not read_redirection(reader, command)
  return command
end

---@param reader shell.Reader
---@return shell.Pipeline
local function read_pipeline(reader)
  ---@type shell.Pipeline
  local pipeline = { first = reader.at }
  while true do
    skip_blanks(reader)
    if take_keyword(reader, "!") then
      pipeline.is_negated = not pipeline.is_negated
    elseif not reader.text:find("^time[ \t]+%-", reader.at) and take_keyword(reader, "time") then
      pipeline.is_timed = true -- in POSIX mode, `time` with an option is the program
    else
      break
    end
  end
  while true do
    local command = read_command(reader)
    table.insert(pipeline, command)
    skip_blanks(reader)
    if reader.text:find("^||", reader.at) or not take(reader, "^|") then return pipeline end
    if take(reader, "^&") then command.stderr_pipe_at = reader.at - 2 end
    skip_lines(reader)
  end
end

---@param reader shell.Reader
---@return shell.List
function read_list(reader)
  local list = {}
  while true do
    skip_lines(reader)
    local has_ended = reader.at > #reader.text or reader.text:find("^[);]", reader.at)
    if has_ended or ENDS_LIST[bare_word(reader) or ""] then return list end
    ---@type shell.Statement
    local statement = {}
    repeat
      skip_lines(reader)
      local pipeline = read_pipeline(reader)
      table.insert(statement, pipeline)
      pipeline.operator = take(reader, "^&&") or take(reader, "^||")
    until not pipeline.operator
    table.insert(list, statement)
    statement.is_background = take(reader, "^&") ~= nil
    local is_separated = statement.is_background or reader.text:find("^\n", reader.at)
      or not reader.text:find("^;[;&]", reader.at) and take(reader, "^;")
    if not is_separated then return list end
  end
end

--- Raises { at, problem } for a syntax error.
---@param line string
---@return shell.List
return function(line)
  ---@type shell.Reader
  local reader = { text = line, at = 1, documents = {}, read_list = read_list }
  local list = read_list(reader)
  local rest = bare_word(reader) or line:sub(reader.at, reader.at)
  if rest ~= "" then fail(reader, ('"%s" is unexpected'):format(rest)) end
  words.skip_documents(reader)
  return list
end
