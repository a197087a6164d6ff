-- One member of an ensemble: how to query, start and stop it.
local ops, service, ssh, zk = require "ops", require "shared.service", require "ssh", require "zk"
local library, process = require "zookeeper.library", require "zookeeper.lib.process"
local connection_vars = require "shared.lib.connection_vars"
local log_format, server_log = require "zookeeper.lib.checks.log_format", require "shared.lib.server.log"
local start_failure = require "shared.lib.server.start_failure"
local secret, settings = require "ops.secret", library.settings

local DEFAULT_PORT = 2181
local OFF = { [false] = true, ["false"] = true, no = true }
local IMPLY_TLS = { "zk_ca_file", "zk_cert_file", "zk_key_file", "zk_server_name", "zk_tls_verify" }

---@class zookeeper.Member
---@field name string
---@field address string
---@field port integer  the client port on the host; from zoo.cfg once the layout is read
---@field own_port integer  the same as the server sees it, which differs for a container with a mapped port
---@field given_port integer?  a port that the inventory or the settings name
---@field given_id any  the host variable zookeeper_id
---@field service string  the name of the unit or init script; `control` may be something else
---@field control shared.Service
---@field container shared.Container?  `control`, if that is a container
---@field config string  the path of zoo.cfg, as the server sees it
---@field host any  ssh, as root
---@field vars table  of the inventory
---@field is_behind_jump_host boolean
---@field prefers_tunnel boolean?  only the tunnel has reached its client port
---@field layout zookeeper.MemberLayout  set by layout.apply
local Member = {}
Member.__index = Member

---@param address string
---@param port integer
---@return string
local function endpoint(address, port)
  return (address:find(":", 1, true) and "[" .. address .. "]" or address) .. ":" .. port
end

---@param own zookeeper.MemberLayout
function Member:use(own)
  self.layout, self.port, self.own_port = own, own.port or self.port, own.own_port or self.own_port
end

---@return string
function Member:endpoint() return endpoint(self.address, self.port) end

--- The client port as the host itself reaches it; nil: nothing listens there.
---@param member zookeeper.Member
---@return string?
local function local_endpoint(member)
  local facts = member.container and member.container:inspect()
  if facts and facts.pid == 0 then return nil end
  ---@type string?
  local address = process.listeners(member, member.own_port, facts and facts.pid)[1]
  if address and facts and facts.network ~= "host" then address = member.container.address(facts) end
  return address and endpoint(address, member.own_port)
end

--- Calls `send` with the client port: directly, and through the ssh connection if that fails. A firewall or
--- clientPortAddress often admits only the host itself.
---@generic T
---@param send fun(endpoint: string, via: any): T
---@return T? result
---@return any failure
function Member:reach(send)
  local own, errors = self.layout or {}, { "zk.*", "ssh.*", "deadline.exceeded" }
  local result, failure
  if not own.needs_tunnel and not self.prefers_tunnel then
    result, failure = ops.try(function()
      return send(self:endpoint(), self.is_behind_jump_host and self.host or nil)
    end, errors)
    -- Docker's proxy accepts connections before the server listens, and closes them.
    local code = failure and failure.code
    if own.error or code ~= "zk.unreachable" and not (self.container and code and code ~= "zk.timeout") then
      return result, failure
    end
  end
  local inner, unread = ops.try(function()
    return ops.deadline(settings.times.query, function() return local_endpoint(self) end)
  end, errors)
  if not inner then
    -- Without ssh, the direct route is the only one left.
    if unread then self.prefers_tunnel = nil end
    return nil, failure and failure.code == "zk.unreachable" and failure or unread
      or { code = "zk.unreachable", message = ("nothing listens on port %d"):format(self.own_port) }
  end
  local tunnelled, refused = ops.try(function() return send(inner, self.host) end, errors)
  if not refused and failure and failure.code == "zk.unreachable" then self.prefers_tunnel = true end
  return tunnelled, refused
end

---@param value any
---@return boolean
local function is_on(value) return value ~= nil and not OFF[value] end

--- True if the inventory asks for TLS, by the rules of zk.connect.
---@return boolean
function Member:wants_tls()
  if self.vars.zk_tls ~= nil then return is_on(self.vars.zk_tls) end
  for _, name in ipairs(IMPLY_TLS) do
    if self.vars[name] ~= nil then return true end
  end
  return false
end

--- The option `tls` for its client port; nil: that has no TLS.
---@return table?
function Member:tls()
  if not (self.layout or { has_tls = self:wants_tls() }).has_tls then return nil end
  local vars = self.vars
  local verify = vars.zk_tls_verify == nil or is_on(vars.zk_tls_verify)
  -- A tunnel has another address than the certificate.
  return { ca = vars.zk_ca_file, cert = vars.zk_cert_file, key = vars.zk_key_file, verify = verify,
    server_name = vars.zk_server_name or self.address }
