-- A person who follows the printed advice from a state to its end, and the checks on the way.
--
-- The person runs the command of the first finding that has one, with every flag that it names. A task in words comes
-- only when no command is left. Hosts that are off stay off until nothing else can be done: the group must serve by
-- then. They boot afterwards, and the group must become healthy, and survive a switchover.
local procedures, servers = require "products.mysql_ha.states.procedures", require "products.mysql_ha.states.servers"
local limits, space = require "products.mysql_ha.states.limits", require "products.mysql_ha.states.space"

local on_call, violation = {}, procedures.violation

local MOST_STEPS = 80
local FLAGS = { failover = " old to accept_loss allow_async ", repair = " target primary accept_loss allow_async ",
  declare_harmless = " target ", rejoin = " target ", rebuild = " target allow_stall ", switchover = " to " }

local function request_of(command)
  local request = { procedure = command:match("^opshost run mysql_ha%.([%l_]+)") }
  for flag, value in command:gmatch("%-%-([%l-]+) ?(%w*)") do
    flag = flag:gsub("-", "_")
    if not FLAGS[request.procedure]:find(" " .. flag .. " ") then violation("unknown flag", "%s", command) end
    request[flag] = value == "" or value
  end
  return request
end

local function check_local_statements(world)
  for _, one in ipairs(world.transactions) do
    if world.two_way and one.left_out_of == world.primary and servers.has(world.primary, one) then
      violation("a tail arrives", "%s reaches %s after the failover", one.key, world.primary.name)
    end
    for _, server in ipairs(one.is_local and not one.is_given_up and world or {}) do
      if servers.has(server, one) and server == world.primary then
        error({ kind = "spreads a local statement", transaction = one,
          text = ("%s is on the primary %s"):format(one.key, server.name) }, 0)
      end
    end
  end
end

--- The command of a finding. Of several, the person takes the one that keeps the server with the clients.
local function command_of(world, finding)
  local text, name = finding.text or "", world.primary.name
  local command = finding.command or text:match("if it was " .. name .. ", run `(.-)`")
  for writer, choice in text:gmatch("If clients wrote that on (%w+), keep it with `(.-)`") do
    if writer == name then command = choice end
  end
  for choice, target in text:gmatch("`(opshost run mysql_ha.rejoin %-%-target (%w+))`") do
    command = command or target ~= name and choice or nil
  end
  local target = world[command and command:match("rejoin %-%-target (%w+)") or ""]
  if target and (target.process == "off" or target.process == "up" and target.is_hidden) then return nil end
  return command
end

--- Runs a command, and those that it ends with. Only a command that opshost has not printed may be refused.
local function run(world, command, is_own_idea)
  while command and command ~= "opshost run mysql_ha.status" do
    table.insert(world.path, command)
    if #world.path > MOST_STEPS then violation("circle", "the advice does not end") end
    local request = request_of(command)
    local finding, is_refused = procedures[request.procedure](world, request)
    if finding and finding.text then table.insert(world.path, "  " .. finding.text) end
    if is_refused and not is_own_idea then violation("refuses its own advice", "%s", finding.text) end
    check_local_statements(world)
    command, is_own_idea = finding and finding.command and command_of(world, finding), false
  end
end

--- Does what a finding asks for in words, and returns what that was.
local function do_task(world, finding)
  local text, named = finding.text, world[finding.server or ""]
  for _, server in ipairs(world) do
    local is_meant = server == named or text:find(server.name, 1, true) or text:find("Start the servers")
    local is_unidentified = server.channel and server.channel.has_alias and text:find("mysql_replication_address")
    if is_unidentified then
      server.channel.has_alias = nil
      return "adds the address of the source of " .. server.name
    elseif is_meant and server.is_full and (text:find("[Ff]ree space") or text:find("Check its disk")) then
      server.is_full = nil
      return "frees space on " .. server.name
    elseif is_meant and server.is_locked and text:find("a lock of session") then
      server.is_locked = nil
      return "ends the lock on " .. server.name
    elseif is_meant and server.process == "up" and server.is_hidden then
      server.is_hidden, server.is_cut = nil, nil
      return "repairs the network of " .. server.name
    elseif is_meant and server.process == "frozen" and text:find("SIGKILL") then
      servers.kill(server)
      return "kills " .. server.name
    elseif is_meant and server.process == "dead" and text:find("[Ss]tart ")
      and (not server.is_fenced or text:find("remove the fence of [%w ]*" .. server.name)) then
      servers.start(world, server)
      return "starts " .. server.name
    elseif server == named and text:find("apply its relay log") then
      server.channel.is_waiting, server.channel.is_slow = nil, nil
      return "waits for the applier of " .. server.name
    end
  end
