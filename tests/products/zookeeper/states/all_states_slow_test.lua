-- The decision in every state of up to three voters, and in samples of larger ensembles. space.lua has the states,
-- servers.lua the model of ZooKeeper, and on_call.lua the checks.
local rules, search = require "products.zookeeper.states.rules", require "products.zookeeper.states.search"
local space, t = require "products.zookeeper.states.space", require "testing"

local decide = rules()

local function with(parts, more)
  local all = { unpack(parts) }
  all[#all + 1] = more
  return all
end

t.test("every state of one and two voters, and a sample with an observer", function()
  search(decide, function(play)
    for size = 1, 2 do
      space.enumerate(size, function(parts, turn)
        for _, variant in ipairs { "busy", "blackout" } do play(with(parts, variant)) end
        play(parts)
        for i = turn % 16 + 1, #space.MEMBERS, 16 do play(with(parts, space.MEMBERS[i] .. " observer")) end
      end)
    end
  end)
end)

t.test("every state of three voters; those with a quorum also under writes, and after a power failure", function()
  local outcomes = search(decide, function(play)
    space.enumerate(3, function(parts)
      play(parts)
      local world = space.world(parts)
      for _, variant in ipairs(world and world.leader and { "busy", "blackout" } or {}) do
        play(with(parts, variant))
      end
    end)
  end)
  t.truthy(outcomes.healthy > 1000 and outcomes["healthy after --accept-loss"] > 1000 and outcomes.restore > 100)
end)

t.test("directories of another user, firewalls between peers, and a member that runs standalone", function()
  local usual = { "running current", "down current", "down stale", "running stale", "down empty", "running empty",
    "down ahead", "dead current", unpack(space.SPECIAL) }
  search(decide, function(play)
    for _, special in ipairs(space.SPECIAL) do
      for _, one in ipairs(usual) do
        for _, other in ipairs(usual) do
          play { special, one, other }
          local filler = one:find "^running" and "running current" or "down current"
          play { one, special, filler, other, filler }
        end
      end
    end
  end)
end)

t.test("random states of three voters with an observer, and of four and five voters", function()
  search(decide, function(play)
    space.sample(3, 1, 1000, play)
    space.sample(4, 0, 500, play)
    space.sample(5, 0, 1000, play)
  end)
end)
