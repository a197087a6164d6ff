-- An HTML page in which no text of a server can become markup: markup is a literal format, and text is its argument.
local native = ...

local Run = native.internal("journal/run")
local stored_messages = native.internal("journal/stored_messages")

---@class report.Html
---@field run history.Run
---@field later_runs string[]  those in the way of its next commands
---@field longest integer  bytes of one text; a run with many changes gets less, so that browsers can open the page
---@field shown_errors table<string, table>  the errors at the top of the page, by their texts
local Html = {}
Html.__index = Html

local html_escape = native.internal("plain_text").html_escape

--- Safe in elements and in quoted attributes. Characters that are invisible or reorder text appear as \x1b.
---@param value string|number|{ lines: string }  `lines` keeps its line breaks and tabs
---@return string|number
local function escape(value)
  if type(value) == "number" or native.is_int64(value) then return value --[[@as number]] end
  local safe = type(value) == "table" and native.redact(value.lines):gsub("[^\n\t]+", native.printable)
    or native.printable(native.redact(value))
  return html_escape(safe)
end

---@param run history.Run
---@return report.Html
function Html.new(run)
  local share = math.floor(6 * 2 ^ 20 / math.max(1, #run.changes))
  return setmetatable({ run = run, shown_errors = {}, longest = math.max(300, math.min(share, 16384)) }, Html)
end

--- Adds nothing if an argument is nil or false.
---@param markup string  a literal
---@param ... any
function Html:add(markup, ...)
  local values = { ... }
  for i = 1, select("#", ...) do
    if not values[i] then return end
    values[i] = escape(values[i])
  end
  table.insert(self, #values > 0 and markup:format(unpack(values)) or markup)
end

--- The beginning and the end of a long text, cut between UTF-8 characters.
---@param value string
---@return string
function Html:shortened(value)
  if #value <= self.longest then return value end
  local head = math.floor(self.longest / 2)
  local tail = #value - head
  for _ = 1, 3 do
    if value:find("^[\128-\191]", head + 1) then head = head - 1 end
    if value:find("^[\128-\191]", tail + 1) then tail = tail + 1 end
  end
  return value:sub(1, head) .. (" [... %d bytes left out ...] "):format(tail - head) .. value:sub(tail + 1)
end

---@param failure table?
function Html:error(failure)
  local message = failure and Run.error_text(failure)
  if not message or self.shown_errors[message] then return end
  self:add('<p class="error">%s</p>\n', { lines = self:shortened(message) })
end

--- The error of a step, or a reference to the top of the page if it stands there.
---@param step table
function Html:step_error(step)
  for message, shown in pairs(self.shown_errors) do
    if #message <= self.longest and stored_messages.covers(shown, step) then
      self:add('<p class="note">Its error is at the top of the page [%s]</p>\n', step.error.code or "")
      return
    end
  end
  self:error(step.error)
end

---@param step table
---@return string?
function Html:seen(step) return step.seen and self:shortened(native.seen_text(step.seen[1], 2 ^ 40)) end

---@param state string  of a step
---@return string class
---@return string label
function Html:state(state)
  if state == "begun" then return "open", self.run.is_running and "running" or "cut off" end
  return state == "reopened" and "open" or state, state == "already" and "unchanged" or state
end

return Html
