-- opshost run ark.recovery.business_database --inventory FILE --target HOST [--port PORT]: recovers the business
-- databases of a host. ADHA switches them over by itself; only if it does not, a person forces the switch.
local assumptions = require "ark.lib.assumptions"
local closing = require "ark.lib.checks.closing"
local component = require "ark.lib.recovery.component"
local instance_process = require "ark.lib.recovery.instance_process"
local instances = require "ark.lib.recovery.instances"
local library = require "ark.library"
local lost_data = require "ark.lib.recovery.lost_data"
local maintenance = require "ark.lib.recovery.maintenance"
local ops = require "ops"
local pair_evidence = require "ark.lib.pair_evidence"
local pair_recovery = require "ark.steps.database_pair"
local pairs_of_databases = require "ark.lib.pairs"
local procedure = require "ops.procedure"
local rebuild = require "ark.steps.rebuild"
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
  for _, own in ipairs(survey.select(list, { host = world.machine.name, port = port })) do
    local others = ops.list.filter(list, function(other) return other ~= own and other.pair == own.pair end)
    if others[2] then ctx:fail(named(own) .. " has several possible partners") end
    found[#found + 1] = { own = own, other = others[1] }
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
    and (instance.is_reported or lost_data.is_open(worlds.machine(world, instance.host), instances.name(instance)))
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

local ANSWERS = { RW = true, RO = true }

-- Whether a replica has got all changes of its primary. Its receiver may wait a minute until it connects again.
local function catch_up(ctx, world, replica, primary)
  local server, source = instances.server(world, replica), instances.server(world, primary)
  return not select(2, ctx:try("before the switch", function()
    worlds.also(ctx, world, replica.host)
    ctx:step(server.name .. " has all changes", {
      host = replica.host,
      trust_done = true,
      done = function()
        local side = server.look()
        pair_evidence.identify(side, source.side, source)
        local foreign = pairs_of_databases.source_problem(side, source.side) or pairs_of_databases.filter_problem(side)
        if foreign or not side.replication then ctx:fail(server.name .. " does not get all changes of its partner") end
        pair_evidence.await_sync(side, server, source)
        local problem = pairs_of_databases.side_problem(side)
        return problem == nil, problem or "it is in sync"
      end,
      run = function()
        server.stop()
        server.start()
      end,
      timeout = site.times.database_level,
    })
  end, { "procedure.goal", "procedure.failed", "mysql.*" }))
end

-- The side that the forced switch makes writable, and the other one. If both answer, that is the platform's replica, as
-- in the guide; but not one that was down too, or lacks changes.
local function successor(ctx, world, pair, now, before)
  if not ANSWERS[now.other] then return pair.own, pair.other end
  if not ANSWERS[now.own] then return pair.other, pair.own end
  local replica, primary = "own", "other"
  if pair.own.role ~= "slave" then replica, primary = primary, replica end
  if before.starts and not (ANSWERS[before[replica]] and catch_up(ctx, world, pair[replica], pair[primary])) then
    return pair[primary], pair[replica]
  end
  return pair[replica], pair[primary]
end

-- Only a person at the console can force a switch.
local function force_switch(ctx, world, pair, before)
  local now = ctx:fact("roles", function()
    local both = look_at_both(world, pair)
    for name, instance in pairs(pair) do
      if both[name] == "down" and instances.may_run(world, instance) then both[name] = "unknown" end
    end
    both.log = instances.switches(platform_of(ctx, world), { pair.own, pair.other })
    return both
  end, { recheck = true })
  -- A primary that was started may be writable again.
  if before.starts and (now.own == "RW" or now.other == "RW") then return end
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
  local to, from = successor(ctx, world, pair, now, before)
  ctx:manual("force the switch", {
    text = ("The business database %s has no writable primary (%s), and ADHA has not switched it over%s. In the "
      .. "console of DBPaaS, under database instances, AliSQL, choose more, switch, method forced, so that %s writes. "
      .. "What %s had not replicated yet remains only there."):format(named(pair.own), now.seen,
      #now.log > 0 and ":\n  " .. table.concat(now.log, "\n  ") or "", named(to), named(from)),
    host = to.host or false, answer = "switched",
    hook = "ark.business_database.switch",
    args = { instance = pair.own.pair, from = from, to = to },
    done = function()
      local new, old = look(world, to), look(world, from)
      return new.is == "RW" and old.is ~= "RW", new.seen .. "; " .. old.seen
    end,
    timeout = settings.times.switch,
  })
end

-- Whether there is a primary in time. ADHA needs up to a minute.
local function await_writer(ctx, world, pair)
  local _, late = ctx:try("automatic switch", function()
    ctx:section("recovery 4.1.1", function()
      ctx:wait("a side of " .. named(pair.own) .. " is writable", function()
        local now = look_at_both(world, pair)
        return now.own == "RW" or now.other == "RW", now.seen
      end, { title = named(pair.own) .. " has a primary", timeout = settings.times.switch, recheck = false,
        host = false })
    end)
  end, { "procedure.goal" })
  return not late
end

-- Servers -------------------------------------------------------------------------------------------------------------

local function last_of_log(world, own)
  local log = world.machine.ssh:read(instances.for_port(settings.commands.instance_log, own.port),
    { as_user = site.docker.as_user, accept = "any" }).stdout
  return log:match("([^\n]+)%s*$") or "nothing"
end

local function start_server(ctx, world, own, server)
  ctx:step("start the server " .. server.name, {
    host = world.machine.name,
    trust_done = true,
    done = function()
      local side = server.look()
      if side.server_runs then return true, "it answers as " .. side.role end
      return false, ("%s; its log ends with: %s"):format(side.error, last_of_log(world, own))
    end,
    run = function()
      -- One that is starting does not answer for minutes.
      local process = instances.for_port(settings.commands.instance_process, own.port)
      if instance_process.exists(world.machine.ssh, process) then return end
      world.machine.ssh:run(instances.for_port(library:command "recovery.commands.instance_start", own.port),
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

-- The role that the platform lists now, which a switch has changed since the run began.
local function listed_role(ctx, world, instance)
  local list = instances.list(world, platform_of(ctx, world))
  return (survey.select(list, { address = instance.address, port = instance.port })[1] or {}).role
end

-- The platform's view, as the guide has one check it.
local function show_roles(ctx, world, pair)
  ctx:log(ctx:fact("roles at the end", function()
    local parts, platform = { look_at_both(world, pair).seen }, platform_of(ctx, world)
    for _, one in ipairs(survey.select(instances.list(world, platform), { pair = pair.own.pair })) do
      parts[#parts + 1] = ("the platform lists %s as %s"):format(named(one), one.role)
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

-- The roles, and `starts`: the sides that are down and have their data, the primary first, while nobody can write.
local function survey_pair(ctx, world, listed)
  local now = look_at_both(world, listed)
  now.starts = {}
  for _, name in ipairs(listed.own.role == "master" and { "own", "other" } or { "other", "own" }) do
    local instance = listed[name]
    if instance and now[name] == "down" and now.own ~= "RW" and now.other ~= "RW" and not instance.is_reported
      and (name == "own" or not maintenance.stopped_hosts(ctx, world)[instance.host])
      and instances.can_start(world, instance) then
      now.starts[#now.starts + 1] = name
    end
  end
  return now
end

-- The side `name` of `listed`, as ark.steps.database_pair needs it.
local function member_of(ctx, world, listed, name, pair, state)
  local instance, there = listed[name], name == "own" and world
  local member = { name = named(instance), role = ANSWERS[state] and state or nil }
  function member.server()
    there = there or worlds.also(ctx, world, instance.host)
    return instances.server(there, instance)
  end
  function member.start()
    local server = member.server()
    ctx:section("recovery 4.1.3 step 1", function() start_server(ctx, there, instance, server) end)
  end
  -- One that comes back writable beside its successor must not be written to. The successor itself is never shut.
  -- A replica that `is_started` here may be writable by its own options, and lacks its primary's last writes.
  function member.fence(is_started)
    local function has_two_writers()
      local now = look_at_both(world, listed)
      return now.own == "RW" and now.other == "RW", now.seen, now[name] == "RW"
    end
    ctx:step("only one side of " .. member.name .. " is writable", {
      host = instance.host,
      title = "make " .. member.name .. " read-only, because its partner is the primary",
      trust_done = true,
      done = function()
        local has_two, seen, writes = has_two_writers()
        return not (has_two or is_started and writes and listed_role(ctx, world, instance) == "slave"), seen
      end,
      run = function()
        if has_two_writers() and listed_role(ctx, world, instance) ~= "slave" then
          pair_recovery.fail_two_writers(ctx, pair)
        end
        member.server().set("read_only", 1)
      end,
    })
  end
  return member
end

-- Gives its clients a side that they can write to. Returns the pair of ark.steps.database_pair.
local function serve(ctx, world, listed, fault)
  local before = ctx:fact("roles before", function() return survey_pair(ctx, world, listed) end)
  local pair = { other = {}, starts = {}, names = { named(listed.own), listed.other and named(listed.other) } }
  pair.own = member_of(ctx, world, listed, "own", pair, before.own)
  if listed.other then pair.other = member_of(ctx, world, listed, "other", pair, before.other) end
  for index, name in ipairs(before.starts) do pair.starts[index] = name == "own" and pair.own or pair.other end
  pair.primary = before.own == "RW" and pair.own or nil
  function pair.bring_back()
    local server = pair.own.server()
    if not lacks_data(ctx, world, listed, server, fault) then return pair.own.start() end
    rebuild.begin(ctx, world.machine, server.name)
    rebuild.ask(ctx, world.machine, server.name, listed.own, listed.other, server.look)
  end
  local has_waited = false
  function pair.is_switched()
    if not (pair.own.role or pair.other.role) then return false end
    -- Nobody can take over from a server whose partner does not answer either: so it has to come back first.
    if not pair.other.role then pair_recovery.bring_back(ctx, pair, false) end
    has_waited = true
    return not listed.other or await_writer(ctx, world, listed)
  end
  function pair.decide_roles()
    if not pair.other.role then pair_recovery.bring_back(ctx, pair, false) end
    if listed.other and (has_waited or not await_writer(ctx, world, listed)) then
      ctx:section("recovery 4.1.2", function() force_switch(ctx, world, listed, before) end)
    end
  end
  ctx:log(("%s: %s"):format(before.seen, service_of(before)))
  pair_recovery.serve(ctx, pair)
  return pair
end

local function complete(ctx, world, listed, pair)
  pair_recovery.bring_back(ctx, pair, true)
  pair.other.role = ctx:fact("the other side answers", function()
    return ANSWERS[look(world, listed.other).is] == true
  end) and "RO" or nil
  pair_recovery.complete(ctx, pair)
  show_roles(ctx, world, listed)
end

return procedure.define {
  summary = "Recover the business databases on a host of an Ark site",
  source = "Ark fault recovery guide 1.1, 2.1, 3.1, 4.1",
  command_timeout = "60s",
  forbid_skips = "a database pair could get two primaries",
  params = {
    target = param.host { doc = "their host" },
    port = param.integer { optional = true, doc = "port of one of them; default is all on the host" },
    fault = param.choice { choices = component.FAULTS, default = "software", doc = component.FAULT_DOC },
  },
  uses = component.USES,
  run = function(ctx, p)
    local world, served = worlds.of_host(ctx, p.target), {}
    ctx:require("the inventory names the account for business databases", function()
      return instances.has_account(world.machine.host), "dbnode_user, dbnode_password"
    end)
    -- The switch to the partner of a host that is down needs nothing of that host.
    assumptions:require(ctx, world, world.machine:answers() and { "sudo", "host tools" } or {})
    local list = ctx:fact("databases", function() return pairs_of(ctx, world, p.port) end)
    -- Clients wait for the first part of each, and the second one may take hours.
    for index, pair in ipairs(list) do
      pair.own.is_reported = p.fault == "hardware"
      ctx:group(named(pair.own), function() served[index] = serve(ctx, world, pair, p.fault) end)
    end
    for index, pair in ipairs(list) do
      -- A plan may have ended in the first part.
      ctx:group(named(pair.own) .. ", its server", function()
        if served[index] then complete(ctx, world, pair, served[index]) end
      end)
    end
    for _, pair in ipairs(ctx.planning and {} or list) do check_listing(ctx, world, pair) end
    closing.end_recovery(ctx, world, p.port and "the business database " .. p.port or "the business databases", {
      port = p.port,
      owns = function(fault) return fault.port ~= nil and (p.port or fault.port) == fault.port end,
    })
  end,
}
