-- Changes to LuaJIT's functions for all scripts, and the reasons:
--   pcall, xpcall, coroutine.*   do not catch stops (cancel, outer deadlines); support waiting
--   require, dofile, load*       written in Lua, so that a module's body can wait; text only, strict globals
--   pairs                        honours __pairs, so that it works on read-only tables; has a fixed order
--   os.time, os.date, math.random  are inputs of a step, which a resume repeats
--   type, tonumber, math, table.concat  accept an ops.int64: see integers.lua
-- Runs once, before any script. `native` has host functions that scripts do not see.
local native, base = ...

local raw_pcall, raw_xpcall, raw_error = pcall, xpcall, error
local raw_resume, raw_yield = coroutine.resume, coroutine.yield
local raw_create = coroutine.create
local raw_next, raw_type = next, type
local raw_getmetatable, raw_getinfo = debug.getmetatable, debug.getinfo
local select, setmetatable, rawget = select, setmetatable, rawget
local is_stop, PARK = native.is_stop, native.park

-- ops.args. The host fills it in later, possibly after the static check has loaded `ops`.
native.args = {}

-- fiber -> true while its reads are not those of the script (with_local_reads.lua, engine/replay/calls.lua)
native.reads_own_files = {}

-- Protected calls of our own -----------------------------------------------------------------------------------------

-- For the prompt at a failed step. Scripts do not have these functions.
native.get_info, native.get_local, native.get_upvalue = debug.getinfo, debug.getlocal, debug.getupvalue
native.set_upvalue, native.upvalue_id = debug.setupvalue, debug.upvalueid
-- A plan replaces the global ones.
native.raw_next, native.raw_type = raw_next, raw_type
-- For `opshost test`.
native.get_metatable, native.set_metatable = debug.getmetatable, debug.setmetatable
native.open_jit_util = package.preload["jit.util"]

local function remember_frames(failure)
  if is_stop(failure) then return failure end
  native.remember_frames_inside(raw_xpcall, failure)
  if native.keep_values then native.keep_values(failure) end
  return failure
end

--- A pcall for errors that are raised again: keeps the inner frames for the report.
local function traced_pcall(fn, ...)
  return raw_xpcall(fn, remember_frames, ...)
end
native.pcall = traced_pcall

-- Waiting calls -----------------------------------------------------------------------------------------------------

local callback_returned = native.callback_returned
local finish

local function run_callback(callback, ...)
  return finish(callback_returned(traced_pcall(callback, ...)))
end

-- Handles the outcome of a native start function, returned at once or when the fiber is resumed: true and results,
-- false and an error, or a callback to run meanwhile. Other fibers may have run by then, which `native.on_turn` hears.
function finish(status, ...)
  if native.on_turn then native.on_turn() end
  if status == true then return ... end
  if status == false then
    local failure = ...
    native.locate(failure)
    raw_error(failure, 0)
  end
  return run_callback(status, ...)
end

--- Makes a native start function look synchronous. Do not use a tail call: this frame keeps the arguments, and so the
--- handle, from being collected while the fiber is parked.
local function waits(start)
  return function(...)
    return finish(start(...))
  end
end

local function noted(...)
  if native.note_results then native.note_results(...) end
  return ...
end

--- Shows the results of a module's function to inputs/script_reads.lua.
function native.with_noted_results(fn)
  return function(...) return noted(fn(...)) end
end

--- Shows a write of a secret or a private key to ensure/exposure.lua. `at` is nil for this machine.
function native.check_exposure(verb, at, path, content, options)
  local is_text = raw_type(content) == "string"
  if is_text and native.private_key_mark(content) or raw_type(content) == "userdata" and native.reveal(content) then
    native.internal("ensure/exposure").check_write(verb, at or base.require("local"), path, content, options)
  end
end

