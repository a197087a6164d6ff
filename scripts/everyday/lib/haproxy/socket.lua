-- HAProxy's admin socket, through socat. HAProxy reports an error as text, and socat then exits with code 0.
local bit, data, text = require "bit", require "data", require "ops.text"
local hosts, ops = require "everyday.lib.hosts", require "ops"

local socket = { DEFAULT = "/run/haproxy/admin.sock" }

-- Masks of srv_admin_state: set through the socket, or inherited from a tracked server.
local MAINTENANCE, DRAIN = 0x03, 0x18
local OWN_MAINTENANCE, OWN_DRAIN = 0x01, 0x08
-- A mask of srv_check_state.
local CHECK_ENABLED = 0x04
local QUERY = "show cli level; show stat -1 4 -1; show servers state\n"
local TABLES = [[echo "show table" | socat -t 30 stdio "$1"]]

--- Prints the connections to $2 of the processes that a reload has replaced. Their ids appear after -sf.
local OLD_SESSIONS = [[
pid=$(echo "show info" | socat -t 30 stdio "$1" | sed -n 's/^Pid: //p')
for old in $(tr '\0' ' ' <"/proc/$pid/cmdline" | sed -n 's/.* -sf \([0-9 ]*\).*/\1/p'); do
  [ -d "/proc/$old" ] || continue
  { ss -tnp state established dst "$2" || echo unknown; } | grep -e "pid=$old," -e '^unknown'
done
true]]

