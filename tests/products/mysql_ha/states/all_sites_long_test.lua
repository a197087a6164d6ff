-- As all_states_test.lua, with each story on every site.
local rules, search = require "products.mysql_ha.states.rules", require "products.mysql_ha.states.search"
local space, t = require "products.mysql_ha.states.space", require "testing"

local decide = rules.load()

t.test("every state of two members", function() search.new(decide):enumerate(2, 1):check() end)

t.test("every state of three members", function() search.new(decide):enumerate(3, 1, space.is_enumerated):check() end)
