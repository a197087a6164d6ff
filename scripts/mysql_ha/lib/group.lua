-- The servers of one replication group, and their roles.
local inventory, list, mysql, ops = require "ops.inventory", require "ops.list", require "mysql", require "ops"
local param, ssh, zk = require("ops.procedure").param, require "ssh", require "zk"
local boot, library = require "mysql_ha.lib.boot", require "mysql_ha.library"
local connection_vars = require "shared.lib.connection_vars"
local service, settings = require "shared.service", library.settings

local DEFAULT = "@mysql"

local group = {
  PARAM = param.hosts { default = { DEFAULT }, doc = "the primary and all its replicas" },
  -- `local` and `http` are also for the site's hooks.
  USES = { mysql = "change", ssh = "change", zk = "change", http = "change", ["local"] = "change" },
  --- The errors of a server that is down, slow or broken.
  FAILURES = { "mysql.*", "wait.timeout", "deadline.exceeded", "procedure.goal", "procedure.failed" },
}

---@class mysql_ha.Server
---@field name string  in the inventory
---@field db mysql.Database
---@field address string  as the other servers reach it
---@field port integer
---@field own_port integer  where it listens
---@field aliases table<string, boolean>  the host names and addresses by which replicas may know it
---@field id string?  its server_id, once `replication.follows` has needed it
---@field runner shared.ServiceChoice?  what starts and stops it; nil: ssh is not used
---@field service string?  its systemd unit or init script, if that is its runner
---@field container string?  its container, if that is its runner
---@field has_files boolean  ssh reaches its files and programs, which it does not in a container
---@field route string?  the host through which `db` connects, if the inventory has `mysql_via`
---@field connection any
---@field is_off boolean?  true: neither the server nor its host has answered the last survey
---@field version string?
---@field rules { promotion: string?, location: string?, in_maintenance: boolean?, kept_source: string? }
local Server = {}
Server.__index = Server

---@return any  an ssh connection, as root
function Server:host()
  if not self.runner then
    error(("this needs ssh to %s: name its service in settings.mysql_ha.service"):format(self.name), 0)
  end
  self.connection = self.connection or ssh.connect { host = self.name, as_user = "root" }
  return self.connection
end

---@return shared.Service
function Server:control()
  return service.open(self:host(), self.runner, function() return boot.pids_command(self) end)
end

--- Why `has_files` is false.
---@return string
function Server:why_no_files()
  return self.container and ("opshost does not read or change the files of %s, which runs in a container")
    :format(self.name) or ("opshost has no ssh to %s; name its service in settings.mysql_ha.service"):format(self.name)
end

--- The value of an SQL expression.
---@param expression string
---@return any
function Server:value(expression)
  return self.db:one("SELECT " .. expression .. " AS value", nil, { timeout = settings.times.query }).value
end

---@return boolean
---@return string seen
function Server:answers()
  local _, failure = ops.try(function() return self:value "1" end, { "mysql.*" })
  return not failure, failure and failure.message or self.name .. " answers"
end

---@return boolean
function Server:is_writable()
  local read_only = tostring(self:value "@@GLOBAL.read_only")
  return read_only == "0" or read_only == "OFF"
end

---@return boolean
function Server:is_mariadb()
  self.version = self.version or self:value "VERSION()"
  return self.version:find("MariaDB", 1, true) ~= nil
end

--- The GTIDs that it has written or applied.
---@return string
function Server:executed()
  return mysql.gtid_union(self:value(self:is_mariadb()
    and "CONCAT(@@GLOBAL.gtid_binlog_state, ',', @@GLOBAL.gtid_slave_pos)" or "@@GLOBAL.gtid_executed"), "")
end

---@class mysql_ha.Group
---@field names string[]
---@field servers mysql_ha.Server[]
---@field selected string?  the selection of a plain script
---@field candidate mysql_ha.Server?  given: no other server is going to be promoted
local Group = {}
Group.__index = Group

local IS_TRUE = { ["true"] = true, yes = true, ["1"] = true, ["false"] = false, no = false, ["0"] = false }

--- A misspelt rule is an error: ignoring it would promote the server that the site has excluded.
---@param host table  of the inventory
---@return table
local function rules_of(host)
  local vars = host.vars
  local promotion, in_maintenance = vars.mysql_promotion, IS_TRUE[tostring(vars.mysql_maintenance or false):lower()]
  if promotion ~= nil and not list.contains({ "prefer", "avoid", "never" }, promotion) then
    error(("mysql_promotion of %s is %q; use prefer, avoid or never"):format(host.name, tostring(promotion)), 0)
  elseif in_maintenance == nil then
    error(("mysql_maintenance of %s is %q; use true or false"):format(host.name, tostring(vars.mysql_maintenance)), 0)
  end
  return { promotion = promotion, location = vars.mysql_location and tostring(vars.mysql_location) or nil,
    in_maintenance = in_maintenance or nil, kept_source = vars.mysql_source and tostring(vars.mysql_source) or nil }
end

---@param names string[]  hosts of the inventory
---@param logins? table<string, { host: table, db: mysql.Database }?>  by name: used instead of the inventory
---@return mysql_ha.Group
function group.open(names, logins)
  return setmetatable({ names = names, servers = list.map(names, function(name)
    local login = logins and logins[name]
    local host = login and login.host or inventory.host(name)
    local runner, vars = service.choose(library, "mysql", host), connection_vars(host)
    return setmetatable({
      name = name, runner = runner, service = runner and runner.service, container = runner and runner.container,
      has_files = runner ~= nil and not runner.container, rules = rules_of(host),
      route = vars.mysql_via == "ssh" and name or vars.mysql_via or nil,
      address = host.vars.mysql_replication_address or host.address,
      port = tonumber(host.vars.mysql_replication_port or vars.mysql_port or 3306),
      own_port = tonumber(vars.mysql_port or 3306),
      aliases = { [name] = true, [host.address] = true, [host.vars.mysql_replication_address or name] = true },
      db = login and login.db
        or mysql.connect { host = host, connect_timeout = settings.times.query, timeout = settings.times.statement },
    }, Server)
  end) }, Group)
