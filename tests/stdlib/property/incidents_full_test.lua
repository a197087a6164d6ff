-- As incidents_slow_test.lua, with the 1,000 seeds of `make ci-full`.
-- opshost: 2 parts
local search = require "stdlib.property.incidents.search"
local t = require "testing"

local part = tonumber(os.getenv "TEST_PART") or 1
local count = 1000 / (tonumber(os.getenv "TEST_PARTS") or 1)

t.test(count .. " random incidents", function() search.test(1001 + (part - 1) * count, count) end)
