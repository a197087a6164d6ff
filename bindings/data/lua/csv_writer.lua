-- Writes CSV (RFC 4180), for data.to_csv and `opshost sql --csv`.
local native = ...

local object = native.internal("object")
local csv_line = native.globals.require("data") and native.hidden("data").csv_line

local rawget, type = rawget, native.raw_type

local writer = {}

-- Spreadsheets for Chinese and Japanese also evaluate the full-width forms of these signs.
local WIDE_SIGNS = { ["＝"] = "=", ["＋"] = "+", ["－"] = "-", ["＠"] = "@", ["（"] = "(", ["｜"] = "|", ["！"] = "!" }

--- A function, whose name may be translated; a program (DDE); a cell of another file, in Excel and in LibreOffice.
local CALLS = { "[%a\128-\255][%d._]*%s*%(", "|", "[%w'%]\128-\255]![%w$'\128-\255]", "'#" }

--- True for a text that begins with =, or with +, - or @ and can call something. So "+49 (30) 1234" and "-Xmx1g" are
--- no formulas. Blanks at the start do not count, because spreadsheets may trim them.
---@param text string
---@return boolean
function writer.is_formula(text)
  if not text:find("^%s*[=+@\239-]") then return false end
  text = text:gsub("\239[\188\189].", WIDE_SIGNS)
  local sign = text:match("^%s*([=+@-])")
  if sign == nil or sign == "=" then return sign == "=" end
  for _, call in ipairs(CALLS) do
    if text:find(call) then return true end
  end
  return false
end

--- Nil is an empty field, and an empty text is "".
---@param text string?
---@param separator string
---@param escapes_formulas boolean?
---@return string
function writer.field(text, separator, escapes_formulas)
  return csv_line({ text }, 1, separator, escapes_formulas and writer.is_formula or false)
end

---@param format string
---@param ... any
local function refuse(format, ...)
  error(native.new_error("usage.argument", "data.to_csv: " .. format:format(...)), 0)
end

---@param value any  no string
---@param row integer
---@param column any
---@return string?
local function text_of(value, row, column)
  local kind = type(value)
  if kind == "cdata" then native.stop_if_unknown(value) end
  if value == nil or value == native.null then return nil end
  if kind == "boolean" then return tostring(value) end
  if kind == "number" and value % 1 == 0 and math.abs(value) <= 2 ^ 53 then return ("%.0f"):format(value) end
  if kind == "cdata" or kind == "number" and value - value == 0 then
    return native.globals.require("data").to_json(value)
  end
  refuse("row %d, column %s: expected a string, a finite number or a boolean, got %s; convert it, or leave it out of "
    .. "`columns`", row, native.describe(column), native.describe(value))
end

--- The columns of a query in their order; otherwise all fields, sorted by name.
---@param rows table[]
---@return string[]
local function columns_of(rows)
  local known = object.columns(rows) or rows[1] and object.columns(rows[1]) or {}
  local columns, others, seen = {}, {}, {}
  for i, column in ipairs(known) do columns[i], seen[column] = column, true end
  for number, row in ipairs(rows) do
    for name in pairs(row) do
      if type(name) ~= "string" then refuse("row %d has list elements, but other rows have named fields", number) end
      if not seen[name] then others[#others + 1], seen[name] = name, true end
    end
  end
  table.sort(others)
  return table.move(others, 1, #others, #columns + 1, columns)
end

---@param row table
---@return boolean
local function is_named(row)
  for name in pairs(row) do
    if type(name) ~= "number" then return true end
  end
  return false
end

---@param rows any
---@param options { columns: string[]?, separator: string, header: boolean, escape_formulas: boolean }
---@return string
function writer.text(rows, options)
  if not options.separator:find('^[^"\r\n%w%z\128-\255]$') then
    refuse("the separator %s is not one ASCII character, or is a letter, digit, quote or line break",
      native.describe(options.separator))
  end
  native.stop_if_unknown(rows)
  if type(rows) ~= "table" or table.maxn(rows) ~= #rows or #rows == 0 and object.is_record(rows) then
    refuse("expected a list of rows, got %s", native.describe(rows))
  end
  local has_names = false
  for number = 1, #rows do
    if type(rows[number]) ~= "table" then
      native.stop_if_unknown(rows[number])
      refuse("row %d is %s, not a table", number, native.describe(rows[number]))
    end
    has_names = has_names or is_named(rows[number])
  end
  local lines, separator, is_formula = {}, options.separator, options.escape_formulas and writer.is_formula
  local function add_line(fields, count)
    local line = csv_line(fields, count, separator, is_formula)
    -- Readers skip an empty line.
    lines[#lines + 1] = count == 1 and line == "" and '""' or line
  end
  native.internal("shapes").check_columns(rows, options.columns)
  local columns = options.columns or columns_of(has_names and rows or object.columns(rows) and rows or {})
  if options.header and columns[1] then add_line(columns, #columns) end
  local fields = {}
  for number, row in ipairs(rows) do
    local count = has_names and #columns or math.max(table.maxn(row), #columns)
    for i = 1, count do
      local key = has_names and columns[i] or i
      -- Reading the cut output of a command raises.
      local is_cut = (key == "stdout" or key == "stderr") and rawget(row, key .. "_tail") ~= nil
      local value = is_cut and row[key] or rawget(row, key)
      fields[i] = type(value) == "string" and value or text_of(value, number, key) or false
    end
    add_line(fields, count)
  end
  lines[#lines + 1] = ""
  return table.concat(lines, "\n")
end

return writer
