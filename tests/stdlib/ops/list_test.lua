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

test("table.sort gives the same order with and without a function", function()
  local seed = 1
  local function random(count)
    seed = seed * 16807 % 2147483647
    return seed % count + 1
  end
  for _, values in ipairs { { 0, 1, -1, 0.5, -2.5, 1e300, -1e-300, math.huge, -math.huge },
    { "", "a", "a\0", "\255", "B", "12345678", "123456789", "12345678\0", "12345678\200" },
    { 1, 2, ops.int64 "9007199254740993" } } do
    local list, expected = {}, {}
    for i = 1, 200 do
      list[i] = values[random(#values)]
      expected[i] = list[i]
    end
    table.sort(list)
    table.sort(expected, function(one, other) return one < other end)
    t.equal(list, expected)
  end
  t.equal(pcall(table.sort, { 1, 2, 3, 4, 5, 6, 7, 8, "9" }), false)
end)

test("now counts fractions of a second", function()
  local began = ops.now()
  ops.sleep("20ms")
  t.truthy(ops.now() - began >= 0.015, "the clock advances")
end)
