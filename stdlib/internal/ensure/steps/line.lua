-- Ensure:line: a file has a line, or does not have it.
local native = ...

local content = native.internal("ensure/content")
local step = native.internal("ensure/step")

---@param target ensure.Target
---@param path string
---@param given any
---@param options table
---@return table
return function(target, path, given, options)
  local line, is_secret = content.reveal(given)
  local function reject(reason) target:fail("usage.argument", "write " .. path, reason) end
  if line:find("[\r\n]") then reject("the line contains a line break; use `block` for several lines") end
  if (is_secret or options.sensitive) and not options.match and not options.name then
    reject("a secret line cannot be part of the step's name; give `match` or `name`")
  end
  -- This catches most regular expressions, which would match nothing, so that the old line would stay.
  local match = options.match
  if match and (match:find("\\[sdw.]") or line:find(match:match("^%^?(.*)"), 1, true) == 1
    and not line:find(match)) then
    reject("`match` is a Lua pattern, in which % escapes: write %s, %d, %. and %-; got " .. native.describe(match))
  end
  local name = ("line %s %s%s"):format(path, options.absent and "without " or "", match or line)
  return step(target, name, options, content.edit_goal(target, path, options, is_secret, function(text, refuse)
    local file, matching, equal = content.lines(text), nil, nil
    for i, old in ipairs(file.lines) do
      if match and old:find(match) then matching = i end
      if old == line then equal = i end
      if options.absent and (matching == i or not match and equal == i) then file.splice(i, i, {}) end
    end
    -- A line that does not match its own pattern must not replace one more line in each run.
    if options.absent or equal and not (match and line:find(match)) then return file.text() end
    local at = matching or content.insertion_point(file.lines, options, refuse)
    file.splice(at, matching or at - 1, { line })
    return file.text()
  end))
end