end

--- Follows the advice until there is none that the person can follow. Returns the last decision.
local function follow(world)
  while true do
    local decision, command, task = procedures.decide(world), nil, nil
    for _, finding in ipairs(decision.findings) do
      command = command_of(world, finding)
      if command then
        table.insert(world.path, "status: " .. finding.text)
        break
      end
    end
    for _, finding in ipairs(command and {} or decision.findings) do
      task = do_task(world, finding)
      if task then
        table.insert(world.path, ("status: %s\n    the person %s"):format(finding.text, task))
        servers.settle(world)
        break
      end
    end
    if not command and not task then return decision end
    if #world.path > MOST_STEPS then violation("circle", "the advice does not end") end
    run(world, command)
  end
end

local function texts_of(decision)
  local texts = {}
  for i, finding in ipairs(decision.findings) do texts[i] = finding.text end
  return table.concat(texts, "\n    ")
end

--- "No findings" is a promise. A replica may apply a write later, after its delay or the lock of a backup.
local function check_health(world, decision)
  if decision.findings[1] then violation("dead end", "%s", texts_of(decision)) end
  local primary = world[decision.primary]
  if primary ~= world.primary then violation("wrong primary", "the clients are on %s", world.primary.name) end
  servers.settle(world, true)
  local has_equal_gtids = limits.has_equal_gtids(world)
  local probe = servers.write(world, primary)
  if not (probe and probe.is_acknowledged) then violation("false health", "%s does not commit", primary.name) end
  if world.is_lossless and probe.excuse then violation("false health", "semi-sync is off") end
  for _, server in ipairs(world) do
    server.is_locked = nil
    if server.channel then server.channel.is_waiting = nil end
  end
  servers.settle(world, true)
  -- Rows that differ without a trace in the GTIDs show only when an applier stops at them.
  for _, server in ipairs(world) do
    if server.has_drifted and server.channel and server.channel.errno then return check_health(world, follow(world)) end
  end
  for _, one in ipairs(world.transactions) do
    local is_kept = servers.has(primary, one)
    if one.is_acknowledged and not one.is_given_up and not is_kept then violation("loses a write", "%s", one.key) end
    for _, server in ipairs(world) do
      if server ~= primary and server.is_writable then violation("false health", "%s is writable", server.name) end
      if servers.has(server, one) ~= is_kept and not one.is_harmless then
        error({ kind = "false health", transaction = one, has_equal_gtids = has_equal_gtids,
          text = ("%s differs from %s in %s"):format(server.name, primary.name, one.key) }, 0)
      end
    end
  end
end

local function check_service(world, decision)
  for _, server in ipairs(world) do
    if server.process ~= "off" and not server.is_empty and not servers.can_commit(world, world.primary) then
      violation("no service", "%s is usable, but: %s", server.name, texts_of(decision))
    end
  end
end

local function set_of(names)
  local set = {}
  for _, name in ipairs(names) do set[name] = true end
  return set
end

local IS_PLAIN = set_of { "plain", "idle", "db2 was the primary", "db2 was the primary, idle since",
  "db1 was seeded", "db1 was seeded, and all logs were purged" }
local CAN_CATCH_UP = set_of { "healthy", "behind", "backlog", "locked", "lock wait timeout", "threads stopped", "alias",
  "purged", "restarted with a backlog", "relay log deleted" }
local IS_UNFIT = set_of { "errant", "delayed", "full disk", "duplicate key", "emptied", "dead" }

