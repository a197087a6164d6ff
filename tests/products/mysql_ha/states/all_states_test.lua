-- The decision in every state. space.lua has the states, on_call.lua the checks, and limits.lua what they excuse.
local rules, search = require "products.mysql_ha.states.rules", require "products.mysql_ha.states.search"
local t = require "testing"

local decide = rules.load()

t.test("every state of two members", function() search.new(decide):enumerate(2, function() return true end):check() end)
