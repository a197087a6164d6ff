-- Splits a text for an edit. The BOM and all line endings are kept; new lines end like the first one.
local native = ...

---@class ensure.Lines
---@field lines string[]  without line endings
---@field splice fun(first: integer, last: integer, new: string[])  replaces lines; last = first - 1 inserts
---@field text fun(): string

---@param text string
---@return ensure.Lines
return function(text)
  local _, bom = native.internal("plain_text").split_mark(text)
  local lines, parts, at = {}, {}, #bom + 1
  while at <= #text do
    local stop = text:find("\n", at, true) or #text
    local whole = text:sub(at, stop)
    parts[#parts + 1] = whole
    lines[#lines + 1] = whole:sub(1, whole:sub(-2) == "\r\n" and -3 or whole:sub(-1) == "\n" and -2 or -1)
    at = stop + 1
  end
  local newline = parts[1] and parts[1]:sub(-2) == "\r\n" and "\r\n" or "\n"
  local function splice(first, last, new)
    if #new == last - first + 1 and table.concat(new, "\n") == table.concat(lines, "\n", first, last) then return end
    if first > #lines and #lines > 0 and parts[#lines] == lines[#lines] then
      parts[#lines] = parts[#lines] .. newline
    end
    for i = first, last do parts[i] = "" end
    if #new > 0 then parts[first] = table.concat(new, newline) .. newline .. (parts[first] or "") end
  end
  return { lines = lines, splice = splice, text = function() return bom .. table.concat(parts) end }
end
