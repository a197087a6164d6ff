-- Parses the output of the site's commands.
local ops = require "ops"
local sync = require "shared.lib.sync"
local server_text, states = require "shared.lib.server.text", require "shared.replication.state"

local M = {}

--- For a message: what a command did instead of printing what was expected.
function M.unexpected(command, result)
  local line = (result.stderr_tail or result.stderr):match("%S[^\r\n]*")
    or (result.stdout_tail or result.stdout):match("%S[^\r\n]*")
  return ("`%s` exited with %d and printed %s"):format(table.concat(command, " "), result.exit_code,
    line and '"' .. server_text.message((line:sub(1, 200):gsub("%c", " "))) .. '"' or "nothing")
end

local function only_mark(text)
  local writes, reads = text:find("[RW]", 1, true), text:find("[RO]", 1, true)
  return writes and not reads and "RW" or reads and not writes and "RO" or nil
end

--- The role in the output of `dbs`: "RW" or "RO"; nil: unknown. The guides show only these marks. If lines name the
--- port, a mark beside another number may be that of another server.
function M.role(text, port)
  local own, without_port = "", ""
  for line in text:gmatch("[^\n]+") do
    if port and line:find("%f[%d]" .. port .. "%f[%D]") then
      own = own .. line
    elseif not line:find("%d%d%d%d") then
      without_port = without_port .. line
    end
  end
  return only_mark(own == "" and text or own:find("%[R[WO]%]") and own or without_port)
end

-- Newer servers use the names Replica and Source instead of Slave and Master.
local function field(fields, name)
  return fields[name] or fields[name:gsub("Slave", "Replica"):gsub("Master", "Source")]
end

local function known(value)
  if value == nil or value == "" or value == "NULL" then return nil end
  return value
end

--- Parses SHOW SLAVE STATUS in vertical form to {from, io, sql, lag, errno, error, connecting, log, position}; nil if
--- the server does not replicate. `io` and `sql`: whether that thread runs. `lag`: in seconds, nil if the server does
--- not know it. `log` and `position`: how far it has applied the other server's binary log. The second result is true
--- for an output that is neither empty nor a complete status. Only MySQL has `source_uuid`.
function M.replication(text)
  local fields = {}
  local last
  for line in text:gmatch("[^\r\n]+") do
    local name, value = line:match("^%s*([%w_]+): ?(.*)$")
    if name then
      fields[name], last = value, name
    elseif last and not line:match("^%*+") then
      fields[last] = fields[last] .. "\n" .. line
    end
  end
  local io = field(fields, "Slave_IO_Running")
  if not (io and field(fields, "Slave_SQL_Running") and field(fields, "Seconds_Behind_Master")) then
    return nil, text:find("%S") and true or nil
  end
  local host, port = known(field(fields, "Master_Host")), known(field(fields, "Master_Port"))
  local sql_errno, io_errno = tonumber(fields.Last_SQL_Errno) or 0, tonumber(fields.Last_IO_Errno) or 0
  return states.masked {
    from = host and (port and host .. ":" .. port or host),
    source_uuid = known(field(fields, "Master_UUID")),
    io = io == "Yes",
    sql = field(fields, "Slave_SQL_Running") == "Yes",
    connecting = io == "Connecting",
    lag = tonumber(known(field(fields, "Seconds_Behind_Master"))),
    errno = sql_errno ~= 0 and sql_errno or io_errno ~= 0 and io_errno or nil,
    error = known(fields.Last_SQL_Error) or known(fields.Last_IO_Error),
    log = known(field(fields, "Relay_Master_Log_File")),
    position = tonumber(known(field(fields, "Exec_Master_Log_Pos"))),
    filters = sync.filters(fields),
  }
end

--- The end of a server's binary log, from SHOW MASTER STATUS in vertical form: file and position, or nil.
function M.written(text)
  local log, position = text:match("File: (%S+)"), text:match("Position: (%d+)%s")
  if log and position then return log, tonumber(position) end
  return nil
