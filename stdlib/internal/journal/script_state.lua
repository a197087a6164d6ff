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
---@field cells { holder: any, index: integer?, key: any, value: any }[]  upvalues (with an index) and single fields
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
  if rawget(metatable, "is_step_result") or rawget(metatable, "is_results") then return true end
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

--- Makes one snapshot. It goes breadth first, so that a place is as short as possible.
---@class procedure.Walk
---@field snapshot procedure.Snapshot
---@field queue any[]
---@field is_known table<any, true?>  queued objects, and the ids of upvalues
---@field fields table<table, table<any, true>>  the keys of the tables that are watched only in part
---@field keys_used (fun(fn: function, name: string): any[]?)?
local Walk = {}
Walk.__index = Walk

---@param holder any
---@param key any
---@param value any
---@param keys any[]?  the only ones of this table that matter here
function Walk:add(holder, key, value, keys)
  local snapshot, kind = self.snapshot, type(value)
  snapshot.size = snapshot.size + 1
  if kind == "thread" then snapshot.is_partial = true end
  if kind ~= "table" and kind ~= "function" and kind ~= "userdata" or self.is_known[value] then return end
  if snapshot.key_of[value] == nil then snapshot.holder_of[value], snapshot.key_of[value] = holder, key end
  if not keys then
    self.queue[#self.queue + 1], self.is_known[value] = value, true
    return
  end
  self.fields[value] = self.fields[value] or {}
  for _, own in ipairs(keys) do
    self.fields[value][own] = true
    self:add(value, own, rawget(value, own))
  end
end

---@param fn function
function Walk:add_upvalues(fn)
  table.insert(self.snapshot.functions, fn)
  for index = 1, native.get_info(fn, "u").nups do
    local id, name, value = native.upvalue_id(fn, index), native.get_upvalue(fn, index)
    if not self.is_known[id] then
      table.insert(self.snapshot.cells, { holder = fn, index = index, key = name, value = value })
    end
    self.is_known[id] = true
    local may_narrow = self.keys_used and type(value) == "table" and belongs_to_script(value)
    self:add(fn, name, value, may_narrow and self.keys_used(fn, name) or nil)
  end
end

---@param holder table
function Walk:add_fields(holder)
  local copy, metatable = {}, getmetatable(holder)
  self.snapshot.tables[holder] = copy
  for key, element in next, holder do
    copy[key] = element
    self:add(holder, key, element)
  end
  if type(metatable) == "table" then self:add(holder, METATABLE, metatable) end
end

---@param roots table<any, function|table>
---@param most integer  values
---@param is_watched fun(fn: function): boolean
---@param keys_used (fun(fn: function, name: string): any[]?)?  the only keys of an upvalue that the function uses
---@return procedure.Snapshot
function script_state.take_within(roots, most, is_watched, keys_used)
  local snapshot = { functions = {}, cells = {}, tables = {}, holder_of = {}, key_of = {}, size = 0 }
  local walk = setmetatable({ snapshot = snapshot, queue = {}, is_known = {}, fields = {}, keys_used = keys_used },
    Walk)
  for key, root in next, roots do walk:add(nil, key, root) end
  for _, holder in ipairs(walk.queue) do
    if type(holder) == "function" and is_watched(holder) then
      walk:add_upvalues(holder)
    elseif type(holder) == "table" and belongs_to_script(holder) then
      if fits(holder, most - snapshot.size) then walk:add_fields(holder) else snapshot.is_partial = true end
    end
  end
  for holder, keys in next, walk.fields do
    for key in next, snapshot.tables[holder] and {} or keys do
      table.insert(snapshot.cells, { holder = holder, key = key, value = rawget(holder, key) })
    end
  end
  return snapshot
end

--- Lets the snapshot have the table of this write as an empty one.
---@param snapshot procedure.Snapshot
---@param write procedure.Write
---@return procedure.Write[]  its content
function script_state.add_table(snapshot, write)
  local new, content = write.new, {}
  snapshot.tables[new], snapshot.holder_of[new], snapshot.key_of[new] = {}, write.holder, write.key
  for key, value in next, new do content[#content + 1] = { holder = new, key = key, new = value } end
  return content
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

--- What has changed since the snapshot.
---@param snapshot procedure.Snapshot
---@return procedure.Write[]
function script_state.writes(snapshot)
  local writes, same = {}, rawequal
  local function add(holder, key, old, new)
    local are_both_nan = type(old) == "number" and old ~= old and new ~= new
    if not are_both_nan then writes[#writes + 1] = { holder = holder, key = key, old = old, new = new } end
  end
  for _, cell in ipairs(snapshot.cells) do
    local value
    if cell.index then
      value = select(2, native.get_upvalue(cell.holder, cell.index))
    else
      value = rawget(cell.holder, cell.key)
    end
    if not same(value, cell.value) then add(cell.holder, cell.key, cell.value, value) end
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
