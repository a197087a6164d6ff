-- Finds the PostgreSQL servers of a host by their sockets, and reads them. It is a triage.DatastoreKind.
local data, list, ops = require "data", require "ops.list", require "ops"
local joined = require "triage.lib.joined"
local QUERIES = require "triage.checks.postgresql.queries"

local servers = { name = "PostgreSQL" }

---@class triage.PostgresServer: triage.Datastore
---@field port string
---@field folder string  of its socket
---@field owner string  the user that runs it
---@field rows table<string, table[]>?  by the kinds of queries.lua; nil: it was not read

-- The arguments are the socket's directory, the port and the server's process. psql runs as the owner of the socket,
-- whom the usual pg_hba.conf admits without a password. Any other login would only leave an error in the server's log.
local PSQL = [[
export LC_ALL=C PGCONNECT_TIMEOUT=3 PGAPPNAME=opshost-triage PGCLIENTENCODING=UTF8 PATH=$PATH:/usr/sbin:/sbin
owner=$(stat -c %U "$1/.s.PGSQL.$2") && cd / || exit
echo "owner $owner"
psql=$(command -v psql) || psql=$(dirname "$(readlink "/proc/$3/exe")")/psql
[ -x "$psql" ] || { echo "psql is not installed" >&2; exit 1; }
set -- "$psql" -XAtqw -v ON_ERROR_STOP=1 -h "$1" -p "$2" -d postgres -f -
[ "$(id -un)" != "$owner" ] || exec "$@"
[ "$(id -u)" = 0 ] || { echo "only root and $owner may log in; add --sudo" >&2; exit 1; }
exec runuser -u "$owner" -- "$@"]]

servers.refusals = {
  { "too many clients", "resource", "has used up its connections" },
  { "connection slots are reserved", "resource", "has used up its connections" },
  { "the database system is shutting down", "process", "is shutting down, and refuses connections" },
  { "the database system is in recovery mode", "process", "recovers from a crash, and refuses connections" },
  { "the database system is starting up", "process", "is starting, and refuses connections" },
  { "not yet accepting connections", "process", "is starting, and refuses connections" },
  { "timeout expired", "process", "does not answer" },
}

---@param host triage.Host
---@return boolean
function servers.run_on(host) return (host.processes.postgres or host.processes.postmaster) ~= nil end

---@param output string
---@return table<string, table[]>?  nil: it is incomplete
local function rows_of(output)
  local rows = { server = {}, clients = {}, session = {}, slot = {}, subscription = {}, archive = {} }
  for kind, json in output:gmatch("(%l+) ({[^\n]*)") do
    local row = {}
    for name, value in pairs(data.from_json(json)) do
      if value ~= ops.null then row[name] = value end
    end
    table.insert(rows[kind] or {}, row)
  end
  return rows.server[1] and output:find("\nend\n$") and rows or nil
end

---@param host triage.Host
---@param listener triage.Listener
---@return triage.PostgresServer
function servers.read(host, listener)
  local folder, port = assert(listener.socket):match("^(.*)/%.s%.PGSQL%.(%d+)$")
  local result = host:read({ "sh", "-c", PSQL, "opshost-triage", folder, port, tostring(listener.pid or 0) },
    { stdin = QUERIES })
  local server = { name = port == "5432" and "PostgreSQL" or "PostgreSQL on port " .. port, port = port,
    folder = folder, owner = (result.stdout_tail or result.stdout):match("^owner (%S+)") or "postgres",
    subjects = { "port:" .. port, "socket:" .. listener.socket, listener.unit and "unit:" .. listener.unit } }
  server.rows = result.stdout_dropped == 0 and rows_of(result.stdout) or nil
  server.is_read, server.next = server.rows ~= nil, { sh = { "pgrep", "-au", server.owner } }
  if not server.rows then
    local message = result.stderr:match("FATAL: +([^\n]*)") or result.stderr:match("ERROR: +([^\n]*)")
    server.failure = message or result.stderr:match("([^\n]+)\n?$") or "psql has given no answer"
  end
  return server
end

---@param host triage.Host
---@return triage.Listener[], string
function servers.find(host)
  local has_port = {}
  return list.filter(host.listeners, function(listener)
    local port = (listener.socket or ""):match("/%.s%.PGSQL%.(%d+)$")
    -- PgBouncer names its socket in the same way.
    local is_new = port and not has_port[port] and listener.process ~= "pgbouncer"
    if is_new then has_port[port] = true end
    return is_new
  end), "it has no Unix socket"
end

--- The next command for a statement. Pass only numbers and quoted names from the server.
---@param server triage.PostgresServer
---@param sql string
---@return string[]
function servers.psql(server, sql)
  local argv = { "sudo", "-iu", server.owner, "psql" }
  if server.port ~= "5432" then argv = joined(argv, { "-p", server.port }) end
  return joined(argv, { "-c", sql })
end

return servers
