-- Maintenance guide 2.3.4 and 3.3.3: only the DRDS-Manager's console can remove a node from its instance and add it
-- again. The operator does that, or a hook of the site. These steps check the node's container and ports.
local addresses = require "ark.lib.addresses"
local container_control = require "ark.lib.containers.control"
local container_steps = require "ark.lib.container_steps"
local drained_nodes = require "ark.lib.maintenance.drained_nodes"
local drds_ports = require "ark.lib.drds_ports"
local menus = require "ark.lib.recovery.drds_menus"
local ops = require "ops"
local site = require "ark.site"
local site_hooks = require "shared.site_hooks"
local snapshot = require "ark.lib.snapshot"
local survey = require "ark.lib.survey"

local M = {}

local function drds_servers(world)
  return survey.select(survey.containers(world.swarm), { class = "drds_server", running = true })
end

-- Whether a DRDS server with this address runs anywhere in the site.
local function runs_somewhere(world, address)
  for _, container in ipairs(drds_servers(world)) do
    if addresses.is_at(world.swarm, container, address) then return true, container.host .. "/" .. container.name end
  end
  return false, "no running DRDS server has the address " .. address
end

local function serves(world, address)
  local runs, seen = runs_somewhere(world, address)
  if not runs then return false, seen end
  return drds_ports.open(world, address, seen)
end

-- Whether no server has the address, and its ports are closed.
local function is_gone(world, address)
  local runs, seen = runs_somewhere(world, address)
  if runs then return false, seen .. " runs; a scale-down does not stop it: " .. menus.release(address) end
  return drds_ports.closed(world, address, seen)
end

--- The table that the hooks for a node get. `more`: further fields.
function M.arguments(world, node, more)
  local args = { host = world.machine.name, container = node.container, address = node.address, node = node.node }
  return ops.table.merge(args, more or {})
end

