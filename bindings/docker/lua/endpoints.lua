-- Remembers how each engine was reached, so that `opshost runs --prune` can delete old containers there.
local native = ...

local connections = native.internal("connections")

local endpoints = {}

---@type table<any, table?>
local routes = setmetatable({}, { __mode = "k" })

---@param connect function  docker.connect
---@return function
function endpoints.noting(connect)
  return function(endpoint, options, ...)
    local engine = connect(endpoint, options, ...)
    if type(engine) ~= "userdata" then return engine end  -- unknown in a plan
    local given = options or {}
    routes[engine] = { endpoint = endpoint, tls = given.tls, cert_path = given.cert_path, ca_file = given.ca_file,
      cert_file = given.cert_file, identity = given.key_file, verify = given.verify, api_version = given.api_version,
      via = given.via and (connections[given.via] or {}) }
    return engine
  end
end

--- Without secrets, for the journal.
---@param engine any
---@return table?  nil: it is unknown
function endpoints.route_of(engine)
  local known, route = routes[engine], {}
  for name, value in pairs(known or {}) do route[name] = value end
  if known and not route.endpoint then
    local shown = tostring(engine)
    route.endpoint = shown:match("^<this machine > engine (unix://.*)>$") or shown:match("> engine (tcp://.*)>$")
    route.cert_path = route.cert_path or shown:find("tcp://") and native.globals.os.getenv("DOCKER_CERT_PATH") or nil
  end
  for _, name in ipairs { "cert_path", "ca_file", "cert_file", "identity" } do
    route[name] = route[name] and native.absolute_path(route[name])
  end
  local host = route.via
  route.via = native.internal("ensure/paths/backups").login_of(host)
  if host then route.via.as_user = host.as_user end  -- this user opens the socket
  return route.endpoint and route or nil
end

return endpoints
