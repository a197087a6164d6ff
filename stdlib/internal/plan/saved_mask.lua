-- Masks the rows of a saved page. No classifier knows the options of every program, so the words after one such as
-- "password" are hidden up to the end of their command, unless none of them can be a secret.
local native = ...

local classifier = native.internal("secrets/classifier")
local text = native.internal("front/text")
local values = native.internal("secrets/values")

local saved_mask = {}

---@param word string
---@param before string  the word before it
---@return boolean
local function is_harmless(word, before)
  word = word:match("^['\"(]*(.-)['\");,]*$")
  local name, value = word:match("^([%w_.-]+)=(.*)$")
  if name then word, before = value, name end
  if values.is_keyword(word) or word:find("^%-%-%l[%l-]*$") then return true end
  if values.is_plain(word) then return classifier.of_name(before:match("%a*%A*$")) == nil end
  return not values.is_secret(word, values.CERTAIN)
end

---@param line string
---@return string
local function masked_command(line)
  local safe = native.without_credentials(line)
  if safe == line or line:find("only secrets differ$") then return line end
  local words, kept = text.words(line, "%S+"), text.words(safe, "%S+")
  for i, word in ipairs(words) do
    if word ~= kept[i] and not is_harmless(word, words[i - 1] or "") then return safe end
  end
  return line
end

--- Splits a line after each "; ", " && " and " || " outside of quotes.
---@param line string
---@return string[]
local function commands_of(line)
  local commands, from, quote, escaped = {}, 1, nil, 0
  for position, character in line:gmatch("()([\\'\"`; ])") do
    local at = position --[[@as integer]]
    if at == escaped then character = "" end
    local after = not quote and (character == ";" and line:match("^; ()", at)
      or character == " " and (line:match("^ && ()", at) or line:match("^ || ()", at)))
    if after and at >= from then
      commands[#commands + 1], from = line:sub(from, after - 1), after
    elseif character == "\\" then
      escaped = at + 1
    elseif character == quote then
      quote = nil
    elseif not quote then
      quote = character:match("['\"`]")
    end
  end
  -- After an odd quote, as in "don't", nothing says which words are quoted.
  return quote and { line } or text.append(commands, { line:sub(from) })
end

---@param line string
---@return string
local function masked(line)
  if native.without_credentials(line) == line then return line end
  return table.concat(text.map(commands_of(line), function(command)
    local words, ending = command:match("^(.-)(; )$")
    if not words then words, ending = command:match("^(.-)( [&|][&|] )$") end
    return masked_command(words or command) .. (ending or "")
  end))
end

--- Masks what only an earlier line of a script marks as a possible secret: the continuation of a command after a word
--- such as "password", and single words in the here-document of such a command.
---@param lines string[]  as `below` in plan.Line
---@param words string  the description of the call
---@return string[]
function saved_mask.script(lines, words)
  local continues_secret, document_end = native.speaks_of_credentials(words:match("(%S+) <%d+ lines>") or ""), nil
  return text.map(lines, function(line)
    local sign, indent, rest = line:match("^(.)(%s*)(.*)$")
    local command = table.remove(commands_of(rest))
    local is_doubtful, shown = native.speaks_of_credentials(command), rest
    if continues_secret then
      shown = masked("secret " .. rest):gsub("^secret ", "")
    elseif document_end and rest ~= document_end and values.may_be_password(rest) then
      shown = "***"
    end
    continues_secret = (is_doubtful or continues_secret and command == rest) and rest:find("\\$") ~= nil
    if rest == document_end then document_end = nil end
    document_end = document_end or is_doubtful and command:match("<<%-?%s*['\"\\]?([%w_]+)") or nil
    return sign .. indent .. shown
  end)
end

---@param plan table  native.plan_table
---@return fun(line: string): string
function saved_mask.of_rows(plan)
  -- The file has the names of steps unmasked anyway.
  local is_name = {}
  for _, step in pairs(plan.steps) do is_name[step.name] = true end
  return function(line)
    local targets, name = line:match("^(.-: )(.*)$")
    if is_name[line] then return line end
    return name and is_name[name] and masked(targets) .. name or masked(line)
  end
end

return saved_mask
