-- Random procedures on several hosts, with random faults and operator actions. incidents/oracle.lua has the rules.
local generate = require "stdlib.property.incidents.generate"
local play = require "stdlib.property.incidents.operator"
local search = require "stdlib.property.incidents.search"
local t = require "testing"

t.test("random incidents", function() search.sample(1, os.getenv "OPSHOST_TEST_SAMPLE" and 12 or 50) end)

for _, case in ipairs {
  { 98, "one answer keeps a file that somebody else has changed" },
  { 160, "one answer saves such a file, and restores it" },
  { 986647, "a directory is removed after the skipped undo of an own step in it" },
  { 7000370, "a skipped undo keeps the file that an earlier undo has brought back" },
  { 7001280, "a skipped undo keeps the content that an earlier undo has restored" },
  { 7000430, "a clean-up that fails after its change reopens the steps" },
  { 7002140, "a handler follows the undos of a host that is skipped again" },
  { 5248839, "a clean-up that was registered behind a point of no return passes it" },
  { 11028682, "the printed answer passes a point of no return without a skipped host" },
  { 15613795, "a later run on a finished host does not stop the undos of a skipped one" },
  { 20270638, "a clean-up is the only change behind a point of no return" },
} do
  t.test(case[2], function() t.equal(play(generate.case(case[1]), {}), nil) end)
end
