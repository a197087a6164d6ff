-- The business databases of a host that is stopped for maintenance. They run outside of Docker, and the maintenance
-- guide has no step for them. So the stop leaves them running, and names them.
local answers = require "ark.lib.answers"
local instance_process = require "ark.lib.recovery.instance_process"
local instances = require "ark.lib.recovery.instances"
local machines = require "ark.lib.machine"
local ops = require "ops"
local settings = require "ark.recovery.settings"
local survey = require "ark.lib.survey"

local M = {}

-- The platform's list; or nil and why it is unknown. A site without the platform's database has no business databases.
---@param world any
---@return table[]?, string?
local function read_list(world)
  local name = settings.platform_database.pair
  local pair, command = survey.select(world.before.databases, { name = name })[1], instances.MORE[name]
  if not pair or not pair.sides[1] then return {} end
  for _, side in ipairs(survey.select(pair.sides, { server_runs = true })) do
    local result = ops.try(function() return (survey.ask(world.swarm, side, command)) end, { "docker.*" })
    if result and result.exit_code == 0 then
      local list, unknown = instances.list({ machines = world.hosts }, { listed = answers.rows(result.stdout) })
      return not unknown and list or nil, unknown
    end
  end
  return nil, ("no server of %s gives the platform's list"):format(name)
end

-- nil: unknown.
---@param machine any
---@param port integer
---@return boolean?
local function runs(machine, port)
  local command = instances.for_port(settings.commands.instance_process, port)
  return (ops.try(function() return instance_process.exists(machine.ssh, command) end, { "ssh.*" }))
end

---@param world any
---@param partner table?
---@return string
local function partner_text(world, partner)
  if not partner then return "it has no partner" end
  local host, state = partner.host and survey.select(world.hosts, { name = partner.host })[1], nil
  if host then state = runs(machines.open(host, { may_be_down = settings.times.connect }), partner.port) end
  return ("its partner on %s %s"):format(partner.host or partner.address,
    state and "runs" or state == false and "DOES NOT RUN" or "could not be checked")
end

--- Records the servers that may run on the host as `world.business`. Returns a sentence about them, or "".
---@param ctx any
---@param world any
---@return string
function M.survey(ctx, world)
  world.business = ctx:fact("business databases", function()
    local list, problem = read_list(world)
    local found = { problem = problem, servers = {} }
    for _, own in ipairs(survey.select(list or {}, { host = world.machine.name })) do
      local pair = survey.select(list, { pair = own.pair })
      if runs(world.machine, own.port) ~= false then
        table.insert(found.servers, { port = own.port, role = own.role == "master" and "primary" or "replica",
          partner = partner_text(world, pair[pair[1] == own and 2 or 1]) })
      end
    end
    return found
  end)
  if world.business.problem then
    return (" It is unknown whether business databases run on it: %s."):format(world.business.problem)
  end
  local texts = {}
  for index, one in ipairs(world.business.servers) do
    texts[index] = ("%d (%s; %s)"):format(one.port, one.role, one.partner)
  end
  return texts[1] and (" Its business databases are not stopped: %s."):format(table.concat(texts, ", ")) or ""
end

--- The last line of a stop: whether the power may be switched off.
---@param world any
---@return string
function M.last_line(world)
  local name, texts = world.machine.name, {}
  for _, one in ipairs(world.business.servers) do
    if runs(world.machine, one.port) ~= false then texts[#texts + 1] = ("%d (%s)"):format(one.port, one.role) end
  end
  if not texts[1] and not world.business.problem then
    return name .. " is out of the site; you can switch its power off now"
  end
  return ("%s is out of the site, but %s. Before a power-off, switch each primary over in the console of DBPaaS, "
    .. "and shut each server down"):format(name, texts[1] and "business databases still run on it: "
    .. table.concat(texts, ", ") or "business databases may still run on it")
end

return M
