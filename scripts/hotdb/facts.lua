-- opshost run hotdb.facts --inventory FILE: shows the state of a HotDB site. Changes nothing.
-- Exit code 2: the state of a compute node or of a pair is unknown.
local config_db = require "hotdb.lib.config_db"
local inventory = require "ops.inventory"
local ops = require "ops"
local pairs_of_nodes = require "hotdb.lib.pair"
local probes = require "hotdb.lib.program.probes"
local site_access = require "hotdb.lib.site_access"
local snapshot = require "hotdb.lib.snapshot"

local hosts = inventory.hosts()
local nodes = site_access.all(hosts, "node")
if #nodes == 0 then error("the inventory has no compute nodes: the group hotdb_nodes is empty or missing", 0) end

local is_unknown = false

local function node_row(state)
  local sessions, licence = state.sessions, state.licence
  return {
    node = state.name, state = state.version and "answers" or state.running and "DOES NOT ANSWER" or "stopped",
    version = state.version, form = state.ha_mode, role = state.role, service = state.status,
    sessions = sessions and sessions.count, running = sessions and sessions.running,
    licence = licence and ("%d of %d data nodes"):format(state.data_nodes, licence.nodes),
  }
end

-- The nodes with the same virtual address in server.xml: a list of {address, nodes, ports}.
local function find_pairs(states)
  local found, by_address = {}, {}
  for i, state in ipairs(states) do
    if state.ha_mode == "pair" and state.vip and state.vip ~= "" then
      local one = by_address[state.vip] or { address = state.vip, nodes = {}, ports = {} }
      if not by_address[state.vip] then found[#found + 1], by_address[state.vip] = one, one end
      one.nodes[#one.nodes + 1], one.ports[state.name] = nodes[i], state.ports
    end
  end
  return found
end

local function pair_text(one)
  if #one.nodes ~= 2 then return ("%s has %d nodes instead of two"):format(one.address, #one.nodes) end
  local pair = pairs_of_nodes.open(one.nodes)
  local holder, failure = ops.try(function() return pair:holder() end, { "keepalived.*" })
  is_unknown = is_unknown or failure ~= nil
  if not holder then return failure and failure.message or one.address .. " is on no host" end
  local problems = pair:problems(holder, one.ports, config_db.open_for_report)
  return ("%s is on %s, and %s %s"):format(one.address, holder.name, pair:partner(holder).name,
    #problems == 0 and "can take over" or "CANNOT TAKE OVER:\n  " .. table.concat(problems, "\n  "))
end

print("Compute nodes")
local states, rows = site_access.ask_all(nodes, snapshot.of_node), {}
for i, state in ipairs(states) do
  rows[i] = node_row(state)
  if not state.running and not probes.is_stopped(nodes[i], state.ports) then rows[i].state = "UNKNOWN" end
  is_unknown = is_unknown or not state.version and rows[i].state ~= "stopped"
end
ops.print(rows,
  { columns = { "node", "state", "version", "form", "role", "service", "sessions", "running", "licence" } })
for _, one in ipairs(find_pairs(states)) do print("\nPair: " .. pair_text(one)) end

local db = config_db.open_for_report(nodes[1])
local _, seen = db:is_level()
print(("\nConfig database %s: %s"):format(db.database, seen))

local others = {}
for _, kind in ipairs { "platform", "backup_program", "listener" } do
  for _, program in ipairs(site_access.all(hosts, kind)) do others[#others + 1] = program end
end
if #others > 0 then
  print("\nOther programs")
  ops.print(site_access.ask_all(others, function(program)
    program:locate()
    return { host = program.name, program = program.title, state = #program:processes() > 0 and "runs" or "stopped" }
  end), { columns = { "host", "program", "state" } })
end
if is_unknown then os.exit(2) end
