-- A task for virtual machines, where containers use the network of their host: a container has the address of its host,
-- and shares the ports with all others there.
local task = require "ark.lib.deployment.task"

local M = {}

--- Whether the mode in ark.properties means virtual machines. The guide does not print its values.
function M.is_meant(mode)
  return mode ~= nil and (mode:lower():find("virt") or mode:lower():find("^vm") or mode:find("虚拟", 1, true)) ~= nil
end

--- Gives each script with the variable RequestedIP the `host` of that address. Returns why containers of the scripts
--- could not run on these hosts: a list of texts.
function M.bind(scripts, hosts)
  local problems, host_at, is_known = {}, {}, {}
  local function add(script, text, ...) problems[#problems + 1] = script.name .. ": " .. text:format(...) end
  for _, host in ipairs(hosts) do host_at[host.address] = host.name end
  for _, script in ipairs(scripts) do
    local address = script.spec.env.RequestedIP
    if is_known[script.name] then
      add(script, "two run scripts create it")
    elseif script.spec.network ~= "host" or script.spec.ip then
      add(script, "on virtual machines it needs --net=host, and no --ip")
    elseif address and not host_at[address] then
      add(script, "no host of the inventory has its address %s", address)
    elseif address and script.host and script.host ~= host_at[address] then
      add(script, "its address %s is not that of %s, in whose folder it is", address, script.host)
    elseif address then
      script.host = host_at[address]
    end
    is_known[script.name] = true
  end
  return problems
end

--- Gives each placed script the `address` of its host. Refuses containers that would need the same ports of a host.
function M.give_addresses(ctx, world)
  local problems, owners = {}, {}
  for _, script in ipairs(world.scripts) do
    local key = script.host .. "/" .. task.kind_of(script)
    if owners[key] then
      problems[#problems + 1] = ("%s and %s on %s"):format(owners[key], script.name, script.host)
    end
    script.address, owners[key] = world.of[script.host].address, script.name
  end
  if #problems == 0 then return end
  ctx:refuse("containers would need the same ports of a virtual machine; add machines, or put the scripts in folders "
    .. "with the names of different hosts:\n  " .. table.concat(problems, "\n  "))
end

return M
