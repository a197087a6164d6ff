-- What an alarm names: an address, a container, a host or a business database.
local addresses = require "ark.lib.addresses"
local decision = require "ark.lib.recovery.decision"
local instances = require "ark.lib.recovery.instances"
local lists = require "ark.lib.lists"
local run_scripts = require "ark.lib.run_scripts"
local settings = require "ark.recovery.settings"
local survey = require "ark.lib.survey"

local M = {}

local function of_container(container)
  return {
    host = container.host, container = container.name, pair = container.pair,
    title = container.host and ("%s on %s"):format(container.name, container.host) or container.name,
  }
end

-- The host of the inventory with this name or address.
local function find_host(world, text)
  local machine = lists.find(world.machines, function(one) return one.name == text or one.address == text end)
  return machine and { host = machine.name, title = "the host " .. machine.name }
end

-- The business database at a port of a host; nil if the platform lists none there.
local function find_instance(ctx, world, containers, host, port)
  local databases = survey.databases(world.swarm, survey.select(containers, { pair = settings.platform_database.pair }))
  local platform, problem = instances.platform(world, databases)
  if not platform then
    ctx:fail(("cannot determine whether port %d of %s is a business database: %s"):format(port, host, problem))
  end
  local list, unknown = instances.list(world, platform)
  if unknown then ctx:fail(unknown) end
  local instance = survey.select(list, { host = host, port = port })[1]
  return instance and { host = host, port = port, pair = "instance " .. instance.pair,
    title = ("the business database %s:%d"):format(host, port) }
end

local function find_container(world, containers, text)
  for _, container in ipairs(containers) do
    if container.name == text or container.host .. "/" .. container.name == text then return of_container(container) end
  end
  for _, owner in ipairs(addresses.find(world.swarm, { containers = containers, hosts = {} }, text)) do
    if owner.kind == "container" then
      return of_container(survey.select(containers, { host = owner.host, name = owner.name })[1])
    end
  end
  -- Its host may be down, or it is gone.
  for _, container in ipairs(run_scripts.lost(world, containers) or {}) do
    if container.name == text or container.address == text then return of_container(container) end
  end
  return nil
end

--- Finds the host, container or business database: {title, host, container, port, pair}.
function M.find(ctx, world, text)
  local containers = survey.containers(world.swarm)
  local address, port = text:match("^(.+):(%d+)$")
  local host = address and find_host(world, address)
  local found = host and find_instance(ctx, world, containers, host.host, tonumber(port)) or host
    or find_host(world, text) or find_container(world, containers, text)
    or address and find_container(world, containers, address)
  if found then return found end
  local silent = table.concat(world.swarm:silent(), ", ")
  return ctx:refuse(("no host or container of the site has the name or address %s%s"):format(text,
    silent == "" and "" or ("; it may be on %s, where Docker does not answer: recover that first"):format(silent)))
end

local function is_host(target) return not target.container and not target.port end

-- A container and a database need their host, and a database its other side. What ran on a host may be taken over.
local function concerns(finding, target)
  if target.pair and finding.pair == target.pair then return true end
  if is_host(target) and finding.partner and finding.partner == target.host then return true end
  if finding.host and finding.host ~= target.host then return false end
  if finding.procedure == "host" or is_host(target) then return finding.host ~= nil end
  return finding.container == target.container and finding.port == target.port
end

--- The findings that concern the target, and those that they need; nil is the whole site.
function M.select(findings, target)
  if not target then return findings end
  local found, is_chosen = {}, {}
  local function choose(finding)
    is_chosen[finding] = true
    for _, other in ipairs(findings) do
      if not is_chosen[other] and decision.needs(finding, other) then choose(other) end
    end
  end
  for _, finding in ipairs(findings) do
    if concerns(finding, target) then choose(finding) end
  end
  for _, finding in ipairs(findings) do found[#found + 1] = is_chosen[finding] and finding or nil end
  return found
end

--- What could not be looked at and concerns the target: a list of texts. The second list has the faults that are left
--- alone.
function M.unseen(list, target)
  local texts, faults = {}, {}
  for _, one in ipairs(list) do
    local is_there = not target or not one.host or one.host == target.host and (not one.pair or is_host(target))
    if is_there or one.pair and one.pair == target.pair then
      table.insert(one.is_fault and faults or texts, one.seen)
    end
  end
  return texts, faults
end

return M
