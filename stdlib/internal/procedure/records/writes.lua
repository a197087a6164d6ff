-- What a step has written to the variables of the script: how it is stored, made again in a later process, and taken
-- back. A batch has the writes between two moments at which no other fiber has run.
local native = ...

local encoding = native.internal("procedure/records/encoding")
local script_state = native.internal("procedure/records/script_state")
local source_text = native.internal("procedure/records/source_text")
local text = native.internal("front/text")

local writes = {}

--- A batch that says that `run` was called again, so that its writes so far no longer count.
writes.REWIND = assert(encoding.encode { rewinds = true })

---@class procedure.VariableWrite : procedure.Write
---@field name string  of the variable through which the step reaches it
---@field kind "set"|"add"|"append"  add: `amount` to a number or a text; append: `new` to a list
---@field amount number|string|nil
---@field is_of_run boolean?  the step's `run` has made it, and not its `done` or `verify`

--- Orders the batches of all processes of a run. The writes of this process are the latest.
local last_order, OF_THIS_PROCESS = native.journal_length() * 2 ^ 24, math.huge

--- For each table and upvalue: key -> the order of the last write that this process has seen there.
---@type table<any, { holder: any, orders: table<any, number> }?>
local known = {}

--- Several functions share an upvalue. Its id is an address, so the entry keeps one of them alive.
---@param write procedure.Write
---@return table<any, number>
local function orders_of(write)
  local id = script_state.id_of(write.holder, write.key)
  known[id] = known[id] or { holder = write.holder, orders = {} }
  return known[id].orders
end

---@param snapshot procedure.Snapshot
---@param write procedure.Write
---@return string
local function variable_name(snapshot, write)
  local holder, key = write.holder, write.key
  while type(holder) == "table" do holder, key = snapshot.holder_of[holder], snapshot.key_of[holder] end
  return key
end