end

-- The client's table: cells separated by tabs, with "\t", "\n" and "\\" for these characters.
local ESCAPES = { ["\\t"] = "\t", ["\\n"] = "\n", ["\\\\"] = "\\", ["\\0"] = "\0" }

local function cells(line)
  local list = {}
  for cell in (line .. "\t"):gmatch("([^\t]*)\t") do list[#list + 1] = cell:gsub("\\.", ESCAPES) end
  return list
end

--- Parses what `mysql --batch` prints. The list has `is_unknown` if the text is cut off, is not a table, or is only
--- one line: the client prints no header without a row.
function M.rows(text)
  local rows, columns = {}, nil
  for line in text:gmatch("([^\n]*)\n") do
    if not columns then
      columns = cells(line)
    else
      local row = { columns = columns }
      for index, cell in ipairs(cells(line)) do
        if not columns[index] then return { is_unknown = true } end
        row[columns[index]] = cell
      end
      rows[#rows + 1] = row
    end
  end
  rows.is_unknown = text ~= "" and (#rows == 0 or text:sub(-1) ~= "\n") or nil
  return rows
end

--- The brokers printed by `mqadmin clusterList`: a list of {cluster, name, id, address}. The id "0" is the primary.
--- The second result is true if the text is not such a list. RocketMQ 3.x exits with 0 after a failure, too, and prints
--- the header only after the name server has answered.
function M.brokers(text)
  local brokers, rows = {}, text:match("#Cluster Name[^\n]*\n(.*)$")
  if not rows then return {}, true end
  for line, ending in rows:gmatch("(%S[^\n]*)(\n?)") do
    local cluster, name, id, address = line:match("^(%S+)%s+(%S+)%s+(%d+)%s+(%S+:%d+)")
    if not cluster or ending == "" then return {}, true end
    brokers[#brokers + 1] = { cluster = cluster, name = name, id = id, address = address }
  end
  return brokers
end

--- The ZooKeeper servers and the path in the arguments of a Swarm manager ("zk://h1:2181,h2:2181/path"); nil: none.
function M.discovery(arguments)
  for _, argument in ipairs(arguments) do
    local list, path = argument:match("zk://([^/%s]+)(%S*)")
    if list then
      local servers = {}
      for server in list:gmatch("[^,]+") do
        servers[#servers + 1] = server:find(":", 1, true) and server or server .. ":2181"
      end
      return servers, path ~= "" and path or "/"
    end
  end
  return nil
end

--- The nodes in the `info` of a classic Swarm: a list of {name, address, healthy}.
function M.swarm_nodes(info)
  local nodes = {}
  for _, row in ipairs(info.SystemStatus or info.DriverStatus or {}) do
    local label, value = row[1], row[2]
    local name = label:match("^ (%S+)$")
    if name and value:find(":", 1, true) then
      nodes[#nodes + 1] = { name = name, address = value:match("^(.*):%d+$"), healthy = false }
    elseif label:find("Status", 1, true) and #nodes > 0 then
      nodes[#nodes].healthy = value == "Healthy"
    end
  end
  return nodes
end

-- /proc/net/route has addresses as numbers in the byte order of the machine.
local function address_of(hex)
  local bytes = {}
  for byte in hex:gmatch("%x%x") do table.insert(bytes, 1, tonumber(byte, 16)) end
  return table.concat(bytes, ".")
end

--- The default gateway in /proc/net/route; nil: there is none. The second result is true for another text.
function M.gateway(text)
  if not text:find("^Iface%s.*\n$") then return nil, true end
  for destination, gateway in text:gmatch("\n%S+%s+(%x+)%s+(%x+)") do
    if destination == "00000000" then return address_of(gateway) end
  end
  return nil
end

--- Splits a probe's command into words. A command with shell syntax becomes a call of the shell.
function M.probe_words(command)
  return command:find("[\"'|&;<>$`\\*?()]") and { "sh", "-c", command } or ops.text.fields(command)
end

return M
