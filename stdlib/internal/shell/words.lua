-- Finds the end of a word in a shell line, and the commands that its substitutions contain.

---@class shell.Reader
---@field text string
---@field at integer  the next character
---@field documents shell.HereDocument[]  those whose text begins after the next line break
---@field read_list fun(reader: shell.Reader): shell.List

---@class shell.HereDocument
---@field delimiter string
---@field strips_tabs boolean
---@field is_quoted boolean
---@field substitutions shell.List[]  of its command

local words = {}

--- Raises { at, problem }, which is no error object: the caller of the parser words the message.
---@param reader shell.Reader
---@param problem string
function words.fail(reader, problem) error({ at = reader.at, problem = problem }, 0) end

--- Moves past the pattern, which begins with "^", if it is next.
---@param reader shell.Reader
---@param pattern string
---@return string?  the text that it has matched
function words.take(reader, pattern)
  local _, last = reader.text:find(pattern, reader.at)
  if not last then return nil end
  local taken = reader.text:sub(reader.at, last)
  reader.at = last + 1
  return taken
end

local take, fail = words.take, words.fail

--- A reader of a part of the same text, whose positions are those of the whole.
---@param reader shell.Reader
---@param first integer
---@param last integer
---@return shell.Reader
local function part_of(reader, first, last)
  return { text = reader.text:sub(1, last), at = first, documents = {}, read_list = reader.read_list }
end

--- After "$(", "<(" or ">(".
---@param reader shell.Reader
---@param found shell.List[]
local function skip_substitution(reader, found)
  local outer = reader.documents
  reader.documents = {}
  table.insert(found, reader:read_list())
  if not take(reader, "^%)") then fail(reader, 'a ")" is missing') end
  for _, document in ipairs(reader.documents) do table.insert(outer, document) end
  reader.documents = outer
end

--- Moves to after the closing character. A backslash protects the character after it.
---@param reader shell.Reader
---@param closing string
local function skip_escaped_text(reader, closing)
  repeat take(reader, "^[^\\" .. closing .. "]*") until not take(reader, "^\\.")
  if not take(reader, "^" .. closing) then fail(reader, "a " .. closing .. " is not closed") end
end

--- After the first backtick. The shell removes backslashes there before it parses, which would shift the quoting.
---@param reader shell.Reader
---@param found shell.List[]
---@param is_quoted boolean
local function skip_backticks(reader, found, is_quoted)
  local first = reader.at
  skip_escaped_text(reader, "`")
  local inner = reader.text:sub(first, reader.at - 2)
  if inner:find(is_quoted and '\\[`"]' or "\\`") then
    if inner:find("|", 1, true) then fail(reader, "a pipeline in backticks has escaped quotes; write $(...)") end
    return
  end
  local part = part_of(reader, first, reader.at - 2)
  table.insert(found, part:read_list())
  if part.at <= #part.text then fail(part, "the text in backticks is no command") end
end

local skip_special

--- Moves to after the bracket that closes the one before the position.
---@param reader shell.Reader
---@param found shell.List[]
---@param closing "}"|")"
---@param is_quoted boolean
local function skip_brackets(reader, found, closing, is_quoted)
  local depth = 1
  while depth > 0 do
    if not skip_special(reader, found, is_quoted) then
      local character = take(reader, "^.") or fail(reader, ('a "%s" is missing'):format(closing))
      if character == closing then depth = depth - 1 end
      if character == "(" and closing == ")" then depth = depth + 1 end
    end
  end
end

--- At "((". False, with the position unchanged, if the text is a subshell in brackets: `((a; b) | c)`.
---@param reader shell.Reader
---@param found shell.List[]
---@return boolean
function words.skip_arithmetic(reader, found)
  local first, inner = reader.at, {}
  if not take(reader, "^%(%(") then return false end
  skip_brackets(reader, inner, ")", false)
  if not take(reader, "^%)") then
    reader.at = first
    return false
  end
  for _, list in ipairs(inner) do table.insert(found, list) end
  return true
