-- All engines of a site as one, for recoveries: Swarm may be down itself. It has the methods with which this library
-- reads a site through Swarm: info, containers, container, networks, network.
local lists = require "ark.lib.lists"
local ops = require "ops"
local site = require "ark.site"

local M = {}
local Engines = {}
Engines.__index = Engines

--- `machines`: a list from ark.lib.machine.
function M.open(machines)
  return setmetatable({ machines = machines, owners = {}, answered = {}, units = {}, problems = {}, refused = {} },
    Engines)
end

-- Whether a machine's Docker runs. Then `self.units` has the state of its service, "none" if there is no such service.
local function docker_runs(self, machine)
  if machine.docker_ran then return true end
  local unit, failure = ops.try(function() return machine:unit(site.docker.service) or "none" end,
    { "ssh.*", "service.*" })
  self.units[machine.name], self.problems[machine.name] = unit, failure and failure.message
  machine.docker_ran = unit == "running"
  return machine.docker_ran
end

local REFUSALS = { ["docker.permission"] = true, ["docker.tls"] = true, ["docker.tls_file"] = true,
  ["docker.api_version"] = true, ["ssh.as_user"] = true }

-- Whether the fault is in our access and not in the engine, so that a restart of Docker would only do harm.
local function is_refused(machine, failure)
  return REFUSALS[failure.code] or ops.try(function()
    return machine.ssh:read({ "docker", "ps", "-q" }, { as_user = site.docker.as_user, timeout = "10s" })
  end, { "ssh.*" }) ~= nil
end

-- The result of fn(engine), and nil if the machine's Docker does not run or cannot be asked. Then `self.problems` says
-- why it could not, and `self.refused` whether it is for lack of access.
local function ask(self, machine, fn)
  if not docker_runs(self, machine) then return nil end
  local result, failure = ops.try(function() return fn(machine.engine) end, { "docker.*", "ssh.*" })
  if not failure then return result end
  -- Docker or the machine may have stopped since it was seen running.
  machine.docker_ran = nil
  if docker_runs(self, machine) then
    self.problems[machine.name], self.refused[machine.name] = failure.message, is_refused(machine, failure)
  end
  return nil
end

-- Calls fn(engine) for all machines whose Docker runs, at the same time: a list of {machine, answer}.
local function ask_all(self, fn)
  local looks = ops.each(self.machines, {}, function(machine) return { answer = ask(self, machine, fn) } end)
  return lists.collect(looks, function(look)
    return look.value.answer ~= nil and { machine = look.item, answer = look.value.answer }
  end)
end

--- The containers of all machines whose Docker runs, with names "HOST/NAME" as Swarm has them. Afterwards
--- `self.answered` has the names of these machines, `self.units` the states of the others' Docker service, and
--- `self.problems` why they could not be asked.
function Engines:containers()
  -- Several looks at the same time use this, so it changes at once.
  local list, answered = {}, {}
  for _, one in ipairs(ask_all(self, function(engine) return engine:containers({ all = true }) end)) do
    answered[one.machine.name] = true
    for _, summary in ipairs(one.answer) do
      self.owners[summary.id] = one.machine
      list[#list + 1] = {
        id = summary.id, name = one.machine.name .. "/" .. summary.name, image = summary.image,
        command = summary.command, labels = summary.labels, addresses = summary.addresses, status = summary.status,
      }
    end
  end
  self.answered = answered
  return list
end

--- The machines with Docker, as Swarm reports its nodes. Their states are those of the last list of containers.
function Engines:info()
  local rows = {}
  for _, machine in ipairs(self.machines) do
    if self.units[machine.name] ~= "none" then
      rows[#rows + 1] = { " " .. machine.name, machine.address .. ":0" }
      rows[#rows + 1] = { "Status", self.answered[machine.name] and "Healthy" or "Unhealthy" }
    end
  end
  return { SystemStatus = rows }
end

--- The machines with Docker that did not answer then: a list of names. A machine for databases alone has no Docker.
function Engines:silent()
  return lists.collect(self.machines, function(machine)
    return not self.answered[machine.name] and self.units[machine.name] ~= "none" and machine.name
  end)
end

--- The handle of a container. Raises docker.not_found also if its machine is down.
function Engines:container(id)
  if not self.owners[id] then self:containers() end
  local owner = self.owners[id]
  local handle = owner and ask(self, owner, function(engine) return engine:find_container(id) end)
  if handle then return handle end
  for _, machine in ipairs(self.machines) do
    if machine ~= owner and self.answered[machine.name] then return machine.engine:container(id) end
  end
  return (owner or self.machines[1]).engine:container(id)
end

--- The networks of all machines, each name once.
function Engines:networks()
  local list, known = {}, {}
  for _, one in ipairs(ask_all(self, function(engine) return engine:networks() end)) do
    for _, summary in ipairs(one.answer) do
      if not known[summary.name] then list[#list + 1] = summary end
      known[summary.name] = true
    end
  end
  return list
end

--- The network with this name: `inspect()` returns a document with the endpoints of all machines. Each has the name of
--- its machine in `Host`.
function Engines:network(name)
  return { inspect = function()
    local merged = { Name = name, Containers = {} }
    for _, one in ipairs(ask_all(self, function(engine)
      local network = engine:find_network(name)
      return network and network:inspect()
    end)) do
      for id, endpoint in pairs(one.answer.Containers or {}) do
        merged.Containers[id] = {
          Name = endpoint.Name, IPv4Address = endpoint.IPv4Address, Host = one.machine.name,
        }
      end
    end
    return merged
  end }
end

return M
