-- ops.list, ops.table and ops.now.
local ops = require "ops"
local t = require "testing"
local test = t.test

test("map keeps false and refuses nil", function()
  t.equal(ops.list.map({ 1, 2 }, function(n) return n > 1 end), { false, true })
  t.raises("usage.argument", "ops.list.map: the function returned nil for element 2, which would end the list; use"
    .. " ops.list.filter first", function() ops.list.map({ "1", "x" }, tonumber) end)
end)

test("filter and contains keep the identity of tables", function()
  local one, other = { up = true }, {}
  local kept = ops.list.filter({ other, one }, function(host) return host.up end)
  t.equal({ #kept, ops.list.contains(kept, one), ops.list.contains(kept, { up = true }) }, { 1, true, false })
end)

test("keys are sorted, and merge leaves its arguments", function()
  local defaults = { b = 1, a = 1 }
  t.equal(ops.table.merge(defaults, { b = false, c = 2 }), { a = 1, b = false, c = 2 })
  t.equal(ops.table.keys(defaults), { "a", "b" })
  t.equal(ops.table.keys({}), {})
end)

test("now counts fractions of a second", function()
  local began = ops.now()
  ops.sleep("20ms")
  t.truthy(ops.now() - began >= 0.015, "the clock advances")
end)
