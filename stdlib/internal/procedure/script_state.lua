-- The Lua values that a function of the script can change: its upvalues, and the tables that they lead to.
local native = ...

local script_state = {}

--- A larger state is not copied, and counts as changed.
local MOST_VALUES = 20000

---@class procedure.Snapshot
---@field upvalues table<function, { n: integer, [integer]: any }>
---@field tables table<table, table>

---@param fn function
---@return boolean
function script_state.is_of_script(fn)
  local info = native.get_info(fn, "S")
  return info.what ~= "C" and info.source:sub(1, 10) ~= "=[opshost]"
end

--- False for modules, handles and results, whose fields opshost itself may change.
---@param value table
---@return boolean
local function belongs_to_script(value)
  for name, method in next, native.get_metatable(value) or {} do
    if name == "__metatable" or type(method) == "function" and not script_state.is_of_script(method) then
      return false
    end
  end
  return true
end

---@param functions function[]
---@return procedure.Snapshot?  nil: the state is too large, or has a coroutine
function script_state.take(functions)
  local snapshot, queue, count = { upvalues = {}, tables = {} }, { unpack(functions) }, 0
  local function add(value)
    count = count + 1
    local kind = type(value)
    if kind == "thread" then count = math.huge end
    if kind == "table" or kind == "function" then queue[#queue + 1] = value end
  end
  while queue[1] and count <= MOST_VALUES do
    local value = table.remove(queue)
    if type(value) == "function" and not snapshot.upvalues[value] and script_state.is_of_script(value) then
      local own = { n = native.get_info(value, "u").nups }
      snapshot.upvalues[value] = own
      for i = 1, own.n do
        own[i] = select(2, native.get_upvalue(value, i))
        add(own[i])
      end
    elseif type(value) == "table" and not snapshot.tables[value] and belongs_to_script(value) then
      local copy = {}
      snapshot.tables[value] = copy
      for key, element in next, value do
        copy[key] = element
        add(element)
      end
    end
  end
  return count <= MOST_VALUES and snapshot or nil
end

--- Calls `on_difference` with a function that restores the old value.
---@param snapshot procedure.Snapshot
---@param on_difference fun(restore: function)
local function compare(snapshot, on_difference)
  for fn, own in pairs(snapshot.upvalues) do
    for i = 1, own.n do
      if not rawequal(select(2, native.get_upvalue(fn, i)), own[i]) then
        on_difference(function() native.set_upvalue(fn, i, own[i]) end)
      end
    end
  end
  for value, copy in next, snapshot.tables do
    for _, keys in ipairs { value, copy } do
      for key in next, keys do
        if not rawequal(rawget(value, key), copy[key]) then
          on_difference(function() rawset(value, key, copy[key]) end)
        end
      end
    end
  end
end

---@param snapshot procedure.Snapshot?
---@return boolean
function script_state.is_unchanged(snapshot)
  local is_unchanged = snapshot ~= nil
  if snapshot then compare(snapshot, function() is_unchanged = false end) end
  return is_unchanged
end

---@param snapshot procedure.Snapshot
function script_state.restore(snapshot)
  compare(snapshot, function(restore) restore() end)
end

return script_state
