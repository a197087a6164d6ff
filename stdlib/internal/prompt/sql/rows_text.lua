-- The rows of many servers as one table with a host column, or as lines for \G.
local native = ...

local object = native.internal("object")
local output = native.internal("prompt/output")
local text = native.internal("front/text")

local NARROWEST, BETWEEN_COLUMNS, LONGEST_CELL = 6, 2, 4096

local rows_text = {}

--- The exact text of a value; *** in a column that is named like a secret, if stdout has that mask.
---@param row table
---@param column string
---@return string? text nil: NULL
function rows_text.value(row, column)
  local value = rawget(row, column)
  if value == nil then return nil end
  if native.hides_field(column, value) then return "***" end
  if type(value) ~= "number" then return tostring(value) end
  if value % 1 == 0 and math.abs(value) <= 2 ^ 53 then return ("%.0f"):format(value) end
  local short = ("%.15g"):format(value)
  return tonumber(short) == value and short or ("%.17g"):format(value)
end

---@class sql.Table
---@field columns string[]
---@field rows table[]
---@field hosts string[] one for each row

---@param part sql.Table
---@return string
local function vertical(part)
  local widest = 0
  for _, column in ipairs(part.columns) do widest = math.max(widest, text.width(native.printable(column))) end
  return table.concat(text.map(part.rows, function(row, i)
    local lines = text.map(part.columns, function(column)
      local name, value = native.printable(column), native.safe_lines(rows_text.value(row, column) or "NULL", 0).text
      return (" "):rep(widest - text.width(name)) .. name .. ": " .. (value == "" and "\n" or value)
    end)
    return output.styled(("-- %s, row %d"):format(native.printable(part.hosts[i]), i), "strong") .. "\n"
      .. table.concat(lines)
  end))
end

--- Narrows the widest columns until the table fits. Numbers and the host stay whole.
---@param widths integer[]
---@param fewest integer[]
---@param room integer
---@return boolean fits
local function narrow(widths, fewest, room)
  local excess = -room - BETWEEN_COLUMNS
  for i, width in ipairs(widths) do
    widths[i] = math.min(width, math.max(room, fewest[i]))
    excess = excess + widths[i] + BETWEEN_COLUMNS
  end
  for _ = 1, excess do
    local widest
    for i, width in ipairs(widths) do
      if width > fewest[i] and width > (widths[widest] or 0) then widest = i end
    end
    if not widest then return false end
    widths[widest] = widths[widest] - 1
  end
  return true
end

---@param part sql.Table
---@param shows_host boolean
---@return string[][] cells the first row has the titles
local function cells_of(part, shows_host)
  local function one_line(value)
    local safe = native.redact(value)
    safe = native.screen() and safe:sub(1, LONGEST_CELL):gsub("[\t\r\n]+", " ") or safe
    return native.printable(safe)
  end
  local cells = { text.append({ shows_host and "host" or nil }, text.map(part.columns, one_line)) }
  for i, row in ipairs(part.rows) do
    local values = text.map(part.columns, function(column) return one_line(rows_text.value(row, column) or "NULL") end)
    cells[i + 1] = text.append({ shows_host and one_line(part.hosts[i]) or nil }, values)
  end
  return cells
end

---@param part sql.Table
---@param shows_host boolean
---@return string
local function table_text(part, shows_host)
  local cells, screen, widths, fewest = cells_of(part, shows_host), native.screen(), {}, {}
  for i, row in ipairs(cells) do
    for j, cell in ipairs(row) do
      local is_whole = i > 1 and (shows_host and j == 1 or cell:find("^%-?[%d.]+$"))
      widths[j] = math.max(widths[j] or 0, text.width(cell))
      fewest[j] = math.max(fewest[j] or NARROWEST, is_whole and text.width(cell) or 0)
    end
  end
  -- :watch indents the lines.
  local room = screen and screen.width - (native.internal("prompt/session").is_watching and 2 or 0)
  if room and not narrow(widths, fewest, room) then return vertical(part) end
  local titles, is_cut = text.append({}, cells[1]), {}
  for i, row in ipairs(cells) do
    for j, cell in ipairs(row) do
      if text.width(cell) > widths[j] then row[j], is_cut[j] = native.shorten(cell, widths[j]), is_cut[j] or i > 1 end
    end
  end
  local cut = text.map(titles, function(title, j) return is_cut[j] and title end)
  local columns = text.map(table.remove(cells, 1), function(title) return { title = title } end)
  local about = ("cut to fit: %s; end the statement with \\G to see all"):format(table.concat(cut, ", "))
  return native.fitted_table(columns, cells).text .. (cut[1] and output.note(about) or "")
end

--- Rows with other columns get a table of their own.
---@param rows table[]
---@param hosts string[] one for each row
---@param is_vertical boolean?
---@return string
function rows_text.of_rows(rows, hosts, is_vertical)
  local parts, by_key = {}, {}
  for i, row in ipairs(rows) do
    local key = table.concat(object.columns(row), "\0")
    if not by_key[key] then
      by_key[key] = { columns = object.columns(row), rows = {}, hosts = {} }
      parts[#parts + 1] = by_key[key]
    end
    table.insert(by_key[key].rows, row)
    table.insert(by_key[key].hosts, hosts[i])
  end
  return table.concat(text.map(parts, function(part)
    return is_vertical and vertical(part) or table_text(part, true)
  end))
end

--- Servers whose results have other columns get a table of their own.
---@param results prompt.Result[] with a sql.Answer each
---@param is_vertical boolean?
---@return string
function rows_text.of_results(results, is_vertical)
  local parts, by_key, empty, count = {}, {}, {}, 0
  for _, result in ipairs(results) do
    for index, rows in ipairs(result.value and result.value.results or {}) do
      local columns = rows[1] and object.columns(rows[1])
      local key = columns and index .. "\0" .. table.concat(columns, "\0")
      if key and not by_key[key] then
        by_key[key] = { columns = columns, rows = {}, hosts = {} }
        parts[#parts + 1] = by_key[key]
      end
      for _, row in ipairs(rows) do
        table.insert(by_key[key].rows, row)
        table.insert(by_key[key].hosts, result.item)
      end
      empty[#empty + 1], count = not key and result.item or nil, count + #rows
    end
  end
  local about = text.join("; ", count > 1 and text.counted(count, "row"),
    empty[1] and "no rows" .. (results[2] and " on " .. native.printable(table.concat(text.unique(empty), ", ")) or ""))
  return table.concat(text.map(parts, function(part)
    return is_vertical and vertical(part) or table_text(part, results[2] ~= nil)
  end)) .. (about == "" and "" or output.note(about))
end

return rows_text
