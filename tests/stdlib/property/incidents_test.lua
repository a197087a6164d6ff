-- Random procedures on several hosts, with random faults and operator actions. incidents/oracle.lua has the rules.
local generate = require "stdlib.property.incidents.generate"
local play = require "stdlib.property.incidents.operator"
local search = require "stdlib.property.incidents.search"
local t = require "testing"

t.test("50 random incidents", function() search.test(nil, 50) end)

t.test("a directory is removed after the skipped undo of an own step in it", function()
  t.equal(play(generate.case(986647), {}), nil)
end)
