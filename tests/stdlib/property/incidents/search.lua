-- Tests the random incidents of a range of seeds.
local generate = require "stdlib.property.incidents.generate"
local play = require "stdlib.property.incidents.operator"
local seeds = require "stdlib.property.seeds"

local search = {}

local REQUIRED = {
  action = generate.ACTIONS,
  fault = generate.FAULTS,
  apply = { "file", "line", "secret", "template", "copy", "link", "directory", "absent", "own", "handler", "hook" },
  undo = { "file", "line", "secret", "template", "copy", "link", "directory", "absent", "own", "handler", "hook" },
  cleanup = { "maintenance" },
  state = { "done", "rolled_back", "partial" },
  answer = { "--in-doubt=", "about a clean-up", "continue", "--edited", "--ignore-later-runs",
    "--obstacles keep", "--obstacles restore" },
  error = { "ensure.changed", "ensure.no_backup", "procedure.paused" },
  ["refusal for"] = { "a lock", "a later run", "a half-done host", "forbid_skips", "the point of no return" },
}

local function test(required, first, count)
  seeds({ case = generate.case, smaller = generate.smaller, play = play, required = required, parallel = 2 },
    first, count)
end

function search.test(first, count) test(REQUIRED, first, count) end

--- For seeds that need not reach every kind of case.
function search.sample(first, count) test({}, first, count) end

return search
