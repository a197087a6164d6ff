-- Random procedures, planned, run, killed, failed and repaired, resumed and rolled back: property.properties says what
-- has to hold of each.
local search = require "stdlib.property.search"
local t = require "testing"

t.test("80 random procedures", function() search.test(1, 80) end)
