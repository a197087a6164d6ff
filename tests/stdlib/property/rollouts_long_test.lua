-- As rollouts_slow_test.lua, with more seeds.
-- opshost: 4 parts
local search = require "stdlib.property.rollouts.search"
local t = require "testing"

local part = tonumber(os.getenv "TEST_PART") or 1
local count = 1000 / (tonumber(os.getenv "TEST_PARTS") or 1)

t.test(count .. " random rollouts", function() search.test(1001 + (part - 1) * count, count) end)
