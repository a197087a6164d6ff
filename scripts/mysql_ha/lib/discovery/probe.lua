-- Reads one server, and its host, for mysql_ha.discover. It connects with the variables that the inventory will have.
local inventory, keepalived, list = require "ops.inventory", require "keepalived", require "ops.list"
local mysql, ops, ssh, version = require "mysql", require "ops", require "ssh", require "ops.version"
local boot, project = require "mysql_ha.lib.boot", require "mysql_ha.lib.discovery.project"
local readers, service = require "mysql_ha.lib.readers", require "shared.service"
local times = require("mysql_ha.library").settings.times

local probe = {}

---@class mysql_ha.Found
---@field key string  the same at all addresses of a server
---@field id string
---@field hostname string
---@field port integer  where it listens
---@field version string
---@field writable boolean
---@field status mysql.ReplicaStatus?
---@field semi_sync mysql.SemiSync?
---@field readers { registered: mysql_ha.Reader[]?, clients: string[]? }
---@field unsupported string?  why the library cannot operate it
---@field routes mysql_ha.Route[]  the addresses at which it has answered
---@field address mysql_ha.Address  the best of these
---@field known_as mysql_ha.Address?  how its replicas name it
---@field source mysql_ha.Found?
---@field name string
---@field service string?
---@field has_keepalived boolean?
---@field login mysql_ha.Variables?  from the chosen inventory, without the variables that all servers share

---@param address mysql_ha.Address
---@param options mysql_ha.DiscoverOptions
---@return any  a host of an inventory
local function host_at(address, options)
  local name = address.host:gsub("[^%w.-]", "-")
  local host = { name = name, variables = { address = address.host, mysql_port = address.port } }
  host = inventory.parse(project.inventory({ host }, options.variables), { format = "ini" }):host(name)
  return options.logins and options.logins:complete(host, address) or host
end

---@param release string
---@param variables table<string, string>
---@param channels mysql.ReplicaStatus[]
---@return string?
local function why_unsupported(release, variables, channels)
  local oldest = release:find("MariaDB", 1, true) and "10.11" or "5.7"
  return variables.wsrep_on == "ON" and "is a member of a Galera cluster, which mysql_ha does not operate"
    or (variables.group_replication_group_name or "") ~= ""
    and "is configured for Group Replication, which mysql_ha does not operate"
    or version.compare(release:match("^[%d.]*%d"), oldest) < 0
    and ("runs %s, which is too old; upgrade it to %s or newer"):format(release, oldest)
    or (channels[2] or channels[1] and channels[1].channel ~= "")
    and "has named replication channels (multi-source), which mysql_ha does not operate" or nil
end

---@param db mysql.Database
---@return mysql_ha.Found
local function describe(db)
  local variables, channels = db:variables(), db:replica_channels()
  local member = mysql.topology({ server = db }, { timeout = times.query }).members[1]
  if member.writable == nil then error(member.error, 0) end
  return { id = member.server_id, hostname = variables.hostname, port = tonumber(variables.port),
    key = table.concat({ member.server_id, variables.server_uuid or "", variables.hostname, variables.port }, " "),
    version = member.version, writable = member.writable, status = channels[1], semi_sync = member.semi_sync,
    readers = readers.read(db, member.version), unsupported = why_unsupported(member.version, variables, channels) }
end

---@param address mysql_ha.Address
---@param options mysql_ha.DiscoverOptions
---@param password any  read once, because a person may have to type it
---@return mysql_ha.Found?
---@return table? failure
function probe.server(address, options, password)
  return ops.try(function()
    return ops.with(mysql.connect { host = host_at(address, options), password = password,
      connect_timeout = times.query, timeout = times.query }, describe)
  end, { "mysql.*", "ssh.*", "inventory.*", "secret.*" })
end

-- Prints the server's pid, the number of servers, and the names that its service may have. A server that was
-- started through a loader has the loader's process name.
local SERVICES = boot.FIND_SERVER .. [[
pid=$(servers "$@" | head -n 1)
[ -n "$pid" ] || exit 0
echo "$pid $(cat /proc/[0-9]*/comm 2>/dev/null | grep -cxF -e mysqld -e mariadbd -e "$(cat "/proc/$pid/comm")")"
if [ -d /run/systemd/system ]; then sed -n 's,.*/\([^/]*\)\.service$,\1,p' "/proc/$pid/cgroup" | head -n 1
else ls /etc/init.d; fi | grep -iE 'mysql|maria|percona' || :]]

--- A fence must not stop another server. So a service needs the server's process, or to run where there is no other.
---@param host any
---@param port integer
---@return string?
local function service_of(host, port)
  local output = host:read({ "sh", "-c", SERVICES, "sh", "", tostring(port) }).stdout
  local pid, count, names = output:match("^(%d+) (%d+)\n(.*)")
  for name in (names or ""):gmatch("[^\n]+") do
    local unit = service.open(host, { service = name }, function() return { "echo", pid } end) --[[@as shared.Unit]]
    -- Package managers leave copies such as mysql.dpkg-old.
    if name:find("^[%w@_-]+$") and (unit:owned({ pid })[1] or count == "1" and service.state_of(unit) == "running") then
      return name
    end
  end
  return nil
end

--- Sets `service` and `has_keepalived`.
---@param server mysql_ha.Found
---@param options mysql_ha.DiscoverOptions
---@return string[]? virtual  the addresses that keepalived moves
---@return table? failure
function probe.host(server, options)
  return ops.try(function()
    local host = ssh.connect { host = host_at(server.address, options), as_user = "root" }
    local virtual, given = {}, options.variables
    if not (given.mysql_service or given.mysql_container or given.mysql_start) then
      server.service = service_of(host, server.port)
    end
    local status = host:exists("/etc/keepalived/keepalived.conf") and keepalived.node(host):status { details = false }
    for _, instance in ipairs(status and status.instances or {}) do
      for _, entry in ipairs(instance.addresses) do
        virtual[#virtual + 1] = not list.contains(virtual, entry.address) and entry.address or nil
      end
    end
    server.has_keepalived = status and status.running and virtual[1] ~= nil
    return virtual
  end, { "ssh.*", "keepalived.*", "inventory.*", "secret.*" })
end

return probe
