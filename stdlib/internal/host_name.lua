-- A host as people type it: [USER@]HOST[:PORT], with an IPv6 address in brackets if a port follows.
local host_name = {}

--- A text that is no such name gives nil, such as a URL, a login with a password, or the group "@web".
---@param text string
---@return string? host
---@return string? user
---@return integer? port
function host_name.split(text)
  local user, rest = text:match("^([^@:/%s][^:/%s]*)@(.+)$")
  local address = rest or text
  if address:find("[/@%s]") then return nil, nil, nil end
  local host, port = address:match("^([^:]+):(%d+)$")
  if not host then host, port = address:match("^%[(.+)%]:(%d+)$") end
  return host or address:match("^%[(.*:.*:.*)%]$") or address, user, port and tonumber(port)
end

return host_name
