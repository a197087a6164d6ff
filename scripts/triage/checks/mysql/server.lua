-- The first queries of a MySQL server, which its checks share. They run in turn, so that triage takes few connections
-- of a server that is near its limit.
local list, mysql, ops = require "ops.list", require "mysql", require "ops"
local settings, subjects = require("triage.library").settings, require "triage.lib.result.subjects"

---@class triage.MysqlServer
---@field db mysql.Database
---@field failure any  why it does not answer; the other fields are then missing
---@field values table<string, string>  variables and status counters, by their names in lower case
---@field sessions table[]  rows of SHOW PROCESSLIST
---@field is_crowded boolean?  it is near max_connections
---@field unseen string?  why it was not queried, if that is no fault of the server
---@field remedy string?  for `unseen`
---@field note string?  why the inventory's login was not used
---@field is_in_use boolean?  see server.in_turn

---@class triage.MysqlSocket
---@field path string
---@field client string  the name of the server's command-line client

local server = { NO_LOGIN = "MySQL, because the inventory has no login, and its socket needs root" }

local SET_LOGIN = "set mysql_user or mysql_defaults_file"

-- The checks of one server take up to this many connections if they run at the same time.
local SPARE_CONNECTIONS = 10

-- SHOW needs no temporary table on disk and no table lock, so it answers on a full disk and during a lock wait.
local VALUES = {
  "SHOW GLOBAL VARIABLES WHERE Variable_name IN ('max_connections', 'max_user_connections', 'have_ssl', 'gtid_mode', "
    .. "'wsrep_on', 'group_replication_group_name', 'server_id', 'read_only', 'gtid_executed', 'gtid_current_pos', "
    .. "'datadir')",
  "SHOW GLOBAL STATUS WHERE Variable_name IN ('Threads_connected', 'Ssl_server_not_after', 'Ssl_server_not_before')",
}

--- The ports and sockets of the server's process.
---@param host triage.Host
---@return triage.Listener[]
local function listeners_of(host)
  return list.filter(host.listeners or {}, function(one)
    return (one.process == "mysqld" or one.process == "mariadbd") and one.port ~= 33060
      and not (one.socket or ""):find("mysqlx")
  end)
end

--- The socket through which root may log in without a password, as on Debian and Ubuntu.
---@param host triage.Host
---@return triage.MysqlSocket?
local function root_socket(host)
  if host.has_local_sudo then return nil end
  local found = host.is_root and list.filter(listeners_of(host), function(one) return one.socket end)[1]
  return found and { path = found.socket, client = found.process == "mariadbd" and "mariadb" or "mysql" } or nil
end

---@param host triage.Host
---@return boolean
local function has_own_login(host)
  local vars = host.vars
  return (vars.mysql_user or vars.mysql_defaults_file or vars.mysql_login_path or vars.mysql_via) ~= nil
end

--- Whether there is a login to try: that of the inventory, or root's socket login.
---@param host triage.Host
---@return boolean
function server.has_login(host) return has_own_login(host) or root_socket(host) ~= nil end

--- Reports a server without any login.
---@param host triage.Host
---@param report triage.Report
function server.report_no_login(host, report)
  if not host.reachable or server.is_absent(host) then
    report:not_seen("MySQL, because it cannot be queried", host.name, false)
  elseif host.has_local_sudo then
    report:not_seen(server.NO_LOGIN, host.name, "run opshost as root")
  elseif host.is_root then
    report:not_seen("MySQL, because the inventory has no login, and no socket was found", host.name, SET_LOGIN)
  else
    report:not_seen(server.NO_LOGIN, host.name)
  end
end

---@param host triage.Host
---@return integer
function server.port(host)
  local own = not has_own_login(host) and listeners_of(host)[1]
  return tonumber(host.vars.mysql_port or "") or own and own.port or 3306
end

--- Whether the survey shows that the server does not run. In a container it would not be seen.
---@param host triage.Host
---@return boolean
function server.is_absent(host)
  local processes = host.processes
  return host.reachable and host.survey.uptime ~= nil and not host.ports[server.port(host)]
    and not (processes.mysqld or processes.mariadbd or processes.dockerd or processes.conmon or processes.containerd)
end

--- A login alone does not count, because inventories often give it to all hosts. The port shows a container.
---@param host triage.Host
---@return boolean
function server.runs_on(host)
  return host:in_group "mysql" or (host.processes.mysqld or host.processes.mariadbd) ~= nil
    or server.has_login(host) and host.ports[server.port(host)] == true
end

--- The unit of the server. Debian's MariaDB has the alias mysql.service, under which the journal has nothing.
---@param host triage.Host
---@return string
function server.unit(host)
  local running = listeners_of(host)[1]
  if running and running.unit then return running.unit end
  local unit = tostring(host.vars.mysql_service or require("mysql_ha.library").settings.service or "mysql")
  local real = host.reachable and host.survey.has.systemd and host:once(server.unit, function()
    local shown = host:evidence { "systemctl", "show", "-p", "Id,LoadState", "--", unit, "mariadb", "mysqld" }
    return shown:match("Id=(%S+)\nLoadState=loaded") or false
  end)
  return real or unit:gsub("%.service$", "") .. ".service"
