-- The order of `pairs` in scripts. LuaJIT seeds the hash of strings anew in each process, and hashes an ops.int64 by
-- its address. So a resume or the run of a saved plan would send the changes of a loop in another order.
local native = ...

local next, type, rawget, sort = native.raw_next, native.raw_type, rawget, table.sort
local is_int64 = native.is_int64

--- Numbers come first, then strings, both ascending. Other keys have no order.
---@param subject table
---@return any[]?  nil: it has no keys that are hashed anew
local function sorted_keys(subject)
  local names, has_others, has_int64 = {}, false, false
  for key in next, subject do
    local kind = type(key)
    if kind == "string" then names[#names + 1] = key else has_others = true end
    if kind == "cdata" and is_int64(key) then has_int64 = true end
  end
  if not names[1] and not has_int64 then return nil end
  sort(names)
  if not has_others then return names end
  local keys = {}
  for key in next, subject do
    if type(key) == "number" or is_int64(key) then
      keys[#keys + 1] = key
    elseif type(key) ~= "string" then
      names[#names + 1] = key
    end
  end
  sort(keys)
  return table.move(names, 1, #names, #keys + 1, keys)
end

--- Takes the results of `pairs`. A script's own iterator keeps its order. So does a table without such keys: its
--- order is the same in each process, and older journals and saved plans rely on it.
---@param iterate function
---@param subject any
---@param first any
---@return function, any, any
return function(iterate, subject, first)
  local is_plain = type(subject) == "table" and (iterate == next or iterate == native.globals.next)
  local keys = is_plain and sorted_keys(subject)
  if not keys then return iterate, subject, first end
  local position = 0
  return function(_, previous)
    if type(previous) == "nil" then position = 0 end
    -- The loop may have removed later keys.
    while position < #keys do
      position = position + 1
      local value = rawget(subject, keys[position])
      if type(value) ~= "nil" then return keys[position], value end
    end
  end, subject, nil
end
