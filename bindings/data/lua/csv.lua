-- Reads CSV. Every value is a text: a spreadsheet's "007" and "1.10" are not numbers.
local native = ...

local Source = native.internal("data/source")
local hidden = native.hidden("data")

local MOST_SEPARATORS = 2000000
-- More than the columns of a spreadsheet, with their quotes.
local SIGNS_THAT_DECIDE = 50000
local FIELDS_BETWEEN_POLLS = 1024
local QUOTE, CR, LF = 34, 13, 10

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

---@param source data.Source
---@param first integer  position of the opening quote
---@return string value
---@return integer after  position after the closing quote
local function quoted_field(source, first)
  local text, at, count = source.text, first + 1, 0
  while true do
    local quote = text:find('"', at, true)
    if not quote then source:fail("data.syntax", first, "this quote is not closed; add the closing quote") end
    if text:byte(quote + 1) ~= QUOTE then
      local value = text:sub(first + 1, quote - 1)
      return count > 0 and value:gsub('""', '"') or value, quote + 1
    end
    at, count = quote + 2, count + 1
    if count % FIELDS_BETWEEN_POLLS == 0 then hidden.poll_interrupt(count) end
  end
end

--- Those in quotes count too, so that the answer needs no parsing.
---@param source data.Source
---@param separator string
local function check_count(source, separator)
  if #source.text <= MOST_SEPARATORS then return end
  local at = 0
  for count = 1, MOST_SEPARATORS + 1 do
    local found = source.text:find(separator, at + 1, true)
    if not found then return end
    at = found
    if count % FIELDS_BETWEEN_POLLS == 0 then hidden.poll_interrupt(count) end
  end
  source:fail("data.limit", at, "there are more than " .. MOST_SEPARATORS .. " separators")
end

--- Calls `take` with each row that has a value, and the position where it begins.
---@param source data.Source
---@param at integer
---@param separator string
---@param is_spaced boolean  skip the blanks after a separator
---@param take fun(row: string[], first: integer)
local function each_row(source, at, separator, is_spaced, take)
  local text, separator_byte, count = source.text, separator:byte(), 0
  local unquoted = "^([^\r\n" .. separator:gsub("%p", "%%%0") .. "]*)()"
  while at <= #text do
    local row, first, has_value = {}, at, false
    repeat
      count = count + 1
      if count % FIELDS_BETWEEN_POLLS == 0 then hidden.poll_interrupt(count) end
      if is_spaced then at = text:match("^ *()", at) end
      local value
      if text:byte(at) == QUOTE then value, at = quoted_field(source, at) else value, at = text:match(unquoted, at) end
      row[#row + 1], has_value = value, has_value or value:find("%S") ~= nil
      local after = text:byte(at)
      if after and after ~= separator_byte and after ~= CR and after ~= LF then
        source:fail("data.syntax", at, 'a field continues after its closing quote; write a quote inside it as ""')
      end
      at = at + (after == CR and text:byte(at + 1) == LF and 2 or 1)
    until after ~= separator_byte
    if has_value then take(row, first) end
  end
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

---@param source data.Source
---@param names string[]
---@param row string[]
---@param first integer
---@return table<string, string>
local function record_of(source, names, row, first)
  if #row ~= #names then
    source:fail("data.mismatch", first, ("the header has %d fields and this row has %d; put a value that contains the "
      .. "separator in quotes, and delete lines above the header"):format(#names, #row))
  end
  local record = {}
  for column, name in ipairs(names) do
    if name ~= "" then
      record[name] = row[column]
    elseif row[column] ~= "" then
      source:fail("data.mismatch", first, ("column %d has a value here, but no name in the header; name it, and "
        .. "delete lines above the header"):format(column))
    end
  end
  return record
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
  local rows, names = {}, nil
  local separator = options.separator or declared or separator_of(source)
  check_count(source, separator)
  -- A header typed as "host, port" shows that the blanks are layout.
  local first_line = source.text:match("[^\r\n]+", start or 1) or ""
  local is_spaced = options.header and first_line:gsub('"[^"]*"', "x"):find(separator .. " ", 1, true) ~= nil
  each_row(source, start or 1, separator, is_spaced, function(row, first)
    if not options.header then
      rows[#rows + 1] = row
    elseif names then
      rows[#rows + 1] = record_of(source, names, row, first)
    else
      names = names_of(source, row, first)
    end
  end)
  return list(rows)
end

return csv
