-- The long set of differential_test.lua: each mutation alone, and many combinations.
local differential = require "bindings.keepalived.lab.differential"
local mutations = require "bindings.keepalived.lab.mutations"
local t = require "testing"

t.test("each mutation alone", function()
  local cases = {}
  for i, name in ipairs(mutations.names) do cases[i] = { name } end
  differential.run(cases, 0)
end)

t.test("combinations", function() differential.run({}, 150) end)