--- Prints the admin sockets of the configuration. With a missing file, sed still reads the others.
local CONFIGURED = [=[
sed -n 's/#.*//; /level[[:space:]]*admin/s/^[[:space:]]*stats[[:space:]]*socket[[:space:]]*//p' \
  /etc/haproxy/haproxy.cfg /etc/haproxy/conf.d/*.cfg 2>/dev/null || true]=]

--- By balancer: the socket that replaces a missing default.
---@type table<string, string?>
local discovered = {}

---@class everyday.HaproxyServer
---@field backend string
---@field name string
---@field host string?  its name in the inventory, if it was found by its address
---@field address string
---@field port string?
---@field state "ready"|"drain"|"maint"  its own, without that of a tracked server
---@field tracks boolean
---@field is_sticky boolean  it has a cookie, or has got requests that bypassed the balancing, as with `use-server`
---@field requests integer  since HAProxy's start, without health checks
---@field status string  as on the statistics page
---@field check string  the result of its own last health check; empty if it has none
---@field is_checked boolean  by its own check, or by that of a tracked server
---@field is_backup boolean
---@field in_maintenance boolean
---@field is_out boolean  drained or in maintenance; `status` hides a drain while the server is down
---@field is_healthy boolean
---@field has_traffic boolean
---@field sessions integer  with the queued ones

---@param balancer any
---@param path string
---@param format string
---@param ... any
local function fail(balancer, path, format, ...)
  error(("HAProxy's socket %s on %s "):format(path, hosts.name(balancer)) .. format:format(...), 0)
end

---@param balancer any
---@param path string
---@return string
local function address_of(balancer, path)
  if path == socket.DEFAULT then path = discovered[hosts.name(balancer)] or path end
  if path:match("^[%w.-]+:%d+$") or path:match("^%[[%x:]+%]:%d+$") then return "tcp:" .. path end
  -- socat gives a meaning to other characters.
  if not path:match("^/[%w_./@+-]+$") then
    error(("the option `socket` must be an absolute path of letters, digits and _./@+-, or HOST:PORT; got %q")
      :format(path), 0)
  end
  return "unix-connect:" .. path
end

--- Without -t, socat waits only half a second for the answer.
---@param balancer any
---@param path string
---@return string[]
local function socat(balancer, path) return { "socat", "-t", "30", "stdio", address_of(balancer, path) } end

--- Several sockets may belong to several processes, and a drain in one would leave the traffic of the others.
---@param balancer any
---@return string?
local function configured_path(balancer)
  local paths = {}
  for _, line in ipairs(text.lines(hosts.of(balancer):read({ "sh", "-c", CONFIGURED, "sh" }).stdout)) do
    paths[#paths + 1] = line:gsub("^unix@", ""):match("^/%S+")
  end
  if not paths[2] then return paths[1] end
  fail(balancer, socket.DEFAULT, "does not answer, and the configuration has %s; give one as the option `socket`",
    table.concat(paths, " and "))
end

---@param balancer any
---@param path string
---@return string
local function query(balancer, path)
  local function send() return hosts.of(balancer):read(socat(balancer, path), { stdin = QUERY }).stdout end
  local name = hosts.name(balancer)
  if path ~= socket.DEFAULT or discovered[name] then return send() end
  local answer, failure = ops.try(send, { "ssh.exit", "local.exit" })
  if answer then return answer end
  discovered[name] = failure.message:find("No such file", 1, true) and configured_path(balancer) or nil
  if not discovered[name] then error(failure, 0) end
  return send()
end

---@param line string  of `show servers state`
---@return table
local function parse_state(line)
  local fields = text.fields(line)
  local admin = tonumber(fields[7]) or 0
  return {
    key = fields[2] .. "/" .. fields[4],
    address = fields[5],
    port = fields[19],
    operation = fields[6],
    admin = admin,
    own = bit.band(admin, OWN_MAINTENANCE) ~= 0 and "maint" or bit.band(admin, OWN_DRAIN) ~= 0 and "drain" or "ready",
    -- The statistics show no check for a server in maintenance.
    has_check = bit.band(tonumber(fields[14]) or 0, CHECK_ENABLED) ~= 0,
  }
end

--- The servers of all backends, in the order of the configuration.
---@param balancer any
---@param path string
---@return everyday.HaproxyServer[]
function socket.servers(balancer, path)
  local answer = query(balancer, path)
  local level, statistics, states = answer:match("^(%a+)\n+# (pxname,.-\n)\n1\n(.*)$")
  if not level then fail(balancer, path, "answered %q; give the path of a `stats socket`", answer:sub(1, 200)) end
  if level ~= "admin" then
    fail(balancer, path, "has the level %s; add `level admin` to its `stats socket` line", level)
  end
  local state_of, servers = {}, {}
  for line in states:gmatch("\n(%d+ [^\n]+)") do
    local state = parse_state(line)
    state_of[state.key] = state
  end
  for _, row in ipairs(data.from_csv(statistics, { separator = "," })) do
    local state = state_of[row.pxname .. "/" .. row.svname]
    if state then
      local is_up = state.operation == "1" or state.operation == "2"
      local is_out = bit.band(state.admin, MAINTENANCE + DRAIN) ~= 0
      local requests = tonumber(row.stot) or 0
      servers[#servers + 1] = { backend = row.pxname, name = row.svname, address = state.address, status = row.status,
        check = row.check_status, is_checked = state.has_check or row.check_status ~= "" or row.tracked ~= "",
        port = state.port, state = state.own, tracks = row.tracked ~= "", is_backup = row.bck == "1",
        requests = requests, is_sticky = (row.cookie or "") ~= "" or requests > (tonumber(row.lbtot) or requests),
        in_maintenance = bit.band(state.admin, MAINTENANCE) ~= 0, is_out = is_out,
        -- "UP 1/3" has failed its last check, or has not had one since a reload.
        is_healthy = is_up and not row.status:find("%d/%d"), has_traffic = is_up and not is_out and row.weight ~= "0",
        sessions = tonumber(row.scur) + tonumber(row.qcur) }
    end
  end
  return servers
end

--- HAProxy does not report which backends stick to a table.
---@param balancer any
---@param path string
---@return boolean
function socket.has_stick_table(balancer, path)
  local tables = hosts.of(balancer):read({ "sh", "-c", TABLES, "sh", address_of(balancer, path) }).stdout
  return tables:find("# table:") ~= nil
end

---@param balancer any
---@param path string
---@param server everyday.HaproxyServer
---@return integer?  nil: an old process runs, but `ss` does not work
function socket.old_sessions(balancer, path, server)
  if server.address == "-" then return 0 end
  local target = server.address:find(":") and "[" .. server.address .. "]" or server.address
  if (server.port or "0") ~= "0" then target = target .. ":" .. server.port end
  local found = hosts.of(balancer):read({ "sh", "-c", OLD_SESSIONS, "sh", address_of(balancer, path), target }).stdout
  if found:find("^unknown") then return nil end
  return (select(2, found:gsub("\n", "")))
end

--- Sends `set server`. The names come from HAProxy's own answer, so they cannot contain a second command.
---@param ctx any
---@param balancer any
---@param path string
---@param server everyday.HaproxyServer
---@param ... string  settings, which HAProxy gets in one line
function socket.set(ctx, balancer, path, server, ...)
  local prefix = ("set server %s/%s "):format(server.backend, server.name)
  local command = prefix .. table.concat({ ... }, "; " .. prefix)
  local result = hosts.of(balancer):run(socat(balancer, path), { stdin = command .. "\n", repeatable = true })
  if not ctx.planning and not result.stdout:find("^\n+$") then
    fail(balancer, path, "did not accept `%s`; it answered %q", command, (result.stdout:gsub("%s+$", "")))
  end
end

return socket
