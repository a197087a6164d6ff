-- What the procedures of all components have in common: their parameters, the containers they are for, and the
-- choice between a restart and a new container.
local alarm = require "ark.lib.recovery.alarm"
local assumptions = require "ark.lib.assumptions"
local closing = require "ark.lib.checks.closing"
local kinds = require "ark.lib.recovery.kinds"
local ops = require "ops"
local procedure = require "ops.procedure"
local run_scripts = require "ark.lib.run_scripts"
local snapshot = require "ark.lib.snapshot"
local survey = require "ark.lib.survey"
local worlds = require "ark.lib.recovery.world"
local param = procedure.param

local M = {}

--- What recoveries use; http is for the site's own functions.
M.USES = { docker = "destroy", ssh = "change", mysql = "change", zk = "observe", http = "change",
  ["local"] = "observe" }

M.FAULTS = { "software", "crash", "hardware" }
M.FAULT_DOC = "what broke: the software, the host, or its disk with the data"

-- Lost containers that belong to this host. One whose script names no host belongs where a person says.
local function lost_here(ctx, world, containers, wanted)
  local list, silent = {}, table.concat(world.swarm:silent(), ", ")
  for _, container in ipairs(run_scripts.lost(world, containers) or {}) do
    if container.host == world.machine.name or container.name == wanted and not container.host then
      if not container.host and silent ~= "" then
        ctx:fail(("%s may run on %s, where Docker does not answer: recover that first"):format(wanted, silent))
      end
      container.host = world.machine.name
      list[#list + 1] = container
    end
  end
  return list
end

local function by_place(one, other)
  local place, other_place = select(2, kinds.of(one)), select(2, kinds.of(other))
  if place ~= other_place then return place < other_place end
  return one.name < other.name
end

-- The containers of a host that the procedure `name` is for, with what their engine knows of them, in the order of
-- their recovery. `wanted`: only this one; `may_lack`: there may be none. Without a name those that were stopped on
-- purpose are left out.
local function find(ctx, world, name, wanted, may_lack)
  local containers = survey.containers(world.swarm)
  -- What an engine does not list counts as lost, so it has to answer. A host for databases alone has none.
  if not world.swarm.answered[world.machine.name] and world.swarm.units[world.machine.name] ~= "none" then
    ctx:fail(("Docker on %s does not answer; ark.recovery.host brings it back"):format(world.machine.name))
  end
  local of_host, found, other = survey.select(containers, { host = world.machine.name }), {}, nil
  for _, container in ipairs(lost_here(ctx, world, containers, wanted)) do of_host[#of_host + 1] = container end
  for _, container in ipairs(of_host) do
    local own = kinds.of(container)
    if container.name == wanted and own ~= name then other = own end
    local is_meant = container.name == wanted or not wanted and not container.is_kept
    if own == name and is_meant then found[#found + 1] = container end
  end
  if other then
    ctx:refuse(("%s needs another procedure: run ark.recovery.%s"):format(wanted, other))
  elseif #found == 0 and not may_lack then
    ctx:refuse(("%s has no container %s"):format(world.machine.name, wanted or "that ark.recovery." .. name
      .. " is for"), #of_host .. " containers are there")
  end
  table.sort(found, by_place)
  local described, list = ops.each(found, {}, function(container)
    return container.is_gone and container or snapshot.describe(world.swarm, container)
  end), {}
  for index in ipairs(found) do
    local container = described[index].value
    if wanted or container.running or container.policy ~= "no" then list[#list + 1] = container end
  end
  return list
end

-- Only some faults need these modules, so they are loaded in their branches.
local function recover(ctx, world, container, fault, about)
  if container.is_disconnected and fault ~= "hardware" then
    local docker_steps = require "ark.steps.docker"
    docker_steps.reconnect(ctx, world, container)
    -- Its partners need time to connect again, and a restart for that would only do harm.
    if container.running then return docker_steps.await_gateway(ctx, world, container) end
  end
  if world.force == "recreate" then
    if container.class == "database" and not container.is_gone then
      ctx:refuse(container.name .. " is a database, and the guide recreates none that exists; leave out --force")
    end
    fault = "hardware"
  end
  local needs_new_container = (container.is_gone or world.force == "recreate") and not about.takes_lost
    or fault == "hardware" and about.is_moved
  if needs_new_container then
    require("ark.steps.recreate").replace(ctx, world, container, about)
  elseif fault == "crash" and not container.is_gone then
    require("ark.steps.recreate").recover_after_crash(ctx, world, container, about)
  else
    about.recover(ctx, world, container, fault)
  end
end

--- Defines the procedure of a component. `about`:
---   name           its name, without "ark.recovery."
---   summary, source
---   recover        called as recover(ctx, world, container, fault) for each container
---   of_host        optional; called as of_host(ctx, world, fault) first, unless a container is named
---   assumes        optional; ids of ark.lib.assumptions that are checked on the host first
---   can_be_remade  whether a container may be made anew from its run script
---   is_moved       whether lost hardware also means a new container where the old one is still there
---   takes_lost     whether `recover` itself takes containers that are gone
---   grace          time to exit for an old container; default is that of the world
---   prepare        optional, for containers with data: called as prepare(ctx, world, container, is_begun) before one
---                  is replaced
---   restore        optional; called as restore(ctx, world, container, prepared, kept, name) when the new one is there.
---                  See ark.steps.recreate
---   after          optional; called as after(ctx, world, container) when the new one is well
function M.define(about)
  return procedure.define {
    summary = about.summary,
    source = about.source,
    command_timeout = "60s",
    forbid_skips = "a database pair could get two primaries, or ZooKeeper could lose its quorum",
    params = {
      target = param.host { doc = "its host" },
      container = param.string { optional = true, doc = "one container; default is all of this kind on the host" },
      fault = param.choice { choices = M.FAULTS, default = "software", doc = M.FAULT_DOC },
      force = param.choice { choices = alarm.ACTIONS, optional = true, doc = alarm.DOC },
    },
    uses = M.USES,
    run = function(ctx, p)
      local world = worlds.of_host(ctx, p.target)
      world.only_container, world.force = p.container, p.force
      if p.force == "dncs-lost" and about.name ~= "dncs" then ctx:refuse("--force dncs-lost is only for DNCS nodes") end
      if p.force and p.force ~= "dncs-lost" and not p.container then
        ctx:refuse(("--force %s needs --container"):format(p.force))
      end
      assumptions:require(ctx, world, { "settings", unpack(about.assumes or {}) })
      local whole_host = about.of_host ~= nil and not p.container
      if whole_host then about.of_host(ctx, world, p.fault) end
      local containers = ctx:fact("containers", function()
        return find(ctx, world, about.name, p.container, whole_host)
      end)
      local recreated = {}
      for _, container in ipairs(containers) do
        if container.is_gone or p.force == "recreate" then table.insert(recreated, container.name) end
        if #containers == 1 then
          recover(ctx, world, container, p.fault, about)
        else
          ctx:group(container.name, function() recover(ctx, world, container, p.fault, about) end)
        end
      end
      closing.end_recovery(ctx, world, p.container or "the containers of ark.recovery." .. about.name, {
        container = p.container, recreated = recreated,
        owns = function(fault)
          return fault.procedure == about.name and fault.host == p.target
            and (p.container or fault.container) == fault.container
        end,
      })
    end,
  }
end

return M
