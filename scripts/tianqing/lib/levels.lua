-- The levels of a site, which stop one after the other and start in the reverse order: the application servers, the BM
-- platform, and the servers of databases and big data. What runs on them, and whether that is as before. Changes
-- nothing.
local ops = require "ops"
local site_access = require "tianqing.lib.site_access"
local units = require "tianqing.lib.checks.units"
local workloads = require "tianqing.lib.workloads"

local M = {}

--- The levels that are machines. `of`: their field in a world, and that of their units in what `M.read` returns.
M.app = { name = "application servers", of = "app", roles = { "app" } }
M.data = { name = "databases and big data", of = "data", roles = { "db", "bigdata" } }

-- From here on the kernel gives ports to whoever asks for any. After a restart they are others.
local FIRST_RANDOM_PORT = 32768

--- Whether a machine is in both levels.
function M.overlap(world)
  return #ops.list.filter(world.app, function(machine) return ops.list.contains(world.data, machine) end) > 0
end

--- The pods that have failed or were evicted, as a list of texts.
function M.ended_pods(world)
  local names = {}
  for _, pod in ipairs(world.cluster:pods { all_namespaces = true }) do
    if pod.phase == "Failed" then names[#names + 1] = ("%s in %s"):format(pod.name, pod.namespace) end
  end
  return names
end

--- The site as it runs, as plain data:
---   machines    by name, what each runs
---   nodes       names of the nodes that are ready
---   workloads   from `workloads.read`
---   ended       from `M.ended_pods`
---   idle        what does not run now, as a list of texts
---   unknown     machines of which no known unit runs, as a list of texts
function M.read(world)
  local state = { machines = {}, nodes = {}, workloads = workloads.read(world.cluster), ended = M.ended_pods(world),
    idle = {}, unknown = {} }
  for _, node in ipairs(world.cluster:nodes()) do
    if node.ready then
      state.nodes[#state.nodes + 1] = node.name
    else
      state.idle[#state.idle + 1] = ("the node %s is not ready"):format(node.name)
    end
  end
  local function state_of(machine) return units.state_of(world, machine, { M.app, M.data }) end
  for _, one in ipairs(site_access.ask_all(world.all, state_of)) do
    state.machines[one.name] = one
    for _, field in ipairs { "idle", "unknown" } do
      for _, text in ipairs(one[field]) do table.insert(state[field], text) end
    end
  end
  return state
end

-- The TCP ports of a machine that something listens on: port -> true.
local function open_ports(machine)
  local ports = {}
  for _, listener in ipairs(machine:listeners()) do ports[listener.port] = true end
  return ports
end

local function text_of(machine, listener)
  return ("%s on %s (%s)"):format(listener.port, machine.name, listener.program)
end

--- What listens on TCP ports of these machines, but for ssh, as a list of texts.
function M.listeners(machines)
  local texts = {}
  for i, listeners in ipairs(site_access.ask_all(machines, function(machine) return machine:listeners() end)) do
    for _, listener in ipairs(listeners) do
      if listener.program ~= "sshd" then texts[#texts + 1] = text_of(machines[i], listener) end
    end
  end
  return texts
end

--- What listened on these machines before and does not now, as a list of texts.
function M.missing_listeners(machines, before)
  local texts = {}
  for i, now in ipairs(site_access.ask_all(machines, open_ports)) do
    for _, listener in ipairs(before.machines[machines[i].name].listeners) do
      if not now[listener.port] and listener.port < FIRST_RANDOM_PORT then
        texts[#texts + 1] = text_of(machines[i], listener)
      end
    end
  end
  return texts
end

--- Refuses if the machines are not those of before: what is missing in the inventory would be left out in silence.
function M.check_machines(ctx, world, before)
  local texts, known = {}, {}
  for _, machine in ipairs(world.all) do
    known[machine.name] = true
    if not before.machines[machine.name] then texts[#texts + 1] = machine.name .. " was not there" end
  end
  for name in pairs(before.machines) do
    if not known[name] then texts[#texts + 1] = name .. " is missing" end
  end
  table.sort(texts)
  if #texts > 0 then
    ctx:refuse(("the inventory differs from the one that tianqing.stop used: %s; give the same one, without "
      .. "--limit"):format(table.concat(texts, ", ")))
  end
end

return M
