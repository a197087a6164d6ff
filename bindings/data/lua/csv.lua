-- Reads CSV. Every value is a text: a spreadsheet's "007" and "1.10" are not numbers.
local native = ...

local Source = native.internal("data/source")
local hidden = native.hidden("data")

-- More than the columns of a spreadsheet, with their quotes.
local SIGNS_THAT_DECIDE = 50000

local csv = {}

--- The separator of the first row that has anything, outside of its quotes.
---@param source data.Source
---@return string
local function separator_of(source)
  local text, found, is_quoted = source.text, nil, false
  local at = text:find("[^\r\n]") or 1
  for _ = 1, SIGNS_THAT_DECIDE do
    local next_at = text:find(is_quoted and '"' or '[",;\t\r\n]', at)
    local sign = next_at and text:sub(next_at, next_at)
    if not next_at or sign == "\r" or sign == "\n" then break end
    if sign == '"' then
      is_quoted = not is_quoted
    elseif found and found ~= sign then
      source:fail("data.syntax", next_at, ("the first row has both %s and %s; name the separator in the options")
        :format(native.describe(found), native.describe(sign)))
    else
      found = sign
    end
    at = next_at + 1
  end
  return found or ","
end

--- The state of the scanner in C++ (csv.cpp). Positions count from 1.
---@class data.CsvScan
---@field separator string
---@field is_spaced boolean  skip the blanks after a separator
---@field only_first boolean  stop after one row
---@field names string[]?  nil: rows are lists
---@field at integer  where the scan continues, or where its problem is
---@field first integer?  where the last row begins
---@field problem ("open_quote"|"after_quote"|"width"|"unnamed")?
---@field number integer?  the width of the row, or its column without a name

--- The rows that have a value.
---@param source data.Source
---@param scan data.CsvScan
---@return table[]
local function rows_of(source, scan)
  local rows = hidden.csv_rows(source.text, scan)
  if scan.problem == "open_quote" then
    source:fail("data.syntax", scan.at, "this quote is not closed; add the closing quote")
  elseif scan.problem == "after_quote" then
    source:fail("data.syntax", scan.at, 'a field continues after its closing quote; write a quote inside it as ""')
  elseif scan.problem == "width" then
    source:fail("data.mismatch", scan.at, ("the header has %d fields and this row has %d; put a value that contains "
      .. "the separator in quotes, and delete lines above the header"):format(#scan.names, scan.number))
  elseif scan.problem == "unnamed" then
    source:fail("data.mismatch", scan.at, ("column %d has a value here, but no name in the header; name it, and "
      .. "delete lines above the header"):format(scan.number))
  end
  return rows
end

---@param source data.Source
---@param row string[]
---@param first integer
---@return string[]
local function names_of(source, row, first)
  local names, seen = {}, {}
  for column, field in ipairs(row) do
    local name = field:match("^%s*(.*%S)") or ""
    if name ~= "" and seen[name] then
      source:fail("data.duplicate_key", first, ("the columns %d and %d are both named %s; rename one"):format(
        seen[name], column, native.describe(name)))
    end
    names[column], seen[name] = name, column
  end
  return names
end

---@param bytes string
---@param options { file: string?, separator: string?, header: boolean }
---@param list fun(elements: table): table  marks a list
---@return table[]
function csv.read(bytes, options, list)
  if options.separator and not options.separator:find('^[^"\r\n%w%z\128-\255]$') then
    error(native.new_error("usage.argument", ('argument 2 "options.separator": %s: expected one ASCII character that '
      .. "is not a letter, digit, quote or line break"):format(native.describe(options.separator))), 0)
  end
  local source = Source.new(hidden.decoded(bytes, options.file or ""), options.file)
  -- Excel's way to name the separator.
  local declared, start = source.text:match('^sep=([^"\r\n%w%z\128-\255])\r?\n()')
  local separator = options.separator or declared or separator_of(source)
  -- A header typed as "host, port" shows that the blanks are layout.
  local first_line = source.text:match("[^\r\n]+", start or 1) or ""
  local is_spaced = options.header and first_line:gsub('"[^"]*"', "x"):find(separator .. " ", 1, true) ~= nil
  ---@type data.CsvScan
  local scan = { separator = separator, is_spaced = is_spaced, only_first = options.header, at = start or 1 }
  if options.header then
    scan.names = names_of(source, rows_of(source, scan)[1] or {}, scan.first)
    scan.only_first = false
  end
  return list(rows_of(source, scan))
end

return csv
