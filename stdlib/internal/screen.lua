-- Values as people read them at a terminal: records as tables that fit its width, output as lines, times and sizes with
-- their units. Nothing that a server sent reaches the terminal unescaped.
local native = ...

local fan_out = native.internal("fan_out")
local object = native.internal("object")
local overlooked = native.internal("overlooked")

local screen = {}

-- How a value is shown ("view"):
--   width, color   of the terminal
--   columns        names of the fields; nil: those that tell something
--   nothing        shown for a field without a value; nil: the field is not shown
--   most           number of lines or rows; nil: all
--   at_prompt      true: also say that a value is empty
--   is_part        true: it belongs to a larger value, so its rows are not counted
--   inside         the tables around it

local text_of

local function with(view, changes)
  return setmetatable(changes, { __index = view })
end

local function styled(text, style, view)
  if not view.color then return text end
  return (text:gsub("[^\n]+", function(line) return native.styled(line, style) end))
end

local function indented(text)
  return (text:gsub("[^\n]+", "  %0"))
end

--- The view for a text that will be indented.
local function narrower(view)
  return with(view, { width = math.max(view.width - 2, 20), columns = false, at_prompt = false, is_part = true })
end
screen.indented, screen.narrower = indented, narrower

--- A line about the value. Its brackets tell it from the value also without colours.
local function note(text, view, style)
  return styled("(" .. text .. ")", style or "faint", view) .. "\n"
end
screen.note = note

local function count_of(number, noun)
  return number .. " " .. noun .. (number == 1 and "" or "s")
end

local ALL = "ops.print(VALUE) shows all"

local function note_of_rest(left_out, noun, view)
  if left_out == 0 then return "" end
  return note(left_out .. " more " .. noun .. (left_out == 1 and "" or "s") .. "; " .. ALL, view)
end
screen.note_of_rest = note_of_rest

local function lines_text(text, view)
  local lines = native.safe_lines(text, view.most or 0)
  return lines.text .. note_of_rest(lines.left_out, "line", view)
end

-- Records -------------------------------------------------------------------------------------------------------------

local LONGEST_INLINE = 60

--- True if the value of a field needs lines of its own.
local function is_block(value, room, text)
  if type(value) == "string" then return value:find("\n.", 1) ~= nil and text ~= "***" end
  if type(value) ~= "table" or object.is_object(value) then return false end
  return object.is_list_of_records(value) or native.display_width(text) > math.min(room, LONGEST_INLINE)
end

