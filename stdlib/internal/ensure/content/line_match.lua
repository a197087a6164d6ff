-- The options `match` and `regex` of Ensure:line.
local native = ...

local line_match = {}

local CLASSES = { a = "[:alpha:]", d = "[:digit:]", l = "[:lower:]", p = "[:punct:]", s = "[:space:]", u = "[:upper:]",
  w = "[:alnum:]", x = "[:xdigit:]" }

--- What a pattern means to somebody who mixes Lua's classes with a regular expression, and with a literal "-".
---@param pattern string
---@return string? regex  nil: it uses what only Lua has
---@return string dashed  the Lua pattern in which a "-" after a letter or digit is literal
local function readings_of(pattern)
  local regex, dashed, at, set_start, is_lua = {}, {}, 1, nil, false
  while at <= #pattern do
    local token = pattern:match("^%%.", at) or pattern:sub(at, at)
    local escaped = token:match("^%%(.)")
    local class = escaped and CLASSES[escaped:lower()]
    if class then
      class = escaped:find("%u") and class:gsub(":", ":^", 1) or class
      regex[#regex + 1] = set_start and class or "[" .. class .. "]"
    else
      is_lua = is_lua or escaped ~= nil and escaped:find("%w") ~= nil
      regex[#regex + 1] = escaped and "\\" .. escaped or token
    end
    local is_dash = token == "-" and not set_start and (dashed[#dashed] or ""):find("^[%w_]$")
    dashed[#dashed + 1] = is_dash and "%-" or token
    if token == "]" and set_start and at > set_start then set_start = nil end
    if token == "[" and not set_start then set_start = pattern:match("^%^?()", at + 1) end
    at = at + #token
  end
  return not is_lua and table.concat(regex) or nil, table.concat(dashed)
end

--- Why a Lua pattern that matches none of the lines is a mistake, if it is one.
---@param pattern string
---@param lines string[]
---@param wanted string?  this line may be overlooked without harm
---@return string?
function line_match.mistake(pattern, lines, wanted)
  local regex, dashed = readings_of(pattern)
  local function advice(number, reading, remedy)
    return ("`match` is a Lua pattern, and %s matches no line, but would match line %d %s; %s"):format(
      native.describe(pattern), number, reading, remedy)
  end
  -- Without these signs, both kinds of pattern mean the same.
  regex = pattern:find("[-(){|\\?]") and regex or pattern:find("[:", 1, true) and regex or nil
  -- An empty alternative, as in "a || b", would match every line, so nobody has meant that reading.
  if regex and (native.internal("regex").matches(regex, "", { most = 1 }) or {})[1] then regex = nil end
  for number, line in ipairs(lines) do
    if line ~= wanted and dashed ~= pattern and line:find(dashed) then
      return advice(number, 'with a literal "-"', "write " .. native.describe(dashed))
    end
    local found = regex and line ~= wanted and native.internal("regex").matches(regex, line, { most = 1 })
    if found and found[1] then return advice(number, "as a regular expression", "use the option `regex`") end
    if found == nil then regex = nil end
  end
end

--- The test of a line; nil: the step has neither option.
---@param options table
---@param reject fun(reason: string)
---@return (fun(line: string): boolean)?
function line_match.test(options, reject)
  if options.match and options.regex then reject("give only one of `match` and `regex`") end
  if options.match then return function(line) return line:find(options.match) ~= nil end end
  if not options.regex then return nil end
  local function test(line)
    local found, problem = native.internal("regex").matches(options.regex, line, { most = 1 })
    if not found then reject(("the `regex` %s %s"):format(native.describe(options.regex), problem)) end
    return found[1] ~= nil
  end
  test("")
  return test
end

return line_match
