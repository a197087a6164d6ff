-- Writes and reads the file of a recording (docs/internals/recordings.md).
local native = ...

local codec = native.internal("test/seam/codec")

require "data"

local file = {}

local FORMAT, VERSION = "opshost recording", 1
--- In bytes, before equal texts are shared.
file.LARGEST = 64 * 1024 * 1024
--- Values from this size on are written once.
local SHARED = 100
local FIELDS = { t = "number", took = "number", part = "string", on = "string", call = "string", args = "table",
  module = "string" }

---@param text string
---@return any
local function as_json_text(text)
  return native.is_utf8(text) and text or { ["$hex"] = native.to_hex(text) }
end

--- Cuts a long text after lines that their own length chooses, so that similar texts have most pieces in common.
---@param text string
---@return any
local function in_pieces(text)
  local pieces, from = codec.list {}, 1
  for first, stop in (#text > 10 * SHARED and text or ""):gmatch("()[^\n]*\n?()") do
    if stop > from and (stop > #text or stop - from > SHARED and (stop - first) % 4 == 0) then
      pieces[#pieces + 1], from = text:sub(from, stop - 1), stop
    end
  end
  return pieces[2] and { ["$join"] = pieces } or text
end

---@param header table
---@param calls table[]
---@return string
function file.text(header, calls)
  local lines, numbers, count = { "" }, {}, 0
  ---@param form any
  ---@param is_line boolean?
  ---@return any
  local function stored(form, is_line)
    if type(form) == "string" then form = in_pieces(form) end
    if type(form) == "table" then
      local copy = native.is_list(form) and codec.list {} or {}
      for key, item in next, form do copy[key] = stored(item) end
      form = copy
    elseif type(form) == "string" then
      form = as_json_text(form)
    end
    local text = not is_line and codec.write(form)
    if not text or #text < SHARED then return form end
    if not numbers[text] then
      count = count + 1
      numbers[text], lines[#lines + 1] = count, ('{"id":%d,"value":%s}'):format(count, text)
    end
    return { ["$id"] = numbers[text] }
  end
  for _, call in ipairs(calls) do
    local line = codec.write(stored(call, true))
    lines[#lines + 1] = line
  end
  header.format, header.version, header.calls = FORMAT, VERSION, #calls
  lines[1] = codec.write(header)
  return table.concat(lines, "\n") .. "\n"
end

---@param form any
---@param shared table<integer, any>
---@return any
local function restored(form, shared)
  if type(form) ~= "table" then return form end
  if form["$id"] then return shared[form["$id"]] or error("it refers to a value that is missing", 0) end
  if form["$hex"] then
    local digits = form["$hex"]
    if type(digits) ~= "string" or #digits % 2 == 1 or digits:find("%X") then
      error("its $hex is not hexadecimal", 0)
    end
    return (digits:gsub("..", function(pair) return string.char(tonumber(pair, 16)) end))
  end
  for key, item in next, form do form[key] = restored(item, shared) end
  return form["$join"] and table.concat(form["$join"]) or form
end

---@param line string
---@param shared table<integer, any>
---@param calls table[]
local function read_line(line, shared, calls)
  local is_json, entry = pcall(codec.read, line)
  if not is_json or type(entry) ~= "table" then error("it is not a JSON object", 0) end
  entry = restored(entry, shared)
  if entry.id then
    shared[entry.id] = entry.value
    return
  end
  for name, kind in pairs(FIELDS) do
    if type(entry[name]) ~= kind then error(("its `%s` is missing or has a wrong type"):format(name), 0) end
  end
  if entry.error and (type(entry.error) ~= "table" or type(entry.error.code) ~= "string") then
    error("its `error` has no code", 0)
  end
  calls[#calls + 1] = entry
end

---@param path string
---@param text string
---@return table header
---@return table[] calls
function file.parse(path, text)
  local refuse = function(problem) error(("the recording %s %s"):format(path, problem), 0) end
  local damaged = function(problem) refuse("is damaged: " .. problem .. "; restore it, or record it again") end
  if #text > file.LARGEST then refuse("is larger than 64MiB, the limit") end
  text = native.hidden("data").decoded(text, path):gsub("\r\n?", "\n")
  local is_json, header = pcall(codec.read, text:match("%S[^\n]*") or "")
  if not is_json or type(header) ~= "table" or header.format ~= FORMAT then
    refuse("does not begin with the header that `opshost run --record` writes")
  end
  if header.version ~= VERSION then
    refuse(("has the format version %s, from opshost %s, and this opshost reads version %d; use a newer opshost")
      :format(tostring(header.version), tostring(header.opshost), VERSION))
  end
  if type(header.epoch) ~= "number" or type(header.calls) ~= "number" then damaged("its header is incomplete") end
  local calls, shared, number, has_header = {}, {}, 0, false
  for line in (text .. "\n"):gmatch("([^\n]*)\n") do
    number = number + 1
    if has_header and line:find("%S") then
      local ok, problem = pcall(read_line, line, shared, calls)
      if not ok then damaged(("line %d: %s"):format(number, problem)) end
    end
    has_header = has_header or line:find("%S") ~= nil
  end
  if #calls ~= header.calls then damaged(("it has %d calls, and its header says %d"):format(#calls, header.calls)) end
  return header, calls
end

return file