end

--- Moves past an escaped character or an expansion, if one is next.
---@param reader shell.Reader
---@param found shell.List[]
---@param is_quoted boolean
---@return boolean
local function skip_expansion(reader, found, is_quoted)
  if take(reader, "^\\.?") then return true end
  if take(reader, "^`") then
    skip_backticks(reader, found, is_quoted)
  elseif not take(reader, "^%$") then
    return false
  elseif take(reader, "^{") then
    -- Single quotes count in a pattern, even within double quotes.
    local has_pattern = reader.text:find("^[%w_%[%]@*]+[#%%/]", reader.at) ~= nil
    skip_brackets(reader, found, "}", is_quoted and not has_pattern)
  elseif not is_quoted and take(reader, "^'") then
    skip_escaped_text(reader, "'")
  elseif not take(reader, "^%$") and not take(reader, "^%b[]") and not words.skip_arithmetic(reader, found) then
    if take(reader, "^%(") then skip_substitution(reader, found) end
  end
  return true
end

--- Moves past a quoted text, an escaped character or an expansion, if one is next.
---@param reader shell.Reader
---@param found shell.List[]
---@param is_quoted boolean
---@return boolean
function skip_special(reader, found, is_quoted)
  if not is_quoted and take(reader, "^'") then
    if not take(reader, "^[^']*'") then fail(reader, "a ' is not closed") end
    return true
  end
  if not take(reader, '^"') then return skip_expansion(reader, found, is_quoted) end
  repeat take(reader, '^[^"\\$`]*') until not skip_expansion(reader, found, true)
  if not take(reader, '^"') then fail(reader, 'a " is not closed') end
  return true
end

--- Spaces, joined lines and a comment, but no line break.
---@param reader shell.Reader
function words.skip_blanks(reader)
  repeat take(reader, "^[ \t]*") until not take(reader, "^\\\n")
  take(reader, "^#[^\n]*")
end

--- The word as it is written, or nil if an operator or the end is next.
---@param reader shell.Reader
---@param found shell.List[]  gets the commands of its substitutions
---@param is_operand boolean?  of [[ ]], where "=(" may be part of a regular expression
---@return string?
function words.read(reader, found, is_operand)
  local first = reader.at
  while true do
    local plain = take(reader, "^[^ \t\n;&|<>()'\"\\$`]*") or ""
    if take(reader, "^[<>]%(") then
      skip_substitution(reader, found)
    elseif plain:find("[@!*+?]$") and take(reader, "^%(") then -- an extended glob
      skip_brackets(reader, found, ")", false)
    elseif plain:find("=$") and not is_operand and take(reader, "^%(") then -- an array
      repeat words.skip_blanks(reader) until not take(reader, "^\n") and not words.read(reader, found)
      if not take(reader, "^%)") then fail(reader, 'a ")" is missing') end
    elseif not skip_special(reader, found, false) then
      return reader.at > first and reader.text:sub(first, reader.at - 1) or nil
    end
  end
end

--- After a line break: moves past the texts of the here-documents of that line.
---@param reader shell.Reader
function words.skip_documents(reader)
  local documents = reader.documents
  reader.documents = {}
  for _, document in ipairs(documents) do
    local first = reader.at
    local last
    repeat
      if reader.at > #reader.text then
        fail(reader, ("the here-document has no last line %s, without blanks around it"):format(document.delimiter))
      end
      last = reader.at - 1
      if document.strips_tabs then take(reader, "^\t*") end
      local line = take(reader, "^[^\n]*")
      take(reader, "^\n")
    until line == document.delimiter
    if not document.is_quoted then
      local part = part_of(reader, first, last)
      repeat take(part, "^[^\\$`]*") until not skip_expansion(part, document.substitutions, true)
    end
  end
end

return words
