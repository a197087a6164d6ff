-- opshost sql HOSTS STATEMENT
local native = ...

local Sessions = native.internal("prompt/sql/sessions")
local object = native.internal("object")
local text = native.internal("front/text")
local rows_text = native.internal("prompt/sql/rows_text")

local FAILED, UNREACHABLE = 2, 4

---@param row table
---@param column string
---@return string?
local function value_of(row, column) return native.for_stdout(rows_text.value, row, column) end

---@param line string
---@return string
local function for_terminal(line) return native.for_stdout(native.safe_lines, line, 0).text end

---@param options { escape_formulas: boolean, keep_formulas: boolean }
---@return fun(host: string, row: table)
local function csv_writer(options)
  local csv = native.internal("data/csv_writer")
  local function csv_field(value, column)
    if value and not (options.escape_formulas or options.keep_formulas) and csv.is_formula(value) then
      text.fail("data.unwritable", "the output is incomplete: %s is a formula, which a spreadsheet would run. Add "
        .. "--keep-formulas for exact output, or --escape-formulas to put ' before each formula",
        column and "a value of the column " .. native.describe(column) or "the name " .. native.describe(value))
    end
    return csv.field(value, ",", options.escape_formulas)
  end
  local is_terminal, columns, header = native.screen() ~= nil, nil, nil
  local function write(first, fields)
    local line = csv_field(first) .. "," .. table.concat(fields, ",") .. "\n"
    native.write(is_terminal and for_terminal(line) or line)
  end
  return function(host, row)
    if columns ~= object.columns(row) then
      columns = object.columns(row)
      local titles = text.map(columns, function(column) return csv_field(column) end)
      if table.concat(titles, ",") ~= header then write("host", titles) end
      header = table.concat(titles, ",")
    end
    write(host, text.map(columns, function(column) return csv_field(value_of(row, column), column) end))
  end
end

---@param host string
---@param row table
local function write_json(host, row)
  local to_json = native.globals.require("data").to_json
  local members = text.map(object.columns(row), function(column)
    local value = value_of(row, column)
    local is_text = value == "***" or type(rawget(row, column)) == "string"
    return native.json_text(column) .. ":" .. (is_text and to_json(value) or value or "null")
  end)
  local line = ('{"host":%s,"row":{%s}}\n'):format(native.json_text(host), table.concat(members, ","))
  native.write(native.screen() and for_terminal(line) or line)
end

---@param arguments string[]
---@param options { json: boolean, csv: boolean, escape_formulas: boolean, keep_formulas: boolean, diff: boolean,
---  max_rows: string?, timeout: string? }
---@return integer exit_code
return function(arguments, options)
  if arguments[3] then
    text.fail("usage.argument", "sql takes the hosts and one text of SQL, got also \"%s\"; quote the SQL", arguments[3])
  end
  if options.json and options.csv then text.fail("usage.option", "use either --json or --csv") end
  if options.escape_formulas and not options.csv then text.fail("usage.option", "--escape-formulas needs --csv") end
  if options.keep_formulas and not options.csv then text.fail("usage.option", "--keep-formulas needs --csv") end
  if options.keep_formulas and options.escape_formulas then
    text.fail("usage.option", "use either --keep-formulas or --escape-formulas")
  end
  local max_rows = Sessions.row_count(options.max_rows)
  if max_rows == false then
    text.fail("usage.option", '--max-rows takes a number from 1 on, got "%s"', options.max_rows)
  end
  if options.diff and (options.json or options.csv) then
    text.fail("usage.option", "--diff is for text output; leave out --diff, or --json and --csv")
  end
  local selected = native.internal("prompt/hosts").select(arguments[1])
  if options.diff and not selected[2] then text.fail("usage.option", "--diff needs two or more hosts") end
  local sessions = Sessions.new(selected, {
    max_rows = max_rows or nil, timeout = options.timeout, flag = "--max-rows", diff = options.diff,
    stream = options.json and write_json or options.csv and csv_writer(options) or nil,
  })
  local exit_code = 0
  for _, failure in ipairs(sessions:run_once(Sessions.statements(arguments[2]))) do
    exit_code = exit_code ~= FAILED and failure.code:find("%.unreachable$") and UNREACHABLE or FAILED
  end
  if sessions.was_cut and not max_rows and not native.screen() then
    native.say("opshost: the output lacks rows; add --csv or --json for all of them, or --max-rows to accept a limit\n")
    return FAILED
  end
  return exit_code
end
