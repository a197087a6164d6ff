-- Started by rollouts_long_test.sh, which prepares the machines.
local search = require "stdlib.property.rollouts.search"
local t = require "testing"

local part = tonumber(os.getenv "TEST_PART") or 1
local count = 50 / (tonumber(os.getenv "TEST_PARTS") or 1)

t.test(count .. " random rollouts on machines", function() search.test_on_machines(1 + (part - 1) * count, count) end)