-- Recorded as a fact, because the nodes are removed next.
local function serving(ctx, world)
  return ctx:fact("nodes that serve", function()
    local nodes = {}
    for _, container in ipairs(snapshot.of_class(world.before, "drds_server")) do
      if world.machine:runs(container.name) then
        nodes[#nodes + 1] = { name = container.name, container = container.name, address = container.address }
      end
    end
    return nodes
  end)
end

--- Has a node of the same kind added to the instance; returns its address.
function M.bring_stand_in(ctx, world, node)
  local address = site_hooks.change(ctx, "stand-in", {
    hook = "ark.drds.stand_in",
    args = M.arguments(world, node),
    text = ("In the DRDS-Manager add a node of the same specification and version as %s (%s), in state UNUSED and not "
      .. "on %s, to its instance: %s. When its state is normal and its ports %s answer, type its address.")
      :format(node.address, node.node, world.machine.name, menus.scale_up("its address"), drds_ports.words()),
  })
  ctx:require("the stand-in serves", function() return serves(world, address) end)
  return address
end

-- Whether the console's inventory shows the node outside of its instance, which comes first there.
local function has_left(world, node)
  if not world.machine:runs(node.container) then return true, "its container does not run" end
  local shown = tostring(site_hooks.find("ark.drds.node")(M.arguments(world, node)))
  return shown:find("UNUSED", 1, true) ~= nil or shown:match("^[^,]*") ~= tostring(node.node):match("^[^,]*"),
    "the inventory shows " .. shown
end

-- A node that is scaled down may still run, so its container does not show whether the task is done.
local function scale_down(ctx, world, node)
  local function is_down()
    local runs, state = world.machine:runs(node.container)
    local seen = node.container .. ": " .. state
    if runs then return false, seen end
    return drds_ports.closed(world, node.address, seen)
  end
  ctx:manual("scale down", {
    text = ("In the DRDS-Manager take the node %s (%s) out of its instance: %s. Wait until %s shows it in no instance. "
      .. "This run then stops its container."):format(node.address, node.node, menus.scale_down(node.address),
      menus.INVENTORY),
    answer = "scaled down",
    hook = "ark.drds.scale_down",
    args = M.arguments(world, node),
    done = not world.machine:runs(node.container) and is_down or nil,
    timeout = site.times.start,
  })
  -- For a start after this run was abandoned.
  ctx:fact("scaled down", function() return node end)
  if site_hooks.find("ark.drds.node") then
    ctx:wait("it is in no instance", function() return has_left(world, node) end, { timeout = site.times.start })
  end
  node.needs_start = ctx:fact("it still runs", function() return (world.machine:runs(node.container)) end)
  if node.needs_start then
    container_steps.stop(ctx, world.machine, { name = node.container }, world.grace or site.times.grace)
  end
  ctx:wait("its ports are closed", is_down, { timeout = site.times.start })
end

--- What the console's inventory shows of a node, as text: instance, specification and version. `more`: optional end of
--- the question.
function M.kind_of(ctx, world, node, more)
  return site_hooks.input(ctx, "node", {
    hook = "ark.drds.node",
    args = M.arguments(world, node),
    text = ("In the DRDS-Manager, under %s, search for the address %s (%s on %s), and type what it shows of it: "
      .. "instance, specification and version.%s"):format(menus.INVENTORY, node.address, node.container,
      world.machine.name, more or ""),
  })
end

local function drain(ctx, world, node, capacity)
  node.node = M.kind_of(ctx, world, node)
  if capacity == "stand-in" then node.stand_in = M.bring_stand_in(ctx, world, node) end
  scale_down(ctx, world, node)
  -- The console brings it back, so it must not start with Docker.
  container_steps.hold_back(ctx, world.machine, snapshot.container(world.before, node.container))
end

--- Removes the machine's nodes from their instances. If the DRDS-Manager is on this machine, this has to happen before
--- anything is stopped. `earlier`: nodes removed by an earlier stop; nil: none.
function M.drain(ctx, world, earlier)
  local nodes = serving(ctx, world)
  snapshot.complete(world.before, world.machine, nodes)
  if #nodes == 0 then
    ctx:log("no DRDS node serves on " .. world.machine.name)
    ctx:fact("drained", function() return earlier or {} end)
    return
  end
  local capacity = ctx:choose("capacity", {
    text = ("%d DRDS node(s) leave their instances with %s. Add a replacement (stand-in) for each first, or run with "
      .. "one node less meanwhile?"):format(#nodes, world.machine.name),
    choices = { "stand-in", "one less" },
    assume = "one less",
  })
  for _, node in ipairs(nodes) do
    ctx:group(node.name, function() drain(ctx, world, node, capacity) end)
  end
  ctx:fact("drained", function() return drained_nodes.merge(nodes, earlier) end)
end

-- Whether the console's inventory shows the same as before: instance, specification, version. If only a person can
-- check that, the container and its ports are checked instead.
local function is_back(world, node)
  local hook = site_hooks.find("ark.drds.node")
  local shown = hook and hook(M.arguments(world, node))
  if shown ~= nil and shown ~= node.node then
    return false, ("the inventory shows %s, before the stop %s"):format(shown, node.node)
  end
  if not world.machine:docker_runs() then return false, "stopped with Docker" end
  local runs, state = world.machine:runs(node.container)
  if runs then return drds_ports.open(world, node.address, node.container .. " runs") end
  local found, seen = serves(world, node.address)
  return found, found and seen or node.container .. ": " .. state .. "; " .. seen
end

-- The stop has stopped its container, and a scale-up does not start it. The console may have released it meanwhile.
local function start_node(ctx, world, node)
  ctx:step("start " .. node.container, {
    host = world.machine.name, subject = node.container,
    trust_done = true,
    done = function()
      local runs, state = world.machine:runs(node.container)
      return runs or state == "gone", state
    end,
    run = function() container_control.start(world.machine, node.container) end,
  })
end

local function scale_up(ctx, world, node)
  local has_inventory = site_hooks.find("ark.drds.node") ~= nil
  local function done() return is_back(world, node) end
  if node.needs_start then start_node(ctx, world, node) end
  -- Without the inventory, a node that this run has started looks as if it were in its instance.
  local is_blind = node.needs_start and not has_inventory
  ctx:manual("scale up", {
    text = ("In the DRDS-Manager add a node of the same specification and version as before (%s), in state UNUSED, on "
      .. "%s, not on a host that is to be drained, to its instance: %s. Wait until its state is normal.")
      :format(node.node, world.machine.name, menus.scale_up("its address")),
    answer = "scaled up",
    hook = "ark.drds.scale_up",
    args = M.arguments(world, node),
    done = not is_blind and done or nil,
    timeout = site.times.start,
  })
  if is_blind then ctx:wait("it serves", done, { timeout = site.times.start }) end
  if has_inventory then return end
  ctx:manual("the same kind", {
    text = ("In the DRDS-Manager, under %s, search for the address %s: instance, specification and version have to "
      .. "be as before the stop: %s. The instance has to have as many nodes as then."):format(menus.INVENTORY,
      node.address, node.node),
    answer = "the same", recheck = false,
  })
end

local function release_stand_in(ctx, world, node)
  ctx:manual("release the stand-in", {
    text = ("In the DRDS-Manager take the stand-in %s out of the instance again: %s. Then release it: %s."):format(
      node.stand_in, menus.scale_down(node.stand_in), menus.release(node.stand_in)),
    host = false, answer = "released",
    hook = "ark.drds.release_stand_in",
    args = M.arguments(world, node, { stand_in = node.stand_in }),
    done = function() return is_gone(world, node.stand_in) end,
    timeout = site.times.start,
  })
end

--- Restores the number of nodes, with nodes of the same kind. First adds the returned node, then removes the stand-in,
--- if there is one.
function M.bring_back(ctx, world, drained)
  for _, node in ipairs(drained) do
    ctx:group(node.name, function()
      scale_up(ctx, world, node)
      if node.stand_in then release_stand_in(ctx, world, node) end
    end)
  end
end

return M