end

---@param selection string
---@return string[]
local function names_of(selection) return list.map(inventory.hosts(selection), function(host) return host.name end) end

--- For a plain script, which takes `--servers SELECTION` and at most one flag.
---@param arguments string[]
---@param flag string?
---@return mysql_ha.Group
function group.of_arguments(arguments, flag)
  local rest = table.concat(list.filter(arguments, function(word) return word ~= flag end), " ")
  local selection = rest == "" and DEFAULT or rest:match("^%-%-servers[ =](%S+)$")
  if not selection then
    error(("unknown arguments %q; use [--servers HOSTS]%s"):format(rest, flag and " [" .. flag .. "]" or ""), 0)
  end
  local names = names_of(selection)
  if #names == 0 then error(selection .. " selects no host; name the servers with --servers", 0) end
  local opened = group.open(names)
  opened.selected = selection
  return opened
end

---@param name string
---@return mysql_ha.Server
function Group:get(name)
  return list.filter(self.servers, function(server) return server.name == name end)[1]
    or error(("%s is not one of the servers: %s"):format(name, table.concat(self.names, ", ")), 0)
end

---@param ... string?
---@return mysql_ha.Server[]  all servers without these
function Group:others(...)
  local names = { ... }
  return list.filter(self.servers, function(server) return not list.contains(names, server.name) end)
end

--- What a command line needs to select these servers.
---@return string
function Group:selection()
  local names = table.concat(self.names, ",")
  local usual = ops.try(function() return names_of(DEFAULT) end, { "inventory.*" }) or {}
  return table.concat(usual, ",") == names and "" or " --servers " .. names
end

--- The command line of a procedure for these servers.
---@param words string  such as "rejoin --target db1"
---@return string
function Group:command(words) return "opshost run mysql_ha." .. words .. self:selection() end

--- Calls fn under the ZooKeeper lock, if the site has one. It keeps two operators from promoting different servers.
---@param fn function
---@return any
function Group:locked(fn)
  if not settings.zookeeper then return fn() end
  -- Without `acl`, a protected parent would refuse the lock, and so block a failover.
  return zk.connect { hosts = settings.zookeeper }:lock(settings.lock, { timeout = "2m", acl = "open" }, fn)
end

--- The name of the server whose address a replica's status has; nil: it is none of the group.
---@param status mysql.ReplicaStatus
---@return string?
function Group:source_of(status)
  for _, server in ipairs(self.servers) do
    local port = server.address == status.primary_host and server.port or server.own_port
    if server.aliases[status.primary_host] and status.primary_port == port then return server.name end
  end
  return nil
end

--- Identifies a replica's source by its id. The address counts only if no id contradicts it: a proxy or a virtual
--- address may lead to another server, which would give a wrong topology.
---@param self mysql_ha.Group
---@param survey table
---@param member table  a replica
---@return string?
local function identify_source(self, survey, member)
  local status = member.status
  local by_id, by_address = survey.by_name[member.replicates_from or ""], survey.by_name[self:source_of(status) or ""]
  if by_id then return by_id.name end
  local is_connected = status.io == "running" and status.received.file ~= ""
  local id = by_address and by_address.server_id
  local is_other = is_connected and id ~= nil and id ~= status.primary_server_id
  return by_address and not is_other and by_address.name or nil
end

--- The server at the top of most replicas. That is the last primary, even if it is dead or has restarted read-only.
---@param survey table
---@return string?  nil: there is no single one
local function root_of(survey)
  local below, root, most = {}, nil, 0
  for _, member in ipairs(survey.members) do
    local top, passed = member, {}
    while top and top.source and not passed[top] do passed[top], top = true, survey.by_name[top.source] end
    if top and top ~= member and not top.source then below[top.name] = (below[top.name] or 0) + 1 end
  end
  for name, count in pairs(below) do
    if count >= most then root, most = count > most and name or nil, count end
  end
  return root
end

--- The result of mysql.topology, with `by_name`, `primary` (the only writable server) and `root`. A replica also has
--- `status`, `source` (a name, or HOST:PORT) and `is_source_known`.
---@param absent string?  a server that is known not to answer, so that nothing waits for it
---@return table
function Group:survey(absent)
  local databases = {}
  for _, server in ipairs(self:others(absent)) do databases[server.name] = server.db end
  local seen = mysql.topology(databases, { max_lag = settings.max_lag, timeout = settings.times.query })
  local survey = { members = {}, writable = seen.writable, problems = seen.problems, by_name = {} }
  -- Plain copies, because a record would raise an error for an added field that is nil.
  for i, member in ipairs(seen.members) do
    survey.members[i] = {}
    for name, value in pairs(member) do survey.members[i][name] = value end
  end
  if absent then
    table.insert(survey.members, { name = absent, reachable = false,
      error = { code = "mysql.unreachable", message = "its host does not answer" } })
    table.sort(survey.members, function(a, b) return a.name < b.name end)
  end
  for _, member in ipairs(survey.members) do survey.by_name[member.name] = member end
  for _, member in ipairs(survey.members) do
    member.status = member.replicas and member.replicas[1]
    local source = member.status and identify_source(self, survey, member)
    member.source, member.is_source_known = source or member.replicates_from, source ~= nil
  end
  survey.primary = #survey.writable == 1 and survey.writable[1] or nil
  survey.root = root_of(survey) or survey.primary
  return survey
end

return group
