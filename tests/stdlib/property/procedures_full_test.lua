-- As procedures_test.lua, with the 10,000 seeds of `make ci-full`.
-- opshost: 5 parts
local search = require "stdlib.property.search"
local t = require "testing"

local part = tonumber(os.getenv "TEST_PART") or 1
local count = 10000 / (tonumber(os.getenv "TEST_PARTS") or 1)

t.test(count .. " random procedures", function() search.test(1000 + (part - 1) * count, count) end)
