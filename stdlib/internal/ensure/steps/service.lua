-- Ensure:service: a service is running or stopped, and enabled or disabled.
local native = ...

local resource = native.internal("ensure/resource")
local step = native.internal("ensure/step")

local frames = native.internal("procedure/frame")
local handled = native.internal("procedure/handled_services")
local waiting = native.internal("waiting")
local service = native.globals.require("ops.service")

local IS_ENABLED = [[
if [ -d /run/systemd/system ]; then systemctl is-enabled -- "$1" || :; exit; fi
for link in /etc/rc[2-5].d/S[0-9][0-9]"$1" /etc/runlevels/*/"$1"; do
  if [ -L "$link" ]; then echo enabled; exit; fi
done
echo disabled
]]

-- Arguments: the service, "enable" or "disable".
local ENABLE = [[
exec >&2
if [ -d /run/systemd/system ]; then systemctl "$2" -- "$1"
elif has update-rc.d; then update-rc.d "$1" defaults; update-rc.d "$1" "$2"
elif has chkconfig; then if [ "$2" = enable ]; then chkconfig "$1" on; else chkconfig "$1" off; fi
else fail 74 "the machine has none of systemctl, update-rc.d and chkconfig"; fi
]]

---@param target ensure.Target
---@param name string
---@param options table
---@return ensure.Attributes
local function read(target, name, options)
  local function status() return service.status(target.place, name, { as_user = target.options.as_user }) end
  -- An earlier change of the plan may install it.
  local may_come = native.is_plan() and native.planned_changes() > 0
  local found = may_come and waiting.try(status, { "service.not_found" }) or not may_come and status()
  if not found then return { state = "stopped", boot = "disabled" } end
  local what = "manage the service " .. name
  if found.state == "unknown" then target:fail("ensure.refused", what, "its state is unknown: " .. found.seen) end
  local boot = options.enabled ~= nil and target:read({ script = IS_ENABLED, args = { "service", name }, what = what })
    :match("%S*") or nil
  if boot and boot ~= "enabled" and boot ~= "disabled" then
    target:fail("ensure.refused", what, ("it is %s, neither enabled nor disabled; leave out `enabled`"):format(boot))
  end
  return { state = found.state == "failed" and "stopped" or found.state, boot = boot }
end

---@param target ensure.Target
---@param name string
---@param options table
---@return table
return function(target, name, options)
  resource.check_name(target, "service", name)
  local wanted = { state = options.state or options.enabled == nil and "running" or nil }
  if options.enabled ~= nil then wanted.boot = options.enabled and "enabled" or "disabled" end
  local how = { as_user = target.options.as_user, timeout = options.timeout }
  local function set(to, current)
    -- After other planned changes the current state is uncertain, so the plan lists both.
    local lists_all = native.is_plan() and native.planned_changes() > 0
    if wanted.boot and (to.boot ~= current.boot or lists_all) then
      local verb = to.boot:sub(1, -2)
      target:change { script = ENABLE, args = { "service", name, verb }, what = verb .. " the service " .. name,
        touches = "/etc", is_unmodelled = true, tracked = true, timeout = options.timeout }
    end
    if not wanted.state or not to.state or to.state == current.state and not lists_all then return end
    handled.may_be_missing(native.step_path())
    service[to.state == "stopped" and "stop" or "start"](target.place, name, how)
    if native.is_plan() then return end
    waiting.wait_until(function()
      local status = service.status(target.place, name, how)
      return status.state ~= "changing" and (status.state == to.state or status.state == "failed"), status.seen
    end, { timeout = options.timeout, every = 0.5, what = ("service %s %s"):format(name, to.state) })
  end
  local label = table.concat({ "service", name, wanted.state or wanted.boot, wanted.state and wanted.boot }, " ")
  local result = step(target, label, options, resource.goal(target, {
    subject = "service " .. name, wanted = wanted, is_volatile = true,
    read = function()
      local attributes = read(target, name, options)
      -- A service that is starting or crashing has no state that an undo could restore.
      if attributes.state == "changing" then attributes.state = nil end
      return attributes
    end,
    apply = function(current)
      if wanted.state then
        handled.record(frames.current().handler, target.place, name, how.as_user, current.state or "changing")
      end
      set(wanted, current)
    end,
    restore = set,
  }))
  handled.add_starter(target.place, result, function(other)
    local before = wanted.state and other == name:gsub("%.service$", "") and resource.state_before(result.path)
    return before and before.state == "stopped" or false
  end)
  return result
end
