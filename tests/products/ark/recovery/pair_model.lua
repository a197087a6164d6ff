-- A pair of control databases with data. As in MySQL, a server starts read-only and without replication, and a replica
-- gets its partner's changes only while that runs and its own threads do.
local driver = require "products.driver"
local fake_site = require "products.ark.fake_site"

local model = {}

local NAME, VOLUME = "task_7_g0_ark-metadb_ark_", "/data/db:/u01/my3306/data"
local FAILED = { exit_code = 1, stdout = "", stderr = "ERROR 2002" }

-- `written`: the end of its binary log; `applied`: how far it has applied that of its partner. `received`: how far
-- its relay log goes, if that is further.
local function status(server, partner)
  if server.applies then server.applied = math.max(server.applied, server.received or 0) end
  if server.replicates and partner.runs then server.applied = partner.written end
  local threads = server.replicates and "Yes" or "No"
  return { Master_Host = "10.0.1." .. partner.number, Seconds_Behind_Master = 0,
    Slave_SQL_Running = server.applies and "Yes" or threads,
    Slave_IO_Running = server.replicates and not partner.runs and "Connecting" or threads,
    Relay_Master_Log_File = "bin.1", Exec_Master_Log_Pos = server.applied, Master_Log_File = "bin.1",
    Read_Master_Log_Pos = math.max(server.applied, server.received or 0) }
end

local function answer(server, partner, words)
  if not server.runs then return FAILED end
  local names, values, lines = {}, {}, {}
  for name, value in pairs(status(server, partner)) do
    names[#names + 1], values[#values + 1], lines[#lines + 1] = name, value, name .. ": " .. value
  end
  local from = tonumber(words:match("BINLOG EVENTS IN 'bin.1' FROM (%d+)"))
  if from then return from < server.written and ("Event_type\tServer_id\nQuery\t%d\n"):format(server.number) or "" end
  if words:find("BINARY LOGS") then return "Log_name\tFile_size\nbin.1\t9\n" end
  if words:find("server_id") then return ("id\n%d\n"):format(server.number) end
  if words:find("Uptime") then return "Variable_name\tValue\nUptime\t1\n" end
  if words:find("MASTER STATUS\\G") then return ("File: bin.1\nPosition: %d\n"):format(server.written) end
  if words:find("MASTER STATUS") then return ("File\tPosition\nbin.1\t%d\n"):format(server.written) end
  if words:find("--batch", 1, true) then
    return table.concat(names, "\t") .. "\n" .. table.concat(values, "\t") .. "\n"
  end
  return ("mysql 3306 [%s]\n--- and then ---\n%s\n"):format(server.role, table.concat(lines, "\n"))
end

local function host_of(server, partner, violations)
  local one = { name = NAME .. server.number, address = "10.0.1." .. server.number, mounts = { VOLUME },
    status = (server.state == "stopped" or server.state == "held") and "exited" or "running",
    policy = server.state == "held" and "no" or nil,
    answers = { any = function(words) return answer(server, partner, words) end } }
  server.container = one
  function one.on_run(words)
    if words == "myadm start" and server.state ~= "broken" then server.runs, server.role = true, "RO" end
    if words:find("START SLAVE") then
      server.applies, server.replicates = true, server.replicates or not words:find("SQL_THREAD")
    end
    if words:find("read_only = 0") then
      server.role = "RW"
      if partner.role == "RW" then violations[#violations + 1] = "two primaries" end
      if server.applied < partner.written then violations[#violations + 1] = "lost writes" end
    end
  end
  return fake_site.machine { name = "h" .. server.number, containers = { one },
    answers = { any = function(words) return words:find("stat -c", 1, true) and "100\n" or "" end } }
end

--- Recovers the server on h1. `states` of both: "RW", "RO", "dead" (its process), "stopped" (its container), "held"
--- (stopped on purpose) or "broken" (it does not start). The server `ahead`, 1 or 2, has a write that the other lacks.
--- `options`: for products.driver; they get `servers`. Returns {roles, violations, run}.
function model.recover(site, states, ahead, options)
  local servers, violations = {}, {}
  for number, state in ipairs(states) do
    local runs = state == "RW" or state == "RO"
    servers[number] = { number = number, state = state, runs = runs, role = runs and state or nil, applied = 4,
      written = number == ahead and 9 or 4 }
  end
  local world = fake_site.world(host_of(servers[1], servers[2], violations),
    host_of(servers[2], servers[1], violations))
  options.servers = servers
  options.replace = { ["ark.site"] = { times = { database_start = "2s", start = "2s", in_sync = 0 } } }
  local run = driver.run(site, { "products.ark.drivers.recover", "control_database", world, { name = NAME .. 1,
    class = "database", pair = "ark-metadb", host = "h1", address = "10.0.1.1", mounts = { VOLUME } }, "software" },
    options)
  return { roles = (servers[1].role or "down") .. " " .. (servers[2].role or "down"), violations = violations,
    run = run }
end

model.NAME = NAME

return model
