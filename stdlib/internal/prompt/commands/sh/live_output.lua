-- The output of a :sh line while it runs. A quick line is shown at its end, grouped and paged. A slow one streams, in a
-- group with the host's name before each line.
local native = ...

local output = native.internal("prompt/output")
local text = native.internal("front/text")
local waiting = native.internal("waiting")

--- Seconds from the first output or result to the start of streaming. A group waits longer, to show equal outputs once.
local QUICK, QUICK_IN_GROUP = 0.3, 2
--- Lines for each host, if the output cannot stream.
local MOST_KEPT, MOST_NAMED = 1000, 10

---@class prompt.HeldLines
---@field count integer
---@field size integer  bytes
---@field [integer] string?

---@class prompt.LiveOutput
---@field hosts prompt.Host[]
---@field describe fun(results: prompt.Result[]): string
---@field may_stream boolean
---@field held table<prompt.Host, prompt.HeldLines?>  what is not shown yet
---@field results table<prompt.Host, prompt.Result?>
---@field first_news userdata  a latch
---@field is_streaming boolean?
local LiveOutput = {}
LiveOutput.__index = LiveOutput

--- The result of a command keeps that much of each output. A longer one streams, so none of it is missing.
LiveOutput.MOST_BYTES = 1024 * 1024

---@param hosts prompt.Host[]
---@param describe fun(results: prompt.Result[]): string  for results that have not streamed
---@param may_stream boolean
---@return prompt.LiveOutput
function LiveOutput.new(hosts, describe, may_stream)
  return setmetatable({ hosts = hosts, describe = describe, may_stream = may_stream, held = {}, results = {},
    first_news = native.latch() }, LiveOutput)
end

--- How a command has ended, if that was not with 0.
---@param answer table  CommandResult
---@return string
function LiveOutput.ending(answer)
  if answer.signal then return output.note("ended by " .. answer.signal) end
  return answer.exit_code ~= 0 and output.note("exit code " .. answer.exit_code) or ""
end

--- The lines of a host that are not shown yet, safe for a terminal.
---@param host prompt.Host
---@return string
function LiveOutput:text(host)
  local held = self.held[host]
  if not held then return "" end
  local first = self.may_stream and 1 or math.max(held.count - MOST_KEPT + 1, 1)
  local missing = first > 1 and output.note(text.counted(first - 1, "line") .. " before this are missing") or ""
  return missing .. native.safe_lines(table.concat(held, "\n", first, held.count) .. "\n", 0).text
end

---@private
---@param host prompt.Host
---@param lines string
function LiveOutput:write(host, lines)
  local prefix = self.hosts[2] and output.styled(native.printable(host.name) .. ":", "strong") .. " " or ""
  native.write((lines:gsub("[^\n]*\n", function(line) return prefix .. line end)))
end

--- Shows the held lines of each host that has no whole output in a result.
---@private
function LiveOutput:flush()
  for _, host in ipairs(self.hosts) do
    if not (self.results[host] or {}).value then self:write(host, self:text(host)) end
  end
  self.held = {}
end

---@private
function LiveOutput:begin_streaming()
  if self.is_streaming then return end
  self.is_streaming = true
  local ended = text.map(self.hosts, function(host) return self.results[host] end)
  local others = text.map(self.hosts, function(host) return not self.results[host] and host.name end)
  if ended[1] then native.write(self.describe(ended)) end
  if ended[1] and others[1] then
    native.write(output.note(native.printable("waiting for " .. text.named(others, ", ", MOST_NAMED))))
  end
  self:flush()
end

---@param host prompt.Host
---@param line string
function LiveOutput:add(host, line)
  if self.is_streaming then
    self:write(host, native.safe_lines(line .. "\n", 0).text)
    return
  end
  local held = self.held[host] or { count = 0, size = 0 }
  self.held[host], held.count, held.size = held, held.count + 1, held.size + #line + 1
  held[held.count] = line
  native.open_latch(self.first_news)
  if not self.may_stream then
    held[held.count - MOST_KEPT] = nil
  elseif held.size > LiveOutput.MOST_BYTES then
    self:begin_streaming()
  end
end

---@param result prompt.Result
function LiveOutput:add_result(result)
  self.results[result.host] = result
  native.open_latch(self.first_news)
  if not self.is_streaming then return end
  self:write(result.host, result.error and native.internal("prompt/hosts").failure_text(result.error)
    or LiveOutput.ending(result.value))
end

--- Calls fn(), and shows all that it adds, also after Ctrl-C.
---@param fn fun(): prompt.Result[]
---@return prompt.Result[]
function LiveOutput:show(fn)
  local ended, results = native.latch(), {}
  native.ignore_suspend_key(true)
  local ok, failure = native.pcall(native.globals.require("ops").group, function(group)
    group:spawn(function()
      native.wait_latch(self.first_news, "the first output of the command")
      local seconds = self.hosts[2] and QUICK_IN_GROUP or QUICK
      local is_quick = waiting.bounded(seconds, native.wait_latch, ended, "the command")
      if self.may_stream and not is_quick then self:begin_streaming() end
    end)
    results = fn()
    native.open_latch(ended)
    native.open_latch(self.first_news)
  end)
  native.ignore_suspend_key(false)
  local is_stopped = not ok and native.is_stop(failure)
  native.internal("process/frame").shielded(is_stopped and self.may_stream and self.begin_streaming or self.flush, self)
  if not ok then error(failure, 0) end
  if not self.is_streaming then output.page(self.describe(results)) end
  return results
end

return LiveOutput
