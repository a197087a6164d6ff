-- Whether the compute nodes can lose a listener, and whether they have found it again. Changes nothing.
local connections = require "hotdb.lib.connections"
local manager = require "hotdb.lib.manager"
local ops = require "ops"
local patience = require "shared.patience"
local precondition = require "hotdb.lib.precondition"
local preflight = require "hotdb.lib.checks.preflight"
local server_text = require "shared.lib.server.text"
local site = require "hotdb.site"
local site_access = require "hotdb.lib.site_access"

local M = {}

--- The compute nodes that run: a list of {node, port}. `port`: the manager port.
---@param ctx any
---@param hosts any[]
---@return any
function M.running_nodes(ctx, hosts)
  local nodes = site_access.all(hosts, "node")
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
---@param nodes any[]
---@param fn function
---@return any, any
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

--- Whether no node has a statement or transaction under way, and what was seen. It waits, because short statements end
--- in a moment.
---@param nodes any[]
---@return any, any
function M.becomes_idle(nodes)
  return patience.look(site.times.drained, function()
    local sessions, problem = ask(nodes, function(one) return one:sessions() end)
    if not sessions then return false, problem end
    local busy = {}
    for i, one in ipairs(nodes) do
      if sessions[i].running > 0 then busy[#busy + 1] = ("%d on %s"):format(sessions[i].running, one.name) end
    end
    if #busy == 0 then return true, "no statement or transaction is under way" end
    return false, ("sessions with an active statement or transaction: %s; stop the clients first"):format(
      table.concat(busy, ", "))
  end)
end

-- The data sources whose listener the nodes are connected with: for each node a table "HOST:PORT" -> true.
---@param nodes any[]
---@return any
local function links(nodes)
  return ask(nodes, function(one)
    local connected = {}
    for _, source in ipairs(one:datasources()) do
      if source.listener then connected[("%s:%d"):format(source.host, source.port)] = true end
    end
    return connected
  end)
end

--- What a listener has to have again after its restart: {links, clients}. A node may notice late that it has lost the
--- old connection, so the listener's own side counts, too.
---@param ctx any
---@param program any
---@param nodes any[]
---@param port integer
---@return any
function M.connected_now(ctx, program, nodes, port)
  return ctx:fact("connections on " .. program.name, function()
    local now, problem = links(nodes)
    if not now then ctx:refuse("a compute node does not report its listeners", problem) end
    return { links = now, clients = connections.clients(program.machine, port) }
  end)
end

--- Whether a listener has the connections of `connected_now` again. Returns a boolean and what was seen.
---@param program any
---@param nodes any[]
---@param port integer
---@param before any
---@return any, any
function M.is_connected(program, nodes, port, before)
  local clients = connections.clients(program.machine, port)
  for _, address in ipairs(before.clients) do
    if not ops.list.contains(clients, address) then
      return false, address .. " is not connected with the listener again"
    end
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

return M
