-- The services that the BM platform starts and stops on the servers of databases and big data. Its console has no known
-- interface: a person does it there, or the site's own function. Their ports tell whether it is done.
local list = require "ops.list"
local site = require "tianqing.site"
local site_access = require "tianqing.lib.site_access"

local M = {}

--- The known ports of its services that these machines had open: "9200 on data1". `machines`: as in `levels.read`.
function M.open_in(world, machines)
  local texts = {}
  for _, machine in ipairs(world.data) do
    for _, listener in ipairs(((machines or {})[machine.name] or {}).listeners or {}) do
      if list.contains(site.bm_ports, listener.port) then
        texts[#texts + 1] = ("%d on %s"):format(listener.port, machine.name)
      end
    end
  end
  return texts
end

--- Those that are open now.
function M.open_now(world)
  local machines = {}
  site_access.ask_all(world.data, function(machine) machines[machine.name] = { listeners = machine:listeners() } end)
  return M.open_in(world, machines)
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
  local ports = M.open_in(world, before.machines)
  return ports[1] and after_question(function()
    local open = M.open_now(world)
    local wrong = list.filter(ports, function(port) return list.contains(open, port) ~= (state == "open") end)
    if not wrong[1] then return true, "all ports are " .. state end
    return false, ("not %s: port %s"):format(state, table.concat(wrong, ", "))
  end)
end

return M
