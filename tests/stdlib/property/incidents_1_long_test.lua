-- As incidents_test.lua: half of the 1,000 of `make ci-full`.
local search = require "stdlib.property.incidents.search"
local t = require "testing"

t.test("500 random incidents", function() search.test(1001, 500) end)
