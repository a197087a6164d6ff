-- Tests the random rollouts of a range of seeds.
local generate = require "stdlib.property.rollouts.generate"
local play = require "stdlib.property.rollouts.operator"
local seeds = require "stdlib.property.seeds"
local sites = require "stdlib.property.rollouts.site"

local search = {}

local function test(site, parallel, required, first, count)
  seeds({ case = function(seed) return generate.case(seed, site) end, smaller = generate.smaller, play = play,
    required = required, parallel = parallel }, first, count)
end

function search.test(first, count)
  test(sites.DIRECTORIES, 2, { action = generate.ACTIONS, fault = { "restart", "check", "define", "kill" },
    state = { "done", "rolled_back" }, answer = { "--edited", "--ignore-later-runs" },
    difference = { "with exit code 2", "as a warning" }, ["a run"] = { "after a caught failure" } }, first, count)
end

--- For seeds that need not reach every kind of case.
function search.sample(first, count) test(sites.DIRECTORIES, 2, {}, first, count) end

--- In a lab with the group `nodes`, with the packages of lab/rollouts_long_test.sh.
function search.test_on_machines(first, count)
  test(sites.MACHINES, 1, { fault = { "restart", "define", "package", "container" },
    state = { "done", "rolled_back" } }, first, count)
end

return search
