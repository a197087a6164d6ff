-- The output of short commands: equal texts of hosts are grouped, and a long text is paged.
local native = ...

local session = native.internal("prompt/session")
local text = native.internal("front/text")

local output = {}

---@param value string
---@param style string
---@return string
function output.styled(value, style)
  local screen = native.screen()
  if not (screen and screen.color) then return value end
  return (value:gsub("[^\n]+", function(line) return native.styled(line, style) end))
end

---@param value string
---@return string
function output.without_colors(value) return (value:gsub("\27%[[%d;]*m", "")) end

--- A line about the result.
---@param value string
---@return string
function output.note(value) return output.styled("(" .. value .. ")", "faint") .. "\n" end

--- Each different text once, under the names of its hosts; failures last.
---@param results prompt.Result[]
---@param describe fun(value: any): string lines that are safe for a terminal
---@return string
function output.grouped(results, describe)
  local groups = native.internal("fan_out").outcomes(results, function(result)
    if result.error then return native.internal("prompt/hosts").failure_text(result.error), "bad" end
    return describe(result.value), "strong"
  end)
  local parts = {}
  for _, style in ipairs { "strong", "bad" } do
    text.append(parts, text.map(groups, function(group)
      local names = native.printable(table.concat(group.items, ", ")) .. (group.items[2] and " (%d):" or ":"):format(
        #group.items)
      local body = select(2, group.text:gsub("\n", "")) == 1 and not group.items[2] and " " .. group.text
        or "\n" .. group.text:gsub("[^\n]+", "  %0")
      return group.key == style and output.styled(names, style) .. body
    end))
  end
  return table.concat(parts)
end

--- The terminal, if long output waits there. The pager would take a line that is typed already as its answer.
---@return table?
function output.paged_screen()
  if not session.is_typed or session.is_watching or native.has_typed_ahead() then return nil end
  return native.has_terminal() and native.screen() or nil
end

--- Colours pass, a search works, and the text stays on the screen, unless the user has other options.
local LESS = 'LESS=${LESS-FRX}; export LESS; '
local NOT_FOUND = 127

--- Shows the text in $PAGER or in less. False: there is none, or PAGER is empty.
---@param value string
---@return boolean
local function show_in_pager(value)
  local pager = native.globals.os.getenv("PAGER")
  if pager == "" or not pager and native.globals.os.getenv("TERM") == "dumb" then return false end
  local command = pager or ("command -v less >/dev/null || exit %d; exec less"):format(NOT_FOUND)
  -- Only less is known to show colours.
  local shown = (not pager or pager:find("^%S*less")) and value or output.without_colors(value)
  if native.run_at_terminal({ "/bin/sh", "-c", LESS .. command }, shown) == NOT_FOUND then return false end
  native.add_to_record(value)
  return true
end

---@param line string
---@param width integer
---@return integer
local function rows_of(line, width) return math.max(1, math.ceil(text.width(output.without_colors(line)) / width)) end

---@param lines string[]
---@param screen { width: integer, height: integer }
---@return boolean
local function fits(lines, screen)
  local room = screen.height - 1
  for _, line in ipairs(lines) do
    room = room - rows_of(line, screen.width)
    if room < 0 then return false end
  end
  return true
end

--- Writes the text. At the prompt of a terminal a long one goes to a pager, or else waits after each full window.
---@param value string
---@param write fun(text: string)?  default: native.write, which masks secrets
function output.page(value, write)
  local screen = output.paged_screen()
  -- A secret of several lines is recognized only in the whole text.
  if screen and not write then value = native.redact(value) end
  write = write or native.write
  if not screen then
    write(value)
    return
  end
  local lines, room = text.lines(value), screen.height - 1
  if not fits(lines, screen) and show_in_pager(value) then return end
  for i, line in ipairs(lines) do
    local rows = rows_of(line, screen.width)
    if room < rows and i > 1 then
      native.flush_output()
      native.show(("-- %s left; Enter: next page, a: all, q: stop -- "):format(text.counted(#lines - i + 1, "line")))
      local answer = native.read_line()
      -- At a failed step, the live progress would take this for a question, and repeat it after each line.
      local may_erase = native.globals.os.getenv("TERM") ~= "dumb" and not native.internal("process/run").id
      if may_erase then native.show(answer and "\27[A\r\27[J" or "\r\27[K") end
      if answer ~= "" and answer ~= "a" then
        native.write(output.note(text.counted(#lines - i + 1, "line") .. " not shown"))
        return
      end
      room = answer == "a" and math.huge or screen.height - 1
    end
    write(line .. "\n")
    room = room - rows
  end
end

return output