---@param write procedure.VariableWrite
---@param snapshot procedure.Snapshot
---@param source string?
local function classify(write, snapshot, source)
  local old, new, copy = write.old, write.new, snapshot.tables[write.holder]
  write.kind, write.name = "set", variable_name(snapshot, write)
  if copy and type(write.key) == "number" and write.key > #copy and write.key <= #write.holder and old == nil then
    if source_text.appends(source, snapshot.key_of[write.holder]) then write.kind = "append" end
  elseif (old == nil or type(old) == type(new)) and source_text.accumulates(source, write.key, copy ~= nil) then
    write.amount = type(new) == "number" and new - (old or 0)
      or type(new) == "string" and text.starts(new, old or "") and new:sub(#(old or "") + 1) or nil
    write.kind = write.amount and "add" or "set"
  end
end

--- Completes the results of script_state.writes.
---@param found procedure.Write[]
---@param snapshot procedure.Snapshot
---@return procedure.VariableWrite[]
function writes.describe(found, snapshot)
  local source, batch = source_text.of(snapshot.functions), found --[=[@as procedure.VariableWrite[]]=]
  for _, write in ipairs(batch) do
    classify(write, snapshot, source)
    orders_of(write)[write.key] = OF_THIS_PROCESS
  end
  local function position(write) return write.kind == "append" and write.key or 0 end
  table.sort(batch, function(one, other) return position(one) < position(other) end)
  return batch
end

--- A connection that a step has opened and kept is opened again when a later process needs it.
---@param write procedure.VariableWrite
---@param snapshot procedure.Snapshot
---@return boolean
local function fills_cache(write, snapshot)
  if write.old or write.kind == "append" then return false end
  return type(write.new) == "userdata" and not native.reveal(write.new)
    or source_text.caches(source_text.of(snapshot.functions), write.name)
end

---@param write procedure.VariableWrite
---@return table
local function stored_form(write)
  local form = { holder = write.holder, at = write.key, name = write.name, kind = write.kind, amount = write.amount,
    is_of_run = write.is_of_run }
  if type(write.amount) ~= "string" then form.new = write.new end
  if type(write.amount) == "number" then form.old = write.old end
  return form
end

---@param batch procedure.VariableWrite[]
---@param snapshot procedure.Snapshot  from before the batch
---@param is_sensitive boolean?  the step may store only flags
---@return string? text  nil: it has nothing to store
---@return string[] lost  the names of the variables that cannot be stored
function writes.encode(batch, snapshot, is_sensitive)
  local function place_of(object) return script_state.place_of(snapshot, object) end
  last_order = last_order + 1
  local forms, lost = { order = last_order }, {}
  for _, write in ipairs(batch) do
    local form = stored_form(write)
    local _, problem = encoding.encode(form, place_of)
    if not problem and (not is_sensitive or type(write.new) == "boolean") then
      forms[#forms + 1] = form
    elseif problem ~= "handle" and problem ~= "code" or not fills_cache(write, snapshot) then
      lost[#lost + 1] = write.name
    end
  end
  local encoded = forms[1] and encoding.encode(forms, place_of)
  for _, form in ipairs(encoded and {} or forms) do lost[#lost + 1] = form.name end
  return encoded, lost
end

---@param stored string
---@param position integer
---@param roots table<string, function>
---@return { order: number, rewinds: boolean?, [integer]: procedure.VariableWrite } batch
---@return integer? next_position  nil: the script does not have one of the variables or tables
function writes.decode(stored, position, roots)
  local is_found = true
  local batch, next_position = encoding.decode(stored, position, function(place)
    local object = roots
    for _, key in ipairs(place) do object = script_state.get(object, key) end
    is_found = is_found and object ~= nil
    return object or {}
  end)
  for _, write in ipairs(batch) do
    write.key = write.at
    is_found = is_found and select(2, script_state.get(write.holder, write.key))
  end
  return batch, is_found and next_position or nil
end

--- Puts the element where it was in the first process, whatever the order in which this one reaches the steps.
---@param write procedure.VariableWrite
---@param order number
local function append(write, order)
  local list, order_at = write.holder --[[@as table]], orders_of(write)
  local position = #list + 1
  while (order_at[position - 1] or 0) > order do
    list[position], order_at[position], position = list[position - 1], order_at[position - 1], position - 1
  end
  list[position], order_at[position] = write.new, order
end

--- Makes a stored write again, and completes it for `revert`.
---@param write procedure.VariableWrite
---@param order number?  nil: it counts as a write of this process
---@return boolean  false: another step has written there since, and the right value is not known
function writes.apply(write, order)
  order = order or OF_THIS_PROCESS
  local current, last = script_state.get(write.holder, write.key), orders_of(write)[write.key] or 0
  if write.kind == "append" then
    append(write, order)
    return true
  elseif write.kind == "add" then
    if current ~= nil and type(current) ~= type(write.amount) then return false end
    -- The stored sum has no new rounding error.
    write.new = type(write.amount) == "string" and (current or "") .. write.amount
      or current == write.old and write.new or (current or 0) + write.amount
  elseif last > order then
    local is_known = last ~= OF_THIS_PROCESS or current == write.new
    write.old, write.new = current, current
    return is_known
  end
  write.old, orders_of(write)[write.key] = current, order
  script_state.set(write.holder, write.key, write.new)
  return true
end

--- Takes a write back before its function runs again. What other steps have written since stays.
---@param write procedure.VariableWrite
---@return boolean  false: other steps may have built on it, by filling its table or by counting on
function writes.revert(write)
  if type(write.new) == "table" and write.kind == "set" and next((known[write.new] or {}).orders or {}) then
    return false
  end
  local current = script_state.get(write.holder, write.key)
  if write.kind == "append" then
    local list, order_at = write.holder --[[@as table]], orders_of(write)
    local position = #list
    while position > 0 and not rawequal(list[position], write.new) do position = position - 1 end
    for i = position > 0 and position or #list + 1, #list do list[i], order_at[i] = list[i + 1], order_at[i + 1] end
  elseif rawequal(current, write.new) then
    script_state.set(write.holder, write.key, write.old)
    orders_of(write)[write.key] = nil
  elseif type(write.amount) == "number" and type(current) == "number" then
    script_state.set(write.holder, write.key, current - write.amount)
  elseif type(write.amount) == "string" and type(current) == "string" then
    local first, last = current:find(write.amount --[[@as string]], #(write.old or "") + 1, true)
    if first then script_state.set(write.holder, write.key, current:sub(1, first - 1) .. current:sub(last + 1)) end
  elseif type(current) == "number" and type(write.new) == "number" then
    return false
  end
  return true
end

return writes
