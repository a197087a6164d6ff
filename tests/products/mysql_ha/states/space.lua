-- The states. Each one is the end of a story, so real servers can reach it:
--
--   1. a history, after which db1 is the primary
--   2. each replica gets into a condition, while clients write twice
--   3. db1 meets its fate
--
-- The dimensions are SITES, HISTORIES, FATES, and CONDITIONS for each replica that the history has left healthy.
local servers = require "products.mysql_ha.states.servers"

local space = { SITES = {} }

for _, product in ipairs { "MySQL", "MariaDB", "strict MariaDB" } do
  for _, is_lossless in ipairs { true, false } do
    for _, has_ssh in ipairs { true, false } do
      table.insert(space.SITES, { product = product, is_lossless = is_lossless, has_ssh = has_ssh,
        name = ("%s, %s, %s"):format(product, is_lossless and "lossless" or "asynchronous",
          has_ssh and "ssh" or "no ssh") })
    end
  end
end

local function nothing() end

local function restart(world, server)
  servers.kill(server)
  servers.start(world, server)
end

local function begin(world, primary)
  servers.arrange(world, primary)
  primary.was_primary = true
  servers.write(world, primary)
end

--- db2 was the primary, and a failover has promoted db1. `has_more`: db2 has a write that db1 never got, and whose
--- loss was accepted. `left`: that replica still points to db2.
local function replace_db2(world, has_more, left)
  local old, new = world.db2, world.db1
  begin(world, old)
  old.is_cut = true
  if has_more then servers.write(world, old).is_given_up = true end
  servers.kill(old)
  old.is_fenced, new.channel, new.is_writable, world.primary = world.has_ssh or nil, nil, true, new
  for i = 3, #world do
    if world[i] ~= left then servers.attach(world[i], new) end
  end
  servers.settle(world)
  new.waits = world.is_lossless and servers.acknowledgers(world, new) >= world.required
end

local function switch_from_db2(world)
  begin(world, world.db2)
  servers.arrange(world, world.db1)
end

--- db1 began as a copy of the primary db2, so its binary log never had the first transaction.
local function switch_to_a_copy(world)
  begin(world, world.db2)
  servers.seed(world.db1, world.db2)
  servers.attach(world.db1, world.db2)
  servers.write(world, world.db2)
  servers.arrange(world, world.db1)
end

local function purge(_, server) server.purged = #server.log end

-- `uses`: the history decides the condition of that many replicas. `is_idle`: no client writes after it.
space.HISTORIES = {
  { "plain", function(world) begin(world, world.db1) end },
  { "idle", function(world) begin(world, world.db1) end, is_idle = true },
  { "db2 was the primary", switch_from_db2 },
  { "db2 was the primary, idle since", switch_from_db2, is_idle = true },
  { "db1 was seeded", switch_to_a_copy },
  { "db1 was seeded, and all logs were purged", function(world)
    switch_to_a_copy(world)
    servers.write(world, world.db1)
    for _, server in ipairs(world) do purge(world, server) end
  end },
  { "db2 was replaced", function(world) replace_db2(world) end, uses = 1 },
  { "db2 was replaced with a further write", function(world) replace_db2(world, true) end, uses = 1 },
  { "db2 was replaced, and is off", uses = 1, function(world)
    replace_db2(world, true)
    servers.kill(world.db2, "off")
  end },
  { "db2 was replaced, and has booted", uses = 1, function(world)
    replace_db2(world)
    servers.start(world, world.db2)
  end },
  { "db2 was replaced with a further write, and has booted", uses = 1, function(world)
    replace_db2(world, true)
    servers.start(world, world.db2)
  end },
  { "db2 was replaced, and db3 points to it", function(world) replace_db2(world, true, world.db3) end, uses = 2 },
  { "db2 was replaced, has booted, and db3 follows it", uses = 2, function(world)
    replace_db2(world, true, world.db3)
    servers.start(world, world.db2)
  end },
  { "db3 has a write that a failover gave up, and db1 is the primary again", uses = 2, function(world)
    local db1, db2, db3 = world.db1, world.db2, world.db3
    begin(world, db1)
    for _, server in ipairs(world) do server.is_cut = server ~= db1 and server ~= db3 end
    servers.write(world, db1).is_given_up = true
    for _, server in ipairs(world) do server.is_cut = nil end
    servers.kill(db3)
    servers.seed(db1, db2)
    begin(world, db2)
    servers.write(world, db2)
    begin(world, db1)
    servers.start(world, db3)
  end },
}

