-- Places the containers of a task: on hosts that have the labels they need, and with addresses that nobody has.
local ipv4 = require "ark.lib.deployment.ipv4"
local ops = require "ops"
local tables = require "ark.lib.deployment.resource_tables"

local M = {}

local function has_labels(host, wanted)
  for label, value in pairs(wanted or {}) do
    if (host.labels or {})[label] ~= value then return false end
  end
  return true
end

local function labels_text(labels)
  local parts = {}
  for label, value in pairs(labels) do parts[#parts + 1] = ("%s=%s"):format(label, tostring(value)) end
  table.sort(parts)
  return table.concat(parts, ", ")
end

--- The host with the fewest containers of the component, then with the fewest at all; or nil and the problem. The
--- arguments are as in M.place.
function M.choose(hosts, component)
  local best
  for _, host in ipairs(hosts) do
    if has_labels(host, component.labels) then
      local own = host.by_component[component.name] or 0
      local best_own = best and (best.by_component[component.name] or 0)
      if not best or own < best_own or own == best_own and host.count < best.count then best = host end
    end
  end
  if best then return best end
  return nil, ("%s: no host has the label %s"):format(component.name, labels_text(component.labels))
end

-- Addresses of the range that are free, in their order.
local function free_addresses(pool, used)
  local next_number = pool.first
  return function()
    while next_number <= pool.last and used[ipv4.text(next_number)] do next_number = next_number + 1 end
    if next_number > pool.last then return nil end
    next_number = next_number + 1
    return ipv4.text(next_number - 1)
  end
end

--- The number of containers on each host of an inventory, by its name. `nodes`: those of Swarm, which has its own names
--- for hosts, so their addresses are compared.
function M.counts(containers, nodes, hosts)
  local names, counts = {}, {}
  for _, node in ipairs(nodes) do
    for _, host in ipairs(hosts) do
      if node.address == host.address or node.name == host.name then names[node.name] = host.name end
    end
  end
  for _, container in ipairs(containers) do
    local name = names[container.host] or container.host
    counts[name] = (counts[name] or 0) + 1
  end
  return counts
end

--- The components that a task for these products lacks: a list of texts.
function M.missing(components, products)
  local has, problems = {}, {}
  for _, component in ipairs(components) do has[component.name:lower()] = true end
  for _, part in ipairs(tables.parts) do
    local is_needed = not part.product or ops.list.contains(products, part.product)
    if is_needed and not has[part.name:lower()] then
      problems[#problems + 1] = ("%s is missing, which %s needs"):format(part.name, part.product or "every product")
    end
  end
  return problems
end

--- Places containers. Fields of `task`:
---   components   a list of {name, count, labels}
---   hosts        a list of {name, labels, count, by_component}, with the number of containers that run there already,
---                and of those of each component
---   pool         the addresses, {first, last} as numbers; nil: containers use the hosts' network
---   used         address -> who has it
--- Returns a list of {container, host, address}, and a list of problems: then the task would fail.
function M.place(task)
  local placed, problems, hosts = {}, {}, {}
  for i, host in ipairs(task.hosts) do
    hosts[i] = { name = host.name, labels = host.labels or {}, count = host.count or 0,
      by_component = host.by_component or {} }
  end
  local next_address = task.pool and free_addresses(task.pool, task.used)
  local without = 0
  for _, component in ipairs(task.components) do
    for number = 1, component.count do
      local host, problem = M.choose(hosts, component)
      if not host then
        problems[#problems + 1] = problem
        break
      end
      local address = next_address and next_address()
      if next_address and not address then without = without + 1 end
      host.count = host.count + 1
      host.by_component[component.name] = (host.by_component[component.name] or 0) + 1
      placed[#placed + 1] = { container = component.name .. "_" .. number, host = host.name, address = address }
    end
  end
  if without > 0 then
    problems[#problems + 1] = ("%d of %d containers get no address: %s to %s has only %d that are free"):format(without,
      #placed, ipv4.text(task.pool.first), ipv4.text(task.pool.last), #placed - without)
  end
  return placed, problems
end

return M
