-- What the prompt and `eval` show of a line's values on a terminal. Unlike ops.print they read streams to their end,
-- ask a handle for its state, say that a value is empty, and cut what is much longer than the window.
local native = ...

local fan_out = native.internal("fan_out")
local list_views = native.internal("list_views")
local screen = native.internal("screen")
local waiting = native.internal("waiting")

local echo = {}

--- The prompt replaces it by one that waits after each window.
echo.pager = { page = function(text) native.write(text) end, paged_screen = function() end }

local FEWEST_LINES = 100
local WINDOWS = 2
local NOTES = 5
local MOST_PAGED = 10000

-- Seconds that a handle's state may take.
local PATIENCE = 2

---@param value any
---@param view table
---@return string
local function text_of(value, view) return native.for_stdout(screen.text, value, view) end

local function show_items(next_item, view)
  local count = 0
  local function show(...)
    if (...) == nil then return false end
    count = count + 1
    native.write(native.for_stdout(screen.item_text, view, ...))
    return true
  end
  while show(next_item()) do end
  if count == 0 then native.write(screen.note("nothing came", view)) end
end

--- The function that reads the state of a handle; nil: it has none, or is closed.
local function reader_of_state(handle)
  if native.value_text(handle):find(", closed>", 1, true) then return nil end
  -- A handle raises an error for a method that it does not have.
  local has_one, status = native.pcall(function() return handle.status end)
  return has_one and type(status) == "function" and status or nil
end

local function handle_text(handle, view)
  local name = native.value_text(handle):gsub("^<(.*)>$", "%1") .. "\n"
  local status = reader_of_state(handle)
  if not status then return name end
  local answered, state = native.pcall(waiting.deadline, PATIENCE, status, handle)
  if answered then return name .. screen.indented(text_of(state, screen.narrower(view))) end
  if native.is_stop(state) then error(state, 0) end
  return name .. screen.indented("its state is unknown: " .. screen.text(state, view))
end

--- The names of a module, which is an empty table in front of its functions; nil for other values.
local function module_text(value, view)
  local name = type(value) == "table" and next(value) == nil and getmetatable(value)
  if type(name) ~= "string" or not tostring(value):find("^table: ") then return nil end
  local names = {}
  for field in native.globals.pairs(value) do names[#names + 1] = field end
  if #names == 0 then return nil end
  table.sort(names)
  return "module " .. name .. ": " .. table.concat(names, ", ") .. "\n"
    .. screen.note("help " .. name .. " explains them", view)
end

--- The first lines of a text that is much longer than the window.
local function cut(text, view)
  local lines, last = 0, 0
  for position in text:gmatch("()\n") do
    lines = lines + 1
    if lines == view.most then last = position end
  end
  -- A table and its notes are a little longer than its rows.
  if lines <= view.most + NOTES then return text end
  return text:sub(1, last) .. screen.note_of_rest(lines - view.most, "line", view)
end

--- All items of a stream that ends by itself, as a table.
local function finite_text(next_item, view)
  local items = {}
  for item in next_item do
    items[#items + 1] = item
    if #items == MOST_PAGED then break end
  end
  view.most = MOST_PAGED
  return text_of(items, view) .. (#items == MOST_PAGED and screen.note("there may be more", view) or "")
end

function echo.show(value, terminal)
  local view = {
    width = terminal.width, color = terminal.color, at_prompt = true,
    most = echo.pager.paged_screen() and MOST_PAGED or math.max(FEWEST_LINES, WINDOWS * terminal.height),
  }
  if list_views.is_finite[value] then return echo.pager.page(finite_text(value, view)) end
  if native.is_stream(value) then return show_items(value, view) end
  if type(value) == "userdata" and value ~= native.null then return echo.pager.page(handle_text(value, view)) end
  local text = module_text(value, view) or text_of(value, view)
  -- The failures of a fan-out are at its end.
  echo.pager.page(fan_out.is_results(value) and text or cut(text, view))
end

return echo
