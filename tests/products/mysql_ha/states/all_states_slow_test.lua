-- The decision in every story of two and three members. space.lua has the stories and the sites, on_call.lua the
-- checks, and limits.lua what they excuse. Here the sites take turns; the long test plays each story on all twelve.
local rules, search = require "products.mysql_ha.states.rules", require "products.mysql_ha.states.search"
local space, t = require "products.mysql_ha.states.space", require "testing"

local decide = rules.load()

-- A sample has every seventh story.
local STEP = os.getenv "OPSHOST_TEST_SAMPLE" and 7 or 1

t.test("the stories of two members, on two sites", function()
  local count = 0
  search.new(decide):enumerate(2, 6, function()
    count = count + 1
    return count % STEP == 0
  end):check()
end)

for half = 0, 1 do
  t.test(("the stories of three members, on one site: part %d of 2"):format(half + 1), function()
    local count = 0
    search.new(decide):enumerate(3, 12, function(story)
      count = count + 1
      return count % STEP == 0 and count % 2 == half and space.is_enumerated(story)
    end):check()
  end)
end

t.test("random states of five members", function() search.new(decide):sample(5, math.ceil(300 / STEP)):check() end)