end

--- The option `sasl` for a session; nil: the inventory has no login.
---@return table?
function Member:sasl()
  local vars = self.vars
  if not (vars.zk_sasl_user or vars.zk_sasl_mechanism) then return nil end
  local password = vars.zk_sasl_password
  return { user = vars.zk_sasl_user, mechanism = vars.zk_sasl_mechanism,
    password = password == "input" and secret.input("zk_sasl_password")
      or type(password) == "string" and secret.from(password) or password }
end

--- Sends a four-letter command.
---@param word string
---@return string? answer
---@return any failure  has `code` and `message`
function Member:ask(word)
  return self:reach(function(server, via)
    return zk.ask(server, word, { via = via, timeout = settings.times.query, connect_timeout = settings.times.query,
      tls = self:tls() })
  end)
end

--- The first process of its container; 0: that does not run; nil: it has none.
---@param member zookeeper.Member
---@return integer?
local function anchor_of(member) return member.container and member.container:inspect().pid end

---@param port integer  as the server sees it
---@return boolean
function Member:listens(port)
  local pid = anchor_of(self)
  return pid ~= 0 and process.listeners(self, port, pid)[1] ~= nil
end

--- The version that its process runs, also if that does not serve; nil: unknown.
---@return string?
function Member:version()
  local pid = anchor_of(self)
  return pid ~= 0 and process.version(self, pid) or nil
end

--- Identifies the server process by the boot and the socket of its client port; nil: nothing listens there.
---@return string?
function Member:process()
  local pid = anchor_of(self)
  if pid == 0 then return nil end
  local net = pid and ("/proc/%d/net"):format(pid) or "/proc/net"
  local found = self.host:read({ "grep", "-Ehs", ("^[0-9a-f-]+$|:%04X [0-9A-F:]+ 0A "):format(self.own_port),
    "/proc/sys/kernel/random/boot_id", net .. "/tcp", net .. "/tcp6" }, { accept = { 0, 1, 2 } }).stdout
  local inode = found:match(" 0A" .. (" +%S+"):rep(5) .. " +(%d+)")
  return inode and found:match("^%S*") .. " " .. inode
end

--- "stopped" includes a crash, and the pause before a supervisor's next attempt. A server that hangs is "running".
---@return "running"|"stopped"|"unknown"
---@return string reason
function Member:service_state() return service.state_of(self.control) end

--- True if it is stopped, and nothing listens on its client port. Raises one of `service.ERRORS` if that is unknown.
---@return boolean
function Member:is_down() return self.control:state() == "stopped" and not self:process() end

function Member:start() self.control:start(settings.times.start) end

--- Start it with `watch:start(timeout)` in a step's `run`. `watch:checking(condition)`, as `done` or `verify`, then
--- raises procedure.failed with the server's last error as soon as the server has exited.
---@param ctx ops.procedure.Context
---@return shared.StartWatch
function Member:watch(ctx) return start_failure.watch(ctx, self.name, self.control, log_format(self)) end

--- The error at the end of the logs of a stopped server; nil: there is none, or the host cannot be read.
---@return shared.LastError?
function Member:last_error()
  local found = server_log.last_error(self.control, log_format(self))
  return found and found.is_error and found or nil
end

function Member:stop() self.control:stop(settings.times.start) end

function Member:restart() self.control:restart(settings.times.start) end

--- Stops a server that hangs, with SIGKILL.
function Member:kill() self.control:kill(settings.times.start) end

--- The step "stop". Its undo starts the server if that ran before.
---@param ctx ops.procedure.Context
function Member:ensure_stopped(ctx) self.control:ensure_stopped(ctx, settings.times.start) end

---@param name string
---@param entry { address: string, via: any, vars: table }  of the inventory
---@return zookeeper.Member
local function open(name, entry)
  local vars = connection_vars(entry)
  local given_port = tonumber(vars.zookeeper_port or "") or settings.port ~= DEFAULT_PORT and settings.port or nil
  local member = setmetatable({ name = name, address = entry.address, is_behind_jump_host = entry.via ~= nil,
    port = given_port or DEFAULT_PORT, own_port = given_port or DEFAULT_PORT, given_port = given_port,
    service = vars.zookeeper_service or settings.service, config = vars.zookeeper_config or settings.config,
    given_id = vars.zookeeper_id, vars = vars, host = ssh.connect { host = name, as_user = "root" } }, Member)
  local choice = assert(service.choose(library, "zookeeper", { name = name, vars = vars }))
  member.control = service.open(member.host, choice, function() return process.pids_command(member) end)
  member.container = choice.container and member.control --[[@as shared.Container]] or nil
  return member
end

return { open = open }
