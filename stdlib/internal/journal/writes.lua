-- What a step has written to the variables of the script: how it is stored, made again in a later process, and taken
-- back. A batch has the writes between two moments at which no other fiber has run.
local native = ...

local encoding = native.internal("journal/encoding")
local places = native.internal("journal/places")
local script_state = native.internal("journal/script_state")
local source_text = native.internal("journal/source_text")
local text = native.internal("front/text")

-- A sum may be an ops.int64.
local type = native.internal("integers").type

local writes = {}

--- A batch that says that `run` was called again, so that its writes so far no longer count.
---@param kept integer?  in ctx:batches: except those of this many calls
---@return string
function writes.rewind_mark(kept) return assert(encoding.encode { rewinds = true, kept = kept }) end

---@class procedure.VariableWrite : procedure.Write
---@field name string  of the variable through which the step reaches it
---@field kind "set"|"add"|"append"|"create"  add: `amount` to a number or a text; append: `new` to a list; create: an
---  empty table, unless there is one
---@field order number?  once it is restored. A flag that a later write has set again is not taken back
---@field order_before number?
---@field is_first boolean?  no step has written there before
---@field first_content string?  for a list: its places.first_digest
---@field content string?  for a list whose elements it moves: its places.digest before the batch
---@field amount number|string|nil
---@field is_of_run boolean?  the step's `run` has made it, and not its `done` or `verify`
---@field batch_number integer?  in ctx:batches: of that call of `run`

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
  local is_at_end = copy and type(write.key) == "number" and write.key > #copy and write.key <= #write.holder
  if is_at_end and old == nil and source_text.appends(source, snapshot.key_of[write.holder]) then
    write.kind = "append"
  elseif (old == nil or type(old) == type(new)) and source_text.accumulates(source, write.key,
    type(write.holder) == "table") then
    write.amount = type(new) == "number" and new - (old or 0)
      or type(new) == "string" and text.starts(new, old or "") and new:sub(#(old or "") + 1) or nil
    write.kind = write.amount and "add" or "set"
  end
end

---@param write procedure.Write
---@return boolean  a step has written there in this process, or its write was restored
function writes.is_written(write) return orders_of(write)[write.key] ~= nil end

--- The table of `groups[name] = groups[name] or {}` belongs to all steps that fill it, and not to the first one.
---@param write procedure.Write
---@param snapshot procedure.Snapshot
---@return procedure.VariableWrite?
function writes.as_creation(write, snapshot)
  local new = write.new
  if write.old ~= nil or type(new) ~= "table" or getmetatable(new) or snapshot.key_of[new] ~= nil then return nil end
  local name, source = variable_name(snapshot, write), source_text.of(snapshot.functions)
  if not source or not source:find("[r=]%s*{%s*}") or not source_text.caches(source, name) then return nil end
  return { holder = write.holder, key = write.key, name = name, kind = "create" }
end

--- Completes the results of script_state.writes.
---@param found procedure.Write[]
---@param snapshot procedure.Snapshot
---@return procedure.VariableWrite[]
function writes.describe(found, snapshot)
  local source, batch = source_text.of(snapshot.functions), found --[=[@as procedure.VariableWrite[]]=]
  local contents = {}
  for _, write in ipairs(batch) do
    classify(write, snapshot, source)
    local copy = type(write.key) == "number" and snapshot.tables[write.holder]
    if copy and write.old ~= nil and source_text.reorders(source) then
      contents[copy] = contents[copy] or places.digest(copy)
      write.content = contents[copy]
    end
    write.first_content = copy and places.first_digest(write.holder, copy) or nil
    write.order_before = orders_of(write)[write.key]
    write.is_first = not writes.is_written(write) or nil
    orders_of(write)[write.key] = OF_THIS_PROCESS
  end
  local function position(write) return write.kind == "append" and write.key or 0 end
  table.sort(batch, function(one, other) return position(one) < position(other) end)
  return batch
end

--- A later process opens a connection again when it needs one, and a helper function reads its password again.
---@param write procedure.VariableWrite
---@param snapshot procedure.Snapshot
---@param is_data boolean
---@return boolean
local function fills_cache(write, snapshot, is_data)
  if write.old or write.kind == "append" then return false end
  if type(write.new) == "userdata" and not native.reveal(write.new) then return true end
  local functions = text.map(snapshot.functions, function(fn) return (snapshot.holder_of[fn] or not is_data) and fn end)
  return source_text.caches(source_text.of(functions), write.name)
end

---@param write procedure.VariableWrite
---@return table
local function stored_form(write)
  local form = { holder = write.holder, at = write.key, name = write.name, kind = write.kind, amount = write.amount,
    is_of_run = write.is_of_run, is_first = write.is_first, first_content = write.first_content,
    content = write.content, batch_number = write.batch_number }
  if type(write.amount) ~= "string" or write.is_first then form.new = write.new end
  if type(write.amount) == "number" then form.old = write.old end
  return form
end

---@param batch procedure.VariableWrite[]
---@param snapshot procedure.Snapshot  from before the batch
---@param is_sensitive boolean?  the step may store only flags
---@return string? text  nil: it has nothing to store
---@return string[] lost  the names of the variables that cannot be stored
function writes.encode(batch, snapshot, is_sensitive)
  local function place_of(object) return places.of(snapshot, object) end
  last_order = last_order + 1
  local forms, lost = { order = last_order }, {}
  for _, write in ipairs(batch) do
    local form = stored_form(write)
    local _, problem = encoding.encode(form, place_of)
    if not problem and (not is_sensitive or type(write.new) == "boolean") then
      forms[#forms + 1] = form
    elseif not fills_cache(write, snapshot, problem ~= "handle" and problem ~= "code") then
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
---@return { order: number, rewinds: boolean?, kept: integer?, [integer]: procedure.VariableWrite } batch
---@return integer? next_position  nil: the script does not have one of the variables or tables
function writes.decode(stored, position, roots)
  local is_found = true
  local batch, next_position = encoding.decode(stored, position, function(place)
    local object = places.find(roots, place)
    is_found = is_found and object ~= nil
    return object or {}
  end)
  local contents = {}
  for _, write in ipairs(batch) do
    write.key = write.at
    is_found = is_found and select(2, script_state.get(write.holder, write.key))
    -- The script may have read the list outside of steps, with the step's own work already in it.
    if is_found and write.first_content then is_found = places.first_digest(write.holder) == write.first_content end
    if is_found and write.content then
      contents[write.holder] = contents[write.holder] or places.digest(write.holder)
      is_found = contents[write.holder] == write.content
    end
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
  order, write.order_before = order or OF_THIS_PROCESS, orders_of(write)[write.key]
  local current, last = script_state.get(write.holder, write.key), orders_of(write)[write.key] or 0
  if write.kind == "append" then
    append(write, order)
    return true
  elseif write.kind == "create" then
    script_state.set(write.holder, write.key, current or {})
    return true
  elseif write.kind == "add" and (last > 0 or not write.is_first) then
    if current ~= nil and type(current) ~= type(write.amount) then return false end
    -- The stored sum has no new rounding error.
    write.new = type(write.amount) == "string" and (current or "") .. write.amount
      or current == write.old and write.new or (current or 0) + write.amount
  elseif last > order then
    -- A number may be a maximum. Other values are those of the step that the script reaches last.
    local is_known = last ~= OF_THIS_PROCESS or current == write.new
    if is_known or type(current) == "number" or type(current) == "table" then
      write.old, write.new = current, current
      return is_known
    end
  end
  write.old, write.order, orders_of(write)[write.key] = current, order, order
  script_state.set(write.holder, write.key, write.new)
  return true
end

--- Takes a write back before its function runs again. What other steps have written since stays.
---@param write procedure.VariableWrite
---@return boolean  false: other steps may have built on it, by filling its table or by counting on
function writes.revert(write)
  if write.kind == "create" then return true end
  if type(write.new) == "table" and write.kind == "set" and next((known[write.new] or {}).orders or {}) then
    return false
  end
  local current = script_state.get(write.holder, write.key)
  if write.kind == "append" then
    local list, order_at = write.holder --[[@as table]], orders_of(write)
    local position = #list
    while position > 0 and not rawequal(list[position], write.new) do position = position - 1 end
    for i = position > 0 and position or #list + 1, #list do list[i], order_at[i] = list[i + 1], order_at[i + 1] end
  elseif current == true and orders_of(write)[write.key] ~= (write.order or OF_THIS_PROCESS) then
    return true
  elseif rawequal(current, write.new) then
    script_state.set(write.holder, write.key, write.old)
    orders_of(write)[write.key] = write.order_before
  elseif type(write.amount) == "number" and type(current) == "number" then
    script_state.set(write.holder, write.key, current - write.amount)
  elseif type(write.amount) == "string" and type(current) == "string" then
    local first, last = current:find(write.amount --[[@as string]], #(write.old or "") + 1, true)
    if first then script_state.set(write.holder, write.key, current:sub(1, first - 1) .. current:sub(last + 1)) end
  elseif write.content or type(current) == "number" and type(write.new) == "number" then
    return false
  end
  return true
end

return writes
