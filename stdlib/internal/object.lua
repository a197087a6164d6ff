-- Distinguishes plain data tables, which are printed with their content, from objects with their own text.
local PLAIN = { list = true, params = true }

local object = {}

--- True for objects. A metatable alone is not enough: rows of a database have one for their columns, and tables of a
--- script one for their methods. Objects hide their metatable behind a name; lists and parameters of a procedure do
--- that, too, but are data.
function object.is_object(value)
  local meta = getmetatable(value)
  if type(meta) ~= "table" then return meta ~= nil and not PLAIN[meta] end
  return rawget(meta, "__tostring") ~= nil
end

--- True for a plain table with named fields; it may also have list elements.
function object.is_record(value)
  if type(value) ~= "table" or object.is_object(value) then return false end
  local count = 0
  for _ in pairs(value) do count = count + 1 end
  return count > #value
end

function object.is_list_of_records(value)
  if type(value) ~= "table" or #value == 0 then return false end
  for _, element in ipairs(value) do
    if not object.is_record(element) then return false end
  end
  return true
end

--- The columns of a query's rows, in order; nil for other tables.
function object.columns(rows)
  local meta = getmetatable(rows)
  local about = type(meta) == "table" and rawget(meta, "__index")
  return type(about) == "table" and type(rawget(about, "column_info")) == "table" and rawget(about, "columns") or nil
end

return object
