-- What this run is to other runs: when it began, and what its changes touch.
local native = ...

local check = native.internal("journal/other_runs/check")
local effects = native.internal("journal/effects")
local file_effects = native.internal("file_effects")
local frames = native.internal("process/frame")
local notes = native.internal("journal/notes")
local run = native.internal("process/run")
local text = native.internal("front/text")
local tracked = native.internal("engine/replay/tracked")

local own_work = {}

--- Unlike the clock, the uptime is never set; unlike native.now(), it goes on while a laptop sleeps.
---@return string? boot
---@return number? uptime
local function now()
  return (native.file_bytes("/proc/sys/kernel/random/boot_id", 0, 64) or ""):match("%S+"),
    tonumber((native.file_bytes("/proc/uptime", 0, 64) or ""):match("%S+") or "")
end

--- Call it at the start of a new run.
function own_work.begin()
  local boot, uptime = now()
  notes.start_by_uptime():append { boot = boot, uptime = uptime }
end

--- Seconds since the start of the run; nil: this is another machine, or it has been restarted.
---@return number?
function own_work.age()
  local start, boot, uptime = notes.start_by_uptime():read() or {}, now()
  if not (uptime and start.uptime) or boot ~= start.boot or uptime < start.uptime then return nil end
  return math.floor((uptime - start.uptime) * 100 + 0.5) / 100
end

---@return boolean
function own_work.has_known_subjects()
  return notes.start_by_uptime():read() ~= nil and not notes.unknown_subjects():read()
    and not native.manual_tasks()[1]
end

---@class others.Change
---@field subjects string[]  on its ssh host
---@field is_unrepeatable boolean?
---@field timeout number?  that its step gives each command

---@param path string  of a ready step
---@return string[]?  nil: it works neither on an ssh host nor on this machine, or its record is too large
local function subjects_of_ready_step(path)
  local recorded = notes.state_left(path):value() or {}
  local _, is_on_host = effects.machine_of(recorded.target)
  if not recorded.subjects or not is_on_host and recorded.target ~= "local" then return nil end
  local names = {}
  for _, subject in ipairs(recorded.subjects) do text.append(names, subject.names) end
  return names
end

---@param change string
---@param arguments any[]  with the handle of a method
---@return string[]?  nil: it may touch anything
local function subjects_of_call(change, arguments)
  if change:find("^Host:") then table.remove(arguments, 1) end
  -- The content of a file may be a secret, which has no fields.
  local content = file_effects.of(change).content
  if content then arguments[content] = nil end
  local names = effects.of_change({ called = change, arguments = arguments }).subjects
  local is_trusted = names[1] and (not change:find("run$") or text.starts(names[1], "service "))
  return is_trusted and names or nil
end

--- Call it before each change, with its name and its arguments.
---@param path string  of its step
---@param change string
---@param ... any
---@return others.Change
function own_work.note(path, change, ...)
  local step = tracked.step(path) or { options = {} }
  local options = step.options
  local frame = step.frame or { default_timeout = run.definition.command_timeout }
  local found = { subjects = {}, timeout = options.command_timeout or frames.default_timeout(frame, options) }
  if run.mode ~= "run" then return found end
  found.is_unrepeatable = not options.repeatable and not options.is_ready_step and change == "Host:run"
  if step.is_of_block or options.is_handler then return found end
  local names
  if options.is_ready_step then names = subjects_of_ready_step(path) else names = subjects_of_call(change, { ... }) end
  local hides = check.hides_subjects { is_command = not names, needs_no_undo = options.needs_no_undo }
  if hides and not notes.unknown_subjects():read() then notes.unknown_subjects():set() end
  found.subjects = text.map(names or {}, function(name) return native.redact(name) end)
  return found
end

return own_work
