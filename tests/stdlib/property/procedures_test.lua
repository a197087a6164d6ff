-- Random procedures, planned, run, killed, failed and repaired, resumed and rolled back: property.properties says what
-- has to hold of each.
-- opshost: not portable
local search = require "stdlib.property.search"
local t = require "testing"

t.test("random procedures", function() search.test(1, os.getenv "OPSHOST_TEST_SAMPLE" and 30 or 80) end)
t.test("a change in doubt has made its own precondition false", function() search.test(9601244, 1) end)