local function set(field, value) return function(_, server) server[field] = value == nil or value end end
local function set_channel(field, value)
  return function(_, server) server.channel[field] = value == nil or value end
end

local function all(...)
  local steps = { ... }
  return function(world, server)
    for _, step in ipairs(steps) do step(world, server) end
  end
end

local function stop_threads(_, server) server.channel.io, server.channel.applier = false, false end
local function kill(_, server) servers.kill(server) end
local function power_off(_, server) servers.kill(server, "off") end
local function lose_tail(_, server) servers.lose_tail(server) end
local slow, behind = set_channel "is_slow", set_channel "is_behind"

-- `first` happens before both writes, `second` between them, `third` after them, and `last` after the fate of db1.
space.CONDITIONS = {
  { "healthy" },
  { "behind", second = behind },
  { "backlog", first = slow },
  { "delayed", first = all(set_channel("delay", 3600), set_channel "is_waiting") },
  { "locked", first = set "is_locked" },
  { "full disk", second = set "is_full" },
  -- A MariaDB whose relay log cannot grow does not answer a survey.
  { "hangs on a full disk", second = set "is_full", third = set("process", "frozen") },
  { "lock wait timeout", second = all(set_channel("applier", false), set_channel("errno", 1205)) },
  { "duplicate key", second = set "has_drifted" },
  { "threads stopped", second = stop_threads },
  { "errant", third = servers.write_locally },
  { "errant earlier", first = servers.write_locally },
  { "emptied", third = function(_, server) server.is_empty, server.channel = true, nil end },
  { "detached", second = function(_, server) server.channel = nil end },
  { "writable", third = set "is_writable" },
  { "writable and behind", second = behind, third = set "is_writable" },
  { "writable and errant", third = all(set "is_writable", servers.write_locally) },
  { "chained", first = function(world, server)
    local other = world[server.id == "2" and 3 or server.id - 1]
    if other and other.channel and other.channel.source ~= server then servers.attach(server, other) end
  end },
  { "alias", first = set_channel "has_alias" },
  { "purged", third = purge },
  { "dead", third = kill },
  { "off", second = power_off },
  { "frozen", third = set("process", "frozen") },
  { "restarted with a backlog", first = slow, last = restart },
  { "fetches again after a restart", first = slow, third = function(world, server)
    restart(world, server)
    server.channel.origin, server.channel.is_behind = server.channel.source, true
  end },
  { "relay log deleted", first = slow, last = function(_, server)
    if server.channel then
      servers.discard_relay_log(server)
      server.channel.file = nil
    end
  end },
}

local function write_alone(world, server)
  server.is_cut = true
  return servers.write(world, server)
end

-- `interrupts_after`: the failover that `status` names is then killed after that stage, and abandoned.
space.FATES = {
  { "up", nothing },
  { "dead", kill },
  { "dead with an unsent write", all(write_alone, kill) },
  { "dead with purged logs", all(write_alone, purge, kill) },
  { "dead with a lost log tail", all(kill, lose_tail) },
  { "stopped while commits waited", function(world, server)
    local waiting = write_alone(world, server) or server.waiting
    if waiting and not waiting.is_acknowledged then waiting.is_acknowledged, waiting.excuse = true, "released" end
    servers.kill(server)
  end },
  { "off", power_off },
  { "frozen", set("process", "frozen") },
  { "frozen and still heard", all(set("process", "frozen"), set "is_heard") },
  { "hidden from opshost", set "is_hidden" },
  { "cut off with its clients", all(write_alone, set "is_hidden") },
  { "full disk", set "is_full" },
  { "restarted", restart },
  { "restarted with a lost log tail", all(kill, lose_tail, servers.start) },
  { "dead, and db2 promoted by hand", function(world, server)
    local new = world.db2
    servers.kill(server)
    if new.process ~= "up" or new.is_empty or new.is_full then return end
    for _, one in ipairs(world.transactions) do
      if servers.has(new, one) == (one.is_local or false) then one.is_given_up = true end
    end
    if new.channel then stop_threads(world, new) end
    new.is_writable, new.was_primary, new.is_locked, new.has_drifted, world.primary = true, true, nil, nil, new
    servers.write(world, new)
  end },
  { "fenced by an abandoned failover", kill, interrupts_after = "fence" },
  { "replaced up to the detach", kill, interrupts_after = "detach" },
  { "replaced up to the attach", kill, interrupts_after = "attach" },
}

