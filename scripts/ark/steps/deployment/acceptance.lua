-- The end of an installation: the site as `ark.facts` shows it has to be well.
local engines = require "ark.lib.engines"
local ensembles = require "ark.lib.ensembles"
local ops = require "ops"
local settings = require "ark.deployment.site"
local survey = require "ark.lib.survey"

local M = {}

--- What is not well in a survey of `ark.lib.survey` with its ensembles: a list of texts.
function M.problems(seen)
  local problems = {}
  local function check(is_well, text, ...)
    if not is_well then problems[#problems + 1] = text:format(...) end
  end
  for _, host in ipairs(seen.hosts) do check(host.healthy, "Docker on %s does not answer", host.name) end
  for _, one in ipairs(seen.containers) do check(one.running, "%s on %s is %s", one.name, one.host, one.status) end
  for _, ensemble in ipairs(seen.ensembles) do
    check(ensemble.health.quorum, "the ZooKeeper of %s has no quorum", ensemble.name)
    check(not ensemble.problem, "the ZooKeeper of %s: %s", ensemble.name, ensemble.problem)
  end
  for _, pair in ipairs(seen.databases) do
    check(#pair.sides == 0 or pair.healthy, "%s: %s", pair.name, table.concat(pair.problems, "; "))
  end
  local has_broker = #survey.select(seen.containers, { class = "broker" }) > 0
  check(not has_broker or #seen.brokers.problems == 0, "%s", table.concat(seen.brokers.problems, "; "))
  return problems
end

-- Reads the engines themselves, because this machine has no certificate for Swarm yet.
local function look(engine)
  local seen = survey.read(engine)
  seen.ensembles = ensembles.read(engine, seen)
  return M.problems(seen)
end

--- Waits until the site is well.
function M.await(ctx, world)
  local machines = ops.list.map(world.hosts, function(host) return world.of[host.name] end)
  ctx:wait("the site is well", function()
    local problems, failure = ops.try(function() return look(engines.open(machines)) end, { "docker.*", "zk.*" })
    if failure then return false, failure.message end
    return #problems == 0, #problems == 0 and #machines .. " hosts" or table.concat(problems, "; ")
  end, { host = false, title = "the site is healthy", timeout = settings.times.acceptance, every = "5s" })
end

return M
