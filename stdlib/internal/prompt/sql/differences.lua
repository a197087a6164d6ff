-- :sql --diff: the rows that some servers have and others lack.
local native = ...

local object = native.internal("object")
local output = native.internal("prompt/output")
local rows_text = native.internal("prompt/sql/rows_text")
local text = native.internal("front/text")

---@class sql.DistinctRow
---@field row table
---@field hosts string[]  those that have it
---@field order integer
---@field first string  the value of its first column

--- Equal for equal rows. It has the real values, because masked secrets would all look equal.
---@param row table
---@return string
local function key_of(row)
  return table.concat(text.map(object.columns(row), function(column)
    local value = rawget(row, column)
    return ("%q=%s"):format(column, value == nil and "NULL"
      or ("%q"):format(type(value) == "number" and ("%.17g"):format(value) or tostring(value)))
  end), ",")
end

--- The order of the rows does not count, but their number does.
---@param compared prompt.Result[]
---@return sql.DistinctRow[]
local function distinct_rows(compared)
  local all, by_key = {}, {}
  for _, result in ipairs(compared) do
    local counts = {}
    for index, rows in ipairs(result.value.results) do
      for _, row in ipairs(rows) do
        local key = index .. key_of(row)
        counts[key] = (counts[key] or 0) + 1
        key = key .. counts[key]
        by_key[key] = by_key[key]
          or { row = row, hosts = {}, order = #all + 1, first = tostring(rawget(row, object.columns(row)[1])) }
        all[by_key[key].order] = by_key[key]
        table.insert(by_key[key].hosts, result.item)
      end
    end
  end
  return all
end

--- A server that has failed, or whose result is cut, is named and left out of the comparison.
---@param results prompt.Result[]  with a sql.Answer each
---@param is_vertical boolean?
---@return string
return function(results, is_vertical)
  local compared = text.map(results, function(result) return result.value and not result.value.is_cut and result end)
  local others = text.map(results, function(result) return not text.find(compared, result) and result.item end)
  local left_out = others[1] and "not compared: " .. native.printable(table.concat(others, ", "))
  if not compared[2] then
    return output.note(text.join("; ", "a comparison needs the whole result of two servers", left_out))
  end
  -- SET and USE have no result.
  if not text.map(compared, function(result) return result.value.results[1] end)[1] then return "" end
  local all, position = distinct_rows(compared), {}
  local different = text.map(all, function(one) return #one.hosts < #compared and one end)
  -- Rows with the same first column, such as the name of a variable, are shown together.
  for _, one in ipairs(different) do position[one.first] = position[one.first] or one.order end
  table.sort(different, function(a, b)
    if a.first ~= b.first then return position[a.first] < position[b.first] end
    return a.order < b.order
  end)
  local names = native.printable(table.concat(text.map(compared, function(result) return result.item end), ", "))
  return rows_text.of_rows(text.map(different, function(one) return one.row end),
    text.map(different, function(one) return table.concat(one.hosts, ",") end), is_vertical)
    .. output.note(text.join("; ", different[1] and text.counted(#different, "different row") or "no difference",
      ("%s equal on %s"):format(text.counted(#all - #different, "row"), names), left_out))
end
