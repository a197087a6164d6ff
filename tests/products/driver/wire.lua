-- Values between a test and its driver procedure, as Lua source. Data is copied, without metatables. The test's
-- functions, and the tables that hold them, keep their identity: `shared` has each by its number, and each number by
-- its value.
local wire = {}

function wire.pack(...) return { n = select("#", ...), ... } end

local function has_functions(value)
  for _, field in pairs(value) do
    if type(field) == "function" then return true end
  end
  return false
end

--- Only the test (`is_test`) adds to `shared`. The procedure's own functions and secrets arrive as nil.
function wire.encode(root, shared, is_test)
  local lines, copies = { "local shared, connect = ... local copies = {}" }, {}
  local function write(value, key)
    local kind = type(value)
    if kind == "number" or kind == "boolean" then return tostring(value) end
    if kind == "string" then return ("%q"):format(value) end
    if kind ~= "table" and kind ~= "function" then return "nil" end
    if shared[value] then return ("shared[%d]"):format(shared[value]) end
    if copies[value] then return copies[value] end
    if kind == "function" and not is_test then return "nil" end
    local name = ("copies[%d]"):format(#lines)
    if is_test and (kind == "function" or has_functions(value)) then
      shared[#shared + 1] = value
      shared[value], name = #shared, ("shared[%d]"):format(#shared)
      local new = kind == "table" and "{}" or ("connect(%d, %q)"):format(#shared, tostring(key))
      lines[#lines + 1] = ("%s = %s shared[%s] = %d"):format(name, new, name, #shared)
    else
      copies[value], lines[#lines + 1] = name, name .. " = {}"
    end
    for field, item in pairs(kind == "table" and value or {}) do
      local line = ("%s[%s] = %s"):format(name, write(field), write(item, field))
      lines[#lines + 1] = line
    end
    return name
  end
  local result = write(root)
  return table.concat(lines, "\n") .. "\nreturn " .. result
end

--- `connect(number, name)` returns a function that calls the test's.
function wire.decode(text, shared, connect) return assert(load(text))(shared, connect) end

return wire
