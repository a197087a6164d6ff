-- Edits one parameter of postgresql.conf. The "=" is optional there, names ignore case, and the last line wins, also
-- that of an included file.
local native = ...

local line_reversal = native.internal("ensure/content/line_reversal")
local split_lines = native.internal("ensure/content/split_lines")
local text = native.internal("front/text")

local IS_INCLUDE = { include = true, include_if_exists = true, include_dir = true }

---@class ensure.ParameterLine
---@field number integer
---@field prefix string  up to its value
---@field word string  the value as it is written
---@field rest string

---@param rest string  begins with a value
---@return string
local function word_in(rest)
  if not rest:find("^'") then return rest:match("^[^%s#]*") end
  return rest:sub(1, #(rest:sub(2):gsub("\\.", "__"):gsub("''", "__"):match("^[^']*")) + 2)
end

---@param word string
---@return string  equal for 5432 and '5432'
local function meaning_of(word) return word:match("^'(.*)'$") or word end

--- The lines of a parameter, and the number of the last line that includes other files.
---@param lines string[]
---@param name string  in lower case
---@return ensure.ParameterLine[]
---@return integer
local function find(lines, name)
  local found, last_include = {}, 0
  for number, line in ipairs(lines) do
    local prefix, own, rest = line:match("^(%s*([%w_.$]+)%s*=?%s*)(.*)$")
    if own and IS_INCLUDE[own:lower()] then last_include = number end
    if own and own:lower() == name then
      local word = word_in(rest)
      found[#found + 1] = { number = number, prefix = prefix, word = word, rest = rest:sub(#word + 1) }
    end
  end
  return found, last_include
end

---@param value any
---@return string?  nil: it cannot be the value of a parameter
local function written(value)
  if type(value) == "boolean" then return value and "on" or "off" end
  if type(value) == "number" or native.is_int64(value) then
    value = native.globals.require("data").to_json(value)
    if value:find("^%-?[%d.]+$") then return value end
  end
  if type(value) ~= "string" or value:gsub("\t", ""):find("%c") then return nil end
  return "'" .. value:gsub("['\\]", "%0%0") .. "'"
end

---@param key any
---@param value any  a text without the quotes of the file
---@param is_absent boolean?
---@param reject fun(reason: string)
---@return ensure.EditPart
return function(key, value, is_absent, reject)
  key = type(key) == "table" and table.concat(key, ".") or key
  local name = key:lower()
  if not name:find("^[%a_][%w_.$]*$") then reject("the key must be a parameter, got " .. native.describe(key)) end
  if IS_INCLUDE[name] then reject(("%s is no parameter, and may appear several times; use `line`"):format(name)) end
  if type(value) == "string" and value:find("^'.*'$") then reject("the value is in quotes; give it without them") end
  local word = is_absent and "" or (written(value) or reject("the value must be one line of text, a number, a"
    .. " boolean or a secret; write a list as one text with commas")) --[[@as string]]
  local function apply(whole, refuse)
    if whole:find("\r[^\r\n]") then refuse("a line ends in a carriage return alone; convert the line breaks to LF") end
    local file = split_lines(whole)
    local found, last_include = find(file.lines, name)
    local last = found[#found]
    local is_final = not is_absent and last and last.number > last_include
    if is_final and meaning_of(last.word) ~= meaning_of(word) then
      file.splice(last.number, last.number, { last.prefix .. (last.prefix:find("[%s=]$") and "" or " = ") .. word
        .. last.rest })
    elseif not (is_absent or is_final) then
      file.splice(#file.lines + 1, #file.lines, { key .. " = " .. word })
    end
    for i = is_final and 0 or #found, 1, -1 do file.splice(found[i].number, found[i].number, {}) end
    return file.text()
  end
  local scope = { find = function(whole)
    local found, last_include = find(split_lines(whole).lines, name)
    return text.map(found, function(own)
      local mark = own.number < last_include and "overridable " or ""
      return { number = own.number, value = mark .. meaning_of(own.word) }
    end)
  end }
  return { apply = apply, take_back = function(...) return line_reversal.in_scope(scope, ...) end }
end
