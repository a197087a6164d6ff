-- Declares modules written in Lua. One table for each function gives argument checks, help, editor stubs and the
-- reference, like a declaration in C++.
--
--   local module = declare.module("ops.example", "What it is for")
--   module.record("Options", "How", { { "every", "duration", "pause between looks", default = "1s" } })
--   module.fn { "look", params = { { "what", "string", "what to look at" }, { "options", "Options?", "how" } },
--     returns = "integer", doc = "Look at it", run = function(what, options) ... end }
--   return module.seal()
--
--
-- For a function that `waits`, `timeout` is the longest timeout of its calls. Set `repeatable = true` if all its
-- changes are repeatable. Set `runs_commands = true` if the `timeout` in its last parameter is that of commands
-- (default_timeout.lua).
--
-- `says` has the words of a change for the page of a plan: "scale the {kind} {self} to {count}".
-- host/runtime/gate/words.hpp describes their form. They stand for the one change that `run` makes; of several, each
-- has its own words. Not for functions that call one of the script.
--
-- `for_text` does the same as `run` for a call with one string and no other argument, which then needs no check. It is
-- for functions that scripts call for each line of a file.
--
-- `run` gets checked arguments in their normal form: durations in seconds, sizes in bytes, option records with all
-- defaults, also if the options were left out.
local native = ...

local declare = {}

local function checked(check, watch, run)
  if watch then return function(...) return watch(run(check(...))) end end
  return function(...)
    return run(check(...))
  end
end

local function with_shortcut(for_text, watch, fn)
  if not for_text then return fn end
  local select, type = select, native.raw_type
  return function(...)
    local text = ...
    if type(text) ~= "string" or select("#", ...) ~= 1 then return fn(...) end
    if watch then return watch(for_text(text)) end
    return for_text(text)
  end
end

