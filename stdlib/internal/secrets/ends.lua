-- Where a value ends at the latest. The syntax is unknown, so "#", ";" or a blank may be a part of a password.
local ends = {}

--- The quote or brace that is open at the end of the text, as the character that closes it.
---@param before string
---@return string?
local function closer_of(before)
  local quote, depth = nil, 0
  for at, mark in before:gmatch("()([\"'{}])") do
    local previous = before:sub(at - 1, at - 1)
    if quote then
      if mark == quote and previous ~= "\\" then quote = nil end
    elseif mark == "{" or mark == "}" then
      depth = math.max(depth + (mark == "{" and 1 or -1), 0)
    elseif not previous:find("%w") then
      quote = mark
    end
  end
  return quote or depth > 0 and "}" or nil
end

--- The end of the line, or the quote or brace that encloses the setting.
---@param line string
---@param before string  the line before the name; empty if it is too long to examine
---@param stop integer  the earliest end
---@return integer
function ends.latest(line, before, stop)
  local closer, last = closer_of(before), nil
  if closer then
    last = line:find(closer .. "%f[%s%z,;)%]/>]", stop)
    while last and line:byte(last - 1) == 92 do last = line:find(closer .. "%f[%s%z,;)%]/>]", last + 1) end
  end
  last = last or #line + 1
  while last > stop and line:find("^[%s;,]", last - 1) do last = last - 1 end
  return last
end

--- True if only punctuation or the next setting follows.
---@param line string
---@param at integer
---@return boolean
function ends.is_clear(line, at)
  local rest = line:match("^[%s,;&)}%]\\\"']*()", at)
  return rest > #line or line:find("^%s*/?>", at) ~= nil or line:find("^[)}%]]*[,;]?%s*[{<]", at) ~= nil
    or line:find("^[%s,;&)}%]]", at) ~= nil and line:find("^[%w_.-]+\\?[\"']?%s*[=:]", rest) ~= nil
end

--- Reports what follows a value and may be a part of it.
---@param line string
---@param before string
---@param first integer
---@param stop integer
---@param add secrets.Add
---@return integer stop
function ends.add_rest(line, before, first, stop, add)
  local after = line:find("^[\"'`]", math.max(first - 1, 1)) and line:match("^\\?[\"'`]()", stop)
  if after and ends.is_clear(line, after) then return stop end
  local last = ends.latest(line, before, after or stop)
  add(after and line:match("^%s*()", after) or stop, last)
  return last
end

return ends
