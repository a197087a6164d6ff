-- What a host offers besides its ssh calls, connected by the rule of access.lua.
local native = ...

local access = native.internal("prompt/access")
local hosts = native.internal("prompt/hosts")
local inventory_host = native.internal("inventory/connect_options")
local own_login = native.internal("prompt/sql/own_login")
local root_login = native.internal("prompt/sql/root_login")

local require = native.globals.require

local DOCKER_SOCKET = "/var/run/docker.sock"

---@class prompt.Service
---@field handle any
---@field source string?  the call for a saved script, if the host's name is not enough
---@field is_unproven boolean?  it has not answered, so the next use chooses again

local services = {}

--- By kind, and then by the host's name.
---@type table<string, table<string, prompt.Service?>>
local known = { mysql = {}, docker = {}, zk = {}, keepalived = {} }

--- Root's socket login in place of a login that has failed; nil: there is none.
---@param host prompt.Host
---@param denial table
---@return prompt.Service?
function services.mysql_after(host, denial)
  local service, failure = access.try(function()
    return root_login.is_granted(host) and root_login.open(host) or nil
  end, { "mysql.*", "ssh.*", "local.*", "inventory.*" })
  -- The error of the login says already that a server is down.
  if failure and not failure.code:find("%.unreachable$") then
    access.note(host, "root's socket login has failed too: " .. failure.message)
  end
  if not service then return nil end
  access.note(host, ("MySQL %s, so root's socket login is used"):format(
    denial.code == "mysql.unreachable" and "does not answer on its port" or "refuses the login"))
  if native.chosen_sudo() ~= "root" then
    access.guard(service.handle, "root")
    native.internal("mysql/route").borrowed[service.handle] = function(change) access.confirm(change, "root") end
  end
  known.mysql[host.name] = service
  return service
end

---@type table<string, fun(host: prompt.Host): prompt.Service>
local open = {}

---@param host prompt.Host
---@return prompt.Service
function open.mysql(host)
  local db = require("mysql").connect(host.entry)
  if not root_login.is_granted(host) then return { handle = own_login(host.entry, db) } end
  local _, denial = access.try(function()
    db = own_login(host.entry, db)
    db:query("SELECT 1")
  end, root_login.DENIALS)
  return denial and services.mysql_after(host, denial) or { handle = db, is_unproven = denial ~= nil }
end

--- Whether Docker is reached through its socket on another machine.
---@param host prompt.Host
---@return boolean
local function has_remote_socket(host)
  local endpoint = type(host.entry) == "table" and inventory_host.value_of(host.entry, "docker_endpoint")
  return not (host.is_local or endpoint)
end

---@param host prompt.Host
---@return prompt.Service
function open.docker(host)
  local has_user = type(host.entry) == "table" and inventory_host.value_of(host.entry, "ssh_socket_user")
  local may_borrow = has_remote_socket(host) and not has_user
  local at, user
  -- A request as the test would make systemd start a stopped engine.
  local _, is_down = access.try(function()
    if may_borrow then at, user = access.borrow(host, { "test", "-w", DOCKER_SOCKET }) end
  end, { "ssh.*" }) -- the engine's own calls report that
  if not (at and user) then
    local entry = not (host.is_local and type(host.entry) == "string") and host.entry or nil
    return { handle = require("docker").connect(entry --[[@as any]]), is_unproven = (user or is_down) ~= nil }
  end
  local engine = require("docker").connect("unix://" .. DOCKER_SOCKET, { via = at })
  access.guard(engine, user)
  access.note(host, "the login may not use Docker, so it is read as " .. user)
  return { handle = engine,
    source = ('require("docker").connect("unix://%s", { via = %s })'):format(DOCKER_SOCKET, access.source(host, user)) }
end

---@param host prompt.Host
---@return prompt.Service
function open.keepalived(host)
  local at, user = access.borrow(host, { "sh", "-c", 'test "$(id -u)" = 0' })
  local node = require("keepalived").node(at or hosts.place(host))
  if not (at and user) then return { handle = node } end
  native.internal("keepalived/node").handle.state_of(node).confirm = function(change) access.confirm(change, user) end
  access.note(host, "the login may not query keepalived, so it is read as " .. user)
  local arguments = host.is_local and 'require("local"), { as_user = "root" }' or access.source(host, user)
  return { handle = node, source = ('require("keepalived").node(%s)'):format(arguments) }
end

---@param host prompt.Host
---@return prompt.Service
function open.zk(host) return { handle = require("zk").connect(host.entry) } end

--- The caller shows the notices with access.tell.
---@param host prompt.Host
---@param kind string  "mysql"
---@return any handle
function services.connect(host, kind)
  local service = known[kind][host.name]
  if not service or service.is_unproven or tostring(service.handle):find(", closed>$") then
    service = open[kind](host)
    known[kind][host.name] = service
  end
  return service.handle
end

--- Docker as a user that was named with -u.
---@param host prompt.Host
---@param user string
---@return any engine
function services.docker_as(host, user)
  if not has_remote_socket(host) then return services.connect(host, "docker") end
  local options = inventory_host.options_of(host.entry)
  options.as_user, options.socket_user, options.follow_become = user, user, true
  return require("docker").connect("unix://" .. DOCKER_SOCKET, { via = require("ssh").connect(options) })
end

--- The connection that has borrowed triage's access, if there is one.
---@param name string  of the host
---@param kind string
---@return prompt.Service?
function services.borrowed(name, kind)
  local service = known[kind][name]
  return service and service.source and not tostring(service.handle):find(", closed>$") and service or nil
end

--- The handles for those hosts of a group whose login is denied. The group's own calls report a host that is down.
---@param list table[]  hosts of the inventory
---@param kind string
---@return table<string, any>  by name
function services.borrow_for(list, kind)
  local handles = {}
  require("ops").each(list, { parallel = #list }, function(host)
    access.try(function() return services.connect(hosts.of(host), kind) end, { "ssh.*", kind .. ".*" })
    handles[host.name] = (services.borrowed(host.name, kind) or {}).handle
  end)
  access.tell()
  return handles
end

--- Call it when triage has got more access.
function services.choose_again()
  for kind, by_host in pairs(known) do
    for _, service in pairs(by_host) do service.is_unproven = kind ~= "zk" and not service.source end
  end
end

return services