local function marking_default_timeout(spec, check, skipped)
  return spec.runs_commands and native.internal("default_timeout").marking(check, #spec.params, skipped) or check
end

local function after_call(ok, ...)
  native.pop_scope()
  if not ok then error((...), 0) end
  return ...
end

--- `words` gives the words of a call; nil: the declaration has none.
local function with_words(words, fn)
  if not words then return fn end
  return function(...)
    if not native.is_plan() then return fn(...) end
    local text, has_all = words(...)
    native.push_scope { caller = text, caller_says_all = has_all }
    return after_call(native.pcall(fn, ...))
  end
end

local PLAIN_RESULTS = { boolean = true, string = true, integer = true, number = true }

--- A step sees a function that changes something as one call (engine/replay/calls.lua).
local function as_helper(qualified, spec, fn)
  if spec.effect ~= "change" and spec.effect ~= "destroy" then return fn end
  local is_value = spec.returns and (PLAIN_RESULTS[spec.returns] or spec.returns:find("?$"))
  local result = not spec.returns and "nothing" or is_value and "value" or "object"
  return native.interceptable(fn, qualified, "change", result, spec.repeatable, true)
end

--- Declares the module `name`, or adds to it. `about` may have `doc` (Markdown) and `example` (a short script).
function declare.module(name, summary, about)
  about = about or {}
  local module = { exports = native.declare_module(name, summary, about.doc, about.example) }

  function module.record(record, doc, fields)
    native.declare_record(name, record, doc, fields)
  end

  function module.error(code, meaning, advice, detail)
    native.declare_error(name, code, meaning, advice, detail)
  end

  function module.fn(spec)
    local check, watch, words = native.declare_function(name, spec)
    check = marking_default_timeout(spec, check, 0)
    local fn = with_words(words, with_shortcut(spec.for_text, watch, checked(check, watch, spec.run)))
    module.exports[spec[1]] = as_helper(name .. "." .. spec[1], spec, fn)
    return module.exports[spec[1]]
  end

  --- A method of a handle type that C++ declares; `run` gets self, then the checked arguments.
  function module.method(type_name, spec)
    local check, watch, words = native.declare_method(name, type_name, spec)
    check = marking_default_timeout(spec, check, 1)
    local function run(self, ...)
      return spec.run(self, check(self, ...))
    end
    local watched = watch and function(...) return watch(run(...)) end or run
    native.methods(name, type_name)[spec[1]] = as_helper(type_name .. ":" .. spec[1], spec, with_words(words, watched))
  end

  --- Declares the type of a single object. Returns the function that declares its methods, and the table of methods.
  function module.object(object, doc)
    native.declare_handle(name, object, doc)
    local methods = setmetatable({}, { __index = function(known, field)
      local names = {}
      for known_name in pairs(known) do names[#names + 1] = known_name end
      table.sort(names)
      error(native.new_error("usage.unknown_method", object .. " has no method " .. native.describe(field)
        .. native.nearest(tostring(field), names)), 0)
    end })
    local function method(spec)
      spec.owner = object
      local check = native.declare_function(name, spec)
      local run = spec.run
      methods[spec[1]] = function(self, ...)
        if self ~= methods then
          error(native.new_error("usage.argument", "call it with a colon: " .. object .. ":" .. spec[1]), 0)
        end
        return run(check(...))
      end
    end
    return method, methods
  end

  --- Declares a handle type written in Lua: objects with methods and with a state that scripts cannot reach.
  ---
  ---   local node = module.handle("Node", "keepalived on one host")
  ---   node.method { "holds", params = ..., run = function(state, address) ... end }
  ---   return node.new({ place = place }, "keepalived of db1")
  ---
  --- `run` gets the state, then the checked arguments. `new(state, text, fields)` makes a handle: `text` is its name in
  --- messages, `fields` has values that scripts read as `handle.name`. `state_of(handle)` is for the module itself.
  function module.handle(type_name, doc)
    local mark = native.declare_handle(name, type_name, doc)
    local methods, handle = {}, {}

    local function fail(code, message) error(native.new_error(code, message), 0) end

    local function unknown_name(fields, key)
      local names = {}
      for _, known in ipairs { methods, fields } do
        for known_name in pairs(known) do names[#names + 1] = known_name end
      end
      table.sort(names)
      fail("usage.unknown_method", type_name .. " has no method " .. native.describe(key)
        .. native.nearest(tostring(key), names))
    end

    function handle.state_of(object) return native.is_lua_handle(object, mark) and object[methods] or nil end

    function handle.method(spec)
      spec.owner = type_name
      local check, watch, words = native.declare_function(name, spec)
      methods[spec[1]] = as_helper(type_name .. ":" .. spec[1], spec, with_words(words, checked(function(self, ...)
        local state = handle.state_of(self)
        if not state then fail("usage.argument", "call it with a colon: " .. type_name .. ":" .. spec[1]) end
        return state, check(...)
      end, watch, spec.run)))
    end

    function handle.new(state, text, fields)
      fields = fields or {}
      return native.new_lua_handle {
        __index = function(_, key)
          if key == methods then return state end  -- only this file has that table
          local value = methods[key]
          if value == nil then value = fields[key] end
          if value == nil then unknown_name(fields, key) end
          return value
        end,
        __newindex = function()
          fail("usage.read_only", "a script cannot set fields of a handle; keep the value in a local variable")
        end,
        __tostring = function() return text end,
        __metatable = type_name,
        __handle = mark,
      }
    end

    --- True if a field of that name would hide a method.
    function handle.has_method(key) return methods[key] ~= nil end

    return handle
  end

  --- `parts` are submodules that are also fields of this module, loaded on first use.
  function module.seal(parts)
    local is_part = {}
    for _, part in ipairs(parts or {}) do is_part[part] = true end
    return native.seal_module(module.exports, name, parts and function(field)
      if is_part[field] then return native.globals.require(name .. "." .. field) end
    end)
  end

  return module
end

return declare
