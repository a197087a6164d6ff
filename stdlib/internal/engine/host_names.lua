-- Looks up the hosts in a procedure's parameters before its first change. A run keeps its parameters, so with a
-- misspelt name it would change the other hosts and could never finish.
local native = ...

local definitions = native.internal("process/definitions")
local fan_out = native.internal("fan_out")
local text = native.internal("front/text")

local PARALLEL = 100

--- Each host in the parameters once.
local function named(definition, p)
  local is_known = {}
  return text.map(definitions.hosts(definition, p), function(host)
    if is_known[host.name] then return nil end
    is_known[host.name] = true
    return host
  end)
end

--- If an inventory is given and lacks the host, report that instead of the name server's error.
local function check_listed(failed)
  if not native.chosen_inventory() then return end
  local names, listed = {}, {}
  for i, host in ipairs(native.internal("inventory/chosen").packed()) do
    names[i], listed[host.name] = host.name, true
  end
  for _, result in ipairs(failed) do
    if not (listed[result.item.name] or native.internal("inventory/selection").find(result.item.name)) then
      error(native.new_error("procedure.refused", "the inventory has no host " .. result.item.name
        .. (native.internal("inventory/selection").group_hint(result.item.name)
          or "; seen: " .. native.seen_in_error(table.concat(names, ", ")))), 0)
    end
  end
end

-- Only for procedures that use ssh, which connects by name. For other bindings a host's name may be arbitrary.
return function(definition, p)
  local hosts = definition.uses.ssh and named(definition, p) or {}
  if #hosts == 0 then return end
  native.globals.require("ssh")
  local look_up = native.internal("ssh/inventory").host_keys(native.hidden("ssh").look_up)
  local results = native.internal("process/frame").scoped({ read_only = true }, fan_out.each, hosts,
    { parallel = PARALLEL, on_error = "collect" }, function(host) look_up({ host = host.name }) end)
  if #results.failed == 0 then return end
  check_listed(results.failed)
  local lines = text.map(results.failed, function(result) return result.item.flag .. ": " .. result.error.message end)
  error(native.new_error("procedure.unreachable", table.concat(lines, "\n")
    .. "\nNothing was started: a run keeps its hosts, so it could never finish"), 0)
end