end

--- The server as the subject of a finding that its clients notice.
---@param host triage.Host
---@return string[]
function server.subjects(host)
  local names = { "port:" .. server.port(host), "unit:" .. server.unit(host) }
  for _, one in ipairs(listeners_of(host)) do names[#names + 1] = one.socket and "socket:" .. one.socket end
  return names
end

--- The data directory as a need, so that a full disk explains a finding only if the server writes to it.
---@param seen triage.MysqlServer
---@return string
function server.files(seen) return "file:" .. (seen.values.datadir or "/var/lib/mysql") end

--- The timeout of one query. It is short, so that a frozen server does not use up the check's time and hide the others.
---@return number
function server.patience() return settings.timeout * 0.35 end

---@param options table  of mysql.connect
---@return triage.MysqlServer
local function query(options)
  local seen = { values = {} }
  seen.failure = select(2, ops.try(function()
    ops.deadline(server.patience(), function()
      options.timeout = server.patience()
      seen.db = mysql.connect(options)
      for _, statement in ipairs(VALUES) do
        for _, row in ipairs(seen.db:query(statement)) do seen.values[row.Variable_name:lower()] = row.Value end
      end
      seen.sessions = seen.db:query "SHOW PROCESSLIST"
      seen.is_crowded = seen.values.max_connections - seen.values.threads_connected < SPARE_CONNECTIONS
    end)
  end, { "mysql.*", "ssh.*", "inventory.*", "deadline.exceeded" }))
  return seen
end

--- Logs in as root through the socket. Triage has chosen that login itself, so its refusal is no fault of the server.
---@param host triage.Host
---@param socket triage.MysqlSocket
---@return triage.MysqlServer
local function query_as_root(host, socket)
  local seen = query { via = host.ssh, socket = socket.path, socket_user = host.ssh and "root", user = "root" }
  local failure = seen.failure
  if failure and failure.code ~= "deadline.exceeded" and failure.code ~= "mysql.timeout"
    and not failure.message:find("Too many connections") then
    seen.unseen, seen.remedy = "MySQL, because root's socket login has failed: " .. failure.message, SET_LOGIN
  else
    host.mysql_socket = socket
  end
  return seen
end

--- The address of a server that listens only for its own host, which is the default of Debian's MariaDB.
---@param host triage.Host
---@return string?
local function loopback_address(host)
  local bound = list.filter(host.listeners or {}, function(one) return one.port == server.port(host) end)
  local others = list.filter(bound, function(one) return not subjects.is_loopback(one.address) end)
  return bound[1] and not others[1] and bound[1].address or nil
end

---@param host triage.Host  with a login
---@return triage.MysqlServer
function server.of(host)
  return host:once(server, function()
    local socket = root_socket(host)
    if socket and not has_own_login(host) then return query_as_root(host, socket) end
    local seen = query { host = host.entry }
    local code = seen.failure and seen.failure.code
    local address = code == "mysql.unreachable" and not host.vars.mysql_via and loopback_address(host)
    -- Ansible roles use the name mysql_user too, for other accounts.
    local as_root = socket and (address or code == "mysql.access") and query_as_root(host, socket)
    if as_root and not as_root.unseen then
      as_root.note = address and "MySQL listens only on " .. address
        or "MySQL refuses the login of the inventory, so triage has used root's socket login"
      return as_root
    elseif address then
      seen.unseen, seen.remedy = "MySQL, because it listens only on " .. address, "set mysql_via=ssh"
    end
    return seen
  end)
end

--- Calls a function that queries the server. On a crowded server the checks share the connection that they have, one
--- after the other: a second one may be refused, and then the lock wait that has filled the server would stay unknown.
---@param seen triage.MysqlServer
---@param fn function
---@return any
function server.in_turn(seen, fn)
  if not seen.is_crowded then return fn() end
  while seen.is_in_use do
    ops.wait_until(function() return not seen.is_in_use end, { every = 0.02, timeout = "1h" })
  end
  seen.is_in_use = true
  local ok, value = pcall(fn)
  seen.is_in_use = false
  if not ok then error(value, 0) end
  return value
end

--- A check of a server that answers. mysql.status reports the others.
---@param fn fun(seen: triage.MysqlServer, report: triage.Report, host: triage.Host)
---@return fun(host: triage.Host, report: triage.Report)
function server.check(fn)
  return function(host, report)
    if not server.has_login(host) then return server.report_no_login(host, report) end
    local seen = server.of(host)
    if seen.unseen then return report:not_seen(seen.unseen, nil, seen.remedy) end
    if seen.failure then
      return report:not_seen("the sessions of MySQL, because it cannot be queried", nil, false)
    end
    local _, refusal = ops.try(function() server.in_turn(seen, function() fn(seen, report, host) end) end,
      { "mysql.access" })
    if refusal then report:not_seen("the sessions of MySQL (needs the privilege PROCESS)", nil, "grant PROCESS") end
  end
end

return server