-- These are not enumerated with the others, to keep that cheap. pair_slow_test.lua and harmless_test.lua play them.
space.HISTORIES.pair = { name = "pair", [2] = function(world)
  begin(world, world.db1)
  servers.close_ring(world.db1, world.db2)
  world.two_way = { "db1", "db2" }
end }

local function analyze(world, server)
  servers.write_locally(world, server)
  server.log[#server.log].is_harmless = true
end

for name, condition in pairs {
  ["writable with a backlog"] = { first = slow, third = set "is_writable" },
  ["analyzed"] = { third = analyze },
  ["analyzed earlier"] = { first = analyze },
  ["errant, then analyzed"] = { first = servers.write_locally, third = analyze },
  ["errant and purged, then analyzed"] = { first = all(servers.write_locally, purge), third = analyze },
} do
  condition.name, space.CONDITIONS[name] = name, condition
end

for _, dimension in ipairs { space.SITES, space.HISTORIES, space.CONDITIONS, space.FATES } do
  for _, value in ipairs(dimension) do
    value.name = value.name or value[1]
    dimension[value.name] = value
  end
end

--- A state is { site, history, fate, conditions }, where conditions[1] is that of db2.
function space.name(state)
  local parts = { state.site.name, state.history.name, "db1: " .. state.fate.name }
  for i, condition in ipairs(state.conditions) do parts[#parts + 1] = ("db%d: %s"):format(i + 1, condition.name) end
  return table.concat(parts, " | ")
end

--- The state with this name.
function space.parse(name)
  local parts, conditions = {}, {}
  for part in (name .. " | "):gmatch("(.-) | ") do parts[#parts + 1] = part:gsub("^db%d: ", "") end
  for i = 4, #parts do conditions[i - 3] = assert(space.CONDITIONS[parts[i]], parts[i]) end
  return { site = assert(space.SITES[parts[1]], parts[1]), history = assert(space.HISTORIES[parts[2]], parts[2]),
    fate = assert(space.FATES[parts[3]], parts[3]), conditions = conditions }
end

function space.build(state)
  local world = servers.new(state.site, #state.conditions + 1)
  local function happen(moment)
    for i, condition in ipairs(state.conditions) do
      if condition[moment] then condition[moment](world, world[i + 1]) end
    end
    servers.settle(world)
  end
  state.history[2](world)
  world.db1.was_primary = true
  for _, moment in ipairs { "first", "second" } do
    happen(moment)
    if not state.history.is_idle then servers.write(world, world.db1) end
  end
  happen "third"
  state.fate[2](world, world.db1)
  happen "last"
  return world
end

--- Calls fn with every story of that many members: a state without its site.
function space.each_story(size, fn)
  local function fill(history, fate, conditions)
    if #conditions == size - 1 then return fn { history = history, fate = fate, conditions = conditions } end
    local is_decided = #conditions < (history.uses or 0)
    for _, condition in ipairs(is_decided and { space.CONDITIONS.healthy } or space.CONDITIONS) do
      local longer = { unpack(conditions) }
      longer[#longer + 1] = condition
      fill(history, fate, longer)
    end
  end
  for _, history in ipairs(space.HISTORIES) do
    for _, fate in ipairs((history.uses or 0) < size and space.FATES or {}) do fill(history, fate, {}) end
  end
end

--- The stories of three members that are enumerated. After the plain history, where the replicas differ only in their
--- names, those are all pairs of conditions in one order. After any other, at least one replica has no condition.
function space.is_enumerated(story)
  local first, second = story.conditions[1].name, story.conditions[2].name
  if story.history.name == "plain" then return first <= second end
  return first == "healthy" or second == "healthy"
end

--- A random state, in which about half of the replicas are healthy. `random(n)` returns a number from 1 to n.
function space.sample(size, random)
  local function one_of(dimension) return dimension[random(#dimension)] end
  local state = { site = one_of(space.SITES), history = one_of(space.HISTORIES), fate = one_of(space.FATES),
    conditions = {} }
  for i = 1, size - 1 do
    local is_healthy = i <= (state.history.uses or 0) or random(2) == 1
    state.conditions[i] = is_healthy and space.CONDITIONS.healthy or one_of(space.CONDITIONS)
  end
  return state
end

return space
