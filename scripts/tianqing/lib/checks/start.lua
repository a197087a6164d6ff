-- Decides what tianqing.start has to start, and what has to run in the end.
local acceptance = require "tianqing.lib.acceptance"
local bm_ports = require "tianqing.lib.bm_ports"
local health = require "tianqing.lib.checks.health"
local levels = require "tianqing.lib.levels"
local ops = require "ops"
local site = require "tianqing.site"
local site_access = require "tianqing.lib.site_access"
local units = require "tianqing.lib.checks.units"

local M = {}

-- The last stop: {run, done, before, back_by, has_no_console}; `run` is false if there is none. `back_by`: the run that
-- has brought the site back since, or nil.
---@param ctx any
---@param target string
---@return table
function M.last_stop(ctx, target)
  local stop = ctx:last("tianqing.stop", { target = target })
  if not stop or not stop.facts.before then return { run = false } end
  local start = ctx:last("tianqing.start", { target = target })
  local is_back = start and start.run > stop.run and start.state == "done"
  return { run = stop.run, done = stop.state == "done", before = stop.facts.before,
    back_by = is_back and start.run or nil, has_no_console = stop.facts["console for the health check"] == false }
end

-- What has to run in the end, for the health check. Once the site was back, it may have been changed, so the stop only
-- says which ports to wait for, and which workloads were broken.
---@param stop table
---@return table
function M.expected_after(stop)
  local before, is_current = stop.before or {}, stop.run and not stop.back_by
  local machines = {}
  for name, state in pairs(before.machines or {}) do machines[name] = state end
  return { machines = machines, workloads = before.workloads, nodes = is_current and before.nodes or nil,
    may_be_gone = not is_current, needs_bm = not stop.run,
    no_console = stop.has_no_console and ("the console, which did not answer at %s before the stop"):format(site.web)
      or nil }
end

-- Without a known port of the BM platform, only a person can tell whether its services run.
---@param ctx any
---@param world any
---@param stop table
---@param expected table
---@return boolean
function M.runs_already(ctx, world, stop, expected)
  if #world.bigdata > 0 and #bm_ports.open_in(world, expected.machines) == 0 then return false end
  local found = ctx:fact("first health check", function() return health.look(world, expected) end)
  if #found.problems > 0 then return false end
  health.tell_unchecked(ctx, found)
  ctx:log(("%s runs; run %s has brought it back"):format(world.name, stop.back_by))
  return true
end

-- The installed units of a level: {units, disabled}. `disabled`: those that somebody may have switched off on
-- purpose. A plan may be made while the machine is off.
---@param world any
---@param machine any
---@param level table
---@return table
local function installed_units(world, machine, level)
  local known, found = units.known(world, machine, level), { units = {}, disabled = {} }
  if not machine:answers() then return { units = known, disabled = {} } end
  for _, unit in ipairs(known) do
    local state = machine:unit(unit)
    if state then table.insert(found.units, unit) end
    if state and state ~= "running" and level == levels.data then
      local word = machine:read({ "systemctl", "is-enabled", "--", unit }, { accept = "any" }).stdout:match("%a+")
      if word == "disabled" or word == "masked" then table.insert(found.disabled, unit) end
    end
  end
  found.is_unknown = #known > 0 and #found.units == 0
  return found
end

-- The units to start in a level, by machine, if no stop says what ran.
---@param ctx any
---@param world any
---@param level table
---@return table<string, string[]>
function M.choose_units(ctx, world, level)
  return acceptance.look(ctx, "units of the " .. level.name, function()
    local machines, chosen = world[level.of], {}
    local all = site_access.ask_all(machines, function(machine) return installed_units(world, machine, level) end)
    for i, machine in ipairs(machines) do
      if all[i].is_unknown then
        ctx:refuse(("%s has none of the units %s; name the right ones in `units` of tianqing.site"):format(machine.name,
          table.concat(units.known(world, machine, level), ", ")))
      end
      chosen[machine.name] = {}
      for _, unit in ipairs(all[i].units) do
        local is_disabled = ops.list.contains(all[i].disabled, unit)
        local answer = is_disabled and ctx:choose(("%s on %s"):format(unit, machine.name), {
          text = ("%s on %s is disabled and does not run. Does the site need it?"):format(unit, machine.name),
          choices = { "start it", "leave it" }, assume = "start it",
        })
        if answer ~= "leave it" then table.insert(chosen[machine.name], unit) end
      end
    end
    return chosen
  end)
end

-- Replaces the units of a level in `expected`. An earlier stop knows better than their names which ports are open.
---@param expected table
---@param level table
---@param chosen table<string, string[]>
function M.expect_units(expected, level, chosen)
  for name, names in pairs(chosen) do
    local old = expected.machines[name] or { app = {}, data = {}, listeners = {} }
    local state = { app = old.app, data = old.data, listeners = { unpack(old.listeners) } }
    for _, listener in ipairs(units.ports_in_names(names)) do
      if not ops.list.contains(old[level.of], listener.program) then table.insert(state.listeners, listener) end
    end
    state[level.of], expected.machines[name] = names, state
  end
end

return M
