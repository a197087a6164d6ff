-- Where a call comes from. It wraps a few functions of the runtime, so that ordinary runs keep no such state.
local native = ...

-- Taken before a plan replaces it by one that tells the future type of an unknown value.
local type = type

---@class test.Context
---@field part string? the path of the step, fact or precondition; else that of the group
---@field in_group boolean? `part` is a group, whose code runs again in a resume
---@field guard string? the file and line of the innermost guard
---@field in_guard boolean? its condition is being checked
---@field at string? the line that has started the fiber, for one without a script of its own
---@field own boolean? opshost reads its own files or credentials
---@field sensitive boolean? in an `edit` with that option
---@field for_diff boolean? `edit` reads the mode of its file, which decides only what the diff shows
---@field is_mysql_check boolean? a safety check of the binding `mysql`, which continues without an answer
---@field is_comparison boolean? a resume or a rollback compares a finished step with its target
---@field is_notification boolean? `on_start` or `on_finish` of site.lua is running
---@field branch string "/3:1/7:2": for each enclosing fan-out its number, and that of the fiber in it
---@field host string? the inventory's name of the host that is being connected
---@field change table? the change that the recorder is sending
---@field outer table? the outermost call of a binding's Lua function

local context = {}

local ROOT = { branch = "", part = "", in_group = true }
local of_fiber = {}

---@return test.Context
function context.current() return of_fiber[native.fiber()] or ROOT end

---@param outer test.Context
---@param ok boolean
---@param ... any
---@return any ...
local function leave(outer, ok, ...)
  of_fiber[native.fiber()] = outer
  if not ok then error((...), 0) end
  return ...
end

--- Calls `fn` with these fields changed.
---@param fields table
---@param fn function
---@param ... any
---@return any ...
function context.with(fields, fn, ...)
  local outer = context.current()
  of_fiber[native.fiber()] = setmetatable(fields, { __index = outer })
  return leave(outer, native.pcall(fn, ...))
end

local load_internal, patches, patched = native.internal, {}, {}

--- Calls `patch` when that internal module is loaded; a result replaces the module. Modules are not loaded earlier than
--- in an ordinary run, because some look whether this is a plan.
---@param name string
---@param patch function
function context.on_load(name, patch)
  local earlier = patches[name]
  patches[name] = earlier and function(module) return patch(earlier(module) or module) end or patch
end

---@param name string
---@return any
function native.internal(name)
  local module = load_internal(name)
  if patches[name] and not patched[name] then patched[name] = patches[name](module) or module end
  return patched[name] or module
end

--- Makes `module[field](name, ...)` a part.
---@param module table
---@param field string
local function as_part(module, field)
  local plain = module[field]
  module[field] = function(name, options, ...)
    if native.step_path() or not context.current().in_group then return plain(name, options, ...) end
    local path = native.internal("process/frame").path(type(options) == "table" and options.key or name)
    return context.with({ part = path, in_group = field == "within" }, plain, name, options, ...)
  end
end

context.on_load("engine/step", function(steps)
  as_part(steps, "without_hooks")
  as_part(steps, "of_block")
end)
context.on_load("engine/step_options", function(step_options)
  -- For a site's hooks, the goal is checked before the step begins.
  local ask = step_options.ask
  step_options.ask = function(step, ...)
    if not step.is_hooked then return ask(step, ...) end
    return context.with({ part = step.path, in_group = false }, ask, step, ...)
  end
end)
context.on_load("process/frame", function(frames)
  as_part(frames, "within")
  local scoped = frames.scoped
  frames.scoped = function(change, ...)
    if change.unguarded then return context.with({ in_guard = true }, scoped, change, ...) end
    return scoped(change, ...)
  end
end)
context.on_load("ctx/recorded", function(recorded)
  as_part(recorded, "fact")
  as_part(recorded, "require")
  local guard = recorded.guard
  recorded.guard = function(...) return context.with({ guard = native.internal("test/position")() }, guard, ...) end
end)
context.on_load("edit", function(edit)
  local apply, mode_for_diff = edit.apply, edit.mode_for_diff
  edit.mode_for_diff = function(...) return context.with({ for_diff = true }, mode_for_diff, ...) end
  edit.apply = function(at, path, change, options)
    return context.with({ sensitive = options.sensitive or nil }, apply, at, path, change, options)
  end
end)
context.on_load("ensure/resume/difference", function(difference)
  local probe = difference.probe
  difference.probe = function(...) return context.with({ is_comparison = true }, probe, ...) end
end)
context.on_load("mysql/replication", function(replication)
  for _, name in ipairs { "check", "check_channels" } do
    local check = replication[name]
    replication[name] = function(...) return context.with({ is_mysql_check = true }, check, ...) end
  end
end)
context.on_load("engine/replay/function_reads", function(reads)
  local probe = reads.probe
  reads.probe = function(...) return context.with({ is_comparison = true }, probe, ...) end
end)
context.on_load("engine/probe", function(probe)
  local call = probe.call
  probe.call = function(path, ...)
    return context.with({ is_comparison = true, part = path, in_group = false }, call, path, ...)
  end
end)
context.on_load("procedure/start/notifications", function(notifications)
  for _, name in ipairs { "start", "finish" } do
    local notify = notifications[name]
    notifications[name] = function(...) return context.with({ is_notification = true }, notify, ...) end
  end
end)
context.on_load("with_local_reads", function(read)
  return function(...) return context.with({ own = true }, read, ...) end
end)
context.on_load("k8s/connection/credentials", function(credentials)
  for _, name in ipairs { "refresh", "replace" } do
    local plain = credentials[name]
    credentials[name] = function(...) return context.with({ own = true }, plain, ...) end
  end
end)

---@param connect function
---@param field string? the option that may name a host
---@return function
local function naming_host(connect, field)
  return function(options, ...)
    local host = type(options) == "table" and (rawget(options, "address") and options or rawget(options, field))
    if field == "host" and type(host) == "string" then host = native.internal("host_name").split(host) or host end
    if type(options) == "string" then host = native.internal("inventory/connect_options").name_in(options) end
    local name = type(host) == "table" and rawget(host, "name") or type(host) == "string" and host
    return context.with({ host = name }, connect, options, ...)
  end
end
context.on_load("inventory/connect_options", function(hosts)
  local accepts = hosts.accepts
  hosts.accepts = function(connect, field, ...) return naming_host(accepts(connect, field, ...), field) end
end)
context.on_load("docker/inventory", function(accepts)
  return function(connect) return naming_host(accepts(connect)) end
end)

-- A fan-out lasts while one of its fibers runs. So the items of a serial one are each their own, and have an order.
local spawn, fan_outs, count = native.spawn, setmetatable({}, { __mode = "k" }), 0

---@param group userdata
---@param fn function
---@param ... any
---@return any
function native.spawn(group, fn, ...)
  local outer, fan_out = context.current(), fan_outs[group]
  if not fan_out or fan_out.running == 0 then
    count = count + 1
    fan_out = { number = count, running = 0, started = 0 }
    fan_outs[group] = fan_out
  end
  fan_out.running, fan_out.started = fan_out.running + 1, fan_out.started + 1
  local own = { branch = ("%s/%d:%d"):format(outer.branch, fan_out.number, fan_out.started) }
  own.at = native.internal("test/position")():match(".+")
  return spawn(group, function(...)
    of_fiber[native.fiber()] = setmetatable(own, { __index = outer })
    fn(...)
    of_fiber[native.fiber()], fan_out.running = nil, fan_out.running - 1
  end, ...)
end

return context
