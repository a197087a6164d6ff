-- Random rollouts that fail, while settings are edited, hosts are reverted and other runs pass. rollouts/operator.lua
-- has the rules.
local generate = require "stdlib.property.rollouts.generate"
local play = require "stdlib.property.rollouts.operator"
local search = require "stdlib.property.rollouts.search"
local sites = require "stdlib.property.rollouts.site"
local t = require "testing"

t.test("random rollouts", function() search.sample(1, os.getenv "OPSHOST_TEST_SAMPLE" and 6 or 20) end)

t.test("a second later run has found the files of a skipped host as it wanted them", function()
  t.equal(play(generate.case(11028598, sites.DIRECTORIES), {}), nil)
end)

t.test("a finished host that is reverted and then skipped is named", function()
  t.equal(play(generate.case(16271439, sites.DIRECTORIES), {}), nil)
end)
