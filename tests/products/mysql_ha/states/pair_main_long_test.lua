-- The states of pair_slow_test.lua on every site, and with more conditions of the third server.
local rules, search = require "products.mysql_ha.states.rules", require "products.mysql_ha.states.search"
local space, t = require "products.mysql_ha.states.space", require "testing"

local PASSIVE = { "healthy", "behind", "backlog", "locked", "threads stopped", "duplicate key", "purged", "dead", "off",
  "restarted with a backlog" }
local THIRD = { "healthy", "chained", "behind", "backlog", "dead" }

t.test("every fate of the primary ends with a closed ring, or with a primary outside of the pair", function()
  local found = search.new(rules.load())
  for _, site in ipairs(space.SITES) do
    for _, fate in ipairs(space.FATES) do
      for _, passive in ipairs(PASSIVE) do
        for _, third in ipairs(THIRD) do
          found:play({ site = site, history = space.HISTORIES.pair, fate = fate,
            conditions = { space.CONDITIONS[passive], space.CONDITIONS[third] } }, { switches_over = true })
        end
      end
    end
  end
  found:check()
end)
