-- A text that a parser in Lua reads, and the errors with a place in it. They look like those of the parsers in C++.
local native = ...

---@class data.Source
---@field text string
---@field file string  empty: unknown
local Source = {}
Source.__index = Source

---@param text string
---@param file string?
---@return data.Source
function Source.new(text, file) return setmetatable({ text = text, file = file or "" }, Source) end

---@param code string
---@param at integer  position of a byte, from 1
---@param problem string
function Source:fail(code, at, problem)
  local line, line_start = 1, 1
  while true do
    local line_break = self.text:find("\n", line_start, true)
    if not line_break or line_break >= at then break end
    line, line_start = line + 1, line_break + 1
  end
  local column = #self.text:sub(line_start, at - 1):gsub("[\128-\191]", "") + 1
  local file = self.file ~= "" and self.file or nil
  local place = file and ("%s:%d:%d"):format(file, line, column) or ("line %d, column %d"):format(line, column)
  local detail = code ~= "data.edit" and { file = file, line = line, column = column } or nil
  error(native.new_error(code, place .. ": " .. problem, { detail = detail }), 0)
end

return Source
