-- The products' domains that DNCS knows. Its nodes copy them from each other, so only the loss of all nodes loses them.
local data = require "data"
local lists = require "ark.lib.lists"
local ops = require "ops"
local patience = require "shared.patience"
local settings = require "ark.recovery.settings"
local survey = require "ark.lib.survey"

local M = {}

-- The domains of one node, as a set; nil if it does not answer. `said`: its answer, if it was asked already.
local function of_node(world, node, said)
  if not node.running then return nil end
  local result = said or survey.ask(world.swarm, node, settings.commands.domains)
  if not result or result.exit_code ~= 0 then return nil end
  local document = ops.try(function() return data.from_json(result.stdout) end, { "data.*" })
  if type(document) ~= "table" or type(document.doms) ~= "table" then return nil end
  local set = {}
  for _, name in ipairs(document.doms) do set[name] = true end
  return set
end

-- The domains in the labels of the site's containers.
local function expected(containers)
  return lists.collect(containers, function(one) return one.running and one.labels[settings.labels.domain] end)
end

--- Returns {silent, behind, missing, count}: nodes that do not answer; nodes that lack what others know, as {node,
--- domain}; a domain that no node knows although a container has it; and the number of domains. `containers`: from
--- ark.lib.survey; `said`: what nodes have answered already, by the id of their container.
function M.read(world, containers, said)
  local nodes = survey.select(containers, { component = settings.components.dncs })
  local looks = ops.each(nodes, {}, function(node)
    return { domains = of_node(world, node, said and said[node.id]) }
  end)
  local read, all = { silent = {}, behind = {}, count = 0 }, {}
  for index, node in ipairs(nodes) do
    local known = looks[index].value.domains
    if not known then read.silent[#read.silent + 1] = node end
    for name in pairs(known or {}) do all[name] = true end
  end
  for index, node in ipairs(nodes) do
    local known, lacks = looks[index].value.domains, nil
    for name in pairs(all) do lacks = lacks or known and not known[name] and name or nil end
    if lacks then read.behind[#read.behind + 1] = { node = node, domain = lacks } end
  end
  for _, name in ipairs(expected(containers)) do
    if not all[name] then read.missing = read.missing or name end
  end
  for _ in pairs(all) do read.count = read.count + 1 end
  return read
end

--- The same, once nodes that have just started had the time to copy.
function M.settled(world, containers, said)
  local read
  patience.look(ops.seconds(settings.times.domains), function()
    read = M.read(world, containers, said)
    said = nil
    return #read.behind == 0 and (not read.missing or #read.silent > 0)
  end)
  return read
end

return M
