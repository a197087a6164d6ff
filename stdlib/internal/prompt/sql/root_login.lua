-- Root's login through the server's socket, which triage uses too.
local native = ...

local access = native.internal("prompt/access")
local inventory_host = native.internal("inventory/connect_options")
local place = native.internal("place")
local text = native.internal("front/text")

local require = native.globals.require

local MYSQL_PORT = 3306

-- Prints the listening sockets of the servers' processes. 00010000 is the flag of a listener.
local SOCKETS = [[
for name in $(grep -lsxE 'mysqld|mariadbd' /proc/[0-9]*/comm); do ls -l "${name%comm}fd"; done 2>/dev/null |
  awk '/ -> socket:/ { open[$NF] = 1 }
    $4 == "00010000" && ("socket:[" $7 "]") in open && $8 ~ /^\// && $8 !~ /mysqlx/ { print $8 }' - /proc/net/unix]]

local root_login = {}

--- The failures of a login after which root's may still work.
root_login.DENIALS = { "mysql.access", "mysql.refused", "mysql.unreachable", "mysql.too_many_connections" }

---@param host prompt.Host
---@param name string
---@return any
local function setting(host, name)
  return type(host.entry) == "table" and inventory_host.value_of(host.entry, name) or nil
end

--- Whether the name stands for a server on that host itself.
---@param host prompt.Host
---@return boolean
local function has_own_server(host)
  if type(host.entry) == "string" then return not host.name:find(":") end
  local via, address = setting(host, "mysql_via"), setting(host, "mysql_host")
  if not via then return true end
  if not address or address == host.entry.address then return true end
  return (via == "ssh" or via == host.name) and native.internal("mysql/route").is_loopback(tostring(address))
end

---@param host prompt.Host
---@return string?
local function login_of(host) return type(host.entry) == "table" and host.entry.user or host.name:match("^(.*)@") end

--- Connects to nothing.
---@param host prompt.Host
---@return boolean
function root_login.is_granted(host)
  if native.seam or not has_own_server(host) then return false end
  -- opshost opens a local socket itself, so sudo does not help there.
  if host.is_local then return native.surroundings(true).user == "root" end
  return (access.user(host) or login_of(host)) == "root"
end

--- The socket of the server that the inventory means. A host may run several, also in containers.
---@param host prompt.Host
---@param at any
---@param connect fun(path: string): any
---@return string
local function find_socket(host, at, connect)
  local paths = text.lines(place.call(at, "read", { "sh", "-c", SOCKETS }, { timeout = access.PATIENCE }).stdout)
  local port = tonumber(setting(host, "mysql_port") or "")
  local named = not port and setting(host, "mysql_via") and setting(host, "mysql_socket")
  local candidates = named and { named } or paths
  local accepts_any_port = not port and #candidates == 1
  for _, path in ipairs(candidates) do
    local row = native.internal("waiting").with(connect(path), function(db) return db:one("SELECT @@port AS port") end)
    if row.port == (port or MYSQL_PORT) then return path end
    if accepts_any_port then
      -- The server that the operator means may be down. With skip_networking the port is 0.
      if not named and row.port ~= 0 then
        access.note(host, ("its only running MySQL server has the port %d, not %d; set mysql_port to choose a server")
          :format(row.port, MYSQL_PORT))
      end
      return path
    end
  end
  error(native.new_error("mysql.unreachable", ("%s has no socket of a running server with the port %d"):format(
    host.name, port or MYSQL_PORT)), 0)
end

---@param host prompt.Host
---@return prompt.Service
function root_login.open(host)
  if not has_own_server(host) then
    text.fail("mysql.unreachable", "the server of %s may be on another machine; name that host", host.name)
  end
  local user = login_of(host) ~= "root" and "root" or nil
  local at, database = access.place(host, user), setting(host, "mysql_database")
  local via = not host.is_local and at or nil
  ---@param path string
  ---@return any
  local function connect(path)
    return require("mysql").connect { via = via, socket = path, socket_user = via and "root", user = "root",
      database = database, charset = setting(host, "mysql_charset") }
  end
  local path = find_socket(host, at, connect)
  local fields = text.join(", ", via and ('via = %s, socket_user = "root"'):format(access.source(host, user)),
    "socket = " .. native.lua_string(path), database and "database = " .. native.lua_string(database))
  return { handle = connect(path), source = ('require("mysql").connect { %s, user = "root" }'):format(fields) }
end

return root_login