--- The host calls this for each waiting function of a module. `change` is its name, if it changes something; then
--- inputs/sent_secrets.lua sees its arguments first.
function native.waits(start, change)
  local separator, verb = (change or ""):match("([.:])(%l+)_file$")
  local is_write = verb == "write" or verb == "append"
  return function(...)
    if is_write and separator == "." then native.check_exposure(verb, nil, ...) end
    if is_write and separator == ":" and raw_type((...)) == "userdata" then native.check_exposure(verb, ...) end
    if native.before_call then native.before_call() end
    if change then native.write_collected() end
    if change and native.before_change then native.before_change(change, ...) end
    return noted(finish(start(...)))
  end
end

--- A function of a binding, as a step sees it.
---@class prelude.Called
---@field name string  "Host:run"
---@field access "change"|"read"|"nothing"
---@field result "nothing"|"object"|"value"  an object is a record or a handle
---@field is_repeatable boolean?  whatever its options are
---@field is_helper boolean?  it is written in Lua, and makes its changes with other functions
---@field as_result (fun(value: any): any)?  gives a recorded result its declared type; nil for a helper

--- Wraps a function that waits or changes something. While `native.intercept` is set, it gets each call as
--- intercept(called, fn, ...): see engine/replay/calls.lua. engine/plans/planned_loop.lua sees the reads of a plan.
function native.interceptable(fn, name, access, result, is_repeatable, is_helper, as_result)
  local called = { name = name, access = access, result = result, is_repeatable = is_repeatable,
    is_helper = is_helper or nil, as_result = as_result }
  local function planned_read(...) return native.around_planned_read(name, fn, ...) end
  return function(...)
    local intercept, call = native.intercept, native.around_planned_read and access == "read" and planned_read or fn
    if intercept then return intercept(called, call, ...) end
    return call(...)
  end
end

--- Returns the value of the clock or of a random source. In a step, engine/replay/calls.lua records it, or replaces it
--- by the recorded one.
function native.varying(source, value)
  if native.on_varying then return native.on_varying(source, value) end
  return value
end

local raw_time, raw_date, raw_random = os.time, os.date, math.random

function base.os.time(date)
  if date ~= nil then return raw_time(date) end
  return native.varying("time", raw_time())
end

function base.os.date(format, time) return raw_date(format, time or native.varying("time", raw_time())) end

function base.math.random(...)
  if not native.on_varying then return raw_random(...) end
  return native.varying("random", raw_random(...))
end

for _, name in ipairs { "sleep", "join", "wait_latch", "record", "record_value", "record_failure", "read_line",
  "write" } do
  native[name] = waits(native[name])
end

local raw_spawn = native.spawn

--- `native.around_fiber` may wrap the function of each new fiber (process/lanes.lua).
function native.spawn(group, fn, ...)
  return raw_spawn(group, native.around_fiber and native.around_fiber(fn) or fn, ...)
end

-- Errors no script catches ------------------------------------------------------------------------------------------

local function pass_stops(ok, failure, ...)
  if not ok and is_stop(failure) then raw_error(failure, 0) end
  return ok, failure, ...
end

function base.pcall(fn, ...)
  return pass_stops(raw_pcall(fn, ...))
end

function base.xpcall(fn, handler, ...)
  local function handle(failure)
    if is_stop(failure) then return failure end
    return handler(failure)
  end
  return pass_stops(raw_xpcall(fn, handle, ...))
end

-- Coroutines of a script --------------------------------------------------------------------------------------------

-- A waiting coroutine yields PARK through all enclosing resumes to its fiber.
local waiting = setmetatable({}, { __mode = "k" })
local go_on

local function after_resume(co, ok, first, ...)
  if ok and first == PARK then
    waiting[co] = true
    return go_on(co, raw_yield(PARK))
  end
  if not ok then
    if is_stop(first) then raw_error(first, 0) end
    native.remember_traceback(co, first)
  end
  return ok, first, ...
end

function go_on(co, ...)
  waiting[co] = nil
  return after_resume(co, raw_resume(co, ...))
end

-- coroutine -> number of the fiber's open blocks (deadlines, clean-ups, steps) when it was resumed.
local blocks_around = setmetatable({}, { __mode = "k" })

