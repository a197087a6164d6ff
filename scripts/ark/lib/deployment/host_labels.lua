-- Labels of hosts, by which the containers of a task are placed: the variable `ark_labels` of the inventory.
local data = require "data"
local ops = require "ops"

local M = {}

--- The labels of a host of the inventory; nil: it has none. They are written as in YAML, or as Panama has them:
--- '{"nodetype":"drds"}'.
function M.read(ctx, host)
  local labels = host.vars.ark_labels
  if type(labels) == "string" then
    labels = ops.try(function() return data.from_json(host.vars.ark_labels) end, { "data.*" })
  end
  if labels ~= nil and type(labels) ~= "table" or labels == nil and host.vars.ark_labels ~= nil then
    ctx:refuse(('the variable ark_labels of %s must be a map of labels, such as {"nodetype":"drds"}'):format(host.name),
      host.vars.ark_labels)
  end
  return labels
end

return M
