-- The catalog, the stubs and the lint of names, on a small module.
local internal = require "support.front_end"
local t = require "testing"
local test = t.test

local Catalog = internal("help/catalog")

local function typed(kind, name, more)
  local type = { kind = kind, name = name or kind, doc = "Its doc", fields = {}, choices = {}, alternatives = {} }
  for key, value in pairs(more or {}) do type[key] = value end
  return type
end

local function member(name, type) return { name = name, doc = "its doc", type = type or typed("string") } end

local function sample()
  local options = typed("record", "Options", { fields = { member("cwd") } })
  local fn = { name = "get", qualified = "m.get", doc = "Get it", effect = "observe", raises = { "m.gone" },
    params = { member("options", options) } }
  return { name = "m", summary = "A module", functions = { fn }, handles = {}, types = {},
    errors = { { code = "m.gone", meaning = "it is gone", advice = "create it" } } }, fn, options
end

test("a type belongs to the module that lists it, also if another mentions it first", function()
  local module, _, options = sample()
  local catalog = Catalog.new { module, { name = "b", functions = {}, handles = {}, errors = {}, types = { options } } }
  t.equal({ catalog:class(options), #module.named_types }, { "b.Options", 0 })
end)

test("the stub of a module", function()
  local module, fn, options = sample()
  fn.params[2] = member("each", typed("callback", "fun(table<string, any>, Options)"))
  fn.result = typed("stream", "", { element = typed("list", "", { element = typed("enumeration", '"a"|"b"') }) })
  options.fields[1].default_text = '"/"'
  t.equal(internal("help/stubs")(Catalog.new { module }, module), [[
--- Its doc.
--- @class (exact) m.Options
--- @field cwd? string # its doc (default "/")
--- @field [string] "unknown field"

--- A module.
--- @class m
local M = {}

--- Get it.
---
--- Only reads.
---
--- Raises:
--- - `m.gone`: it is gone
--- @param options? m.Options # its doc
--- @param each fun(a1: table<string, any>, a2: m.Options) # its doc
--- @return fun(): (("a"|"b")[])?
function M.get(options, each) end

return M
]])
end)

for i, case in ipairs {
  { function() end },
  { function(_, _, options) options.fields[2] = member("limit") end },
  { function(_, _, options) options.fields[2] = member("check") end, 'm.Options: field "check": say `accept`' },
  { function(_, _, options) options.fields[2] = member("cwd") end, 'm.Options: field "cwd" is declared twice' },
  { function(_, _, options) options.fields[1].name = "end" end, 'm.Options: field "end" is a keyword of Lua' },
  { function(_, _, options) options.fields[1].doc = nil end, 'm.Options: field "cwd" has no doc' },
  { function(_, _, options) options.name = "options" end, "m.options: a type's name is CamelCase" },
  { function(_, fn) fn.name = "remove_all" end, 'm.get: function "remove_all": say `delete`' },
  { function(_, fn) fn.name = "old_master" end, 'm.get: function "old_master": say `primary`' },
  { function(_, fn) fn.name = "group" end },
  { function(_, fn) fn.name = "getIt" end, 'm.get: function "getIt" is not snake_case' },
  { function(_, fn) fn.doc = "Get it." end, "m.get: its doc ends with a full stop" },
  { function(_, fn) fn.raises = { "m.x" } end, "m.get: raises m.x, which no module declares" },
  { function(_, fn) fn.name = "find_it" end, "m.get: find_* returns an optional: nil where there is none" },
  { function(_, fn) fn.name = "exists" end, "m.get: exists returns a boolean, or an optional" },
  { function(_, fn) fn.waits = true end, "m.get: it waits without a timeout: nothing waits for ever" },
  { function(_, fn) fn.params[2] = member("grace") end, 'm.get: parameter "grace" is a duration, not string' },
  { function(_, fn) fn.result = typed("enumeration", "Effect", { choices = { "read", "change" } }) end,
    'm.Effect: choice "read": say `observe`' },
  { function(_, fn) fn.effect, fn.result = "change", typed("boolean") end,
    "m.get: a change never returns boolean: raise an error if it fails, return the new state",
    "m.get: a change says what it touches" },
  { function(_, fn) fn.name = "wait_up" end, "m.get: a wait waits", "m.get: a wait returns the observed state",
    "m.get: a wait takes `timeout`", "m.get: a wait takes `every`", "m.get: a wait raises wait.timeout" },
  { function(module) module.errors[1].detail = typed("record", "Gone", { fields = { member("last") } }) end,
    'm.Gone: field "last": say `seen`' },
  { function(module) module.errors[2] = { code = "m.gone", meaning = "again" } end,
    "error m.gone: it has no advice", "error m.gone: it is declared twice" },
} do
  test(("lint %d: %s"):format(i, case[2] or "no finding"), function()
    local module, fn, options = sample()
    case[1](module, fn, options)
    t.equal(internal("tools/declarations/name_lint")(Catalog.new { module }), { unpack(case, 2) })
  end)
end
