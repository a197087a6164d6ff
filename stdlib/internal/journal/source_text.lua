-- The source of the script's functions. Two snapshots show only that a variable went from 2 to 3. The source tells a
-- counter from an assignment, which matters when a resume reaches parallel steps in another order.
local native = ...

local script_state = native.internal("journal/script_state")

local bytecode_at = native.open_jit_util().funcbc

local source_text = {}

--- by the name of the chunk
---@type table<string, string[]|false|nil>, table<string, string|false|nil>
local lines_of = {}
---@type table<string, boolean?>  by the text of a function
local is_original = {}
---@type table<string, string?>  by the chunk and the lines of a function
local texts = {}

---@param chunk string
---@return string[]|false
local function read_lines(chunk)
  local ok, content = native.pcall(native.script_file_text, chunk:sub(2))
  if not ok then return false end
  local lines = {}
  for line in (content .. "\n"):gmatch("(.-)\n") do lines[#lines + 1] = line end
  return lines
end

---@param functions function[]
---@return string?  nil: one of them is not from a file
function source_text.of(functions)
  local parts = {}
  for i, fn in ipairs(functions) do
    local info = native.get_info(fn, "S")
    if lines_of[info.source] == nil then lines_of[info.source] = read_lines(info.source) end
    local lines, key = lines_of[info.source], info.source .. ":" .. info.linedefined .. ":" .. info.lastlinedefined
    if not lines then return nil end
    texts[key] = texts[key]
      or table.concat(lines, "\n", math.max(info.linedefined, 1), math.min(info.lastlinedefined, #lines))
    parts[i] = texts[key]
  end
  return table.concat(parts, "\n")
end

--- False for the code of opshost and its built-in libraries, which keeps what it needs in facts. That includes the
--- unedited functions of a site's copy, so that an export alone changes no rule.
---@param fn function
---@return boolean
function source_text.is_of_site(fn)
  local chunk = native.get_info(fn, "S").source
  if chunk:find("^=%[") then return false end
  local original = native.internal("built_in_original")(chunk)
  if not original then return true end
  if chunk:find("^@scripts/") then return false end
  local own = source_text.of { fn }
  if not own then return true end
  if is_original[own] == nil then is_original[own] = original:find((own:gsub("\r", "")), 1, true) ~= nil end
  return not is_original[own]
end

---@param source string
---@param patterns string[]  NAME stands for the name
---@param name any
---@return boolean
local function has_any(source, patterns, name)
  local word = type(name) == "string" and name:match("^[%a_][%w_]*$")
  for _, pattern in ipairs(patterns) do
    local filled, count = pattern:gsub("NAME", "%%f[%%w_]" .. (word or "") .. "%%f[^%%w_]")
    if (word or count == 0) and source:find(filled) then return true end
  end
  return false
end

local STORES = { "[%w_%])]%b[]%s*=[^=]", "%.[%w_]+%s*=[^=]", "%]%s*,[%w_ ,]*=[^=]",
  "%.[%w_]+%s*,[%w_ ,]*=[^=]", "insert", "sort", "rawset", "move%s*%(", "append", "extend", "merge" }

--- False only if the code certainly changes no table.
---@param source string?
---@return boolean
function source_text.may_change_tables(source) return not source or has_any(source, STORES, nil) end

local ADDS = { "NAME%s*=%s*%(?[%w_.]-NAME[ or0\"')]*[-+.][^-%a]", "NAME%s*=%s*[%w_.]-NAME[-+]%a",
  "NAME%s*=[^\n=]*%+%s*[%w_.]-NAME" }
local ADDS_TO_FIELD = { "([%w_]%b[])%s*=%s*%(?[%w_.]-%1[ or0\"')]*[-+.][^-%a]" }

--- True for `count = count + 1` and `report = report .. line`.
---@param source string?
---@param name any  of the variable, or the key of the field
---@param is_field boolean
---@return boolean
function source_text.accumulates(source, name, is_field)
  return source ~= nil and (has_any(source, ADDS, name) or is_field and has_any(source, ADDS_TO_FIELD, nil))
end

--- True if a new last element of this list is from `table.insert` or `list[#list + 1]`, and not from `list[i]`.
---@param source string?
---@param name any
---@return boolean
function source_text.appends(source, name)
  if not source then return false end
  if has_any(source, { "insert%s*%(%s*[%w_.]-NAME%s*,", "%[%s*#[%w_.]-NAME%s*%+" }, name) then return true end
  -- A helper function has the list under another name.
  return has_any(source, { "insert", "%[%s*#[^%]]+%+", "append" }, nil) and not has_any(source, { "NAME%[" }, name)
end

local CACHES = { "(NAME%S*)%s*=%s*%1%s+or%s", "if%s+not%s+(NAME%S*)%s+then.-%s%1%s*=[^=]",
  "if%s+(NAME%S*)%s*==%s*nil%s+then.-%s%1%s*=[^=]", "if%s+(NAME%S*)%s+then%s+return%s+%1%s" }
local DECLARES = { "local%s[%w_ ,]-NAME", "for%s[%w_ ,]-NAME" }

--- True if the code fills the variable only when it is empty, so that a later process fills it again.
---@param source string?
---@param name string
---@return boolean
function source_text.caches(source, name)
  return source ~= nil and has_any(source, CACHES, name)
end

--- True if the code may move the elements of a list.
---@param source string?
---@return boolean
function source_text.reorders(source)
  return not source or has_any(source, { "sort", "move%s*%(", "insert%s*%([%w_.]+,[^,(){}\n]+," }, nil)
end

--- The names of the upvalues that the function itself assigns.
---@param fn function
---@return table<string, true?>
function source_text.assigned_by(fn)
  -- The opcodes USETV to USETP of LuaJIT 2.1. Their first operand is the upvalue.
  local FIRST, LAST = 46, 49
  local names = {}
  for position = 1, math.huge do
    local instruction = bytecode_at(fn, position)
    if not instruction then break end
    local opcode, index = bit.band(instruction, 255), bit.band(bit.rshift(instruction, 8), 255)
    if opcode >= FIRST and opcode <= LAST then names[native.get_upvalue(fn, index + 1)] = true end
  end
  return names
end

--- The keys, if the function uses this upvalue only as `results[name]` or `p.version`. With thousands of hosts, each
--- step would otherwise compare the entries of all others.
---@param fn function
---@param name string
---@return any[]?
function source_text.keys_used(fn, name)
  local source, keys = source_text.of { fn }, {}
  if not source then return nil end
  for position in source:gmatch("%f[%w_]" .. name .. "%f[^%w_]()") do
    local after = position --[[@as integer]]
    local key = source:match("^%.([%a_][%w_]*)", after)
    local variable, field = source:match("^%[([%a_][%w_]*)%.?([%w_]*)%]", after)
    if variable and not has_any(source, DECLARES, variable) and not source_text.assigned_by(fn)[variable] then
      key = script_state.get(fn, variable)
      if field ~= "" then key = script_state.get(key, field) end
    end
    if key == nil then return nil end
    keys[#keys + 1] = key
  end
  return keys
end

return source_text
