-- Random rollouts that fail, while settings are edited, hosts are reverted and other runs pass. rollouts/operator.lua
-- has the rules.
local search = require "stdlib.property.rollouts.search"
local t = require "testing"

t.test("20 random rollouts", function() search.sample(1, 20) end)
