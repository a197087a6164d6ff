-- The first queries of a MySQL server, which its checks share. They run in turn, so that triage takes few connections
-- of a server that is near its limit.
local mysql, ops = require "mysql", require "ops"
local settings = require("triage.library").settings

---@class triage.MysqlServer
---@field db mysql.Database
---@field failure any  why it does not answer; the other fields are then missing
---@field values table<string, string>  variables and status counters, by their names in lower case
---@field sessions table[]  rows of SHOW PROCESSLIST
---@field is_crowded boolean?  it is near max_connections
---@field is_in_use boolean?  see server.in_turn

local server = { NO_LOGIN = "MySQL, because the inventory has no login (mysql_user or mysql_defaults_file)" }

-- The checks of one server take up to this many connections if they run at the same time.
local SPARE_CONNECTIONS = 10

-- SHOW needs no temporary table on disk and no table lock, so it answers on a full disk and during a lock wait.
local VALUES = {
  "SHOW GLOBAL VARIABLES WHERE Variable_name IN ('max_connections', 'max_user_connections', 'have_ssl', 'gtid_mode', "
    .. "'wsrep_on', 'group_replication_group_name', 'server_id', 'read_only', 'gtid_executed', 'gtid_current_pos', "
    .. "'datadir')",
  "SHOW GLOBAL STATUS WHERE Variable_name IN ('Threads_connected', 'Ssl_server_not_after', 'Ssl_server_not_before')",
}

---@param host triage.Host
---@return boolean
function server.has_login(host)
  local vars = host.vars
  return (vars.mysql_user or vars.mysql_defaults_file or vars.mysql_login_path or vars.mysql_via) ~= nil
end

---@param host triage.Host
---@return integer
function server.port(host) return tonumber(host.vars.mysql_port or "") or 3306 end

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
  for _, one in ipairs(host.listeners or {}) do
    if one.unit and (one.process == "mysqld" or one.process == "mariadbd") then return one.unit end
  end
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
  for _, one in ipairs(host.listeners or {}) do
    names[#names + 1] = one.socket and "unit:" .. (one.unit or "") == names[2] and "socket:" .. one.socket or nil
  end
  return names
end

--- The data directory as a need, so that a full disk explains a finding only if the server writes to it.
---@param seen triage.MysqlServer
---@return string
function server.files(seen) return "file:" .. (seen.values.datadir or "/var/lib/mysql") end

--- The timeout of one query. It is short, so that a frozen server does not use up the check's time and hide the others.
---@return number
function server.patience() return settings.timeout * 0.35 end

---@param host triage.Host  with a login
---@return triage.MysqlServer
function server.of(host)
  return host:once(server, function()
    local seen = { values = {} }
    seen.failure = select(2, ops.try(function()
      ops.deadline(server.patience(), function()
        seen.db = mysql.connect { host = host.entry --[[@as any]], timeout = server.patience() }
        for _, statement in ipairs(VALUES) do
          for _, row in ipairs(seen.db:query(statement)) do seen.values[row.Variable_name:lower()] = row.Value end
        end
        seen.sessions = seen.db:query "SHOW PROCESSLIST"
        seen.is_crowded = seen.values.max_connections - seen.values.threads_connected < SPARE_CONNECTIONS
      end)
    end, { "mysql.*", "ssh.*", "inventory.*", "deadline.exceeded" }))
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
    if not server.has_login(host) then return report:not_seen(server.NO_LOGIN) end
    local seen = server.of(host)
    if seen.failure then
      return report:not_seen("the sessions of MySQL, because it cannot be queried", nil, false)
    end
    local _, refusal = ops.try(function() server.in_turn(seen, function() fn(seen, report, host) end) end,
      { "mysql.access" })
    if refusal then report:not_seen("the sessions of MySQL (needs the privilege PROCESS)", nil, "grant PROCESS") end
  end
end

return server
