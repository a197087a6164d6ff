-- Metrics as `tsar` prints them.
local metrics = require "ark.lib.recovery.metrics"
local t = require "testing"
local test = t.test

local TEXT = [[
Time           ---cpu-- ---mem-- ---tcp-- -----traffic---- ---sda-- --sda1-- ---load-
Time             util     util   retran    bytin  bytout     util     util    load1
22/12/26-01:39    87.50    31.07     0.05     1.5K  119.2M    0.40     0.30     0.12
22/12/26-01:44     1.30    31.07     0.05       12   10.1K    55.00    41.00     9.12

MAX               99.00    31.07     0.05    12.3K   10.1K    99.00    99.00     9.12
]]

test("the highest value counts, each column in its group", function()
  t.equal(metrics.parse(TEXT), {
    cpu = { util = 87.5 }, mem = { util = 31.07 }, tcp = { retran = 0.05 },
    traffic = { bytin = 1536, bytout = 119.2 * 1024 ^ 2 }, sda = { util = 55 }, sda1 = { util = 41 },
    load = { load1 = 9.12 },
  })
end)

test("other texts have no metrics", function()
  t.equal(metrics.parse(""), nil)
  t.equal(metrics.parse("tsar: no data\n"), nil)
  t.equal(metrics.parse((TEXT:gsub("\n%d[^\n]*", ""))), nil)
end)

test("what is beyond its limit", function()
  t.equal(metrics.overload(metrics.parse(TEXT)), "cpu 87.5 %, disk sda 55 %, disk sda1 41 %, sends 125 MB/s")
  t.equal(metrics.overload({ cpu = { util = 30 }, sda = { util = 30 }, mem = { util = 90 } }), nil)
  t.equal(metrics.overload({}), nil)
end)
