-- The hosts that triage checks, and how it reaches them.
local inventory, list, ops = require "ops.inventory", require "ops.list", require "ops"
local commands, connection_vars = require "triage.lib.commands", require "shared.lib.connection_vars"
local docker, machine, ssh = require "docker", require "local", require "ssh"
local settings = require("triage.library").settings

--- A host. The fields from `reachable` on are set before its checks run.
---@class triage.Host
---@field name string  its name in the inventory; "local" for this machine without an inventory
---@field address string
---@field entry ops.inventory.InventoryHost?  for `connect` of the bindings; nil: it is not in an inventory
---@field vars table<string, any>
---@field groups string[]
---@field is_named boolean  the user has selected hosts, so this one was not chosen by default
---@field wants_root boolean?  --sudo was given
---@field as_user string?  the user that its commands switch to; nil: they run as the login
---@field has_local_sudo boolean?  this machine with sudo, which does not help with sockets: opshost opens those itself
---@field sudo_remedy string?  what to do, if sudo was tried and has failed
---@field is_local boolean  this machine, without ssh
---@field ssh ssh.Host?  nil for this machine
---@field reachable boolean  its survey has succeeded. If not, "unknown" is already reported for the host
---@field processes table<string, integer>  names of its processes (15 characters at most) -> how many. Processes in its
---  containers are not counted
---@field ports table<integer, boolean>  the TCP ports on which something listens
---@field listeners triage.Listener[]  its listening TCP ports and Unix sockets
---@field clock_offset integer  seconds that its clock is ahead of ours: a time of the host, minus this, is our time
---@field mysql_socket triage.MysqlSocket?  set once its MySQL server was queried through root's socket login
---@field zk_tunnel string?  the address of its ZooKeeper server, if that was queried through ssh
---@field is_root boolean  the survey ran as root
---@field survey triage.Survey  only if it is reachable
---@field private shared table<any, table>
local Host = {}
Host.__index = Host

local hosts = {}

-- Bounds the memory that a flooding command can take here.
local MAX_OUTPUT = "1MiB"

--- Checks use stderr only as evidence, so its end is enough.
---@param result local.CommandResult
---@return local.CommandResult
local function with_stderr(result)
  result.stderr = result.stderr_tail or result.stderr
  return result
end

--- Runs a command that only reads. Any exit code is accepted, unless `accept` is given.
---@param command string[]
---@param options? table  RunOptions of ssh
---@return local.CommandResult
function Host:read(command, options)
  local all = { accept = "any", max_output = MAX_OUTPUT, grace = 0.2 }
  for name, value in pairs(options or {}) do all[name] = value end
  if self.as_user and type(command) == "table" then command, all.stdin = commands.through_stdin(command, all.stdin) end
  if self.ssh then return with_stderr(self.ssh:read(command, all)) end
  if self.as_user then
    local argv = { "sudo", "-n", "-u", self.as_user, "--" }
    if all.env then argv[#argv + 1] = "env" end
    for name, value in pairs(all.env or {}) do argv[#argv + 1] = name .. "=" .. value end
    for _, word in ipairs(command) do argv[#argv + 1] = word end
    command = argv
  end
  return with_stderr(machine.read(command, all))
end

--- Runs a command that adds evidence to a known problem. It gets a part of the check's time, so that a slow or failed
--- command does not turn that problem into "unknown".
---@param command string[]
---@return string stdout  empty after an error
---@return string? missing  after an error: a line of evidence that says so
function Host:evidence(command)
  local result, failure = ops.try(function()
    return ops.deadline(settings.timeout * 0.4, self.read, self, command)
  end, { "deadline.exceeded", "ssh.*", "local.*" })
  if result then return result.stdout_tail or result.stdout end
  return "", "no further details: " .. (failure.code == "deadline.exceeded" and "timeout" or failure.message)
end

--- The host for a binding that runs commands.
---@return any
function Host:place()
  return self.ssh or self.as_user and { read = function(...) return self:read(...) end } or machine
end

---@return docker.Engine
function Host:docker()
  if self.vars.docker_endpoint then return docker.connect(self.entry --[[@as any]]) end
  return docker.connect("unix:///var/run/docker.sock", { via = self.ssh })
end

---@param group string
---@return boolean
function Host:in_group(group) return list.contains(self.groups, group) end

--- Calls `fn` once for this host and key, and gives each caller its result or its error. Checks share a connection so.
---@generic T
---@param key any
---@param fn fun(): T
---@return T
function Host:once(key, fn)
  local slot = self.shared[key]
  if slot then
    ops.wait_until(function() return slot.ended == true end, { every = 0.02, timeout = "1h" })
  else
    slot = {}
    self.shared[key] = slot
    slot.ok, slot.value = pcall(fn)
    slot.ended = true
  end
  if not slot.ok then error(slot.value, 0) end
  return slot.value
end

---@param name string
---@param entry ops.inventory.InventoryHost?
---@return triage.Host
local function new(name, entry)
  local vars = entry and connection_vars(entry) or {}
  local connection = rawget(vars, "ansible_connection")
  local is_local = not entry and name == "local" or connection == "local" or connection == "ansible.builtin.local"
  return setmetatable({ name = name, entry = entry, vars = vars, groups = entry and entry.groups or {},
    address = entry and entry.address or is_local and "127.0.0.1" or name:match("^.*@([^:]*)") or name:match("^[^:]*"),
    is_local = is_local, reachable = false, processes = {}, ports = {}, is_root = false, shared = {}, listeners = {},
    clock_offset = 0 }, Host)
end

--- Creates the ssh handle. That raises for a host with an invalid variable, so it is part of the host's survey.
--- Triage only reads, so it follows ansible_become in any inventory.
---@param host triage.Host
---@param as_login boolean?  true: switch to no other user, whatever is configured
function hosts.connect(host, as_login)
  if host.is_local then return end
  local options = { host = host.entry or host.name, follow_become = not as_login }
  local login, address = host.name:match("^([%w._-]+)@([^:]+)$")
  if login and not host.entry then options.user, options.host = login, address end
  if as_login or host.wants_root or settings.sudo then options.as_user = not as_login and "root" end
  host.ssh = ssh.connect(options)
  host.as_user = ssh.default_user(host.ssh)
end

--- The user that commands on this machine should switch to.
---@param host triage.Host
---@return string?
function hosts.local_user(host)
  if host.wants_root or settings.sudo then return "root" end
  local entry = host.entry or { name = host.name, address = host.address, groups = {}, vars = {} }
  return ssh.default_user(entry, { follow_become = true })
end

--- The hosts of a selection. Without an inventory these are names as ssh takes them, and the default is this machine.
---@param selection string?
---@return triage.Host[]
function hosts.select(selection)
  local entries, failure = ops.try(function() return inventory.hosts(selection) end,
    selection == "local" and { "inventory.not_chosen", "inventory.limit", "inventory.unknown_host" }
    or { "inventory.not_chosen" })
  local result = list.map(entries or {}, function(entry) return new(entry.name, entry) end)
  for name in (entries and "" or selection or "local"):gmatch("[^,]+") do
    if name:find("^[@!&]") or name:find("[*?[]") then error(failure, 0) end
    result[#result + 1] = new(name)
  end
  for _, host in ipairs(result) do host.is_named = selection ~= nil end
  if not result[1] then error(("%s selects no host"):format(selection or "the inventory"), 0) end
  return result
end

return hosts
