-- Checks of the cluster before an upgrade: its nodes, and what its workloads lack already.
local acceptance = require "tianqing.lib.acceptance"
local workloads = require "tianqing.lib.workloads"

local M = {}

local function node_problem(node)
  if not node.ready then return node.problem or "it is not ready" end
  if node.cordoned then return "it takes no new pods (cordoned)" end
  if #node.pressure > 0 then return "it lacks " .. table.concat(node.pressure, ", ") end
  return nil
end

--- Whether all nodes take pods, and what was seen.
function M.nodes_take_pods(world)
  local problems = {}
  for _, node in ipairs(world.cluster:nodes()) do
    local problem = node_problem(node)
    if problem then problems[#problems + 1] = node.name .. ": " .. problem end
  end
  return #problems == 0, #problems == 0 and "all of them" or table.concat(problems, "; ")
end

local function accept_broken(ctx, one)
  local name = workloads.name(one)
  local answer = ctx:choose(name, {
    text = ("%s is not healthy before the upgrade: %s. Continue anyway?"):format(name, one.problem),
    choices = { "go on", "stop" }, assume = "go on",
  })
  if answer == "stop" then ctx:refuse(name .. " is not healthy, and you chose to stop", one.problem) end
end

--- Reads the workloads before an upgrade, and asks for each that is not well whether to go on: what is broken before
--- would be taken for a fault of the upgrade later. Returns the list of `workloads.read`.
function M.read_workloads(ctx, world)
  return acceptance.look(ctx, "workloads before", function()
    local before = workloads.read(world.cluster)
    for _, one in ipairs(before) do
      -- A DaemonSet without replicas fits no machine.
      if not one.rolled_out and one.replicas > 0 then accept_broken(ctx, one) end
    end
    return before
  end)
end

return M
