-- Plays many states, and reports the first state of each kind of violation with its path.
local on_call, space = require "products.mysql_ha.states.on_call", require "products.mysql_ha.states.space"

local SEED = tonumber(os.getenv "STATES_SEED") or 1

--- Returns a function that draws a number from 1 to its argument.
local function generator(number)
  return function(most)
    number = number * 48271 % 2147483647
    return math.floor(number / 7) % most + 1
  end
end

local search = {}
search.__index = search

function search.new(decide) return setmetatable({ decide = decide, runs = 0, failures = {}, limits = {} }, search) end

--- Plays a state. If a failover has replayed a log, it plays the state again with logs that cannot be replayed.
function search:play(state, options)
  local world, failure = on_call.play(self.decide, state, options)
  self.runs = self.runs + 1
  if world.limit then self.limits[world.limit] = (self.limits[world.limit] or 0) + 1 end
  if failure then
    self.failures[failure.kind] = self.failures[failure.kind] or on_call.report(state, options, world, failure)
  elseif world.has_read_logs and not options.cannot_read_logs then
    self:play(state, { command = options.command, cannot_read_logs = true })
  end
  return world
end

--- Plays every story, or those that `accepts`, on one of every `stride` sites. The seeds from 1 to `stride` together
--- cover all sites.
function search:enumerate(size, stride, accepts)
  local random = generator(1)
  space.each_story(size, function(story)
    if accepts and not accepts(story) then return end
    local turn = random(#space.SITES) + SEED
    for i, site in ipairs(space.SITES) do
      if (i + turn) % stride == 0 then self:play(setmetatable({ site = site }, { __index = story }), {}) end
    end
  end)
  return self
end

-- What a person may try without asking `status`.
local IDEAS = { "failover", "failover --allow-async", "failover --to db2", "failover --old db1", "failover --old db2",
  "repair", "repair --allow-async", "rejoin --target db1", "rejoin --target db2", "switchover" }

--- Random states. In half of them the person begins with a command of their own. All end with a switchover.
function search:sample(size, count)
  print(("%d random states of %d members; STATES_SEED=%d repeats them"):format(count, size, SEED))
  local random = generator(SEED)
  for _ = 1, count do
    self:play(space.sample(size, random), { command = IDEAS[random(2 * #IDEAS)], switches_over = true })
  end
  return self
end

function search:check()
  local reports = {}
  for _, report in pairs(self.failures) do reports[#reports + 1] = report end
  if reports[1] then error(table.concat(reports, "\n\n"), 0) end
  print(self.runs .. " runs")
  for limit, count in pairs(self.limits) do print(("%d ended at the limit: %s"):format(count, limit)) end
end

return search
