-- Addresses of API servers and proxies, and which proxy leads to a server. bindings/net/no_proxy.hpp has the
-- rules of NO_PROXY.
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

-- The environment -----------------------------------------------------------------------------------------------------

-- As for kubectl, this machine itself is never reached through a proxy.
local THIS_MACHINE = "localhost,127.0.0.0/8,::1,"

local function environment(name)
  for _, spelling in ipairs { name, name:lower() } do
    local value = getenv(spelling)
    if value and value ~= "" then return value end
  end
end

--- The proxy that the environment names for a server; nil: none.
function proxy.from_environment(server)
  local named = environment(server.scheme == "https" and "HTTPS_PROXY" or "HTTP_PROXY")
  local direct = THIS_MACHINE .. (environment("NO_PROXY") or "")
  if not named or native.hidden("k8s").bypasses_proxy(direct, server.host, server.port) then return nil end
  return named:find("://", 1, true) and named or "http://" .. named
end

return proxy
