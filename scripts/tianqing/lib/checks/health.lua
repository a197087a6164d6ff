-- The health check with which every procedure that changes a running site ends: units, ports, the BM platform, nodes,
-- workloads and the console. It reports what it has not checked. Changes nothing.
local bm_ports = require "tianqing.lib.bm_ports"
local cluster_health = require "tianqing.lib.checks.cluster_health"
local levels = require "tianqing.lib.levels"
local ops = require "ops"
local server_text = require "shared.lib.server.text"
local site = require "tianqing.site"
local site_access = require "tianqing.lib.site_access"
local unit_state = require "tianqing.lib.unit_state"
local units = require "tianqing.lib.checks.units"
local upgraded = require "tianqing.lib.checks.upgraded"

local M = {}

---@class tianqing.Expected
---@field machines table<string, table>?  by name, as in `levels.read`. Without an entry, all installed units must run
---@field nodes string[]?  default: the application servers
---@field workloads table[]?  of an earlier time; those that were broken then may be broken now
---@field may_be_gone boolean?  true: those workloads need not exist any more
---@field needs_bm boolean?  true: a service of the BM platform must listen, even if `machines` names none
---@field no_console string?  why the console is not checked

---@class tianqing.Health
---@field problems string[]
---@field unchecked string[]

--- Calls fn(), which returns a boolean and what was seen. A server that does not answer is a problem, not an error.
---@param found tianqing.Health
---@param what string
---@param fn fun(): boolean, string?
local function probe(found, what, fn)
  local ok, result, failure = pcall(ops.try, function() return { fn() } end, { "ssh.*", "service.*" })
  if not ok and type(result) ~= "string" then error(result, 0) end
  if not ok or failure then
    table.insert(found.problems, ("%s: %s"):format(what, server_text.message(failure and failure.message or result)))
  elseif not result[1] then
    table.insert(found.problems, result[2])
  end
end

--- Whether the services of the BM platform listen, and what was seen.
---@param world any
---@param expected tianqing.Expected
---@return boolean, string
function M.look_at_bm(world, expected)
  local open = bm_ports.open_now(world)
  local closed = ops.list.filter(bm_ports.open_in(world, expected.machines), function(port)
    return not ops.list.contains(open, port)
  end)
  if #closed > 0 then return false, "the BM platform does not listen on port " .. table.concat(closed, ", ") end
  if #open > 0 then return true, "port " .. table.concat(open, ", ") end
  if not expected.needs_bm or #world.bigdata == 0 or #site.bm_ports == 0 then return true, "none" end
  return false, ("no service of the BM platform listens on port %s; start them there, or correct bm_ports in "
    .. "tianqing.site"):format(table.concat(site.bm_ports, ", "))
end

---@param found tianqing.Health
---@param world any
---@param machine any
---@param state table?  what it has to run
---@return boolean, string?
local function look_at_units(found, world, machine, state)
  local needed = {}
  for _, level in ipairs { levels.data, levels.app } do
    for _, unit in ipairs(state and state[level.of] or {}) do needed[#needed + 1] = unit end
    for _, unit in ipairs(units.known(world, machine, level)) do
      local now = not ops.list.contains(needed, unit) and machine:unit(unit)
      if now == "running" or now and not state then
        needed[#needed + 1] = unit
      elseif now then
        table.insert(found.unchecked, ("%s on %s, which is %s and did not run before"):format(unit, machine.name, now))
      end
    end
  end
  return unit_state.all_serve(machine, needed, state and state.listeners or units.ports_in_names(needed))
end

--- Checks the site once.
---@param world any
---@param expected tianqing.Expected
---@return tianqing.Health
function M.look(world, expected)
  local found = { problems = {}, unchecked = {} }
  site_access.ask_all(world.all, function(machine)
    probe(found, "the units of " .. machine.name, function()
      return look_at_units(found, world, machine, (expected.machines or {})[machine.name])
    end)
  end)
  for name in pairs(expected.machines or {}) do
    local is_listed = ops.list.filter(world.all, function(machine) return machine.name == name end)[1]
    if not is_listed then table.insert(found.unchecked, name .. ", which is no longer in the inventory") end
  end
  -- The machines answer in any order.
  table.sort(found.problems)
  table.sort(found.unchecked)
  probe(found, "the cluster", function() return cluster_health.look(world, expected) end)
  for _, name in ipairs(cluster_health.excused(expected)) do table.insert(found.unchecked, name) end
  if #world.data == 0 then
    table.insert(found.unchecked, "databases and the BM platform")
  else
    probe(found, "the BM platform", function()
      local holds, seen = M.look_at_bm(world, expected)
      table.insert(found.unchecked, (seen == "none" or not holds) and "the services of the BM platform"
        or "services of the BM platform other than " .. seen)
      return holds, seen
    end)
    table.insert(found.unchecked, "queries to the databases")
  end
  if expected.no_console then
    table.insert(found.unchecked, expected.no_console)
  else
    probe(found, "the console", function()
      local answers, seen = upgraded.look_at_page(world)
      return answers, ("the console: %s; if its URL is wrong, change web in tianqing.site"):format(seen)
    end)
    table.insert(found.unchecked, "a login to the console")
  end
  table.insert(found.unchecked, "the connections of clients")
  return found
end

---@param ctx any
---@param found tianqing.Health
function M.tell_unchecked(ctx, found) ctx:log("not checked: " .. table.concat(found.unchecked, "; ")) end

--- Records what the machines run before a change, for `machines` of the closing check. A machine that cannot be read
--- has no entry.
---@param ctx any
---@param world any
---@return table<string, table>
function M.read_machines(ctx, world)
  return ctx:fact("machines for the health check", function()
    local machines = {}
    site_access.ask_all(world.all, function(machine)
      probe({ problems = {}, unchecked = {} }, machine.name, function()
        machines[machine.name] = units.state_of(world, machine, { levels.app, levels.data })
        return true
      end)
    end)
    return machines
  end)
end

--- Records whether the console answers before a stop. Its URL is a guess, so a start waits only for one that did.
---@param ctx any
---@param world any
function M.read_console(ctx, world)
  ctx:fact("console for the health check", function()
    local found = { problems = {}, unchecked = {} }
    probe(found, "the console", function() return upgraded.look_at_page(world) end)
    return #found.problems == 0
  end)
end

--- Waits until the site is healthy.
---@param ctx any
---@param world any
---@param expected tianqing.Expected
function M.await(ctx, world, expected)
  local found
  ctx:wait("closing health check", function()
    found = M.look(world, expected)
    return #found.problems == 0, #found.problems == 0 and "healthy" or table.concat(found.problems, "; ")
  end, { timeout = site.times.start, every = "2s" })
  M.tell_unchecked(ctx, ctx:fact("left out of the health check", function()
    return { unchecked = (found or M.look(world, expected)).unchecked }
  end))
end

--- Checks once, and only reports problems. For procedures that an operator runs because the site is not healthy. These
--- do not declare http, so the console is left out.
---@param ctx any
---@param world any
function M.report(ctx, world)
  local found = ctx:fact("closing health check", function() return M.look(world, { no_console = "the console" }) end)
  if #found.problems > 0 then ctx:log("the site is not healthy: " .. table.concat(found.problems, "; ")) end
  M.tell_unchecked(ctx, found)
end

return M
