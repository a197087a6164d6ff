-- Ensure:service: a service is running or stopped, and enabled or disabled.
local native = ...

local model = native.internal("ensure/model")
local other_units = native.internal("ensure/other_units")
local resource = native.internal("ensure/resource")
local resource_obstacles = native.internal("ensure/resource_obstacles")
local scripts = native.internal("ensure/service_scripts")
local step = native.internal("ensure/step")
local step_kind = native.internal("step_kind")

local frames = native.internal("process/frame")
local handled = native.internal("engine/handled_services")
local service_log = native.internal("service_log")
local waiting = native.internal("waiting")
local service = native.globals.require("ops.service")

--- The answers of `systemctl is-enabled`. "fixed": other units decide whether it starts at boot.
local BOOT = { enabled = "enabled", disabled = "disabled", ["enabled-runtime"] = "disabled", linked = "disabled",
  ["linked-runtime"] = "disabled", masked = "disabled", ["masked-runtime"] = "disabled", static = "fixed",
  indirect = "fixed", generated = "fixed", transient = "fixed" }

--- Adds `boot`, `links`, and `obstacle`: why `boot` cannot be changed.
---@param target ensure.Target
---@param name string
---@param attributes ensure.Attributes
local function read_boot(target, name, attributes)
  local what = "manage the service " .. name
  local output = target:read { script = scripts.IS_ENABLED, args = { "service", name }, what = what }
  local answer, links = output:match("%S*"), {}
  local boot, unit = BOOT[answer], output:match("\nalias (%S+)")
  if not boot then
    target:fail("ensure.refused", what, ("it is %s, neither enabled nor disabled; leave out `enabled`"):format(answer))
  elseif boot == "fixed" and output:find("\nwanted\n") then
    boot, attributes.obstacle = "enabled", ("it is %s and a target starts it, so it cannot be disabled; mask it,"
      .. " or leave out `enabled`"):format(answer)
  elseif boot == "fixed" then
    boot, attributes.obstacle = "disabled", ("it is %s, so it cannot be enabled; enable the unit that starts it,"
      .. " or leave out `enabled`"):format(answer)
  elseif answer:find("^masked") then
    attributes.obstacle = ("it is masked; run `systemctl unmask %s` first"):format(name)
  elseif unit then
    attributes.obstacle = ("this name is an alias that exists only while the unit is enabled; use %s"):format(unit)
  end
  for link in output:gmatch("\nlink ([^\n]+)") do links[#links + 1] = link end
  attributes.boot, attributes.links = boot, links[1] and table.concat(links, "\n")
end

--- True for the unit file of the service or its template, an alias, its init script, or a directory of such files. The
--- unit file can be anywhere, because `systemctl link` accepts any path.
---@param path string
---@param state ensure.State
---@param name string
---@return boolean
local function may_define(path, state, name)
  local directory, file = path:match("^(.*)/([^/]*)$")
  if not directory or state.type == "absent" then return false end
  local function holds_units(one) return one:find("/systemd/system$") or one:find("/systemd/user$") end
  if holds_units(path) or file == "systemd" or file == "init.d" then return true end
  if directory:find("/init%.d$") then return file == name:gsub("%.service$", "") end
  if holds_units(directory) and state.type == "link" then return true end
  for _, unit in ipairs { name .. ".service", name:find(".", 1, true) and name or nil } do
    if file == unit or file == unit:gsub("@.*%.", "@.") then return true end
  end
  return false
end

--- True if an earlier change of the plan may install the service. For an undo that is one which restores packages or
--- units, so that the plan finds a service that somebody has removed.
---@param target ensure.Target
---@param name string
---@return boolean
local function may_be_installed(target, name)
  if not native.is_plan() or native.planned_changes() == 0 then return false end
  local planned = model.of(target)
  if not step_kind.is_undo(native.step_path()) or planned.resources["restored packages"] then return true end
  for path, state in pairs(planned.paths) do
    if may_define(path, state, name) then return true end
  end
  return false
end

---@param target ensure.Target
---@param name string
---@param options table
---@return ensure.Attributes
local function read(target, name, options)
  local function status() return service.status(target.place, name, { as_user = target.options.as_user }) end
  local may_come = may_be_installed(target, name)
  local found = may_come and waiting.try(status, { "service.not_found" }) or not may_come and status()
  if not found then return { state = "stopped", boot = "disabled" } end
  if found.state == "unknown" then
    target:fail("ensure.refused", "manage the service " .. name, "its state is unknown: " .. found.seen)
  end
  -- A service that is starting or crashing has no state that an undo could restore.
  local attributes = { state = ({ running = "running", stopped = "stopped", failed = "stopped" })[found.state] }
  if options.enabled ~= nil then read_boot(target, name, attributes) end
  if may_come then attributes.obstacle = nil end
  return attributes
end

--- Waits for the result of a start or stop.
---@param target ensure.Target
---@param name string
---@param state string
---@param how table  ServiceOptions
---@return boolean  true: it is a oneshot unit, and has run to its end
local function await(target, name, state, how)
  local unit = { place = target.place, name = name, options = how }
  local has_finished, has_failed, status = false, false, {}
  local function is_settled()
    status = service.status(target.place, name, how)
    has_finished = state == "running" and status.state == "stopped" and target:read({ script = scripts.ONESHOT,
      args = { "oneshot", name }, what = "manage the service " .. name }) == "finished\n"
    -- The daemon of an init script may write its pid file after its unit has become active.
    has_failed = status.state == "failed" and not (state == "running" and status.seen:find("^active"))
      or state == "running" and status.seen == "activating (auto-restart)"
    return has_finished or has_failed or status.state == state, status.seen
  end
  service_log.on_failure(unit, state == "running" and "start" or "stop", function()
    waiting.wait_until(is_settled, { timeout = how.timeout, every = 0.5, what = ("service %s %s"):format(name, state) })
  end)
  if has_failed and state == "running" then
    target:fail("ensure.failed", "start the service " .. name,
      "it has failed after its start" .. service_log.tail(unit))
  end
  return has_finished
end

---@param target ensure.Target
---@param name string
---@param wanted ensure.Attributes
---@param options table
---@return ensure.Goal
local function goal_of(target, name, wanted, options)
  local how = { as_user = target.options.as_user, timeout = options.timeout }
  local has_finished, current = false, {}
  local function set(to, from, side_effects)
    -- After other planned changes the current state is uncertain, so the plan lists both.
    local lists_all = native.is_plan() and native.planned_changes() > 0
    if wanted.boot and (to.boot ~= from.boot or lists_all) then
      local args = { "service", name, to.boot:sub(1, -2) }
      for link in (to.boot == "enabled" and to.links or ""):gmatch("[^\n]+") do args[#args + 1] = link end
      target:change { script = scripts.ENABLE, args = args, what = args[3] .. " the service " .. name,
        touches = "/etc", is_unmodelled = true, tracked = true, timeout = options.timeout }
    end
    if not wanted.state or not to.state or to.state == from.state and not lists_all then return end
    local verb = to.state == "stopped" and "stop" or "start"
    handled.may_be_missing(native.step_path())
    -- `await` judges the result, because it gives an init script more time.
    waiting.try(function() service[verb](target.place, name, how) end, { "service.failed" })
    if side_effects then
      native.internal("plan/notes").describe_change { label = verb .. " the service " .. name, detail = side_effects }
    end
    return not native.is_plan() and await(target, name, to.state, how)
  end
  local goal = resource.goal(target, {
    subject = "service " .. name, wanted = wanted, is_volatile = true,
    read = function()
      current = read(target, name, options)
      if has_finished and current.state == "stopped" then current.state = "running" end
      return current
    end,
    apply = function(from, own)
      if wanted.state then
        handled.record(frames.current().handler, target.place, name, how.as_user, from.state or "changing")
      end
      has_finished = set(wanted, from, wanted.state and wanted.state ~= from.state
        and other_units.record(target, own, name, wanted.state == "stopped" and "stop" or "start")) or false
      if has_finished then own:remember("finished", true) end
    end,
    restore = function(before, from) set(before, from) end,
    -- The recorded links also enable a static unit.
    obstacle = function(before, from)
      return wanted.boot and before.boot ~= from.boot and (from.obstacle or ""):match("^it is masked.*") or nil
    end,
  })
  local check, undo, is_undone = goal.check, goal.undo, goal.is_undone
  ---@cast undo function
  ---@cast is_undone function
  function goal.check(own)
    has_finished = has_finished or own and own:recall("finished")
    local reached, seen = check(own)
    if current.obstacle and current.boot ~= wanted.boot then
      target:fail("ensure.refused", wanted.boot:sub(1, -2) .. " the service " .. name, current.obstacle)
    end
    return reached, seen
  end
  function goal.undo(own)
    has_finished = false
    local is_first_change = native.planned_changes() == 0
    resource_obstacles.attempt(target, "the service " .. name, { "service.not_found", "ensure.refused" },
      function() undo(own) end)
    other_units.restore(target, own, name, how, is_first_change)
  end
  function goal.is_undone(own)
    has_finished = false
    return is_undone(own)
  end
  return goal
end

---@param target ensure.Target
---@param name string
---@param options table
---@return table
return function(target, name, options)
  resource.check_name(target, "service", name)
  local wanted = { state = options.state or options.enabled == nil and "running" or nil }
  if options.enabled ~= nil then wanted.boot = options.enabled and "enabled" or "disabled" end
  local label = table.concat({ "service", name, wanted.state or wanted.boot, wanted.state and wanted.boot }, " ")
  local result = step(target, label, options, goal_of(target, name, wanted, options))
  handled.add_starter(target.place, result, function(other)
    local before = wanted.state and other == name:gsub("%.service$", "") and resource.state_before(result.path)
    return before and before.state == "stopped" or false
  end)
  return result
end
