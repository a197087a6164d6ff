-- Registers the comparisons with kubectl. `size` says how many inputs each one generates.
local t = require "testing"

--- Random choices that depend only on the seed (the generator of Park and Miller).
local function new_random(seed)
  local state, random = seed % 2147483646 + 1, {}
  function random.number(most)
    state = state * 48271 % 2147483647
    return state % most + 1
  end
  function random.pick(list) return list[random.number(#list)] end
  function random.one_in(count) return random.number(count) == 1 end
  return random
end

return function(size)
  local seed = tonumber(os.getenv "SEED") or size.default_seed
  print("SEED=" .. seed)
  for i, name in ipairs { "spellings", "sequences", "drains", "kubeconfigs" } do
    local compare = require("bindings.k8s.lab.differential." .. name)
    t.test("the same as kubectl: " .. name, function() compare(new_random(seed * 4 + i), size) end)
  end
end