--- The fields to show: { label, text, block }.
local function shown_fields(record, view)
  local fields, widest = {}, 0
  for _, name in ipairs(view.columns or native.field_names(record)) do
    local value = rawget(record, name)
    local label = native.value_text(name)
    if value ~= nil or view.nothing then
      local text = value == nil and view.nothing or native.field_text(record, name)
      local block = is_block(value, view.width - native.display_width(label) - 2, text) and value or nil
      fields[#fields + 1] = { label = label, text = text == "" and "-" or text, block = block }
      if not block then widest = math.max(widest, native.display_width(label)) end
    end
  end
  return fields, widest
end

--- One line "name  value" for each field. What needs more lines stands indented below its name.
local function fields_text(record, view)
  local inside = view.inside or {}
  if inside[record] then return "<contains itself>\n" end
  inside[record] = true
  local fields, widest = shown_fields(record, view)
  local lines = {}
  for i, field in ipairs(fields) do
    local label = styled(field.label, "strong", view)
    if field.block ~= nil then
      lines[i] = label .. "\n" .. indented(text_of(field.block, with(narrower(view), { inside = inside })))
    else
      lines[i] = label .. (" "):rep(widest - native.display_width(field.label) + 2) .. field.text .. "\n"
    end
  end
  inside[record] = nil
  return table.concat(lines)
end

--- Each record as lines, for columns that were asked for and do not fit beside each other.
local function records_as_lines(records, columns, view)
  local last = #records
  if view.most then last = math.min(last, math.max(1, math.floor(view.most / (#columns + 1)))) end
  local parts = {}
  for i = 1, last do
    local title = #records > 1 and styled("row " .. i, "faint", view) .. "\n" or ""
    parts[i] = title .. fields_text(records[i], with(view, { columns = columns }))
  end
  return table.concat(parts) .. note_of_rest(#records - last, "row", view)
end

--- "a, b and 3 more", as many names as the room allows, but at least one.
local function some_of(names, room)
  local text = native.value_text(names[1])
  for i = 2, #names do
    local longer = text .. ", " .. native.value_text(names[i])
    if native.display_width(longer) + #" and 99 more)" > room then
      return text .. " and " .. #names - i + 1 .. " more"
    end
    text = longer
  end
  return text
end

--- What a table does not show.
local function rest_of_table(records, left_out, view)
  local notes = {}
  if not view.is_part then notes[1] = count_of(#records, "row") end
  if view.most and #records > view.most then notes[#notes + 1] = "the first " .. view.most .. " are shown, " .. ALL end
  if #left_out > 0 then
    local before = #table.concat(notes, "; ") + #"(; no room for "
    notes[#notes + 1] = "no room for " .. some_of(left_out, view.width - before)
  end
  return #notes == 0 and "" or note(table.concat(notes, "; "), view)
end

local UNLIMITED_WIDTH = 10000

local function records_text(records, view)
  local own = not (view.columns or object.columns(records)) and native.internal("list_views").of(records)
  if own then
    local shown = native.record_table(own.rows, { width = own.is_whole and UNLIMITED_WIDTH or view.width,
      most = view.most or 0, color = view.color or false, columns = own.columns })
    return shown.text .. rest_of_table(records, shown.left_out, view)
  end
  local of_query = not view.columns and object.columns(records) or nil
  local columns = view.columns or of_query
  local shown = native.record_table(records, { width = view.width, most = view.most or 0, color = view.color or false,
    columns = columns, of_query = of_query ~= nil })
  if columns and #shown.left_out > 0 then
    return records_as_lines(records, columns, with(view, { nothing = of_query and "NULL" }))
  end
  return shown.text .. rest_of_table(records, shown.left_out, view)
end

-- Output --------------------------------------------------------------------------------------------------------------

local function is_answer(value)
  return type(rawget(value, "stdout") or rawget(value, "stdout_tail")) == "string"
end

--- How a command ended, as far as it matters.
local function end_of(answer, view)
  local code, signal, duration = rawget(answer, "exit_code"), rawget(answer, "signal"), rawget(answer, "duration")
  local parts = {}
  if signal then parts[1] = "ended by " .. native.value_text(signal) end
  if code and code ~= 0 then parts[#parts + 1] = "exit code " .. native.value_text(code) end
  local is_failure = #parts > 0
  if rawget(answer, "output_open") == true then parts[#parts + 1] = "a child process is still running" end
  if rawget(answer, "disk_full") == true then parts[#parts + 1] = "the disk was full, so output may be missing" end
  -- Times differ from host to host, so they would tell the items of a fan-out apart.
  if type(duration) == "number" and duration >= 1 and not view.is_part then
    parts[#parts + 1] = "took " .. native.field_text(answer, "duration")
  end
  return #parts == 0 and "" or note(table.concat(parts, ", "), view, is_failure and "bad")
end

local function answer_text(answer, view)
  local parts = {}
  for _, field in ipairs { "stdout", "stderr" } do
    local text, dropped = rawget(answer, field) or rawget(answer, field .. "_tail"), rawget(answer, field .. "_dropped")
    if type(text) == "string" and text ~= "" then
      if field == "stderr" then parts[#parts + 1] = styled("stderr:\n", "faint", view) end
      if dropped and dropped ~= 0 then
        parts[#parts + 1] = note(native.field_text(answer, field .. "_dropped") .. " before this are missing",
          view)
      end
      parts[#parts + 1] = lines_text(text, view)
    end
  end
  parts[#parts + 1] = end_of(answer, view)
  local text = table.concat(parts)
  return text == "" and (view.at_prompt or view.is_part) and note("no output", view) or text
end

local OF_LINE = { text = true, time = true, output = true, stream = true }

--- True for a line of a log: a text with its time or its stream.
local function is_line(value)
  if type(value) ~= "table" or type(rawget(value, "text")) ~= "string" then return false end
  for name in next, value do
    if not OF_LINE[name] then return false end
  end
  return next(value, next(value)) ~= nil
end

local function line_text(line, view)
  local time = rawget(line, "time") and styled(native.field_text(line, "time"), "faint", view) .. " " or ""
  local is_error = rawget(line, "output") == "stderr" or rawget(line, "stream") == "stderr"
  local text = native.safe_lines(line.text, 0).text
  return time .. (text == "" and "\n" or is_error and styled(text, "warning", view) or text)
end

-- Lists and fan-outs --------------------------------------------------------------------------------------------------

local function list_text(list, view)
  local last = view.most and math.min(#list, view.most) or #list
  local lines = {}
  for i = 1, last do
    local element = list[i]
    if is_line(element) then
      lines[i] = line_text(element, view)
    elseif type(element) == "string" and element ~= "" then
      lines[i] = native.safe_lines(element, 0).text
    else
      lines[i] = native.value_text(element) .. "\n"
    end
  end
  return table.concat(lines) .. note_of_rest(#list - last, "line", view)
end

--- Each different outcome under the names of its items, failures last.
local function fan_out_text(results, view)
  local inner = narrower(view)
  local outcomes = fan_out.outcomes(results, function(result)
    result = overlooked.shown(result)
    if result.skipped then return "skipped\n", "skipped" end
    if result.ok then return result.value == nil and "done\n" or text_of(result.value, inner), "ok" end
    local failure = result.error
    return native.safe_lines(tostring(failure and failure.message or failure), 0).text, "failed"
  end)
  local parts = {}
  for _, key in ipairs { "ok", "skipped", "failed" } do
    for _, outcome in ipairs(outcomes) do
      if outcome.key == key then
        local names = native.safe_lines(table.concat(outcome.items, ", ") .. " (" .. #outcome.items .. "):", 0).text
        local text = indented(outcome.text)
        parts[#parts + 1] = styled(names, key == "failed" and "bad" or "strong", view)
          .. (key == "failed" and styled(text, "bad", view) or text)
      end
    end
  end
  return table.concat(parts)
end

-- Any value -----------------------------------------------------------------------------------------------------------

local function table_text(value, view)
  if is_answer(value) and not view.columns then return answer_text(value, view) end
  if object.is_list_of_records(value) and not is_line(value[1]) then return records_text(value, view) end
  if #value == 0 and next(value) == nil then
    return (view.at_prompt or view.is_part) and note("empty", view) or ""
  end
  if object.is_record(value) then
    local columns = view.columns or object.columns(value)
    return fields_text(value, with(view, { columns = columns, nothing = not view.columns and columns and "NULL" }))
  end
  return list_text(value, view)
end

function text_of(value, view)
  if native.is_error(value) then return styled(native.safe_lines(tostring(value), 0).text, "bad", view) end
  if fan_out.is_results(value) and not view.columns then return fan_out_text(value, view) end
  if type(value) == "string" then
    if value == "" then return view.at_prompt and note("empty text", view) or "\n" end
    return lines_text(value, view)
  end
  if type(value) == "table" and not object.is_object(value) then return table_text(value, view) end
  if type(value) == "table" then return lines_text(tostring(value), view) end
  return (value == nil and "nil" or native.value_text(value)) .. "\n"
end

screen.text = text_of

--- What a stream returned at one step, on one line.
function screen.item_text(view, item, ...)
  if is_line(item) then return line_text(item, view) end
  if type(item) == "string" and select("#", ...) == 0 then return native.safe_lines(item, 0).text end
  local parts = {}
  for _, value in ipairs { item, ... } do
    if object.is_record(value) then
      for _, name in ipairs(native.field_names(value)) do
        if type(rawget(value, name)) ~= "table" then parts[#parts + 1] = native.field_text(value, name) end
      end
    else
      parts[#parts + 1] = native.value_text(value)
    end
  end
  return table.concat(parts, "  ") .. "\n"
end

return screen
