-- Endpoints of the form ssh://[USER@]HOST[:PORT][/SOCKET]: the host's socket, through a connection of the module ssh.
local native = ...

local inventory_host = native.internal("inventory/connect_options")
local jump_host = native.internal("ssh/jump_host")

local ssh_endpoint = {}

local DEFAULT_SOCKET = "/var/run/docker.sock"

---@param endpoint any
---@return boolean
function ssh_endpoint.is_one(endpoint) return type(endpoint) == "string" and endpoint:find("^ssh://") ~= nil end

---@param text string
---@return string
local function decoded(text)
  return (text:gsub("%%(%x%x)", function(digits) return string.char(tonumber(digits, 16)) end))
end

---@param endpoint string
---@return table  options of ssh.connect
---@return string  the endpoint on that host
local function parse(endpoint)
  local authority, path = endpoint:match("^ssh://([^/]*)(.*)$")
  local user, address = authority:match("^(.*)@(.*)$")
  address = address or authority
  if endpoint:find("^ssh://[^/@]*:.*@") then
    error(native.new_error("usage.argument", "an ssh:// endpoint cannot have a password; give it to ssh.connect, and"
      .. " pass that connection as `via`"), 0)
  end
  local host, port = address:match("^%[([^%]]+)%](.*)$")
  if not host then host, port = address:match("^([%w_][%w._-]*)(.*)$") end
  local number = port and tonumber(port:match("^:(%d+)$"))
  local has_valid_port = port == "" or port == ":" or number and number >= 1 and number <= 65535
  if not has_valid_port or endpoint:find("[?#]") then
    error(native.new_error("usage.argument", ("the endpoint is %s; write ssh://[USER@]HOST[:PORT][/SOCKET]")
      :format(native.describe(endpoint))), 0)
  end
  return { host = host, port = number, user = user and user ~= "" and decoded(user) or nil },
    "unix://" .. (path:find("[^/]") and decoded(path) or DEFAULT_SOCKET)
end

--- The arguments of docker.connect for such an endpoint. A `via` among the options is the jump host.
---@param endpoint string
---@param options table?
---@param owner table?  the inventory host whose docker_endpoint it is
---@return string
---@return table
function ssh_endpoint.resolve(endpoint, options, owner)
  local login, socket = parse(endpoint)
  local ssh, all = native.globals.require("ssh"), {}
  for name, value in pairs(options or {}) do all[name] = value end
  login.via = all.via
  if owner and (login.host == owner.name or login.host == owner.address) then
    login.host = owner
  elseif owner and owner.via and login.via == nil then
    -- As for a tcp:// endpoint, unless the inventory has a route for that name, or it is the jump host itself.
    local is_listed = inventory_host.chosen_host(login.host) ~= login.host
    if not is_listed and login.host ~= owner.via.address then login.via = jump_host(owner, {}) end
  end
  all.via = ssh.connect(login)
  return socket, all
end

--- Wraps docker.connect.
---@param connect function
---@return function
function ssh_endpoint.accepting(connect)
  return function(endpoint, options, ...)
    if endpoint == nil then
      -- Only the error tells that DOCKER_HOST or the context is of this kind. So a recording has the choice, and its
      -- replay does not depend on the environment.
      local ok, result = native.pcall(connect, endpoint, options, ...)
      if ok then return result end
      endpoint = native.is_error(result) and type(result.detail) == "table" and rawget(result.detail, "ssh_endpoint")
      if not endpoint then error(result, 0) end
    end
    if ssh_endpoint.is_one(endpoint) and (options == nil or type(options) == "table") then
      endpoint, options = ssh_endpoint.resolve(endpoint, options)
    end
    return connect(endpoint, options, ...)
  end
end

return ssh_endpoint
