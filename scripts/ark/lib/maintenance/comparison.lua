-- Compares the site with its state before the stop. Each function returns a boolean and the differences.
local container_steps = require "ark.lib.container_steps"
local lists = require "ark.lib.lists"
local ops = require "ops"
local snapshot = require "ark.lib.snapshot"
local survey = require "ark.lib.survey"

local M = {}

local function verdict(problems, fine)
  if #problems == 0 then return true, fine end
  return false, table.concat(problems, "; ")
end

-- Excluded, because the console may bring DRDS nodes back under another name.
local function expected(world)
  return ops.list.filter(world.before.containers, function(container)
    return container.running and container.class ~= "drds_server"
  end)
end

function M.containers(world)
  if not world.machine:docker_runs() then return false, "stopped with Docker" end
  local running = {}
  for _, container in ipairs(world.machine.engine:containers({ status = "running" })) do
    running[container.name] = true
  end
  local list = expected(world)
  local problems = lists.collect(list, function(one) return not running[one.name] and one.name .. " does not run" end)
  return verdict(problems, #list .. " containers run")
end

function M.probes(world)
  local results = ops.each(expected(world), {}, function(container)
    local well, seen = container_steps.is_well(world.machine, container)
    return not well and container.name .. ": " .. seen
  end)
  local problems = lists.collect(results, function(result) return result.value end)
  return verdict(problems, "no probe of " .. #results .. " containers fails")
end

-- Problems of a pair that existed before the stop, and so do not count. If the stop was started twice, only problems of
-- the layout count as old: the others were caused by the first stop.
local function wrong_before(pair)
  local known = {}
  if pair.layout then known[pair.layout] = true end
  for _, problem in ipairs(pair.partly_stopped and {} or pair.problems) do known[problem] = true end
  return known
end

--- Either side may be the primary: the operator may have switched a pair during the maintenance.
function M.databases(world)
  local problems, looked_at = {}, 0
  local now = {}
  for _, pair in ipairs(survey.databases(world.swarm, survey.containers(world.swarm))) do now[pair.name] = pair end
  for _, pair in ipairs(world.before.databases) do
    if #snapshot.sides(world.before, pair.name) > 0 then
      looked_at = looked_at + 1
      local is = now[pair.name]
      local known = wrong_before(pair)
      for _, problem in ipairs(is.problems) do
        if not known[problem] then problems[#problems + 1] = pair.name .. ": " .. problem end
      end
    end
  end
  return verdict(problems, looked_at .. " control databases are as they were")
end

--- Waits for all name servers: one that was restarted learns the brokers one after the other.
function M.brokers(world)
  local listed, problems = {}, {}
  for _, broker in ipairs(survey.brokers(world.swarm, survey.containers(world.swarm)).brokers) do
    listed[broker.address] = broker
  end
  for _, broker in ipairs(world.before.brokers) do
    local now = listed[broker.address]
    if not now then
      problems[#problems + 1] = broker.address .. " is not listed"
    elseif broker.everywhere and not now.everywhere then
      problems[#problems + 1] = broker.address .. " is not listed by every name server"
    end
  end
  return verdict(problems, #world.before.brokers .. " brokers are listed")
end

--- Compares only the number of nodes: the console decides which nodes they are, and their kind was compared when they
--- came back.
function M.drds(world)
  local known, more = {}, {}
  for _, node in ipairs(world.before.drds) do known[node] = true end
  local now = survey.select(survey.containers(world.swarm), { class = "drds_server", running = true })
  for _, container in ipairs(now) do
    local name = container.host .. "/" .. container.name
    if not known[name] then more[#more + 1] = name end
  end
  return #now == #world.before.drds, ("%d DRDS servers run, %d before; new: %s"):format(#now, #world.before.drds,
    #more > 0 and table.concat(more, ", ") or "none")
end

return M
