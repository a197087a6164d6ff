-- The services that the BM platform starts and stops on the servers of databases and big data. Its console has no known
-- interface: a person does it there, or the site's own function. Their ports tell whether it is done.
local levels = require "tianqing.lib.levels"
local list = require "ops.list"
local site = require "tianqing.site"
local site_access = require "tianqing.lib.site_access"

local M = {}

-- The known ports of its services that were open before, for each machine in world.data.
local function known_ports(world, before)
  local lists, count = {}, 0
  for i, machine in ipairs(world.data) do
    lists[i] = {}
    for _, listener in ipairs(before.machines[machine.name].listeners) do
      if list.contains(site.bm_ports, listener.port) then table.insert(lists[i], listener.port) end
    end
    count = count + #lists[i]
  end
  return lists, count
end

-- Whether all these ports are open, or closed. Returns a boolean and what was seen.
local function ports_are(world, lists, state)
  local wrong = {}
  for i, now in ipairs(site_access.ask_all(world.data, levels.open_ports)) do
    for _, port in ipairs(lists[i]) do
      if (now[port] and "open" or "closed") ~= state then
        wrong[#wrong + 1] = ("%d on %s"):format(port, world.data[i].name)
      end
    end
  end
  return #wrong == 0, #wrong == 0 and "all ports are " .. state or ("not %s: port %s"):format(state,
    table.concat(wrong, ", "))
end

-- Not all services have a known port. So the ports count after the question, and never replace it. `s`: of a step,
-- where the site's function does it.
local function after_question(look)
  local is_asked = false
  return function(s)
    local is_first = s and s.attempt == 0 or not s and not is_asked
    is_asked = true
    if is_first then return false, "not confirmed yet" end
    return look()
  end
end

--- The `done` of a manual task after which the ports are "open" or "closed"; nil: none is known. `before`: from
--- `levels.read`.
function M.goal(world, before, state)
  local lists, count = known_ports(world, before)
  return count > 0 and after_question(function() return ports_are(world, lists, state) end) or nil
end

return M
