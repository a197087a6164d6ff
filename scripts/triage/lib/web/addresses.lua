-- Addresses and server names, as the configurations of web servers write them.
local addresses = {}

--- Splits "80", "*:80", "10.0.0.5:80", "[::]:80", ":::80" and "name".
---@param text string
---@return string? host  nil: all addresses
---@return integer? port
function addresses.split(text)
  local host, port = text:match("^(.*):(%d+)$")
  if not host then host, port = text:find("^%d+$") and "" or text, text:match("^%d+$") end
  host = host:gsub("^%[(.*)%]$", "%1")
  local is_any = host == "" or host == "*" or host == "0.0.0.0" or host == "::" or host == "_default_"
  return not is_any and host or nil, tonumber(port)
end

---@param host string
---@param port integer
---@return string
function addresses.join(host, port) return (host:find(":") and "[%s]:%d" or "%s:%d"):format(host, port) end

--- The first server name that a client can send. A wildcard stands for "www".
---@param names string[]
---@return string?
function addresses.name(names)
  for _, allows_wildcard in ipairs { false, true } do
    for _, name in ipairs(names) do
      local text = name:gsub("^%.", ""):gsub("^%*%.", allows_wildcard and "www." or "*"):gsub(":%d+$", "")
      if text:find("^%w[%w._-]*$") then return text:lower() end
    end
  end
  return nil
end

--- The upstream of a URL or an address, as a finding `needs` it. nil: it has a variable, or no port.
---@param text string  "http://unix:/run/app.sock:/", "127.0.0.1:9000", "https://api.example/v1"
---@return string?  "socket:/run/app.sock", "port:9000", "address:api.example:443"
function addresses.upstream(text)
  local scheme, rest = text:match("^(%w+)://(.*)")
  rest = rest or text
  local socket = rest:match("^unix[:@/]/?(/[^:|]*)") or rest:match("^/.*")
  if socket then return "socket:" .. socket:gsub("^/var/run/", "/run/") end
  local host, port = addresses.split(rest:match("^[^/]*"))
  port = port or scheme == "http" and 80 or scheme == "https" and 443 or nil
  if not port or (host or ""):find("[${]") then return nil end
  local is_own = not host or host == "localhost" or host == "::1" or host:find("^127%.")
  return is_own and "port:" .. port or "address:" .. addresses.join(host --[[@as string]], port)
end

return addresses
