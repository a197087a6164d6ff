-- The Lua values that a function of the script can change: its upvalues, and the tables that they lead to. A holder is
-- such a function, with the names of its upvalues as keys, or such a table.
local native = ...

local next, type = native.raw_next, native.raw_type

local script_state = {}

local MOST_VALUES = 20000
--- The key of a table's metatable in a place.
local METATABLE = "(metatable)"

---@class procedure.Snapshot
---@field functions function[]
---@field upvalues { holder: function, index: integer, key: string, value: any }[]
---@field tables table<table, table>  a copy of each
---@field holder_of table<any, any>  these two: where it has first found each object
---@field key_of table<any, any>
---@field size integer  the number of its values
---@field is_partial boolean?  it leaves out large tables, or a coroutine

---@class procedure.Write
---@field holder function|table
---@field key any
---@field old any
---@field new any

---@param fn function
---@return boolean
function script_state.is_of_script(fn)
  local info = native.get_info(fn, "S")
  return info.what ~= "C" and info.source:sub(1, 10) ~= "=[opshost]"
end

--- False for modules, handles and other tables whose fields opshost itself may change.
---@param value table
---@return boolean
local function belongs_to_script(value)
  local metatable = native.get_metatable(value)
  if not metatable then return true end
  local label = rawget(metatable, "__metatable")
  if label then return label == "list" or label == "params" end
  for _, method in next, metatable do
    if type(method) == "function" and native.get_info(method, "S").source:sub(1, 10) == "=[opshost]" then
      return false
    end
  end
  return true
end

--- The functions of a module may set any variable, so a table that begins with one always fits.
---@param value table
---@param room integer
---@return boolean
local function fits(value, room)
  local count = 0
  for _, element in next, value do
    count = count + 1
    if type(element) == "function" then return true end
    if count > room and count > 20 then return false end
  end
  return count <= room
end

--- Breadth first, so that a place is as short as possible.
---@param roots table<any, function|table>
---@param most integer  values
---@param is_watched fun(fn: function): boolean
---@return procedure.Snapshot
function script_state.take_within(roots, most, is_watched)
  local snapshot = { functions = {}, upvalues = {}, tables = {}, holder_of = {}, key_of = {}, size = 0 }
  local queue, is_known, key_of = {}, {}, snapshot.key_of
  local function add(holder, key, value)
    local kind = type(value)
    snapshot.size = snapshot.size + 1
    if kind == "thread" then snapshot.is_partial = true end
    if (kind == "table" or kind == "function" or kind == "userdata") and key_of[value] == nil then
      queue[#queue + 1], snapshot.holder_of[value], key_of[value] = value, holder, key
    end
  end
  for key, root in next, roots do add(nil, key, root) end
  for _, holder in ipairs(queue) do
    if type(holder) == "function" and is_watched(holder) then
      table.insert(snapshot.functions, holder)
      for index = 1, native.get_info(holder, "u").nups do
        local id, name, value = native.upvalue_id(holder, index), native.get_upvalue(holder, index)
        if not is_known[id] then
          is_known[id] = true
          table.insert(snapshot.upvalues, { holder = holder, index = index, key = name, value = value })
          add(holder, name, value)
        end
      end
    elseif type(holder) == "table" and belongs_to_script(holder) then
      local copy = fits(holder, most - snapshot.size) and {} or nil
      snapshot.tables[holder], snapshot.is_partial = copy, snapshot.is_partial or not copy
      for key, element in next, copy and holder or {} do
        copy[key] = element
        add(holder, key, element)
      end
      if type(getmetatable(holder)) == "table" then add(holder, METATABLE, getmetatable(holder)) end
    end
  end
  return snapshot
end

---@param roots (function|table)[]
---@return procedure.Snapshot?  nil: the state is too large, or has a coroutine
function script_state.take(roots)
  local snapshot = script_state.take_within(roots, MOST_VALUES, script_state.is_of_script)
  return not snapshot.is_partial and snapshot or nil
end

---@param fn function
---@param name string
---@return integer?
local function index_of(fn, name)
  for index = 1, native.get_info(fn, "u").nups do
    if native.get_upvalue(fn, index) == name then return index end
  end
  return nil
end

---@param holder any
---@param key any
---@return any value
---@return boolean can_be_set
function script_state.get(holder, key)
  if type(holder) == "table" then
    if key == METATABLE then return native.get_metatable(holder), false end
    return rawget(holder, key), true
  end
  local index = type(holder) == "function" and script_state.is_of_script(holder) and index_of(holder, key)
  if not index then return nil, false end
  return select(2, native.get_upvalue(holder, index)), true
end

--- The table itself, or the identity of the upvalue.
---@param holder function|table
---@param key any
---@return any
function script_state.id_of(holder, key)
  if type(holder) == "table" then return holder end
  return native.upvalue_id(holder, index_of(holder, key))
end

---@param holder function|table
---@param key any
---@param value any
function script_state.set(holder, key, value)
  if type(holder) == "table" then
    rawset(holder, key, value)
  else
    native.set_upvalue(holder, index_of(holder, key), value)
  end
end

--- The keys that lead from the roots to an object; nil: the snapshot does not have it.
---@param snapshot procedure.Snapshot
---@param object any
---@return any[]?
function script_state.place_of(snapshot, object)
  if snapshot.key_of[object] == nil then return nil end
  local place = {}
  while object do
    table.insert(place, 1, snapshot.key_of[object])
    object = snapshot.holder_of[object]
  end
  return place
end

--- What has changed since the snapshot.
---@param snapshot procedure.Snapshot
---@return procedure.Write[]
function script_state.writes(snapshot)
  local writes, same = {}, rawequal
  local function add(holder, key, old, new)
    local are_both_nan = type(old) == "number" and old ~= old and new ~= new
    if not are_both_nan then writes[#writes + 1] = { holder = holder, key = key, old = old, new = new } end
  end
  for _, upvalue in ipairs(snapshot.upvalues) do
    local _, value = native.get_upvalue(upvalue.holder, upvalue.index)
    if not same(value, upvalue.value) then add(upvalue.holder, upvalue.key, upvalue.value, value) end
  end
  for holder, copy in next, snapshot.tables do
    for key, value in next, holder do
      if not same(value, copy[key]) then add(holder, key, copy[key], value) end
    end
    for key, old in next, copy do
      if rawget(holder, key) == nil then add(holder, key, old, nil) end
    end
  end
  return writes
end

---@param snapshot procedure.Snapshot?
---@return boolean
function script_state.is_unchanged(snapshot) return snapshot ~= nil and not script_state.writes(snapshot)[1] end

---@param snapshot procedure.Snapshot
function script_state.restore(snapshot)
  for _, write in ipairs(script_state.writes(snapshot)) do script_state.set(write.holder, write.key, write.old) end
end

return script_state