-- Refuses a yield inside a block. The block belongs to the fiber, so it would also apply to whatever the fiber does
-- next.
function base.coroutine.yield(...)
  local co = coroutine.running()
  local around = co and blocks_around[co]
  if around and native.blocks() ~= around then
    raw_error(native.new_error("script.cannot_yield", "coroutine.yield inside of ops.deadline, a clean-up or a step "
      .. "that the coroutine is in: end the block first, or use ops.group and fibers"), 0)
  end
  return raw_yield(...)
end

local function resume(co, ...)
  if native.c_stack_is_short() then
    return false, "stack overflow: coroutines are nested too deeply"
  end
  if waiting[co] then
    return false, native.new_error("script.coroutine_waits",
      "this coroutine waits in a call of another fiber and cannot be resumed before that call ends")
  end
  blocks_around[co] = native.blocks()
  return after_resume(co, raw_resume(co, ...))
end

local function results_or_error(ok, ...)
  if not ok then raw_error((...), 0) end
  return ...
end

base.coroutine.resume = resume
function base.coroutine.wrap(fn)
  local co = raw_create(fn)
  return function(...)
    return results_or_error(resume(co, ...))
  end
end

-- Tables ------------------------------------------------------------------------------------------------------------

function base.pairs(subject)
  local metatable = raw_getmetatable(subject)
  local iterate = raw_type(metatable) == "table" and rawget(metatable, "__pairs")
  if iterate then return iterate(subject) end
  return raw_next, subject, nil
end

local integers = native.internal("integers")

--- The globals of scripts. opshost's own code needs no order, and keeps the faster `pairs`.
native.script_globals = setmetatable({
  type = integers.type,
  tonumber = integers.tonumber,
  pairs = function(subject) return native.internal("ordered_pairs")(base.pairs(subject)) end,
}, { __index = base })

