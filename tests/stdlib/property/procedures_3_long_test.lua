-- As procedures_test.lua: a fifth of the 10,000 of `make ci-full`.
local search = require "stdlib.property.search"
local t = require "testing"

t.test("2,000 random procedures", function() search.test(5000, 2000) end)
