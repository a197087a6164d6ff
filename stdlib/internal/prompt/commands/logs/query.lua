-- The arguments of :logs. Its options may also follow the names.
local native = ...

local text = native.internal("front/text")

local USUAL_LINES, LINES_OF_PERIOD, MOST_LINES = 20, 1000, 10000

---@class prompt.LogQuery
---@field names string[]
---@field count integer  the most lines of each log
---@field is_only_new boolean  with -f -n 0: the old lines only show where the new ones begin
---@field since number?  seconds
---@field filter string?  as it was typed
---@field matches fun(line: string): boolean
---@field expression string  the filter as a regular expression for awk, for a line in lower case
---@field options table<string, string|true|nil>

--- Returns the first word, without its quotes, and the rest.
---@param rest string
---@return string
---@return string
local function first_word(rest)
  local _, quoted, after = rest:match("^(['\"])(.-)%1%f[%s%z]%s*(.*)")
  if quoted then return quoted, after end
  return rest:match("^(%S*)%s*(.*)")
end

--- Moves the options among the names to `request.options`. A path may have blanks.
---@param request prompt.Request
---@return string[]
local function names_of(request)
  local known = text.find(native.internal("prompt/command_list"), ":logs", "name").options
  local names, rest = {}, request.rest
  while rest ~= "" do
    local word = rest:find("^/") and (rest:match("^(.-)%s+/") or rest)
    if word then
      word = word:match("^(.-)%s+%-%-?%a") or word
      rest = rest:sub(#word + 1):gsub("^%s+", "")
    else
      word, rest = first_word(rest)
    end
    if word:find("^%-%-?%a") then
      local value = known[word] or request.usage("Unknown option " .. word)
      if value ~= true and rest == "" then request.usage(word .. " needs a value") end
      if value ~= true then value, rest = first_word(rest) end
      request.options[word] = value
    else
      names[#names + 1] = word
    end
  end
  return text.unique(names)
end

--- The filter has no other regular expressions, because it must mean the same on a host and for a container.
---@param filter string
---@return fun(line: string): boolean
---@return string expression
local function compile(filter)
  local choices = text.map(text.words(filter:lower(), "[^|]+"), function(choice)
    return text.words((choice:gsub("%.%*", "\n")), "[^\n]+")
  end)
  ---@param line string
  ---@return boolean
  local function matches(line)
    line = line:lower()
    for _, parts in ipairs(choices) do
      local position = 0
      for _, part in ipairs(parts) do position = position and select(2, line:find(part, position + 1, true)) end
      if position then return true end
    end
    return not choices[1]
  end
  local expressions = text.map(choices, function(parts)
    local escaped = text.map(parts, function(part) return (part:gsub("[][\\^$.*+?(){}]", "\\%0")) end)
    return parts[1] and table.concat(escaped, ".*") or "^"
  end)
  return matches, choices[1] and table.concat(expressions, "|") or "^"
end

---@param request prompt.Request
---@return prompt.LogQuery
return function(request)
  local names, options = names_of(request), request.options
  if not names[1] then request.usage("Name the hosts, and then units, containers or absolute paths") end
  local since = options["--since"] and (native.parse_duration(options["--since"]) or 0)
  if since and since < 1 then request.usage("--since takes a duration, such as 10m or 2h") end
  local count = tonumber(tostring(options["-n"] or since and LINES_OF_PERIOD or USUAL_LINES):match("^%d+$") or "") or -1
  if count < (options["-f"] and 0 or 1) or count > MOST_LINES then
    request.usage(("-n takes a number from 1 to %d, or 0 with -f"):format(MOST_LINES))
  end
  local filter = options["--grep"] --[[@as string?]]
  local matches, expression = compile(filter or "")
  return { names = names, count = math.max(count, 1), is_only_new = count == 0, since = since, filter = filter,
    matches = matches, expression = expression, options = options }
end
