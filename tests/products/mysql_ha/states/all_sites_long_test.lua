-- As all_states_slow_test.lua, with each story on every site.
-- opshost: 4 parts
local rules, search = require "products.mysql_ha.states.rules", require "products.mysql_ha.states.search"
local space, t = require "products.mysql_ha.states.space", require "testing"

local PART, PARTS = tonumber(os.getenv "TEST_PART") or 1, tonumber(os.getenv "TEST_PARTS") or 1

local decide = rules.load()

local function play_part(size, accepts)
  local count = 0
  search.new(decide):enumerate(size, 1, function(story)
    if accepts and not accepts(story) then return false end
    count = count + 1
    return count % PARTS == PART - 1
  end):check()
end

t.test("every state of two members", function() play_part(2) end)

t.test("every state of three members", function() play_part(3, space.is_enumerated) end)
