-- Garbage collection around large results.
-- opshost: any version
local support = require "bindings.mysql.lab.support"
local t = require "testing"
local test = t.test

local COUNT = 90000
local MANY = ("SELECT a.i * 300 + b.i AS id, a.i AS high, b.i AS low FROM %s AS a, %s AS b")
  :format(support.numbers(300), support.numbers(300))

test("the rows of earlier large queries are collected", function()
  local db = support.connect()
  collectgarbage()
  local rows = db:query(MANY)
  t.equal(#rows, COUNT)
  local with_one, most = collectgarbage("count"), 0
  for _ = 1, 12 do
    rows = db:query(MANY)
    most = math.max(most, collectgarbage("count"))
  end
  t.equal(#rows, COUNT)
  t.truthy(most < 7 * with_one, ("%d KiB with one result, %d KiB at most"):format(with_one, most))
end)

test("a collector that the script has stopped stays stopped", function()
  local db = support.connect()
  collectgarbage()
  collectgarbage("stop")
  local count, runs = #db:query(MANY), collectgarbage("isrunning")
  collectgarbage("restart")
  t.equal({ count, runs }, { COUNT, false })
end)
