-- Finds the servers of a unit that hangs, or logs an error without an address: by its open connections, and for MySQL
-- by its environment. A host gets a command only if a server of the site has a problem that could be the cause.
local list, ops = require "ops.list", require "ops"
local listeners, subjects = require "triage.lib.host.listeners", require "triage.lib.result.subjects"

---@class triage.Client
---@field unit string
---@field of_mysql boolean?  its error is one of MySQL
---@field programs string[]?  its error is one of another server, with these processes. Without both fields, it waits
---  for an unknown server

---@alias triage.Server { host: triage.Host, listener: triage.Listener }

local MAX_CLIENTS = 20

-- The arguments are the unit, and the names of hosts. The environment has passwords, so only those names are printed.
local SCRIPT = [=[
export LC_ALL=C
unit=$1; shift
cd /proc || exit
pids=$(grep -slF -e "/$unit" [0-9]*/cgroup | head -n 50 | cut -d / -f 1)
{ for pid in $pids; do ls -ln "$pid/fd/" | head -n 2000; done; head -n 20000 net/tcp; head -n 20000 net/tcp6; } | awk '
  $NF ~ /^socket:/ { gsub(/[^0-9]/, "", $NF); own[$NF] = 1; next }
  $4 ~ /^0[12]$/ && $10 in own && !seen[$3]++ && ++count <= 200 { print "peer", $3 }'
for pid in $pids; do tr '\000' '\n' <"$pid/environ"; done | awk -v names="$*" '
  BEGIN { for (n = split(names, word, " "); n > 0; n--) wanted[word[n]] = 1 }
  toupper($0) ~ /^([A-Z0-9]*_)*(DB|DATABASE|DATASOURCE|MYSQL|MARIADB)_?(HOST|HOSTNAME|SERVER|URL|URI|DSN)=/ {
    sub(/^[^=]*=(.*@)?/, "")
    for (n = split($0, word, /[^-A-Za-z0-9_.]+/); n > 0; n--) if (word[n] in wanted) { print "name", word[n]; next }
    print "name -"
  }' | sort -u]=]

---@param server triage.Server
---@return boolean
local function is_mysql(server)
  local listener = server.listener
  return (listener.process == "mysqld" or listener.process == "mariadbd") and listener.port ~= 33060
end

--- Whether a problem of a server can be the cause. For a client that only waits, it must be one that harms.
---@param server triage.Server
---@param client triage.Client
---@param findings triage.Finding[]  of its host
---@return boolean
local function is_suspect(server, client, findings)
  local port, unit = "port:" .. server.listener.port, server.listener.unit
  if client.programs and not list.contains(client.programs, server.listener.process or "") then return false end
  return unit ~= client.unit and list.filter(findings, function(one)
    local names = one.subjects or {}
    if not client.of_mysql then return one.harms == true and list.contains(names, port) end
    return is_mysql(server) and (list.contains(names, port) or list.contains(names, "unit:" .. tostring(unit)))
  end)[1] ~= nil
end

--- The servers that a unit uses, of all that the site has.
---@param site triage.Site
---@param host triage.Host
---@param client triage.Client
---@param servers triage.Server[]
---@return triage.Server[]
local function servers_of(site, host, client, servers)
  local databases, argv = list.filter(servers, is_mysql), { "sh", "-c", SCRIPT, "opshost-triage", client.unit,
    "localhost", "127.0.0.1" }
  for _, server in ipairs(databases) do
    for _, name in ipairs { server.host.name, server.host.address, unpack(server.host.survey.lines.address) } do
      argv[#argv + 1] = name
    end
  end
  local output = host:once("servers of " .. client.unit, function() return (host:evidence(argv)) end)
  local used = {}
  for kind, place in output:gmatch("(%l+) (%S+)\n") do
    local hex, port = place:match("^(%x+):(%x+)$")
    local peer = subjects.host_at(site, host, hex and listeners.address_of(hex) or place)
    for _, server in ipairs((kind == "name" or client.of_mysql) and databases or servers) do
      local matches = server.host == peer and (not port or server.listener.port == tonumber(port, 16))
      used[#used + 1] = matches and server or nil
    end
  end
  if used[1] or not client.of_mysql or output:find("name ") then return used end
  -- Nothing tells, but only one database may be within its reach.
  used = list.filter(databases, function(server)
    return server.host == host or not subjects.is_loopback(server.listener.address)
  end)
  return list.filter(used, function(server) return server.host ~= used[1].host end)[1] and {} or used
end

--- Adds to the needs of each finding with a `client` those of its servers that have a problem.
---@param site triage.Site
---@param findings triage.Finding[]
return function(site, findings)
  local clients = list.filter(findings, function(finding) return finding.client ~= nil end)
  local hosts, on, servers = {}, {}, {}
  for _, host in ipairs(clients[1] and site.hosts or {}) do
    hosts[host.name] = host.reachable and host or nil
    on[host] = list.filter(findings, function(one) return one.host == host.name and one.kind == "problem" end)
    for _, listener in ipairs(host.listeners) do
      servers[#servers + 1] = listener.port and { host = host, listener = listener }
    end
  end
  ops.each({ unpack(clients, 1, math.min(#clients, MAX_CLIENTS)) }, { parallel = MAX_CLIENTS }, function(finding)
    local host = hosts[finding.host]
    ---@param server triage.Server
    ---@return boolean
    local function may_be_cause(server) return is_suspect(server, finding.client, on[server.host]) end
    if not (host and list.filter(servers, may_be_cause)[1]) then return end
    local causes = list.filter(servers_of(site, host, finding.client, servers), may_be_cause)
    -- A client may connect for each request. Its error still names the kind of server, and only one of those is broken.
    local broken = finding.client.programs and list.filter(servers, may_be_cause) or {}
    local is_one = not list.filter(broken, function(server) return server.listener.pid ~= broken[1].listener.pid end)[1]
    if not causes[1] and is_one then causes = broken end
    for _, server in ipairs(causes) do
      local need = (server.host == host and "port:" or "address:" .. server.host.name .. ":") .. server.listener.port
      if not list.contains(finding.needs, need) then table.insert(finding.needs, need) end
    end
  end)
end