-- Passes a comparator for long lists that checks for a stop: without one a sort runs no Lua code. It is native, because
-- no stop is raised in opshost's own Lua.
local raw_sort = table.sort
local SHORT, LONG = 8, 100000
function base.table.sort(list, before)
  if before == nil and raw_type(list) == "table" and #list > SHORT then
    if native.sort_plain(list, #list > LONG) then return end
    if #list > LONG then before = native.ascending end
  end
  return raw_sort(list, before)
end

-- Modules and chunks ------------------------------------------------------------------------------------------------

local loaded, loading = {}, {}

local function load_text(text, chunk_name, environment)
  local chunk, problem = native.load(text, chunk_name)
  if not chunk then return nil, problem end
  return setfenv(chunk, environment or native.new_environment(chunk_name))
end

-- Lua's own libraries, which portable code also loads with `require`.
local libraries = {
  bit = true, coroutine = true, debug = true, io = true, jit = true,
  math = true, os = true, string = true, table = true,
}
local raw_package = package

local function run_module(name, text, chunk_name)
  local chunk, problem = load_text(text, chunk_name)
  if not chunk then raw_error(native.new_error("script.syntax", problem), 0) end
  local module = chunk(name)
  if module == nil then return true end
  return module
end

native.run_module = run_module

local is_own_prefix

-- The registry of libraries; nil for a module that cannot be in one, so that most runs never load it.
local function registry_for(name)
  if not is_own_prefix then
    is_own_prefix = { site = true }
    for _, module in ipairs(native.own_modules()) do is_own_prefix[module:match("^[^.]*")] = true end
  end
  local prefix = name:match("^[^.]*")
  return not (is_own_prefix[prefix] or libraries[prefix]) and native.internal("library/registry") or nil
end

-- name -> true if a site's file replaces the original
local overridden = {}
local has_checked_overrides = false

function native.warn_of_unused_overrides()
  local files = native.script_folder_files()
  if files[1] then native.internal("site/unused_overrides")(files) end
end

local function check_overrides_once()
  if has_checked_overrides then return end
  has_checked_overrides = true
  native.warn_of_unused_overrides()
end

local function load_module(name)
  if libraries[name] then return rawget(base, name) end
  local built_in = native.unsafe_lua and (raw_package.preload[name] or raw_package.loaded[name])
  if built_in then return raw_type(built_in) == "function" and built_in(name) or built_in end
  local registry = registry_for(name)
  local library = registry and registry.use(name)
  if registry or name == "site" then native.internal("library/needed_modules")(name) end
  if library then check_overrides_once() end
  -- A site's own module may hide the library.lua of a built-in library.
  local found = library and library.handle and name == library.name .. ".library" and native.find_script(name)
  if found and found.file == library.file and found.is_built_in == (library.folder == "") then return library.handle end
  local kind, text, chunk_name, origin = native.find_module(name)
  if kind == "binding" then return text end
  if origin ~= "own" then check_overrides_once() end
  local file = chunk_name:sub(2)
  local function run() return run_module(name, text, chunk_name) end
  if name == "site" then return native.internal("site/file").load(file, run) end
  overridden[name] = registry and origin ~= "built in" and registry.is_copy(name, file) or nil
  if overridden[name] then native.internal("library/overrides").warn_if_outdated(name, file) end
  if name:find(".internal.copy_", 1, true) then native.internal("library/private").warn_if_outdated(name, file) end
  local section = library and registry.section_of(name)
  if section then return native.internal("site/settings").complete(section, run(), overridden[name] and file) end
  if overridden[name] then return native.internal("library/overrides").complete(name, run()) end
  return run()
end

-- For each fiber the modules that it is loading, outermost first, and the module for whose loading it waits.
local stacks, awaited = {}, {}

-- The circle "one -> two" of fibers that wait for each other's modules, if waiting for `name` would close one.
local function circle_of_fibers(fiber, name)
  local names = {}
  while name and loading[name] do
    names[#names + 1] = name
    if loading[name].fiber == fiber then return names end
    name = awaited[loading[name].fiber]
  end
end

--- Raises the error for a circle. `names` is the chain from the required module to one that is in `stack`.
local function fail_circle(names, stack)
  local first = names[#names]
  local from = 1
  while stack[from] ~= first do from = from + 1 end
  local circle = native.new_error("script.require_loop", "module \"" .. first .. "\" requires itself: "
    .. table.concat(stack, " -> ", from) .. " -> " .. table.concat(names, " -> "))
  native.locate(circle)
  raw_error(circle, 0)
end

local function await_loaded(fiber, name)
  local names = circle_of_fibers(fiber, name)
  if names then fail_circle(names, stacks[fiber]) end
  awaited[fiber] = name
  local ok, failure = raw_pcall(native.wait_latch, loading[name].latch, "a module that another fiber is loading")
  awaited[fiber] = nil
  if not ok then raw_error(failure, 0) end
end

local function load_once(name, stack)
  local latch = native.latch()
  loading[name] = { latch = latch, stack = stack, fiber = native.fiber() }
  stack[#stack + 1] = name
  local ok, module = traced_pcall(load_module, name)
  stack[#stack] = nil
  loading[name] = nil
  if ok then loaded[name] = module end
  native.open_latch(latch)
  if not ok then raw_error(module, 0) end
  return module
end

function base.require(name)
  if raw_type(name) ~= "string" then
    raw_error(native.new_error("usage.argument",
      "require: argument 1 \"name\": expected string, got " .. raw_type(name)), 0)
  end
  -- site.lua has the settings of a library, and may require its modules, so it comes first.
  local registry = loaded[name] == nil and loaded.site == nil and not loading.site and registry_for(name)
  if registry and registry.locate(name:match("^[^.]*")) then native.internal("site/file").read_if_module() end
  local fiber = native.fiber()
  while loaded[name] == nil do
    local stack = stacks[fiber] or {}
    if not loading[name] then
      stacks[fiber] = stack
      local module = load_once(name, stack)
      if #stack == 0 then stacks[fiber] = nil end
      return module
    end
    -- An override that requires its own name gets the module that it replaces.
    if overridden[name] and stack[#stack] == name then return registry_for(name).run_original(name) end
    -- Another fiber is loading it, and is waiting.
    await_loaded(fiber, name)
  end
  return loaded[name]
end

-- The environment of the calling script function. `getfenv(2)` would fail after a tail call or return that of a C
-- function.
local function caller_environment()
  for level = 3, 1000 do
    local frame = raw_getinfo(level, "fS")
    if not frame then break end
    if frame.what ~= "C" and frame.source:sub(1, 10) ~= "=[opshost]" then return getfenv(frame.func) end
  end
end

local function load_file(path, environment)
  local text, problem = native.read_script(path)
  if not text then return nil, problem end
  return load_text(text, "@" .. path, environment)
end

local function check_text(fn, name, value)
  if raw_type(value) == "string" then return end
  raw_error(native.new_error("usage.argument",
    fn .. ': argument 1 "' .. name .. '": expected string, got ' .. raw_type(value)), 0)
end

function base.loadfile(path, _, environment)
  check_text("loadfile", "path", path)
  return load_file(path, environment)
end

function base.dofile(path)
  check_text("dofile", "path", path)
  local chunk, problem = load_file(path)
  if not chunk then raw_error(problem, 0) end
  return chunk()
end

function base.load(source, chunk_name, mode, environment)
  if raw_type(source) == "function" then
    local parts, part = {}, source()
    while part and part ~= "" do
      parts[#parts + 1] = part
      part = source()
    end
    source = table.concat(parts)
  end
  check_text("load", "source", source)
  -- Reserved: the watchdog and error positions skip chunks with this name.
  if raw_type(chunk_name) == "string" and chunk_name:sub(1, 10) == "=[opshost]" then
    raw_error(native.new_error("usage.argument",
      'load: argument 2 "chunk_name": names that begin with "=[opshost]" are for opshost itself'), 0)
  end
  if mode == "b" and not native.unsafe_lua then
    return nil, "attempt to load bytecode: opshost loads text only"
  end
  return load_text(source, chunk_name or ("=" .. source:sub(1, 40)), environment or caller_environment())
end
base.loadstring = base.load

base.package = { loaded = loaded, path = "", cpath = "", preload = {}, config = "/\n;\n?\n!\n-\n" }
if native.unsafe_lua then
  base.package.loadlib, base.package.searchpath = raw_package.loadlib, raw_package.searchpath
end

-- Ends the script at once, after its clean-ups.
function base.os.exit(code)
  if code == nil or code == true then code = 0 end
  if code == false then code = 1 end
  if raw_type(code) ~= "number" or code % 1 ~= 0 or code < 0 or code > 255 then
    raw_error(native.new_error("usage.argument",
      'os.exit: argument 1 "code": expected a boolean or an integer from 0 to 255, got ' .. tostring(code)), 0)
  end
  raw_error(native.new_stop("exit", "os.exit(" .. tostring(code) .. ")", { exit_code = code }), 0)
end

-- Output ------------------------------------------------------------------------------------------------------------

local function write(text)
  if not native.divert_from_json(text) then native.write(text) end
end
native.write_text = write
base.io = base.io or {}
function base.io.write(...)
  if select("#", ...) == 1 and raw_type((...)) == "string" then return write(...) end
  local parts = { ... }
  for i = 1, select("#", ...) do
    local kind = raw_type(parts[i])
    if kind == "cdata" then
      parts[i] = tostring(parts[i])
    elseif kind ~= "string" and kind ~= "number" then
      raw_error(native.new_error("usage.argument",
        "io.write: argument " .. i .. ": expected string or number, got " .. kind .. " (print shows any value)"), 0)
    end
  end
  write(table.concat(parts))
end
function base.print(...)
  local count = select("#", ...)
  if count == 1 and not native.is_json_output() then return native.write(tostring((...)), "\n") end
  local parts = { ... }
  for i = 1, count do parts[i] = tostring(parts[i]) end
  write(table.concat(parts, "\t", 1, count) .. "\n")
end

-- The scripts' libraries before they become read-only, for plan_guards.
native.libraries = { bit = base.bit, math = base.math, os = base.os, string = base.string, table = base.table }
