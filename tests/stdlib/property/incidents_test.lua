-- Random procedures on several hosts, with random faults and operator actions. incidents/oracle.lua has the rules.
local search = require "stdlib.property.incidents.search"
local t = require "testing"

t.test("100 random incidents", function() search.test(1, 100) end)
