-- What each procedure does to the model with the action of the decision, and what must hold when it opens writes.
-- A procedure returns the finding that it ends with, if any, and true if that is a refusal before any change.
local servers, survey = require "products.mysql_ha.states.servers", require "products.mysql_ha.states.survey"

local procedures = {}

--- Ends the run of a state.
local function violation(kind, text, ...) error({ kind = kind, text = text:format(...) }, 0) end
procedures.violation = violation

local function decide(world, request)
  local facts = survey.facts(world, request)
  facts.earlier_failure = world.earlier_failure
  return world.decide(facts,
    { lossless = world.is_lossless, keepalived = false, max_lag = 30, two_way = world.two_way }, request)
end
procedures.decide = decide

local function with(request, more)
  for name, value in pairs(request) do
    if more[name] == nil then more[name] = value end
  end
  return more
end

--- Without ssh, a person kills the server, which leaves no trace on its host.
local function fence(world, server)
  for _, replica in ipairs(servers.can_commit(world, server) and server == world.primary and world or {}) do
    if replica.channel and replica.channel.source == server and servers.is_connected(replica)
      and not replica.is_hidden and not server.waiting then
      violation("kills a working primary", "%s hears %s, which serves its clients", replica.name, server.name)
    end
  end
  server.is_fenced = world.has_ssh and server.process ~= "off" and not (server.is_hidden and server.is_cut) or nil
  servers.kill(server)
end

local function attach(world, server, primary, is_semi_sync)
  servers.attach(server, primary)
  server.acknowledges = world.is_lossless and is_semi_sync
end

--- The procedures wait for enough acknowledging replicas before they switch semi-sync on.
local function switch_semi_sync_on(world, primary)
  for _, server in ipairs(world) do
    if server.channel and server.channel.source == primary and not server.is_hidden then server.acknowledges = true end
  end
  servers.settle(world)
  primary.waits = primary.waits or servers.acknowledgers(world, primary) >= world.required
  return primary.waits
end

--- Whether the verdict names a condition that is true of a lost write.
local function is_excused(world, verdict, transaction)
  local name = transaction.origin.name
  if verdict.text:find("writes that " .. name .. " may have lost in a crash", 1, true) then
    return not servers.exists(world, transaction)
  end
  -- The manual lists these three ways to defeat semi-sync.
  local condition = ({ off = "it was off or bypassed on " .. name, released = "or bypassed",
    ["relay log"] = "or bypassed" })[transaction.excuse]
  return verdict.kind == "semi-sync" and (verdict.text:find(name .. " was promoted after", 1, true)
    or condition and verdict.text:find(condition, 1, true))
end

--- The point of no return: `new` is the primary with the data that it has. Only a failover has a verdict, so only a
--- failover answers for writes of which a crash has left no copy.
local function choose(world, new, request, verdict)
  if new.is_empty then violation("promotes an empty server", "%s has no data", new.name) end
  new.has_drifted = nil
  local is_accepted = request.accept_loss and (not verdict or verdict.kind == "may be lost")
  for _, one in ipairs(world.transactions) do
    one.left_out_of = verdict and not servers.has(new, one) and new or nil
    if one.is_acknowledged and not one.is_given_up and not servers.has(new, one) then
      local is_destroyed = not verdict and not servers.exists(world, one)
      if not (is_accepted or is_destroyed or verdict and is_excused(world, verdict, one)) then
        error({ kind = "loses a write", transaction = one, new = new,
          text = ("%s lacks %s. %s"):format(new.name, one.key, verdict and verdict.text or "") }, 0)
      end
      one.is_given_up = true
    elseif one.is_local and servers.has(new, one) and request.accept_loss then
      one.is_given_up = true
    end
  end
end

local function open(world, new)
  for _, other in ipairs(world) do
    local runs = other.process == "up" or other.process == "frozen"
    if other ~= new and runs and other.is_writable and other.was_primary then
      violation("two primaries", "%s is opened while %s is writable", new.name, other.name)
    end
  end
  new.is_writable, new.was_primary, world.primary = true, true, new
  servers.settle(world)
  if not servers.can_commit(world, new) then violation("opens in vain", "%s cannot commit", new.name) end
  servers.write(world, new)
end

--- A person ends a lock that the new primary waits for.
local function apply_relay_log(world, server)
  server.is_locked = nil
  if not server.channel then return end
  server.channel.applier, server.channel.errno = true, nil
  servers.apply(world, server, true)
end

--- Applies the wanted transactions of one log, up to the first one that fails.
local function read_source(world, new, source, wanted)
  local server = world[source.server]
  if source.applies_first then apply_relay_log(world, server) end
  local log = source.log == "relay" and server.channel.relay or { unpack(server.log, server.purged + 1) }
  for _, one in ipairs(log) do
    local is_new = not servers.find(new.log, one.key)
      and not (world.is_mariadb and servers.highest(new.log, one.origin) >= one.number)
    if is_new and survey.includes(world, wanted, one) and servers.execute(world, new, one) then return end
  end
