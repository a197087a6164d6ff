-- What tianqing.stop reads and decides before its first change.
local acceptance = require "tianqing.lib.acceptance"
local commands = require "tianqing.lib.commands"
local installed = require "tianqing.lib.installed"
local levels = require "tianqing.lib.levels"
local site = require "tianqing.site"
local site_access = require "tianqing.lib.site_access"
local unit_state = require "tianqing.lib.unit_state"
local versions = require "tianqing.lib.versions"

local M = {}

---@param world any
---@param before table
---@return boolean, string
function M.nothing_runs(world, before)
  for _, result in ipairs(site_access.ask_all(world.all, function(machine)
    local state = before.machines[machine.name]
    if not state then return { seen = machine.name .. " was not there" } end
    for _, level in ipairs { levels.app, levels.data } do
      local stopped, seen = unit_state.are_stopped(machine, state[level.of])
      if not stopped then return { seen = seen } end
    end
    return {}
  end)) do
    if result.seen then return false, result.seen end
  end
  return true, "no service runs"
end

-- Reads what runs. Refuses if that is not all that can be told of the site.
---@param ctx any
---@param world any
---@return table
local function look_at_site(ctx, world)
  site_access.check_nodes(ctx, world)
  return acceptance.look(ctx, "what runs", function()
    local state = levels.read(world)
    if #state.unknown > 0 then
      ctx:refuse(("%s; start them, or name the right ones in `units` of tianqing.site"):format(
        table.concat(state.unknown, "; ")))
    end
    if #state.idle > 0 then
      local idle = table.concat(state.idle, ", ")
      local answer = ctx:choose("not all runs", {
        text = ("Now %s. tianqing.start will bring back only what runs now. Stop the site anyway?"):format(idle),
        choices = { "stop it", "leave it" }, assume = "stop it",
      })
      if answer == "leave it" then
        ctx:refuse("a part of the site is not running, and you chose not to stop the site", idle)
      end
    end
    return state
  end)
end

-- A part of what ran before an earlier stop does not run now, and perhaps not even the cluster. The answer is recorded
-- with what follows from it: a resume must not ask again and go on with the state of the first answer.
---@param ctx any
---@param world any
---@param earlier table|false
---@return table
function M.state_before(ctx, world, earlier)
  if not earlier then return look_at_site(ctx, world) end
  return acceptance.look(ctx, "earlier stop", function()
    local answer = ctx:choose("state", {
      text = ("Run %s stopped %s%s, and no start has finished since. Is it still as that run left it, or was it "
        .. "brought back by hand?"):format(earlier.run, earlier.done and "" or "a part of ", world.name),
      choices = { "as it was left", "brought back" }, assume = "as it was left",
    })
    if answer == "brought back" then return look_at_site(ctx, world) end
    levels.check_machines(ctx, world, earlier.before)
    return earlier.before
  end)
end

-- Why the product's scripts cannot stop this site, or nil.
---@param world any
---@return string?
local function script_problem(world)
  local script, is_file = commands.stop_script()
  local path = site.stop_scripts
  if is_file then path = script:find("^/") and script or path .. "/" .. script end
  for i, has_it in ipairs(site_access.ask_all(world.all, function(machine) return machine:exists(path) end)) do
    if not has_it then return ("%s has no %s"):format(world.all[i].name, path) end
  end
  return levels.overlap(world) and "they would stop databases together with the application servers" or nil
end

-- The scripts are for sites that were installed with them. Older ones may have them from an upgrade.
---@param ctx any
---@param world any
---@param given string
---@return string
function M.choose_way(ctx, world, given)
  if given == "units" then return given end
  return ctx:fact("way", function()
    local problem = script_problem(world)
    if given == "scripts" then
      return problem and ctx:refuse(("the scripts cannot stop this site: %s; use --way units"):format(problem)) or given
    end
    if installed.has_unnamed(world.first) then return "units" end
    local oldest = installed.from_logs(world.first)[1]
    return (problem or oldest and not versions.has("stop_scripts", oldest)) and "units" or "scripts"
  end)
end

-- Containers would run on without Docker, and with them the product. A client of a stopped Docker would start it.
---@param ctx any
---@param world any
function M.check_docker(ctx, world)
  ctx:require("Docker ends its containers when it stops", function()
    return site_access.all_hold(world.app, function(machine)
      if machine:unit("docker") ~= "running" then
        local count = machine:containers()
        return count > 0 and ("%d containers run without Docker, and nothing here would stop them"):format(count) or nil
      end
      return machine:has_live_restore() and "it has live-restore; switch that off in /etc/docker/daemon.json, and "
        .. "reload Docker" or nil
    end)
  end)
end

return M
