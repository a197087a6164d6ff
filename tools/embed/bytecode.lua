-- Compiles Lua source to LuaJIT bytecode that builds the same tables as the source, and has its line numbers.
--
-- string.dump alone does not do that. For a table constructor, the parser makes a template with an empty slot for each
-- value that is computed at run time, and string.dump drops those slots. `{ a = x, b = y }` would then grow field by
-- field, and `unpack { "a", nil, x }` would lose x. So the slots get a marker, which is replaced by nil in the dump.
local util = require "jit.util"

local MARKER = "\0an empty slot of a template\0"
--- In the dump of a template, a string has its length plus 5 as its tag, and nil has the tag 0 (lj_bcdump.h).
local DUMPED_MARKER = string.char(#MARKER + 5) .. MARKER
local DUMPED_NIL = "\0"
local MARKER_PATTERN = DUMPED_MARKER:gsub("%p", "%%%0"):gsub("%z", "%%z")
--- The signature, the version and the flags.
local HEADER_SIZE = 5

--- "d" sorts the keys of templates, so that two builds are identical. Before 2024, any mode removed the line numbers.
---@type any
local dump_mode = "d"
local function sample() end
if string.dump(sample, dump_mode) ~= string.dump(sample) then dump_mode = nil end

--- `next` accepts exactly the keys that have a slot, also an empty one.
---@param template table
---@param key string|integer
---@return boolean has_slot
local function mark_if_empty(template, key)
  if template[key] ~= nil then return true end
  local has_slot = pcall(next, template, key)
  if has_slot then template[key] = MARKER end
  return has_slot
end

---@param prototype function  or one of its nested prototypes
local function mark_empty_slots(prototype)
  local constants = { string = {}, table = {}, proto = {}, cdata = {} }
  for index = 1, util.funcinfo(prototype).gcconsts do
    local constant = util.funck(prototype, -index)
    table.insert(constants[type(constant)], constant)
  end
  for _, template in ipairs(constants.table) do
    for _, key in ipairs(constants.string) do mark_if_empty(template, key) end
    local index = 1
    while mark_if_empty(template, index) do index = index + 1 end
  end
  for _, nested in ipairs(constants.proto) do mark_empty_slots(nested) end
end

---@param bytes string
---@param position integer
---@return integer value
---@return integer next_position
local function read_uleb128(bytes, position)
  local byte = bytes:byte(position)
  if byte < 128 then return byte, position + 1 end
  local rest, next_position = read_uleb128(bytes, position + 1)
  return byte - 128 + rest * 128, next_position
end

---@param value integer
---@return string
local function uleb128(value)
  if value < 128 then return string.char(value) end
  return string.char(value % 128 + 128) .. uleb128(math.floor(value / 128))
end

--- After its header, a dump is a list of blocks that each begin with their size: the chunk name, then the prototypes.
---@param dump string
---@return string
local function without_markers(dump)
  local parts = { dump:sub(1, HEADER_SIZE) }
  local position = HEADER_SIZE + 1
  while position <= #dump do
    local size, first = read_uleb128(dump, position)
    local block = dump:sub(first, first + size - 1):gsub(MARKER_PATTERN, DUMPED_NIL)
    table.insert(parts, uleb128(#block) .. block)
    position = first + size
  end
  return table.concat(parts)
end

---@param source string
---@param chunk_name string
---@return string? bytecode
---@return string? syntax_error
return function(source, chunk_name)
  local chunk, syntax_error = load(source, chunk_name, "t")
  if not chunk then return nil, syntax_error end
  mark_empty_slots(chunk)
  return without_markers(string.dump(chunk, dump_mode)), nil
end
