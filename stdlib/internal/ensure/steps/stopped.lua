-- Ensure:stopped: a ctx:during block in which a service is stopped.
local native = ...

local during = native.internal("ctx/during")
local frames = native.internal("process/frame")
local notes = native.internal("journal/notes")
local other_units = native.internal("ensure/other_units")
local resource = native.internal("ensure/resource")
local run = native.internal("process/run")
local service_log = native.internal("service_log")
local start_limit = native.internal("start_limit")
local step_facts = native.internal("process/step_facts")
local step_kind = native.internal("step_kind")
local text = native.internal("front/text")
local waiting = native.internal("waiting")
local service = native.globals.require("ops.service")

--- The exit codes of a program that SIGINT or SIGTERM has ended. systemd then says "failed" after an ordinary stop.
local OF_STOP_SIGNAL = { ["130"] = true, ["143"] = true }

--- A short timeout for the health check must not cut off a stop. systemd itself gives a unit 90 seconds.
local LEAST_COMMAND_TIMEOUT = 120

---@class ensure.StoppedService : start_limit.Unit
---@field target ensure.Target
---@field path string  of the block
---@field dependents string[]  the running units that systemd has stopped with it
local Service = {}
Service.__index = Service

---@return { state: string, seen: string, manager: string }
function Service:status()
  local status = service.status(self.place, self.name, self.options)
  if status.state ~= "unknown" then return status end
  self.target:fail("ensure.refused", "stop the service " .. self.name, "its state is unknown: " .. status.seen)
  return status
end

--- A unit in a crash loop is not stopped: it may start at any time.
---@return boolean
---@return string seen
function Service:is_stopped()
  local status = self:status()
  return status.state == "stopped" or status.state == "failed", status.seen
end

---@return boolean
function Service:has_crashed()
  local status = self:status()
  if status.state ~= "failed" or status.manager ~= "systemd" then return status.state == "failed" end
  local shown = start_limit.try(self, "read", { "systemctl", "--property=ExecMainStatus", "show", "--", self.name })
  return not OF_STOP_SIGNAL[shown and shown.stdout:match("ExecMainStatus=(%d+)") or ""]
end

--- systemd passes a stop on to the units that require this one, but not a start.
function Service:stop()
  local others = other_units.stopped_with(self.target, self.name)
  -- An earlier attempt may have stopped them. But while the service runs, a stopped one was stopped on purpose.
  local earlier = self.dependents
  self.dependents = text.unique(text.append(earlier[1] and self:is_stopped() and earlier or {}, others))
  if (others[1] or earlier[1]) and not native.is_plan() then
    notes.step_memory(self.path, "other units"):record_value(self.dependents)
  end
  if others[1] and not native.is_plan() then
    self.target:warn(("stopping the service %s also stops %s; the end of the block starts that again"):format(self.name,
      table.concat(others, ", ")))
  end
  service.stop(self.place, self.name, self.options)
  if native.is_plan() then return end
  -- An init script may return before its daemon has ended.
  waiting.wait_until(function() return self:is_stopped() end,
    { timeout = self.options.timeout, every = 0.5, what = ("service %s stopped"):format(self.name) })
end

function Service:start()
  -- The health check reports this failure.
  waiting.try(function() service.start(self.place, self.name, self.options) end, { "service.failed" })
  for _, unit in ipairs(self.dependents) do service.start(self.place, unit, self.options) end
end

--- The service has to run, and to pass the script's own check.
---@param check function?
---@return function
function Service:health_check(check)
  return function(...)
    local status = self:status()
    if status.state == "failed" then return false, "the service has failed" .. service_log.tail(self) end
    if status.state == "running" and check then return check(...) end
    local seen = text.join(": ", "the service is " .. status.state, status.seen ~= "" and status.seen)
    return status.state == "running", seen
  end
end

local has_run_changed = false

--- True if a new block needs a stop only for work in its body. After an earlier change it needs one anyway, because its
--- restart may put that change into effect.
---@return boolean
function Service:may_keep_running()
  if run.rolls_back or run.resume_plan or native.step_path() or native.is_read_only() then return false end
  if run.mode == "plan" then
    if native.planned_changes() > 0 then return false end
  elseif run.mode ~= "run" or notes.phase(self.path):read() then
    return false
  else
    has_run_changed = has_run_changed or native.sent_changes(0)[1] ~= nil
    -- Parallel hosts may reach their changes in another order than in the saved plan.
    local enter = step_kind.of_block(self.path, "enter")
    if has_run_changed and native.internal("plan/saved_changes").allow_step(enter) then return false end
  end
  return self:status().state == "running"
end

---@param target ensure.Target
---@param name string
---@param options table  EnsureStoppedOptions
---@param body function
---@return any
return function(target, name, options, body)
  resource.check_name(target, "service", name)
  local label = options.name or text.join(" on ", name .. " stopped", target.name)
  local path = frames.path(label)
  local is_recorded = run.mode ~= "plan"
  local unit = setmetatable({ target = target, place = target.place, name = name, path = path,
    options = { as_user = target.options.as_user, timeout = math.max(options.timeout, LEAST_COMMAND_TIMEOUT) },
    dependents = is_recorded and step_facts.read(path, "other units") or {} }, Service)
  return during(label, {
    active = function() return (unit:is_stopped()) end,
    has_crashed = function() return unit:has_crashed() end,
    enter = function() unit:stop() end,
    leave = function() unit:start() end,
    verify = unit:health_check(options.verify),
    verify_undo = options.verify_undo and unit:health_check(options.verify_undo),
    defers_enter = unit:may_keep_running(),
    service = name, verify_after_leave = true, leaves_after_check = true, restores_no_files = true,
    on_failure = "stay", recheck = true, repeatable = true, timeout = options.timeout, every = options.every,
  }, body)
end
