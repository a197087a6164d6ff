-- Finds out which samples a PromQL query reads. Prometheus parses the query itself, and reports syntax errors.
local promql = {}

local SECONDS = { ms = 0.001, s = 1, m = 60, h = 3600, d = 86400, w = 604800, y = 31536000 }
local KEYWORDS, LABEL_LISTS = {}, {}
for word in ("and or unless bool offset atan2 inf nan"):gmatch("%S+") do KEYWORDS[word] = true end
for word in ("by without on ignoring group_left group_right"):gmatch("%S+") do LABEL_LISTS[word] = true end

--- Replaces each string by replace(literal, text before it), and each comment by a blank.
---@param query string
---@param replace fun(literal: string, before: string): string
---@return string
local function map_strings(query, replace)
  local result, at = "", 1
  while true do
    local first, _, mark = query:find("([\"'`#])", at)
    if not first then return result .. query:sub(at) end
    local last, closing = first + 1, mark == "#" and "\n" or mark
    while last < #query and query:sub(last, last) ~= closing do
      last = last + (query:sub(last, last) == "\\" and mark:find("[\"']") and 2 or 1)
    end
    result = result .. query:sub(at, first - 1)
    result, at = result .. (mark == "#" and " " or replace(query:sub(first, last), result)), last + 1
  end
end

--- Replaces $NAME inside of strings by its value, which matches only itself, also in a regular expression.
---@param query string
---@param variables table<string, string>
---@return string
function promql.expand(query, variables)
  return map_strings(query, function(literal, before)
    local quote, body = literal:sub(1, 1), literal:sub(2, -2)
    local function escaped(name)
      local value = variables[name] and tostring(variables[name])
      if value and before:find("[=!]~%s*$") then value = value:gsub("[\\.+*?()|%[%]{}^$]", "\\%0") end
      return value and (value:gsub("[%c\\\"']", function(c) return ("\\x%02x"):format(c:byte()) end))
    end
    if quote == "`" and literal:sub(-1) == "`" then
      return '"' .. body:gsub('[\\"]', "\\%0"):gsub("\n", "\\n"):gsub("%$([%a_][%w_]*)", escaped) .. '"'
    end
    return (literal:gsub("%$([%a_][%w_]*)", escaped))
  end)
end

---@param duration string  "1h30m", or a number of seconds
---@return number
local function seconds(duration)
  local sum = tonumber(duration) or 0
  for count, unit in duration:gmatch("(%d+)(%a+)") do sum = sum + tonumber(count) * (SECONDS[unit] or 0) end
  return sum
end

---@class everyday.QueryReads
---@field window number  how many seconds its ranges reach back
---@field selectors string[]  those without a range, which read the latest sample of each series
---@field filters boolean  its outermost operator is a comparison, which drops series

--- A selector with `offset` or `@` reads the past on purpose, so it does not count.
---@param query string  the result of `expand`
---@return everyday.QueryReads
function promql.reads(query)
  local code = map_strings(query, function(literal) return ("_"):rep(#literal) end)
  local selectors, range, subqueries, at = {}, 0, 0, 1
  for length in code:gmatch("%[%s*([%w.]+)%s*:") do subqueries = subqueries + seconds(length) end
  while at <= #code do
    local name = code:match("^[%a_:][%w_:]*", at) or ""
    local after = code:match("^%s*%b{}()", at + #name) or at + #name
    local rest = code:sub(after):lower()
    if LABEL_LISTS[name:lower()] then
      after = code:match("^%s*%b()()", after) or after
    elseif after == at then
      after = code:match("^%b[]()", at) or code:match("^%d[%w.]*()", at) or at + 1
    elseif not (KEYWORDS[name:lower()] or rest:find("^%s*%(") or LABEL_LISTS[rest:match("^%s*(%a*)%s*%(")]) then
      local length = rest:match("^%s*%[%s*([%w.]+)%s*%]")
      local modifier = rest:gsub("^%s*%b[]", "")
      if not (modifier:find("^%s*offset%f[%W]") or modifier:find("^%s*@")) then
        -- By convention, the name of a recording rule ends with its range: job:errors:rate5m.
        range = math.max(range, seconds(length or "") + seconds(name:match(":.-(%d+[smhd])$") or ""))
        if not length then selectors[#selectors + 1] = query:sub(at, after - 1) end
      end
    end
    at = after
  end
  local outermost = code:gsub("%b{}", "")
  while outermost:find("^%s*%b()%s*$") do outermost = outermost:match("^%s*%((.*)%)%s*$") end
  outermost = outermost:gsub("%b()", ""):gsub("[<>=!]+%s*bool", "")
  return { window = range + subqueries, selectors = selectors, filters = outermost:find("[<>=]") ~= nil }
end

return promql
