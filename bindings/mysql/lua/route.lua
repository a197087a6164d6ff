-- The route to a server, and queries of its primary over the same route.
local native = ...

local client_arguments = native.hidden("mysql")["Database:client_arguments"]

local route = {}

local via_of, user_of = setmetatable({}, { __mode = "k" }), setmetatable({}, { __mode = "k" })
local plain = setmetatable({}, { __mode = "k" })
-- The databases that the script has opened.
local opened = native.internal("weak_list").new()
--- The connections that the prompt has opened as root only for reading, each with its question before a change.
---@type table<any, fun(change: string)?>
route.borrowed = setmetatable({}, { __mode = "k" })
-- Without the inventory: a replica's name for its primary is no host of it.
local connect_directly

--- Wraps `connect` to remember the jump host of each database.
---@param connect function
---@return function
function route.remembering(connect)
  connect_directly = connect
  return function(options, ...)
    local db = connect(options, ...)
    if type(options) == "table" then
      via_of[db], user_of[db], plain[db] = options.via, options.socket_user, options.plain
    end
    opened:add(db)
    return db
  end
end

---@param db table
---@return table? via
function route.via(db) return via_of[db] end

---@param db table
---@return boolean
function route.is_plain(db) return plain[db] == true end

--- The user of the `via` host who runs the programs and owns their files; nil: the default of that connection.
---@param db table
---@return string?
function route.user(db)
  if route.borrowed[db] and user_of[db] then
    error(native.new_error("mysql.access", ("MySQL's programs would run as %s, because the login has no access; "
      .. "start opshost with --sudo to allow that"):format(user_of[db])), 0)
  end
  return user_of[db]
end

---@param host string
---@return boolean
function route.is_loopback(host) return host == "localhost" or host == "::1" or host:find("^127%.[%d.]+$") ~= nil end

local SECONDS = 5

--- The host name by which opshost reaches a server that the replica calls `host`.
---@param replica table
---@param host string
---@return string
local function reachable_name(replica, host)
  if not route.is_loopback(host) then return host end
  local own = client_arguments(replica)[2]:match("^%-%-host=(.*)")
  return route.is_loopback(own) and host or own
end

--- Like ask_primary, on a database that the script has opened to that address by the same route. That saves a login,
--- which would prolong the outage of a switchover. Returns nil if there is none, or if it does not answer.
---@param replica table
---@param address {host: string, port: integer}
---@param fn fun(primary: table, timeout: number): any
---@return any
function route.ask_open_primary(replica, address, fn)
  -- Recordings and the stubs of offline tests have the query on a new connection.
  if native.seam then return nil end
  local host, port = "--host=" .. reachable_name(replica, address.host), ("--port=%d"):format(address.port)
  for _, db in ipairs(opened:items()) do
    local is_open, arguments = pcall(client_arguments, db)
    if is_open and arguments[2] == host and arguments[3] == port and via_of[db] == via_of[replica] then
      return (native.globals.require("ops").try(function() return fn(db, SECONDS) end, { "mysql.*" }))
    end
  end
  return nil
end

--- Calls fn(primary) with a connection to an address as the replica knows it. Returns its result, or nil and the error.
--- Firewalls and accounts may admit only the replica, so an error does not prove that the primary is down.
---@param replica table
---@param address {host: string, port: integer, user: string, password: any, tls: boolean?}
---@param fn fun(primary: table): any
---@return any
---@return table? failure
function route.ask_primary(replica, address, fn)
  local host = reachable_name(replica, address.host)
  local primary = connect_directly { host = host, port = address.port, user = address.user, password = address.password,
    tls = address.tls or nil, via = via_of[replica], connect_timeout = SECONDS, timeout = SECONDS }
  return native.internal("waiting").with(primary, function()
    return native.globals.require("ops").try(function() return fn(primary) end, { "mysql.*" })
  end)
end

return route
