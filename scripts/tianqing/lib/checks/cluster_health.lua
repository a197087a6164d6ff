-- The cluster's part of the health check: nodes and workloads. Changes nothing.
local ops = require "ops"
local site = require "tianqing.site"
local site_access = require "tianqing.lib.site_access"
local workloads = require "tianqing.lib.workloads"

local M = {}

--- The workloads that `M.look` does not check, as a list of texts.
---@param before tianqing.Expected
---@return string[]
function M.excused(before)
  local texts = ops.list.filter(ops.table.keys(site.may_be_down), function(name) return site.may_be_down[name] end)
  for _, one in ipairs(before.workloads or {}) do
    local name = workloads.name(one)
    if not one.rolled_out and one.replicas > 0 and not site.may_be_down[name] then
      texts[#texts + 1] = name .. ", which was not ready before"
    end
  end
  return texts
end

---@param world any
---@param before tianqing.Expected
---@param nodes table[]
---@return string?
local function node_problem(world, before, nodes)
  local ready, names = {}, {}
  for i, node in ipairs(nodes) do ready[node.name], names[i] = node.ready, node.name end
  for _, name in ipairs(before.nodes or names) do
    if not ready[name] then return ("the node %s is not ready"):format(name) end
  end
  if before.nodes then return nil end
  local match, seen = site_access.nodes_match(world)
  return not match and seen or nil
end

---@param before tianqing.Expected
---@param now table[]
---@return string?
local function workload_problem(before, now)
  local gone, has_other_images, needed = nil, false, {}
  for _, row in ipairs(workloads.compare(before.workloads or {}, now)) do
    if row.change == "gone" and not site.may_be_down[row.workload] then gone = gone or row.workload end
    has_other_images = has_other_images or row.change:find("^image of ") ~= nil
  end
  -- Other images: snapshots of another version were restored, which has other workloads.
  if gone and not before.may_be_gone and not has_other_images then return gone .. ": it is gone" end
  for _, one in ipairs(now) do
    if not site.may_be_down[workloads.name(one)] then needed[#needed + 1] = one end
  end
  local broken = workloads.broken(before.workloads or {}, needed)
  return broken[1] and table.concat(broken, "; ") .. "; if the site does not need a workload, name it in may_be_down "
    .. "of tianqing.site"
end

--- Whether the cluster is healthy, and what was seen.
---@param world any
---@param before tianqing.Expected
---@return boolean, string
function M.look(world, before)
  local problem, failure = ops.try(function()
    return node_problem(world, before, world.cluster:nodes()) or workload_problem(before, workloads.read(world.cluster))
  end, { "k8s.*" })
  problem = failure and failure.message or problem
  return not problem, problem or "nodes and workloads are ready"
end

return M
