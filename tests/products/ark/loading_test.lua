-- The recovery of a container that only needs a restart does not load the code for other components and faults.
local t = require "ops.test"

local OTHERS = { "database", "pair", "broker", "drds", "zookeeper", "ensemble", "recreate", "checks.hosts" }

t.test("ark.recovery.csb loads nothing for databases, brokers, ZooKeeper or new containers", function()
  require "ark.recovery.csb"
  t.truthy(package.loaded["ark.steps.revival"], "the steps of a restart")
  local needless = {}
  for name in pairs(package.loaded) do
    for _, word in ipairs(OTHERS) do
      if name:find("^ark%.") and name:find(word, 1, true) then needless[#needless + 1] = name end
    end
  end
  t.equal(needless, {})
end)
