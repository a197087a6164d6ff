-- opshost run ark.recovery.dncs --inventory FILE --target HOST: recovers a node of DNCS. If all nodes were lost, and
-- with them the domains, the registrators of all hosts register these again.
local component = require "ark.lib.recovery.component"
local domains = require "ark.lib.recovery.domains"
local health = require "ark.lib.health"
local revival = require "ark.steps.revival"
local settings = require "ark.recovery.settings"
local site = require "ark.site"
local survey = require "ark.lib.survey"
local worlds = require "ark.lib.recovery.world"

-- A node that runs and does not copy from the others has to start again.
local function look(world, container)
  local state = revival.look(world, container)
  if state.is ~= "well" then return state end
  for _, behind in ipairs(domains.settled(world, survey.containers(world.swarm)).behind) do
    if behind.node.name == container.name then
      return { is = "failing", seen = "it does not know " .. behind.domain .. ", which others know" }
    end
  end
  return state
end

-- One host after the other, as the guide has it.
local function restart_registrators(ctx, world)
  local registrators = ctx:fact("registrators", function()
    local list = {}
    local found = survey.select(survey.containers(world.swarm), { component = settings.components.registrator })
    for _, one in ipairs(found) do list[one.host] = one.name end
    if #found == 0 then
      ctx:fail("no registrator was found; give each the component " .. settings.components.registrator
        .. " in `classes` of ark.site")
    end
    return list
  end)
  for _, host in ipairs(world.hosts) do
    local name = registrators[host.name]
    if name then revival.restart(ctx, worlds.also(ctx, world, host.name), { name = name }, world.grace) end
  end
end

local function started(world, container)
  return health.seconds(world.swarm:container(container.id):status().started_at) or 0
end

-- Whether the domains went with the last node. The labels name only some domains, so the list of a new node can look
-- complete. After a fault of the hardware, Docker may have started the nodes already: then a registrator is older than
-- all of them.
local function are_all_lost(world, fault)
  local containers = survey.containers(world.swarm)
  local nodes = survey.select(containers, { component = settings.components.dncs })
  if #domains.read(world, containers).silent == #nodes then return true end
  if fault ~= "hardware" then return false end
  local oldest = math.huge
  for _, node in ipairs(survey.select(nodes, { running = true })) do oldest = math.min(oldest, started(world, node)) end
  for _, one in ipairs(survey.select(containers, { component = settings.components.registrator, running = true })) do
    if started(world, one) < oldest then return true end
  end
  return false
end

local function restore_domains(ctx, world, were_lost)
  local state = ctx:fact("domains", function()
    local read = were_lost and domains.read(world, survey.containers(world.swarm))
      or domains.settled(world, survey.containers(world.swarm))
    return { missing = read.missing, silent = #read.silent }
  end)
  if were_lost then
    ctx:log("all nodes of DNCS were lost: the registrators of all hosts register again")
  elseif state.silent > 0 then
    ctx:log(state.silent .. " nodes of DNCS do not answer; the domains are checked when the last one is recovered")
    return
  elseif state.missing then
    ctx:log(("no node of DNCS knows %s any more: the registrators of all hosts register again"):format(state.missing))
  else
    return
  end
  ctx:group("registrators", function() restart_registrators(ctx, world) end)
  -- The other nodes copy the domains when they are back.
  if state.silent > 0 then return end
  ctx:wait("all nodes know the domains", function()
    local read = domains.read(world, survey.containers(world.swarm))
    if read.silent[1] then return false, read.silent[1].name .. " prints no list of domains" end
    local complete = not read.missing and #read.behind == 0
    return complete, complete and read.count .. " domains" or read.missing and "no node knows " .. read.missing
      or read.behind[1].node.name .. " does not know " .. read.behind[1].domain
  end, { host = false, timeout = site.times.start, recheck = false })
end

return component.define {
  name = "dncs",
  summary = "Recover a DNCS node of an Ark site",
  source = "Ark fault recovery guide 1.6, 2.7, 3.8",
  can_be_remade = true,
  recover = function(ctx, world, container, fault)
    local were_lost = world.force == "dncs-lost"
      or ctx:fact("all nodes are lost", function() return are_all_lost(world, fault) end)
    ctx:section("recovery 1.6", function() revival.revive(ctx, world, container, { look = look }) end)
    ctx:section("recovery 3.8", function() restore_domains(ctx, world, were_lost) end)
  end,
}
