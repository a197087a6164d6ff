-- The output of a :sh line while it runs. A quick command is shown at its end, grouped and paged. That of one host
-- begins to stream soon after its first line. For several hosts, the last lines are kept for a timeout or
-- Ctrl-C.
local native = ...

local output = native.internal("prompt/output")
local text = native.internal("front/text")
local waiting = native.internal("waiting")

--- Seconds from the first line to the start of streaming, and the lines that are kept for each host.
local QUICK, MOST_KEPT = 0.3, 1000

---@class prompt.LiveOutput
---@field host string
---@field lines table<integer, string?>  the last ones that are not shown yet
---@field count integer  of all that are not shown yet
---@field size integer  bytes so far
---@field is_streaming boolean?
---@field may_stream boolean?
---@field first_line userdata?  a latch that opens with that line
local LiveOutput = {}
LiveOutput.__index = LiveOutput

--- The result of a command keeps that much of each output. One host streams a longer one, so none of it is missing.
LiveOutput.MOST_BYTES = 1024 * 1024

---@param host string
---@return prompt.LiveOutput
function LiveOutput.new(host) return setmetatable({ host = host, lines = {}, count = 0, size = 0 }, LiveOutput) end

--- The lines that are not shown yet, safe for a terminal.
---@return string
function LiveOutput:text()
  local first, kept = self.may_stream and 1 or math.max(self.count - MOST_KEPT + 1, 1), {}
  for number = first, self.count do table.insert(kept, self.lines[number] .. "\n") end
  local missing = first > 1 and output.note(text.counted(first - 1, "line") .. " before this are missing") or ""
  return kept[1] and missing .. native.safe_lines(table.concat(kept), 0).text or ""
end

---@private
function LiveOutput:flush()
  native.write(self:text())
  self.lines, self.count = {}, 0
end

---@param line string
function LiveOutput:add(line)
  self.count = self.count + 1
  self.lines[self.count], self.size = line, self.size + #line
  if not self.may_stream then self.lines[self.count - MOST_KEPT] = nil end
  if self.may_stream and self.size + self.count > LiveOutput.MOST_BYTES then self.is_streaming = true end
  if self.first_line then native.open_latch(self.first_line) end
  self.first_line = nil
  if self.is_streaming then self:flush() end
end

--- Calls fn(), and begins to stream if that takes long.
---@param fn fun(): any
---@return any
function LiveOutput:stream_if_slow(fn)
  local first_line, ended, ok, result = native.latch(), native.latch(), false, nil
  self.may_stream, self.first_line = true, first_line
  native.globals.require("ops").group(function(group)
    group:spawn(function()
      native.wait_latch(first_line, "the first line of the command")
      if waiting.bounded(QUICK, native.wait_latch, ended, "the command") then return end
      self.is_streaming = true
      self:flush()
    end)
    ok, result = native.pcall(fn)
    native.open_latch(ended)
    native.open_latch(first_line)
  end)
  if not ok then error(result, 0) end
  return result
end

return LiveOutput
