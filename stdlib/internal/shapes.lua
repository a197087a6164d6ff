-- Records and rows raise an error when a script reads a name that they lack. A shape lists their names
-- (host/runtime/declare/shapes.hpp). This module gives shapes to tables that no declaration describes, and keeps them
-- for values that pass through the journal.
---@type Native
local native = ...

local next, type, get_metatable, set_metatable = native.raw_next, native.raw_type, native.get_metatable,
  native.set_metatable

local shapes = {}

---@param record string  the name of a type; empty for a row
---@param names string[]
---@return string shape
function shapes.new(record, names) return record .. "\0" .. table.concat(names, "\0") .. "\0" end

---@type table<string, table?>
local metatables = setmetatable({}, { __mode = "v" })

---@param shape string
---@return table  its `__index` raises for other names. Another `__index` function may call it
function shapes.metatable(shape)
  local metatable = metatables[shape] or native.shape_metatable(shape)
  metatables[shape] = metatable
  return metatable
end

--- Leaves a table that has a metatable as it is.
---@param value table
---@param shape string
---@return table value
function shapes.set(value, shape)
  if not get_metatable(value) and native.has_strict_fields() then set_metatable(value, shapes.metatable(shape)) end
  return value
end

--- The metatable of the rows of a query, as in bindings/mysql/lua_rows.cpp.
---@param about { columns: string[] }
---@return table
function shapes.of_rows(about)
  set_metatable(about, shapes.metatable(shapes.new("", about.columns)))
  return { is_list = false, __index = about }
end

---@param value table
---@return string? shape
---@return boolean? is_of_query
function shapes.of(value)
  local metatable = get_metatable(value)
  if not metatable then return nil, nil end
  if rawget(metatable, "is_list") ~= false then return rawget(metatable, "__shape"), nil end
  return (shapes.of(rawget(metatable, "__index"))), true
end

--- Raises for a chosen column that no row can have. Rows of several servers may differ, so one of them is enough.
---@param rows table[]
---@param columns any[]?
function shapes.check_columns(rows, columns)
  for _, column in ipairs(rows[1] and columns or {}) do
    local is_known = type(column) ~= "string"
    for _, row in ipairs(is_known and {} or rows) do
      local shape = type(row) == "table" and shapes.of(row)
      is_known = not shape or rawget(row, column) ~= nil or shape:find("\0" .. column .. "\0", 1, true) ~= nil
      if is_known then break end
    end
    if not is_known then
      local names = (shapes.of(rows[1]) or ""):gsub("^%Z*%z(.*)%z$", "%1"):gsub("%z", ", ")
      error(native.new_error("usage.unknown_name", ("no row has the column %q; they have %s"):format(column, names)), 0)
    end
  end
end

--- True if the value has no metatable, or one that only checks names. Digests and comparisons must not depend on that.
---@param value table
---@return boolean
function shapes.is_data(value)
  return not getmetatable(value) or shapes.of(value) ~= nil and native.has_strict_fields()
end

--- The shapes of a table and of the tables in it. Equal nodes are stored once, and numbers refer to earlier ones.
---@class shapes.Node
---@field shape string?
---@field query boolean?  it is a row of a query
---@field each integer?  the node of every table in it
---@field keys (string|integer)[]?  otherwise: where it has the tables with the `nodes`
---@field nodes integer[]?

--- The node of the value is the last one.
---@alias shapes.Tree shapes.Node[]

--- Deeper values are no plain data, and may contain themselves.
local DEEPEST = 60

---@param value table
---@param tree shapes.Tree
---@param known table<table|string, integer|false>  the numbers of tables, and of nodes by their content
---@param depth integer
---@return integer|false number  false: it has no shape in it
local function add_node(value, tree, known, depth)
  if known[value] ~= nil or depth > DEEPEST then return known[value] or false end
  known[value] = false
  local keys, nodes, words, is_uniform = {}, {}, {}, true
  for key, element in next, value do
    if type(element) == "table" then
      local number = add_node(element, tree, known, depth + 1)
      if number then keys[#keys + 1], nodes[#nodes + 1] = key, number end
      is_uniform = is_uniform and number == nodes[1]
    end
  end
  local node = {}
  node.shape, node.query = shapes.of(value)
  if not node.shape and not keys[1] then return false end
  if is_uniform then
    node.each = nodes[1]
  elseif keys[1] then
    node.keys, node.nodes = keys, nodes
    for i, key in ipairs(keys) do words[i] = ("%q=%d"):format(tostring(key), nodes[i]) end
  end
  local content = ("%q %s %s %s"):format(node.shape or "", node.query, node.each, table.concat(words, " "))
  if not known[content] then tree[#tree + 1], known[content] = node, #tree + 1 end
  known[value] = known[content]
  return known[value]
end

--- What shapes.restore needs for a plain copy of the value.
---@param value any
---@return shapes.Tree?  nil: it contains no record or row
function shapes.tree_of(value)
  local tree = {}
  if type(value) ~= "table" or not native.has_strict_fields() or not add_node(value, tree, {}, 1) then return nil end
  return tree
end

---@param node shapes.Node
---@return table
local function metatable_of(node)
  if not node.query then return shapes.metatable(node.shape) end
  local columns = {}
  for name in node.shape:sub(2):gmatch("(%Z*)%z") do columns[#columns + 1] = name end
  return shapes.of_rows { columns = columns }
end

--- Gives the tables in a plain copy the shapes that they had.
---@generic T
---@param copy T
---@param tree shapes.Tree?
---@return T copy
function shapes.restore(copy, tree)
  if not tree then return copy end
  local made = {}
  ---@param value any
  ---@param number integer
  local function restore(value, number)
    if type(value) ~= "table" then return end
    local node = tree[number]
    if node.shape and not get_metatable(value) then
      made[number] = made[number] or metatable_of(node)
      set_metatable(value, made[number])
    end
    for _, element in next, node.each and value or {} do restore(element, node.each) end
    for i, key in ipairs(node.keys or {}) do restore(rawget(value, key), node.nodes[i]) end
  end
  restore(copy, #tree)
  return copy
end

--- Like native.plain_data, but records and rows keep their shapes.
---@param value any
---@return any
function shapes.copy(value) return shapes.restore(native.plain_data(value), shapes.tree_of(value)) end

--- Like native.record_value, for a value of the script. The record has the tree in its field `shapes`.
---@param kind string
---@param fields table
---@param value any
---@param is_end boolean?
---@param may_sync_later boolean?
---@return any  the value as it was recorded
function shapes.record(kind, fields, value, is_end, may_sync_later)
  local tree = shapes.tree_of(value)
  return shapes.restore(native.record_value(kind, fields, value, is_end, may_sync_later, tree), tree)
end

return shapes
