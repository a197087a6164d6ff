-- The DRDS nodes that stops have taken out of their instances, and that the next start has to put back.
local ops = require "ops"

local M = {}

--- The nodes of both lists. For a node in both, only the earlier stop has seen its instance in the inventory.
---@param nodes table[]
---@param earlier table[]?
---@return table[]
function M.merge(nodes, earlier)
  local all, places = { unpack(nodes) }, {}
  for place, node in ipairs(nodes) do places[node.name] = place end
  for _, old in ipairs(earlier or {}) do
    local place = places[old.name] or #all + 1
    all[place] = ops.table.merge(old, all[place] or {})
    all[place].node = old.node
  end
  return all
end

--- The nodes according to the facts of a stop, which may have ended before or within its part "DRDS".
---@param facts table<string, any>
---@return table[]
function M.of_stop(facts)
  if facts["DRDS/drained"] then return facts["DRDS/drained"] end
  local nodes = {}
  for _, serving in ipairs(facts["DRDS/nodes that serve"] or {}) do
    local node = facts[("DRDS/%s/scaled down"):format(serving.name)]
    nodes[#nodes + 1] = node and ops.table.merge(node, { needs_start = true }) or nil
  end
  return M.merge(nodes, facts["drained earlier"])
end

return M
