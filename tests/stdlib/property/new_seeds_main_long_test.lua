-- Cases that no earlier commit has tried. A failure may be older than the commit: add its seed to a short test.
local incidents = require "stdlib.property.incidents.search"
local machine = require "local"
local procedures = require "stdlib.property.search"
local rollouts = require "stdlib.property.rollouts.search"
local t = require "testing"

local function first_seed() return assert(tonumber(machine.read({ t.path("support/seed_of_commit") }).stdout)) end

t.test("400 new random procedures", function() procedures.test(first_seed(), 400) end)
t.test("200 new random incidents", function() incidents.sample(first_seed(), 200) end)
t.test("100 new random rollouts", function() rollouts.sample(first_seed(), 100) end)
