-- opshost run hotdb.upgrade.listener --inventory FILE --package FILE: upgrades the listeners on all storage hosts, one
-- after the other. Transactions that are under way when a listener stops may be lost, so none may be.
local connections = require "hotdb.lib.connections"
local folder_swap = require "hotdb.lib.folder_swap"
local health = require "hotdb.lib.checks.health"
local ops = require "ops"
local manager = require "hotdb.lib.manager"
local patience = require "hotdb.lib.patience"
local precondition = require "hotdb.lib.precondition"
local preflight = require "hotdb.lib.preflight"
local procedure = require "ops.procedure"
local program_steps = require "hotdb.lib.program_steps"
local program_upgrade = require "hotdb.lib.program_upgrade"
local site = require "hotdb.site"
local site_access = require "hotdb.lib.site_access"
local server_text = require "shared.lib.server.text"
local param = procedure.param

-- The compute nodes that run: a list of {node, port}. `port`: the manager port.
local function running_nodes(ctx, hosts)
  local nodes = site_access.programs(site_access.select(hosts, "nodes"), "node")
  local ports = ctx:fact("manager ports", function()
    -- A node that is not found would count as idle.
    precondition.check(ctx, "the inventory has the compute nodes", #nodes > 0, site.groups.nodes .. " is empty")
    preflight.check(ctx, nodes, { "processes", "manager port" })
    return site_access.ask_all(nodes, function(node) return #node:processes() > 0 and node:ports().manager or false end)
  end)
  local running = {}
  for i, node in ipairs(nodes) do
    if ports[i] then running[#running + 1] = { name = node.name, node = node, port = ports[i] } end
  end
  return running
end

-- Calls fn(manager port) for each node. Returns the results, or nil and the first problem.
local function ask(nodes, fn)
  local results = {}
  for i, result in ipairs(ops.each(nodes, {}, function(one)
    local value, failure = ops.try(function() return fn(one.node:manager(one.port)) end, manager.SILENT)
    return { value = value, problem = failure and ("%s: %s"):format(one.name, server_text.message(failure.message)) }
  end)) do
    if result.value.problem then return nil, result.value.problem end
    results[i] = result.value.value
  end
  return results
end

-- Whether no node has a statement or transaction under way. Returns a boolean and what was seen.
local function is_idle(nodes)
  local sessions, problem = ask(nodes, function(one) return one:sessions() end)
  if not sessions then return false, problem end
  local busy = {}
  for i, one in ipairs(nodes) do
    if sessions[i].running > 0 then busy[#busy + 1] = ("%d on %s"):format(sessions[i].running, one.name) end
  end
  if #busy == 0 then return true, "no statement or transaction is under way" end
  return false, ("sessions with an active statement or transaction: %s; stop the clients first"):format(
    table.concat(busy, ", "))
end

-- Short statements end in a moment.
local function becomes_idle(nodes)
  return patience.look(site.times.drained, function() return is_idle(nodes) end)
end

-- The data sources whose listener the nodes are connected with: for each node a table "HOST:PORT" -> true.
local function links(nodes)
  return ask(nodes, function(one)
    local connected = {}
    for _, source in ipairs(one:datasources()) do
      if source.listener then connected[("%s:%d"):format(source.host, source.port)] = true end
    end
    return connected
  end)
end

-- What a listener has to have again after its restart: {links, clients}. A node may notice late that it has lost the
-- old connection, so the listener's own side counts, too.
local function connected_now(ctx, program, nodes, port)
  return ctx:fact("connections on " .. program.name, function()
    local now, problem = links(nodes)
    if not now then ctx:refuse("a compute node does not report its listeners", problem) end
    return { links = now, clients = connections.clients(program.machine, port) }
  end)
end

local function is_connected(program, nodes, port, before)
  local is_there = {}
  for _, address in ipairs(connections.clients(program.machine, port)) do is_there[address] = true end
  for _, address in ipairs(before.clients) do
    if not is_there[address] then return false, address .. " is not connected with the listener again" end
  end
  local now, problem = links(nodes)
  if not now then return false, problem end
  for i, one in ipairs(nodes) do
    for source in pairs(before.links[i]) do
      if not now[i][source] then
        return false, ("%s is not connected with the listener of the data source %s again"):format(one.name, source)
      end
    end
  end
  return true, ("%d connected before, and now"):format(#before.clients)
end

local function upgrade_one(ctx, upgrade, program, nodes, goal)
  local port = goal.ports.listener
  local connected = connected_now(ctx, program, nodes, port)
  if #connected.clients == 0 then
    ctx:log(("no compute node was connected with the listener on %s (port %d)"):format(program.name, port))
  end
  local function while_idle(stop) ctx:guard("no SQL is under way", function() return becomes_idle(nodes) end, stop) end
  while_idle(function() program_steps.stop(ctx, program, goal) end)
  folder_swap.replace(ctx, program, upgrade.settings[program.name])
  local after = program_upgrade.goal_after(upgrade, program, goal)
  after.around_undo = while_idle
  program_steps.start(ctx, program, after)
  ctx:wait("the compute nodes are connected again", function() return is_connected(program, nodes, port, connected) end,
    { timeout = site.times.listener_connected })
end

local function run(ctx, p)
  local hosts, chosen = preflight.hosts(ctx, { listener = p.hosts }, preflight.HOSTS), {}
  for i, name in ipairs(p.hosts) do chosen[i] = site_access.host(hosts, "storage", name) end
  local upgrade = program_upgrade.open(ctx, site_access.programs(chosen, "listener"), p)
  if #upgrade.pending == 0 then
    ctx:log("all listeners have version " .. upgrade.to .. " already")
    return
  end
  local nodes, goals = running_nodes(ctx, hosts), {}
  for name, before in pairs(upgrade.before) do
    goals[name] = { ports = before.ports, open = { "listener" }, user = before.user }
  end
  program_upgrade.require_service(ctx, upgrade, goals)
  ctx:require("no SQL is under way", function() return becomes_idle(nodes) end, { recheck = false })
  program_upgrade.confirm(ctx, upgrade, p, "compute nodes lose their connection with each listener in turn, for up to "
    .. site.times.listener_connected .. "; transactions of that time may be lost, so no client may work")

  ctx:rolling(upgrade.pending, { serial = 1 }, function(program)
    upgrade_one(ctx, upgrade, program, nodes, goals[program.name])
  end)
  ctx:log("all listeners serve with version " .. upgrade.to)
  health.close(ctx, { hosts = hosts, programs = upgrade.pending, goals = goals })
end

local params = program_upgrade.params()
params.hosts = param.hosts { default = { "@" .. site.groups.storage }, doc = "the hosts of the listeners" }

return procedure.define {
  summary = "Upgrade the listeners of HotDB",
  source = "HotDB Server upgrade handbook, listener",
  command_timeout = "60s",
  params = params,
  uses = { ssh = "change", mysql = "observe", ["local"] = "observe" },
  on_failure = "ask",
  run = run,
}
