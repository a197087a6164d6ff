-- opshost run ark.cleanup_detached --inventory FILE: removes what is left in the containers' networks and belongs to
-- nothing that the platform manages: containers without its labels and name, and endpoints without a container. Nothing
-- else on a host is touched.
local component = require "ark.lib.recovery.component"
local container_faults = require "ark.lib.recovery.container_faults"
local lists = require "ark.lib.lists"
local procedure = require "ops.procedure"
local recreate = require "ark.steps.recreate"
local report = require "ark.lib.report"
local site = require "ark.site"
local site_access = require "ark.lib.site_access"
local survey = require "ark.lib.survey"
local worlds = require "ark.lib.recovery.world"
local param = procedure.param

local function containers(list)
  local found = {}
  for _, container in ipairs(list) do
    local network, address = container_faults.detached_in(container)
    if network then
      found[#found + 1] = { kind = "container", host = container.host, name = container.name, id = container.id,
        network = network, address = address, why = container.why }
    end
  end
  return found
end

local function bare(address) return (address or ""):match("^[^/]*") end

-- Ids, names and addresses of all containers. An engine lists endpoints of other hosts under ids of its own.
local function known_of(list)
  local known = {}
  for _, container in ipairs(list) do
    known[container.id], known[container.name] = true, true
    for _, address in pairs(container.addresses) do known[bare(address)] = true end
  end
  known[""] = nil
  return known
end

local function endpoints(world, list)
  local known, found = known_of(list), {}
  for _, summary in ipairs(world.swarm:networks()) do
    if summary.name:find(site.vlan) then
      for id, endpoint in pairs(world.swarm:network(summary.name):inspect().Containers) do
        if not known[id] and not known[endpoint.Name] and not known[bare(endpoint.IPv4Address)] then
          found[#found + 1] = { kind = "endpoint", host = endpoint.Host, name = endpoint.Name, id = id,
            network = summary.name, address = endpoint.IPv4Address, why = "no engine knows its container" }
        end
      end
    end
  end
  return found
end

-- Only what can be seen completely can be called detached.
local function find(ctx, world, host, name)
  local list = survey.containers(world.swarm)
  local silent = world.swarm:silent()
  if #silent > 0 then
    ctx:refuse(("Docker does not answer on %s, so its containers are unknown; recover it first"):format(
      table.concat(silent, ", ")))
  end
  local all = lists.with(containers(list), unpack(endpoints(world, list)))
  local found = survey.select(all, { host = host, name = name })
  table.sort(found, function(one, other) return one.host .. one.name < other.host .. other.name end)
  return found
end

-- A container may have got the name since, and would lose its network.
local function remove_endpoint(ctx, world, one)
  ctx:step("disconnect " .. one.name, {
    host = world.machine.name, subject = one.name,
    trust_done = true,
    done = function()
      local left = world.machine.engine:network(one.network):inspect().Containers or {}
      local is_taken = known_of(survey.containers(world.swarm))[one.name] == true
      return left[one.id] == nil or is_taken, is_taken and "a container has its name now" or one.network
    end,
    run = function() world.machine.engine:network(one.network):disconnect(one.name, { force = true }) end,
    repeatable = true,
  })
end

local function remove(ctx, world, one)
  local answer = ctx:choose("remove it", {
    text = ("Remove the %s %s on %s (%s; %s)%s?"):format(one.kind, one.name, one.host, one.address, one.why,
      one.kind == "container" and ", with its data" or ""),
    choices = { "remove", "keep" },
    assume = "remove",
  })
  if answer == "keep" then return end
  local of_host = worlds.also(ctx, world, one.host)
  if one.kind == "endpoint" then return remove_endpoint(ctx, of_host, one) end
  recreate.delete(ctx, of_host.machine, "delete " .. one.name, one.name, one.id, { force = true })
end

local function run(ctx, p)
  local world = worlds.open(ctx)
  if p.host then site_access.host(ctx, world.hosts, p.host) end
  local found = ctx:fact("detached", function() return find(ctx, world, p.host, p.container) end)
  if #found == 0 then
    ctx:log((p.container and p.container .. " is not detached" or "nothing is detached")
      .. (p.host and " on " .. p.host or ""))
    return
  end
  local rows = { { "host", "what", "name", "address", "why" } }
  for _, one in ipairs(found) do rows[#rows + 1] = { one.host, one.kind, one.name, one.address, one.why } end
  ctx:log(report.columns(rows, 5))
  ctx:section("recovery 5.3", {
    deviation = "The guide's -i HOST also deletes the containers of that host; --host only narrows the search.",
  }, function()
    for _, one in ipairs(found) do
      ctx:group(one.host .. " " .. one.name, function() remove(ctx, world, one) end)
    end
  end)
end

return procedure.define {
  summary = "Remove containers of an Ark site that nothing manages any more",
  source = "Ark fault recovery guide 5.3",
  command_timeout = "60s",
  params = {
    host = param.string { optional = true, doc = "only those on this host; default is all hosts" },
    container = param.string { optional = true, doc = "only the one with this name" },
  },
  uses = component.USES,
  run = run,
}
