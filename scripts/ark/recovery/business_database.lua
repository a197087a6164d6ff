-- opshost run ark.recovery.business_database --inventory FILE --target HOST [--port PORT]: recovers the business
-- databases of a host. ADHA switches them over by itself; only if it does not, a person forces the switch.
local assumptions = require "ark.lib.assumptions"
local component = require "ark.lib.recovery.component"
local instances = require "ark.lib.recovery.instances"
local ops = require "ops"
local procedure = require "ops.procedure"
local rebuild = require "ark.lib.recovery.rebuild"
local replication = require "ark.lib.recovery.replication"
local settings = require "ark.recovery.settings"
local site = require "ark.site"
local survey = require "ark.lib.survey"
local worlds = require "ark.lib.recovery.world"
local param = procedure.param

local function named(instance) return ("%s:%d"):format(instance.host or instance.address, instance.port) end

local function platform_of(ctx, world)
  local databases = survey.databases(world.swarm, survey.select(survey.containers(world.swarm),
    { pair = settings.platform_database.pair }))
  local platform, problem = instances.platform(world, databases)
  return platform or ctx:fail("the platform's list of business databases cannot be read: " .. problem)
end

-- The pairs with a side on the target: a list of {own, other}.
local function pairs_of(ctx, world, port)
  local found, list, unknown = {}, instances.list(world, platform_of(ctx, world))
  if unknown then ctx:fail(unknown) end
  for _, own in ipairs(list) do
    if own.host == world.machine.name and (not port or own.port == port) then
      local pair = { own = own }
      for _, other in ipairs(list) do
        if other ~= own and other.pair == own.pair then
          if pair.other then ctx:fail(named(own) .. " has several possible partners") end
          pair.other = other
        end
      end
      found[#found + 1] = pair
    end
  end
  if #found == 0 then
    ctx:refuse(("the platform lists no business database%s on %s"):format(port and " with port " .. port or "",
      world.machine.name))
  end
  return found
end

-- Roles ---------------------------------------------------------------------------------------------------------------

-- A server that was given half of its data, or none, answers too. But it replicates from nobody.
local function is_incomplete(world, instance, side)
  return side.role == "RO" and not side.replication
    and (instance.is_reported or rebuild.is_open(worlds.machine(world, instance.host), instances.name(instance)))
end

-- {is, seen}: `is` is "RW", "RO", "incomplete", "down" or "unknown".
local function look(world, instance)
  if not instance then return { is = "down", seen = "it has no partner" } end
  if not instance.host then
    return { is = "unknown", seen = named(instance) .. " is unknown, because the inventory has no such host" }
  end
  local side = instances.server(world, instance).look()
  local is = side.role or side.is_unknown and "unknown" or "down"
  if is_incomplete(world, instance, side) then is = "incomplete" end
  return { is = is, seen = ("%s is %s%s"):format(named(instance), is, side.is_unknown and ", " .. side.error or "") }
end

local function look_at_both(world, pair)
  local own, other = look(world, pair.own), look(world, pair.other)
  return { own = own.is, other = other.is, seen = own.seen .. "; " .. other.seen }
end

local function for_port(command, port)
  local words = {}
  for index, word in ipairs(command) do words[index] = word:gsub("PORT", tostring(port)) end
  return words
end

-- A server that hangs, or that cannot be reached from here, may still write for its clients.
local function may_run(world, instance)
  local result = ops.try(function()
    return worlds.machine(world, instance.host).ssh:read(for_port(settings.commands.instance_process, instance.port),
      { as_user = site.docker.as_user, accept = { 0, 1 } })
  end, { "ssh.*" })
  return not result or result.exit_code == 0
end

local ANSWERS = { RW = true, RO = true }

-- The side that the forced switch makes writable, and the other one. If both answer, that is the platform's replica.
local function successor(pair, now)
  local takes_own = not ANSWERS[now.other] or ANSWERS[now.own] and pair.own.role == "slave"
  if takes_own then return pair.own, pair.other end
  return pair.other, pair.own
end

-- Only a person at the console can force a switch.
local function force_switch(ctx, world, pair)
  local now = ctx:fact("roles", function()
    local both = look_at_both(world, pair)
    for name, instance in pairs(pair) do
      if both[name] == "down" and may_run(world, instance) then both[name] = "unknown" end
    end
    both.log = instances.switches(platform_of(ctx, world), { pair.own, pair.other })
    return both
  end)
  if now.own == "unknown" or now.other == "unknown" then
    local answer = ctx:choose("does it write", {
      text = ("%s. The platform lists %s as %s and %s as %s. Does the one that is unknown still write? If it does, a "
        .. "forced switch makes two primaries."):format(now.seen, named(pair.own), pair.own.role,
        named(pair.other), pair.other.role),
      choices = { "it writes", "it does not" },
      assume = "it writes",
    })
    if answer == "it writes" then return end
  end
  if not ANSWERS[now.own] and not ANSWERS[now.other] then
    ctx:fail(("no server of %s can become writable: %s"):format(named(pair.own), now.seen))
  end
  local to, from = successor(pair, now)
  ctx:manual("force the switch", {
    text = ("The business database %s has no writable primary (%s), and ADHA has not switched it over%s. In the "
      .. "console of DBPaaS, under database instances, AliSQL, choose more, switch, method forced, so that %s writes. "
      .. "What %s had not replicated yet remains only there."):format(named(pair.own), now.seen,
      #now.log > 0 and ":\n  " .. table.concat(now.log, "\n  ") or "", named(to), named(from)),
    answer = "switched",
    hook = "ark.business_database.switch",
    args = { instance = pair.own.pair, from = from, to = to },
    done = function()
      local new, old = look(world, to), look(world, from)
      return new.is == "RW" and old.is ~= "RW", new.seen .. "; " .. old.seen
    end,
    timeout = settings.times.switch,
  })
end

-- ADHA needs up to a minute.
local function await_writer(ctx, world, pair)
  local _, late = ctx:try("automatic switch", function()
    ctx:wait("a side of " .. named(pair.own) .. " is writable", function()
      local now = look_at_both(world, pair)
      return now.own == "RW" or now.other == "RW", now.seen
    end, { title = named(pair.own) .. " has a primary", timeout = settings.times.switch })
  end, { "procedure.goal" })
  if late then force_switch(ctx, world, pair) end
end

-- Servers -------------------------------------------------------------------------------------------------------------

local function last_of_log(world, own)
  local log = world.machine.ssh:read(for_port(settings.commands.instance_log, own.port),
    { as_user = site.docker.as_user, accept = "any" }).stdout
  return log:match("([^\n]+)%s*$") or "nothing"
end

local function start_server(ctx, world, own, server)
  ctx:step("start the server " .. server.name, {
    done = function()
      local side = server.look()
      if side.server_runs then return true, "it answers as " .. side.role end
      return false, ("%s; its log ends with: %s"):format(side.error, last_of_log(world, own))
    end,
    run = function()
      local options = { as_user = site.docker.as_user, accept = { 0, 1 } }
      -- One that is starting does not answer for minutes.
      if world.machine.ssh:read(for_port(settings.commands.instance_process, own.port), options).exit_code == 0 then
        return
      end
      world.machine.ssh:run(for_port(settings.commands.instance_start, own.port),
        { as_user = site.docker.as_user, timeout = site.times.database_start, repeatable = true })
    end,
    timeout = site.times.database_start,
  })
end

-- A server that replicates has its data, whatever the alarm says.
local function lacks_data(ctx, world, pair, server, fault)
  if ctx:fact("it replicates", function() return server.look().replication ~= nil end) then
    rebuild.close(ctx, world.machine, server.name)
    return false
  end
  return rebuild.is_needed(ctx, world.machine, server.name, fault == "hardware", function()
    return instances.has_data(world, pair.own)
  end)
end

local function bring_back(ctx, world, pair, server, fault)
  if lacks_data(ctx, world, pair, server, fault) then
    rebuild.begin(ctx, world.machine, server.name)
    rebuild.ask(ctx, world.machine, server.name, pair.own, pair.other, server.look)
  else
    start_server(ctx, world, pair.own, server)
  end
end

local function fail_two_writers(ctx, pair)
  ctx:fail(("%s and %s are both writable, and their data diverges. Find out which one the clients use, make the "
    .. "other read-only (SET GLOBAL read_only = 1), and run this again"):format(named(pair.own), named(pair.other)))
end

-- The role that the platform lists now, which a switch has changed since the run began.
local function listed_role(ctx, world, instance)
  for _, one in ipairs(instances.list(world, platform_of(ctx, world))) do
    if one.address == instance.address and one.port == instance.port then return one.role end
  end
  return nil
end

-- One that comes back writable beside its successor must not be written to. The successor itself is never shut.
local function fence(ctx, world, pair, server)
  ctx:step("only one side of " .. server.name .. " is writable", {
    title = "make " .. server.name .. " read-only, because its partner is the primary",
    done = function()
      local now = look_at_both(world, pair)
      return now.own ~= "RW" or now.other ~= "RW", now.seen
    end,
    run = function()
      local now = look_at_both(world, pair)
      if now.own == "RW" and now.other == "RW" and listed_role(ctx, world, pair.own) ~= "slave" then
        fail_two_writers(ctx, pair)
      end
      server.set("read_only", 1)
    end,
  })
end

local function replicate(ctx, world, pair, server)
  local has_partner = ctx:fact("the other side answers", function()
    return ANSWERS[look(world, pair.other).is] == true
  end)
  local partner = has_partner and instances.server(worlds.also(ctx, world, pair.other.host), pair.other) or nil
  replication.restore(ctx, server, partner)
  if partner then replication.restore(ctx, partner, server) end
end

-- The platform's view, as the guide has one check it.
local function show_roles(ctx, world, pair)
  ctx:log(ctx:fact("roles at the end", function()
    local parts, platform = { look_at_both(world, pair).seen }, platform_of(ctx, world)
    for _, one in ipairs(instances.list(world, platform)) do
      if one.pair == pair.own.pair then
        parts[#parts + 1] = ("the platform lists %s as %s"):format(named(one), one.role)
      end
    end
    local latest = instances.switches(platform, { pair.own, pair.other })[1]
    parts[#parts + 1] = latest and "the last line of ADHA is " .. latest or nil
    return table.concat(parts, "; ")
  end))
end

-- Not recorded: after a person has corrected the list, a resume has to see that.
local function check_listing(ctx, world, pair)
  local now = look_at_both(world, pair)
  local writer = now.own == "RW" and pair.own or now.other == "RW" and pair.other
  local problem = writer and instances.listing_problem(instances.list(world, platform_of(ctx, world)), writer)
  if problem then ctx:fail(problem) end
end

local function service_of(now)
  if now.own == "RW" or now.other == "RW" then return "its clients can write" end
  if now.own == "unknown" or now.other == "unknown" then return "it is unknown whether its clients can write" end
  return "NOBODY CAN WRITE"
end

-- Whether a server that is down only has to be started.
local function can_start(world, instance)
  return ops.try(function()
    return instances.has_data(world, instance)
      and not rebuild.is_open(worlds.machine(world, instance.host), instances.name(instance))
  end, { "ssh.*" }) == true
end

-- If no side serves, the primary comes back first: it may have rows that the replica lacks. So does the only side with
-- all the data. Returns whether the other side was started.
local function start_partner(ctx, world, pair, before)
  local other = pair.other
  if ANSWERS[before.own] or not other or before.other ~= "down" then return false end
  if other.role ~= "master" and before.own ~= "incomplete" then return false end
  if not ctx:fact("the other side has its data", function() return can_start(world, other) end) then return false end
  start_server(ctx, worlds.also(ctx, world, other.host), other, instances.server(world, other))
  return true
end

-- Gives its clients a side that they can write to. Returns the roles that were there before, and whether its own server
-- was brought back for that.
local function make_writable(ctx, world, pair, fault)
  local before = ctx:fact("roles before", function() return look_at_both(world, pair) end)
  if before.own == "RW" and before.other == "RW" then fail_two_writers(ctx, pair) end
  ctx:log(("%s: %s"):format(before.seen, service_of(before)))
  -- Nobody can take over from a server whose partner does not answer either: so it has to come back first.
  local is_alone = not ANSWERS[before.other] and not start_partner(ctx, world, pair, before)
  if is_alone then bring_back(ctx, world, pair, instances.server(world, pair.own), fault) end
  if pair.other then await_writer(ctx, world, pair) end
  return before, is_alone
end

local function complete(ctx, world, pair, fault, before, is_back)
  local server = instances.server(world, pair.own)
  if not is_back then bring_back(ctx, world, pair, server, fault) end
  if before.own ~= "RW" then fence(ctx, world, pair, server) end
  replicate(ctx, world, pair, server)
  show_roles(ctx, world, pair)
end

return procedure.define {
  summary = "Recover the business databases on a host of an Ark site",
  source = "Ark fault recovery guide 1.1, 2.1, 3.1, 4.1",
  api = 1,
  forbid_skips = "a database pair could get two primaries",
  params = {
    target = param.host { doc = "their host" },
    port = param.integer { optional = true, doc = "port of one of them; default is all on the host" },
    fault = param.choice { choices = component.FAULTS, default = "software", doc = component.FAULT_DOC },
  },
  uses = component.USES,
  run = function(ctx, p)
    local world, before, is_back = worlds.of_host(ctx, p.target), {}, {}
    ctx:require("the inventory names the account for business databases", function()
      return instances.has_account(world.machine.host), "dbnode_user, dbnode_password"
    end)
    -- The switch to the partner of a host that is down needs nothing of that host.
    assumptions:require(ctx, world, world.machine:answers() and { "sudo", "host tools" } or {})
    local list = ctx:fact("databases", function() return pairs_of(ctx, world, p.port) end)
    -- Clients wait for the first part of each, and the second one may take hours.
    for index, pair in ipairs(list) do
      pair.own.is_reported = p.fault == "hardware"
      ctx:group(named(pair.own), function()
        before[index], is_back[index] = make_writable(ctx, world, pair, p.fault)
      end)
    end
    for index, pair in ipairs(list) do
      ctx:group(named(pair.own) .. ", its server", function()
        complete(ctx, world, pair, p.fault, before[index], is_back[index])
      end)
    end
    for _, pair in ipairs(ctx.planning and {} or list) do check_listing(ctx, world, pair) end
  end,
}
