-- Random states, also those with two faulty replicas after an earlier incident, which are not enumerated.
local rules, search = require "products.mysql_ha.states.rules", require "products.mysql_ha.states.search"
local t = require "testing"

local decide = rules.load()

t.test("random states of three members", function() search.new(decide):sample(3, 15000):check() end)

t.test("random states of five members", function() search.new(decide):sample(5, 6000):check() end)
