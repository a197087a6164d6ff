-- collect.rec was recorded by f468e618, in which all hosts of a group downloaded to one path.
local t = require "ops.test"

t.test("a recorded get of a group still replays", function(site)
  site:replay "collect.rec"
  t.equal(site:run({ "collect.lua" }, { inventory = "hosts.ini" }).value, 2)
end)