end

--- Returns all logs that have failed, if the server has not got what the decision expects. The journal keeps them.
local function read_sources(world, new, action)
  world.has_read_logs, new.is_locked = true, nil
  local failed = with(action.failed_logs, {})
  for _, source in ipairs(action.sources) do
    if not world.cannot_read_logs then read_source(world, new, source, action.wanted) end
    local name = ("%s log of %s"):format(source.log, source.server)
    if failed[name] then violation("repeats a failed log", "the %s", name) end
    failed[name] = "an error"
  end
  local executed = survey.facts(world).members[tonumber(new.id)].executed
  if require("mysql_ha.lib.transactions").lacking(action.reached, "", executed) == "" then return nil end
  world.earlier_failure = { old = action.old, wanted = action.wanted, logs = failed, is_covered = action.is_covered }
  return failed
end

--- Whether a failover has a second copy with which to compare the new primary.
local function has_second_copy(world, old, new)
  for _, server in ipairs(world) do
    if server ~= new and server.process == "up" and not server.is_hidden and not server.is_empty then return true end
  end
  return old.is_fenced and not old.has_doubtful_log
end

--- `world.interrupts_after` names the stage after which the run is killed and abandoned.
function procedures.failover(world, request)
  local first = decide(world, request)
  if first.refusal then return first.refusal, true end
  local action = first.action
  for _, name in ipairs { action.old, unpack(action.fence) } do fence(world, world[name]) end
  local names = { unpack(action.survivors) }
  for _, one in ipairs(action.left_behind) do names[#names + 1] = one.name end
  for _, name in ipairs(names) do
    world[name].is_writable, world[name].waiting = false, nil
    if world[name].channel then world[name].channel.io = false end
  end
  if world.interrupts_after == "fence" then return nil end

  request = with(request, { old = action.old, wanted = action.wanted, writable = action.writable,
    planned = action.new, is_covered = action.is_covered, failed_logs = action.failed_logs, retry_logs = false })
  local second = decide(world, request)
  if second.refusal then return second.refusal end
  action = second.action
  local new
  repeat
    new = world[action.new]
    world.was_alone = not has_second_copy(world, world[action.old], new)
    if not action.skips_relay_log then apply_relay_log(world, new) end
    if not action.skips_relay_log and new.channel and new.channel.relay[1] then
      return nil -- The run fails at an error that the applier had not reached before; `status` leads on.
    end
    if not action.sources[1] then break end
    local failed = read_sources(world, new, action)
    local final = decide(world, with(request, { to = not failed and new.name or nil, is_final = true,
      wanted = action.wanted, other_head = action.other_head, planned = new.name, is_covered = action.is_covered,
      failed_logs = failed }))
    if final.refusal then return final.refusal end
    action = final.action
  until action.new == new.name and not action.sources[1]

  choose(world, new, request, action.verdict)
  world.earlier_failure = nil
  new.channel, new.is_locked = nil, nil
  if world.interrupts_after == "detach" then return nil end
  for _, name in ipairs(action.replicas) do attach(world, world[name], new, action.has_semi_sync) end
  servers.settle(world)
  if world.interrupts_after == "attach" then return nil end
  if action.has_semi_sync and not switch_semi_sync_on(world, new) then
    violation("opens in vain", "too few replicas acknowledge the writes of %s", new.name)
  end
  if world.is_lossless and not action.has_semi_sync and not request.allow_async then
    violation("drops semi-sync", "%s is opened without it", new.name)
  end
  new.waits = action.has_semi_sync
  open(world, new)
  for _, one in ipairs(action.left_behind) do
    if one.command then return { command = one.command } end
  end
end

function procedures.repair(world, request)
  local result = decide(world, request)
  if result.refusal then return result.refusal, true end
  local action, advice = result.action, nil
  local primary = world[action.primary]
  for _, name in ipairs(action.fence) do fence(world, world[name]) end
  for _, name in ipairs(action.close) do world[name].is_writable = false end
  if action.is_closed then choose(world, primary, request) end
  for _, name in ipairs(action.attach) do attach(world, world[name], primary, true) end
  for _, replica in ipairs(action.replicas) do
    local channel = world[replica.name].channel
    channel.io, channel.applier, channel.errno, channel.io_errno, channel.position = true, true, nil, nil, -1
  end
  if action.detaches then primary.channel = nil end
  servers.settle(world, true)
  if action.semi_sync == "on" and not switch_semi_sync_on(world, primary) then
    violation("opens in vain", "too few replicas acknowledge the writes of %s", primary.name)
  elseif action.semi_sync == "off" then
    if not request.allow_async then violation("drops semi-sync", "on %s", primary.name) end
    primary.waits = false
  end
  if action.is_closed and primary ~= world.primary and not action.former then
    violation("forgets the clients", "they stay on %s", world.primary.name)
  end
  if action.is_closed then open(world, primary) end
  for _, replica in ipairs(action.replicas) do
    if world[replica.name].channel.errno then advice = advice or { command = replica.rebuild } end
  end
  return advice
end

function procedures.rejoin(world, request)
  local target, result = world[request.target], decide(world, request)
  if result.refusal then return result.refusal, true end
  if target.process == "off" or target.process == "frozen" or target.process == "up" and target.is_hidden then
    return { server = target.name, text = "it cannot be started" }
  end
  local ring, head = result.action.ring, world[result.action.primary]
  if ring and ring.is_closed and target.process == "dead" then head.channel = nil end
  if target.process == "dead" then servers.start(world, target) end
  target.is_writable, target.waiting = false, nil
  servers.settle(world)
  result = decide(world, request)
  if result.refusal then return result.refusal end

  -- The procedure compares the GTIDs itself, and saves what only the target has.
  local action, facts = result.action, survey.facts(world)
  local primary, member = world[action.primary], facts.members[tonumber(target.id)]
  local lacking = require("mysql_ha.lib.transactions").lacking
  local has_extra = lacking(member.received, member.id, facts.members[tonumber(primary.id)].executed) ~= ""
  if action.stale_source and (has_extra or action.needs_rebuild) then target.channel = nil end
  if has_extra then
    if action.ring and action.ring.is_closed then primary.channel = nil end
    local is_harmless = decide(world, { procedure = "declare_harmless", target = target.name }).action
    return { command = is_harmless and "opshost run mysql_ha.declare_harmless --target " .. target.name
      or action.rebuild }
  end
  if action.obstacle then return action.obstacle end
  if action.own ~= "" then
    read_source(world, target, { server = primary.name, log = "binary" }, facts.members[tonumber(primary.id)].executed)
    target.applied = target.log[#target.log]
  end
  attach(world, target, primary, primary.waits)
  servers.settle(world, true)
  if world.is_lossless then switch_semi_sync_on(world, primary) end
  if ring and not target.channel.errno then servers.close_ring(primary, target) end
  servers.settle(world, true)
end

--- MySQL's primary logs the same GTIDs. A MariaDB deletes its binary log, and the GTIDs with it.
function procedures.declare_harmless(world, request)
  local result = decide(world, request)
  if result.refusal then return result.refusal, true end
  local target, is_errant = world[request.target], {}
  for _, one in ipairs(target.log) do
    if not servers.has(target.channel.source, one) then
      if not one.is_harmless then violation("hides a change", "%s on %s", one.key, target.name) end
      is_errant[one], one.is_given_up = true, true
      if not world.is_mariadb then table.insert(world.primary.log, one) end
    end
  end
  for _, changed in ipairs(world.is_mariadb and result.action.servers or {}) do
    local server, channel = world[changed.name], world[changed.name].channel
    if server ~= target then servers.settle(world, true) end
    for i = #server.log, 1, -1 do
      if is_errant[server.log[i]] then table.remove(server.log, i) end
    end
    server.purged, server.applied = #server.log, is_errant[server.applied] and server.log[#server.log] or server.applied
    if server ~= target then servers.discard_relay_log(server) end
    channel.io, channel.applier, channel.errno, channel.io_errno = changed.starts.io, changed.starts.applier, nil, nil
  end
  servers.settle(world, true)
end

--- The refusals are those of member.is_dispensable.
function procedures.rebuild(world, request)
  local target, writers, acknowledging = world[request.target], {}, 0
  for _, server in ipairs(world) do
    if server.process == "up" and not server.is_hidden and server.is_writable then writers[#writers + 1] = server end
  end
  local primary = writers[1]
  if #writers ~= 1 or primary == target then return { text = "it needs one other writable server" }, true end
  for _, server in ipairs(world) do
    local source = server.process == "up" and not server.is_hidden and server.channel and server.channel.source
    if source == target and server ~= primary then return { text = server.name .. " replicates from it" }, true end
    if server ~= target and source == primary and server.acknowledges and servers.is_connected(server) then
      acknowledging = acknowledging + 1
    end
  end
  if servers.is_connected(target) and primary.waits and acknowledging < world.required and not request.allow_stall then
    return { text = "commits would wait" }, true
  end
  local is_pair = primary.channel and primary.channel.source == target
    or world.two_way and primary.name .. target.name == (primary.id == "1" and "db1db2" or "db2db1")
  servers.seed(target, primary)
  attach(world, target, primary, primary.waits)
  if is_pair then servers.close_ring(primary, target) end
  servers.settle(world, true)
end

function procedures.switchover(world, request)
  local result = decide(world, request)
  if result.refusal then return result.refusal, true end
  local old, new = world[result.action.old], world[result.action.new]
  local is_semi_sync = old.waits
  old.is_writable = false
  servers.settle(world, true)
  choose(world, new, request)
  if not result.action.is_pair then new.channel = nil end
  for _, name in ipairs(result.action.replicas) do attach(world, world[name], new, is_semi_sync) end
  if is_semi_sync and not switch_semi_sync_on(world, new) then
    violation("opens in vain", "too few replicas acknowledge the writes of %s", new.name)
  end
  open(world, new)
end

return procedures
