-- Addresses of API servers and proxies, and which proxy leads to a server. Clusters are set up for kubectl, so
-- HTTPS_PROXY and NO_PROXY are read as Go reads them (golang.org/x/net/http/httpproxy), with networks and ports.
local native = ...

local getenv = native.globals.os.getenv

local proxy = {}

local PORTS = { http = 80, https = 443, socks5 = 1080, socks5h = 1080 }

local function unescaped(text)
  return (text:gsub("%%(%x%x)", function(digits) return string.char(tonumber(digits, 16)) end))
end

--- {scheme, login, host, port, path}; nil and the problem for anything else. The problem names no password.
function proxy.parse_url(url)
  local scheme, rest = url:match("^(%w+)://(.*)$")
  if not scheme then return nil, "has no scheme, such as https://" end
  scheme = scheme:lower()
  if not PORTS[scheme] then return nil, "begins with " .. scheme .. "://, which is not supported" end
  local authority, path = rest:match("^([^/?#]*)(.*)$")
  local login, place = authority:match("^(.*)@([^@]*)$")
  place = place or authority
  local host, port = place:match("^%[([%x:.]+)%]:?(%d*)$")
  if not host then host, port = place:match("^([^:%[%]%s]+):?(%d*)$") end
  if not host then return nil, "names no host" end
  local number = port == "" and PORTS[scheme] or tonumber(port)
  if number < 1 or number > 65535 then return nil, "has no port from 1 to 65535" end
  if path:find("[?#]") then return nil, "has unexpected text after its path" end
  return { scheme = scheme, login = login and unescaped(login), host = host, port = number,
    path = (path:gsub("/+$", "")) }
end

-- Addresses as lists of bytes -----------------------------------------------------------------------------------------

local function ipv4(text)
  local bytes = { text:match("^(%d+)%.(%d+)%.(%d+)%.(%d+)$") }
  for i = 1, #bytes do
    bytes[i] = tonumber(bytes[i])
    if bytes[i] > 255 then return nil end
  end
  return #bytes == 4 and bytes or nil
end

local function append_groups(bytes, part)
  for group in part:gmatch("[^:]+") do
    local last = ipv4(group)
    if last then
      for _, byte in ipairs(last) do bytes[#bytes + 1] = byte end
    else
      local number = #group <= 4 and tonumber(group, 16)
      if not number then return false end
      bytes[#bytes + 1], bytes[#bytes + 2] = math.floor(number / 256), number % 256
    end
  end
  return true
end

local function ipv6(text)
  if not text:find(":", 1, true) then return nil end
  local head, tail = text:match("^(.-)::(.*)$")
  local first, last = {}, {}
  if not append_groups(first, head or text) or not append_groups(last, tail or "") then return nil end
  if #first + #last > 16 or not tail and #first ~= 16 then return nil end
  for _ = 1, 16 - #first - #last do first[#first + 1] = 0 end
  for _, byte in ipairs(last) do first[#first + 1] = byte end
  return first
end

--- The bytes of an address; an IPv4 address inside of IPv6 is the same as alone. nil: a name.
local function address(text)
  local bytes = ipv4(text) or ipv6(text)
  if not bytes or #bytes == 4 then return bytes end
  for i = 1, 12 do
    if bytes[i] ~= (i > 10 and 255 or 0) then return bytes end
  end
  return { bytes[13], bytes[14], bytes[15], bytes[16] }
end

local function is_in_network(bytes, network, bits)
  if #bytes ~= #network or bits > #network * 8 then return false end
  for i = 1, #bytes do
    local left = math.min(math.max(bits - (i - 1) * 8, 0), 8)
    local unit = 2 ^ (8 - left)
    if math.floor(bytes[i] / unit) ~= math.floor(network[i] / unit) then return false end
  end
  return true
end

local function is_same(one, other) return is_in_network(one, other, #other * 8) end

-- NO_PROXY ------------------------------------------------------------------------------------------------------------

local function fits(entry, host, port, bytes)
  local network, bits = entry:match("^([%x:.]+)/(%d+)$")
  network = network and address(network)
  if network then return bytes ~= nil and is_in_network(bytes, network, tonumber(bits)) end
  local name, wanted = entry:match("^%[(.*)%]:(%d+)$")
  if not name then name, wanted = entry:match("^([^:]*):(%d+)$") end
  name = name or entry:match("^%[(.*)%]$") or entry
  if name == "" or wanted and tonumber(wanted) ~= port then return false end
  if address(name) then return bytes ~= nil and is_same(bytes, address(name)) end
  if name:sub(1, 2) == "*." then name = name:sub(2) end
  if name:sub(1, 1) == "." then return host:sub(-#name) == name end
  return host == name or host:sub(-#name - 1) == "." .. name
end

--- True if the list in NO_PROXY has the server. This machine itself is never reached through a proxy.
function proxy.is_excluded(list, host, port)
  host = host:lower()
  local bytes = address(host)
  local is_loopback = bytes and (#bytes == 4 and bytes[1] == 127 or is_same(bytes, ipv6("::1")))
  if host == "localhost" or is_loopback then return true end
  for entry in list:lower():gmatch("[^,]+") do
    entry = entry:match("^%s*(.-)%s*$")
    if entry == "*" or entry ~= "" and fits(entry, host, port, bytes) then return true end
  end
  return false
end

local function environment(name)
  for _, spelling in ipairs { name, name:lower() } do
    local value = getenv(spelling)
    if value and value ~= "" then return value end
  end
end

--- The proxy that the environment names for a server; nil: none.
function proxy.from_environment(server)
  local named = environment(server.scheme == "https" and "HTTPS_PROXY" or "HTTP_PROXY")
  if not named or proxy.is_excluded(environment("NO_PROXY") or "", server.host, server.port) then return nil end
  return named:find("://", 1, true) and named or "http://" .. named
end

return proxy
