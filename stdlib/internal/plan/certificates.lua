-- Shows a PEM certificate on the plan page as one line with its expiry and subject, because base64 says nothing.
local native = ...

local text = native.internal("front/text")

local certificates = {}

local BLOCK = "()%-%-%-%-%-BEGIN CERTIFICATE%-%-%-%-%-([%w+/=%s]+)%-%-%-%-%-END CERTIFICATE%-%-%-%-%-()"
--- The attributes of a name, by their object identifiers.
local ATTRIBUTES = { ["\85\4\3"] = "CN", ["\85\4\10"] = "O", ["\85\4\11"] = "OU" }
local ALTERNATIVE_NAMES = "\85\29\17"
local VERSION, EXTENSIONS, UTC_TIME, BMP_STRING, DNS_NAME, ADDRESS = 0xa0, 0xa3, 0x17, 0x1e, 0x82, 0x87
local MOST_NAMES = 8

---@alias plan.DerElement { tag: integer, bytes: string }

--- The DER elements of a text, up to the first one that is damaged.
---@param outer plan.DerElement?
---@return plan.DerElement[]
local function elements(outer)
  local der, found, at = outer and outer.bytes or "", {}, 1
  while at < #der do
    local tag, size = der:byte(at, at + 1)
    local digits = size > 128 and size - 128 or 0
    if digits > 3 or size == 128 then break end
    if digits > 0 then size = 0 end
    for i = 1, digits do size = size * 256 + (der:byte(at + 1 + i) or 0) end
    at = at + 2 + digits + size
    if at > #der + 1 then break end
    found[#found + 1] = { tag = tag, bytes = der:sub(at - size, at - 1) }
  end
  return found
end

--- "CN=shop.example, O=Shop"
---@param name plan.DerElement
---@return string
local function name_of(name)
  local parts = {}
  for _, set in ipairs(elements(name)) do
    for _, pair in ipairs(elements(set)) do
      local id, value = unpack(elements(pair))
      if value and ATTRIBUTES[id.bytes] then
        local said = value.tag == BMP_STRING and value.bytes:gsub("%z", "") or value.bytes
        table.insert(parts, 1, ATTRIBUTES[id.bytes] .. "=" .. said)
      end
    end
  end
  return table.concat(parts, ", ")
end

---@param time plan.DerElement?
---@return string?
local function time_of(time)
  local digits = time and time.bytes or ""
  if time and time.tag == UTC_TIME then digits = (digits < "50" and "20" or "19") .. digits end
  local year, month, day, hour, minute = digits:match("^(%d%d%d%d)(%d%d)(%d%d)(%d%d)(%d%d)%d%dZ$")
  return year and ("%s-%s-%s %s:%s UTC"):format(year, month, day, hour, minute)
end

--- The DNS names and IPv4 addresses among the extensions.
---@param extensions plan.DerElement?
---@return string?
local function alternative_names(extensions)
  for _, extension in ipairs(elements(elements(extensions)[1])) do
    local fields = elements(extension)
    if fields[2] and fields[1].bytes == ALTERNATIVE_NAMES then
      local names = text.map(elements(elements(fields[#fields])[1]), function(name)
        return name.tag == DNS_NAME and name.bytes
          or name.tag == ADDRESS and #name.bytes == 4 and table.concat({ name.bytes:byte(1, 4) }, ".")
      end)
      return names[1] and "names " .. table.concat(names, " ", 1, math.min(#names, MOST_NAMES))
        .. (names[MOST_NAMES + 1] and (" and %d more"):format(#names - MOST_NAMES) or "")
    end
  end
  return nil
end

--- nil: it is no certificate. The expiry comes first, because a saved plan cuts a line after a name such as "auth".
---@param base64 string
---@return string?
local function summary_of(base64)
  local der = native.from_base64((base64:gsub("%s", ""))) or ""
  local fields = elements(elements(elements({ tag = 0, bytes = der })[1])[1])
  if fields[1] and fields[1].tag == VERSION then table.remove(fields, 1) end
  local validity, subject = fields[4], fields[5]
  local expiry = subject and time_of(elements(validity)[2])
  if not expiry then return nil end
  local name = name_of(subject)
  return native.printable(("<certificate %s: %s>"):format(native.sha256(der):sub(1, 8), text.join("; ",
    "expires " .. expiry, name ~= "" and "subject " .. name, alternative_names(text.find(fields, EXTENSIONS, "tag")))))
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