--- The flags that the advice must do without in the plain cases. A log whose replay fails is no reason for a flag if
--- semi-sync covers the acknowledged writes.
local function needless_flags(state, cannot_read_logs)
  local healthy, errant, fit, unfit, fate = 0, 0, 0, 0, state.fate.name
  for _, condition in ipairs(state.conditions) do
    local name = condition.name
    -- Without a write since, no applier has met the duplicate key, so nothing shows it.
    if name == "duplicate key" and state.history.is_idle then return {} end
    healthy, errant = healthy + (name == "healthy" and 1 or 0), errant + (name == "errant" and 1 or 0)
    fit, unfit = fit + (CAN_CATCH_UP[name] and 1 or 0), unfit + (IS_UNFIT[name] and 1 or 0)
  end
  if not IS_PLAIN[state.history.name] or fit == 0 or fit + unfit < #state.conditions then return {} end
  local is_clean = healthy > 0 and healthy + errant == #state.conditions
  local is_covered = state.site.is_lossless and #state.conditions > 1 and (fate == "dead" or fate == "off")
  if is_clean and (fate == "up" or fate == "restarted" or is_covered) then
    return { "--accept-loss", "--allow-async", "--to" }
  end
  if is_clean and state.site.is_lossless and #state.conditions > 1 and fate == "dead with an unsent write" then
    return { "--accept-loss" }
  elseif cannot_read_logs then
    return {}
  end
  local has_log = state.site.has_ssh and (fate == "dead" or fate == "dead with an unsent write" or fate == "frozen")
  -- A refusal after the fence repeats --to for the server that has read the logs, so only the reason for it counts.
  return has_log and { "--accept-loss", "promoted without --to" } or {}
end

local function check_flags(world, state)
  for _, flag in ipairs(needless_flags(state, world.cannot_read_logs)) do
    for _, line in ipairs(world.path) do
      local is_checked = line:find("^opshost") or not flag:find("^%-")
      if is_checked and line:find(flag, 1, true) then violation("needless flag", "%s", line) end
    end
  end
end

local function play(world, state, options)
  if state.fate.interrupts_after then
    local command = command_of(world, procedures.decide(world).findings[1])
    world.interrupts_after = state.fate.interrupts_after
    if command and command:find("failover") then run(world, command) end
    world.interrupts_after = nil
    table.insert(world.path, "a failover up to here was abandoned after its " .. state.fate.interrupts_after)
  end
  if options.command then run(world, "opshost run mysql_ha." .. options.command, true) end
  local decision = follow(world)
  check_service(world, decision)
  if not options.command then check_flags(world, state) end
  for _, server in ipairs(world) do
    if server.process == "off" then
      table.insert(world.path, server.name .. " boots")
      server.process = "dead"
      if not server.is_fenced then servers.start(world, server) end
      servers.settle(world)
      decision = follow(world)
    end
  end
  check_health(world, decision)
  if options.switches_over then
    run(world, "opshost run mysql_ha.switchover", true)
    check_health(world, follow(world))
  end
end

--- Returns the world at the end, with its `path`, and the violation { kind, text } if there is one. Options:
---   command            the person first runs this one, without asking `status`
---   cannot_read_logs   every attempt of a failover to replay a log fails
---   switches_over      a switchover follows at the end
function on_call.play(decide, state, options)
  local world = space.build(state)
  world.decide, world.path, world.cannot_read_logs = decide, {}, options.cannot_read_logs
  local is_right, failure = xpcall(play, function(problem)
    if type(problem) == "table" and problem.kind then return problem end
    return { kind = "error", text = debug.traceback(tostring(problem)) }
  end, world, state, options)
  if is_right then return world, nil end
  world.limit = limits.that_explains(world, failure)
  return world, not world.limit and failure or nil
end

function on_call.report(state, options, world, failure)
  return ("%s: %s\n  state: %s%s\n    %s"):format(failure.kind, failure.text, space.name(state),
    options.cannot_read_logs and "\n  no log can be replayed" or "", table.concat(world.path, "\n    "))
end

return on_call
