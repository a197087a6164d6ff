-- Shows a PEM certificate on the plan page as one line with its expiry and subject, because base64 says nothing.
local native = ...

local text = native.internal("front/text")

local certificates = {}

local BLOCK = "()%-%-%-%-%-BEGIN CERTIFICATE%-%-%-%-%-([%w+/=%s]+)%-%-%-%-%-END CERTIFICATE%-%-%-%-%-()"
local MOST_NAMES = 8

--- nil: it is no certificate. The expiry comes first, because a saved plan cuts a line after a name such as "auth".
---@param base64 string
---@return string?
local function summary_of(base64)
  local der = native.from_base64(base64) or ""
  local fields = native.read_certificate(der)
  if not fields then return nil end
  local names = fields.names
  return native.printable(("<certificate %s: %s>"):format(native.sha256(der):sub(1, 8), text.join("; ",
    "expires " .. native.libraries.os.date("!%Y-%m-%d %H:%M UTC", fields.expires),
    fields.subject[1] and "subject " .. table.concat(fields.subject, ", "),
    names[1] and "names " .. table.concat(names, " ", 1, math.min(#names, MOST_NAMES))
      .. (names[MOST_NAMES + 1] and (" and %d more"):format(#names - MOST_NAMES) or ""))))
end

--- The text with one line for each certificate; nil: it has none.
---@param content string
---@return string?
---@return fun(number: integer): integer  gives the number that a line of the result has in `content`
function certificates.summarized(content)
  local removed, line, counted_to = {}, 1, 1
  local result = content:gsub(BLOCK, function(first, base64, stop)
    local summary = summary_of(base64)
    if not summary then return nil end
    line, counted_to = line + select(2, content:sub(counted_to, first):gsub("\n", "")), stop
    removed[#removed + 1] = { after = line, count = select(2, base64:gsub("\n", "")) }
    return summary
  end)
  return removed[1] and result or nil, function(number)
    local real = number
    for _, block in ipairs(removed) do real = real + (block.after < number and block.count or 0) end
    return real
  end
end

--- Only those lines, of a file whose other content must stay hidden.
---@param content string
---@return string
function certificates.alone(content)
  local lines = {}
  for _, base64 in content:gmatch(BLOCK) do
    local summary = summary_of(base64)
    lines[#lines + 1] = summary and summary .. "\n"
  end
  return table.concat(lines)
end

return certificates
