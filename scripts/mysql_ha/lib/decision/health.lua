-- What is wrong, with the next command. No finding means that a write could commit, and would be replicated. Without
-- a primary, the command comes from the rules of the procedure that it names, so that procedure will not refuse it.
local list, semi_sync = require "ops.list", require "mysql_ha.lib.semi_sync"
local failover, rejoin = require "mysql_ha.lib.decision.failover", require "mysql_ha.lib.decision.rejoin"
local repair, roles = require "mysql_ha.lib.decision.repair", require "mysql_ha.lib.decision.roles"
local errant, topology = require "mysql_ha.lib.decision.errant", require "mysql_ha.lib.decision.topology"
local drift, pair = require "mysql_ha.lib.decision.drift", require "mysql_ha.lib.decision.pair"
local silence = require "mysql_ha.lib.decision.silence"

local health = {}

---@param member mysql_ha.Member  not up
---@return string
local function silence_of(member)
  local disk = member.disk and (", and its disk is full (%s)"):format(member.disk) or ""
  return ("%s %s%s: %s"):format(member.name, member.state == "down" and (member.is_fenced and "is fenced" or "is down")
    or member.state == "hanging" and "hangs" or "cannot be queried", disk, member.error)
end

--- A silent server, with what a person can do about it.
---@param view mysql_ha.View
---@param member mysql_ha.Member
---@param words string?  the command that starts it
---@return mysql_ha.Finding
local function of_silence(view, member, words)
  local task = member.disk and ". Free space there"
    or member.state == "hanging" and ". If that lasts, kill it with SIGKILL"
  return view:finding(member, silence_of(member) .. (task or ""), not task and member.state == "down" and words or nil)
end

--- A problem with the command that cures it, or with the reason why that command needs more.
---@param view mysql_ha.View
---@param server mysql_ha.Member
---@param text string
---@param words string
---@param refusal mysql_ha.Finding?
---@return mysql_ha.Finding
local function with_cure(view, server, text, words, refusal)
  if not refusal then return view:finding(server, text, words) end
  return { server = server.name, command = refusal.command, text = text .. "; " .. refusal.text }
end

---@param view mysql_ha.View
---@param old mysql_ha.Member
---@param text string
---@return mysql_ha.Finding
local function with_failover(view, old, text)
  local is_named = failover.needs_name(view, old) or old ~= view.roles.last
  -- The refusal says that a person has to check the primary first.
  if is_named and old == view.roles.last and old.state ~= "up" and not old.disk then
    return with_cure(view, old, text, "", select(2, failover.decide(view, { procedure = "failover" })))
  end
  local request = { procedure = "failover", old = is_named and old.name or nil }
  return with_cure(view, old, text, failover.words_of(request, {}), select(2, failover.decide(view, request)))
end

--- One branch of a choice that only a person can make.
---@param view mysql_ha.View
---@param primary mysql_ha.Member
---@param flags { old: string, to: string? }
---@return string
local function if_it_was(view, primary, flags)
  local command = failover.command(view, { procedure = "failover" }, flags)
  return ("if it was %s, %s"):format(primary.name, command and "run `" .. command .. "`" or "no failover is possible")
end

--- Servers without a source that each have transactions of their own. Their GTIDs do not show which wrote last.
---@param view mysql_ha.View
---@param last mysql_ha.Member
---@return mysql_ha.Finding?
local function of_diverged_heads(view, last)
  local other = list.filter(roles.heads(view), function(head)
    return head ~= last and roles.lacks(view, last, head) ~= "" and roles.lacks(view, head, last) ~= ""
  end)[1]
  if not other then return nil end
  local choices = list.map(roles.heads(view), function(head)
    return if_it_was(view, head, { old = (head == last and other or last).name, to = head.name })
  end)
  return view:finding(last, ("no server is writable, and only %s has %s, and only %s has %s. %sFind out which was the "
    .. "primary last: %s. A rejoin then saves what only another server has"):format(
    last.name, roles.lacks(view, other, last), other.name, roles.lacks(view, last, other),
    view.silent[1] and view:advice_to_start() .. ". " or "", table.concat(choices, "; ")))
end

--- Whether the last primary may also have been the passive side of a pair, whose other side still works.
---@param view mysql_ha.View
---@return boolean
local function is_in_doubt(view)
  local writer = view.pair and view.by_name[view.pair.doubtful or ""]
  return writer ~= nil and view.roles.last == view:partner(writer)
end

---@param view mysql_ha.View
---@return mysql_ha.Finding
local function without_primary(view)
  local last, rivals = view.roles.last, view.roles.rivals
  if view:is_undecided() and (not rivals[1] and not last or rivals[1] and view:partner(rivals[1])) then
    return pair.without_head(view)
  end
  if is_in_doubt(view) then return pair.in_doubt(view, silence_of(last --[[@as mysql_ha.Member]])) end
  if rivals[1] then
    return view:finding(rivals[1], ("%s are writable, and each has writes that the other lacks. Choose the one that "
      .. "stays, and rejoin the other: %s"):format(table.concat(topology.names(rivals), " and "), table.concat(
      list.map(rivals, function(one) return "`" .. view:command("rejoin --target " .. one.name) .. "`" end), " or ")))
  end
  if view:listener(nil) then return with_cure(view, view:listener(nil) --[[@as table]], "no server is writable", "",
    select(2, failover.decide(view, { procedure = "failover" }))) end
  if not view.up[1] then
    return view:finding(nil, ("no server answers. Start the servers%s, or repair the login")
      :format(topology.fence_advice(view.silent, view.selection)))
  end
  if not last then
    local choices = list.map(view.silent[1] and view.silent or view.up, function(member)
      return if_it_was(view, member, { old = member.name })
    end)
    return view:finding(nil, "no server is writable, and no replica shows which one was the primary. "
      .. view:advice_to_start() .. ", or name it: " .. table.concat(choices, "; "))
  end
  if last.state ~= "up" then
    if last.state == "unknown" or view:listener(last) and not last.disk then
      return view:finding(last, ("the primary %s%s. %s"):format(silence_of(last),
        view:listener(last) and ", but a replica hears it" or "", silence.advice(last)))
    end
    return with_failover(view, last, "the primary " .. silence_of(last))
  end
  if last.disk then
    return with_failover(view, last, ("the primary %s is read-only, and its disk is full (%s). Free space there, "
      .. "or replace it"):format(last.name, last.disk))
  end
  if last == view.roles.head then
    local request = { procedure = "repair", primary = view.pair and view.pair.head }
    return select(2, repair.decide(view, request)) or view:finding(last,
      ("no server is writable; the primary %s is read-only"):format(last.name), repair.words_of(request))
  end
  return of_diverged_heads(view, last) or with_failover(view, last,
    ("no server is writable, and the last primary %s lacks transactions of other servers"):format(last.name))
end

--- What keeps a writable primary from committing.
---@param view mysql_ha.View
---@param primary mysql_ha.Member
---@return mysql_ha.Finding?
---@return boolean? is_partial  true: only some sessions wait
local function of_commits(view, primary)
  local name, state = primary.name, primary.semi_sync or {}
  if primary.disk then
    return with_failover(view, primary, ("%s cannot commit, because its disk is full (%s). Free space there, "
      .. "or replace it"):format(name, primary.disk))
  elseif primary.lock then
    return view:finding(primary, ("writes on %s are blocked by %s"):format(name, primary.lock))
  elseif state.primary_active and state.replicas < state.required then
    return view:finding(primary, ("commits on %s wait: %d of %d acknowledging replicas are connected"):format(name,
      state.replicas, state.required), "repair --allow-async", "If no replica can come back soon, use")
  elseif primary.stalled then
    return with_failover(view, primary, ("on %s, %s. Check its disk; if that lasts, it needs a successor"):format(name,
      primary.stalled))
  end
  return primary.blocked and view:finding(primary, ("on %s, %s"):format(name, primary.blocked)), not primary.is_jammed
end

--- What makes the commits of a primary less safe than the site declares.
---@param view mysql_ha.View
---@param primary mysql_ha.Member
---@return mysql_ha.Finding?
local function of_semi_sync(view, primary)
  local state = primary.semi_sync or {}
  local weakness = view.settings.lossless and semi_sync.weakness(primary.semi_sync)
  if weakness then return view:finding(primary, ("%s is not lossless: %s"):format(primary.name, weakness)) end
  if view.settings.lossless and not state.primary_enabled then
    local has_replicas = #repair.acknowledgers(view, primary) >= state.required
    return view:finding(primary, "semi-sync is off on " .. primary.name
      .. (has_replicas and "" or ", and too few replicas can acknowledge"), has_replicas and "repair" or nil)
  end
  return state.primary_enabled and not state.primary_active
    and view:finding(primary, ("semi-sync on %s has fallen back to asynchronous"):format(primary.name)) or nil
end

-- The order of the findings about replicas. Those that can acknowledge again soon come first. A server that is down
-- comes after the replicas, because they may still point to it. A damaged replica that still acknowledges is rebuilt
-- after the other damaged ones, or commits would wait during its rebuild.
local REPAIRABLE, DETACHED, DOWN, DAMAGED, DAMAGED_BUT_NEEDED, PASSING = 1, 2, 3, 4, 5, 6

--- The threads of a replica that has the right source and the right data.
---@param view mysql_ha.View
---@param member mysql_ha.Member
---@return mysql_ha.Finding?
---@return integer? rank
local function of_threads(view, member)
  local name, channel = member.name, member.replica --[[@as mysql_ha.Channel]]
  local primary = view.roles.primary --[[@as mysql_ha.Member]]
  if channel.applier ~= "running" or channel.io ~= "running" then
    local thread = (channel.applier == "running" or topology.has_lost_its_position(member)) and "io" or "applier"
    local failure = channel[thread .. "_error"]
    local text = ("the %s of %s is %s%s"):format(thread == "io" and "I/O thread" or thread, name, channel[thread],
      failure and ": " .. failure.message or "")
    if not topology.has_lost_its_position(member) then return view:finding(member, text, "repair"), REPAIRABLE end
    if view.source[member] == primary then
      return rejoin.of_damage(view, member, text, rejoin.rebuild_words(view, member, primary)), DAMAGED
    end
    return rejoin.finding(view, member) or view:finding(member, text, "rejoin --target " .. name), DAMAGED
  elseif member.semi_sync and member.semi_sync.primary_active and member.semi_sync.replicas == 0 then
    return view:finding(member, ("the applier of %s waits for semi-sync replicas of its own"):format(name),
      "rejoin --target " .. name), REPAIRABLE
  elseif (channel.lag or 0) > view.settings.max_lag + channel.delay then
    return view:finding(member, ("%s is %d s behind%s"):format(name, channel.lag,
      member.lock and ", and is blocked by " .. member.lock or "")), PASSING
  end
  return nil
end

--- Whether a server needs a rebuild, so that its own replicas have to leave it first.
---@param view mysql_ha.View
---@param member mysql_ha.Member
---@return boolean
local function is_damaged(view, member)
  return rejoin.difference(member, view.roles.primary) ~= nil or errant.of(view, member) ~= ""
end

--- The first problem of a server that should follow the primary.
---@param view mysql_ha.View
---@param member mysql_ha.Member
---@return mysql_ha.Finding?
---@return integer? rank
local function of_a_replica(view, member)
  local name, primary, source = member.name, view.roles.primary --[[@as mysql_ha.Member]], view.source[member]
  local words = "rejoin --target " .. name
  if member.state ~= "up" then
    return of_silence(view, member, not rejoin.exposed_replica(view, member) and words or nil), DOWN
  elseif member.disk then
    return view:finding(member, ("the disk of %s is full (%s). Free space there"):format(name, member.disk)), DOWN
  end
  if not member.is_empty and errant.of(view, member) ~= "" then
    return errant.finding(view, member), errant.is_harmless(view, member) and REPAIRABLE or DAMAGED
  end
  -- It has got harmless transactions from a replica above it, whose cure includes it.
  for _, other in ipairs(source and source ~= primary and view.up or {}) do
    if view:is_below(member, other) and errant.is_harmless(view, other) then return nil end
  end
  if view:is_below(member, primary) and not is_damaged(view, member)
    and (source == primary or not is_damaged(view, source --[[@as mysql_ha.Member]])
      and not topology.has_lost_its_position(source --[[@as mysql_ha.Member]])) then
    return of_threads(view, member)
  end
  local obstacle = rejoin.finding(view, member)
  if obstacle then return obstacle, obstacle.command and DAMAGED or PASSING end
  if not member.replica then return view:finding(member, name .. " replicates from no server", words), DETACHED end
  return view:finding(member, ("%s replicates from %s, not from %s"):format(name,
    source and source.name or topology.address(member), primary.name), words), REPAIRABLE
end

--- The most urgent one comes first. `view.outage` becomes the one that keeps the clients from writing.
---@param view mysql_ha.View
---@return mysql_ha.Finding[]
function health.findings(view)
  local found, primary = {}, view.roles.primary
  view.findings = found
  ---@param finding mysql_ha.Finding?
  local function add(finding) found[#found + 1] = finding end
  view.outage = not primary and without_primary(view) or nil
  add(view.outage)
  for _, member in ipairs(view.roles.strays) do
    if primary then
      add(view:finding(member, ("%s and %s are writable"):format(primary.name, member.name),
        "rejoin --target " .. member.name))
    elseif not (is_in_doubt(view) and member.name == view.pair.doubtful) then
      add(view:finding(member, member.name .. " is writable, and is not the primary"))
    end
  end
  if primary then
    local ranked, commits, is_partial = { {}, {}, {}, {}, {}, {} }, of_commits(view, primary)
    view.outage = not is_partial and commits or nil
    for _, member in ipairs(view.members) do
      if not member.writable or member.state ~= "up" then
        local finding, rank = of_a_replica(view, member)
        local acknowledges = view.source[member] == primary and (member.semi_sync or {}).replica_active
        if rank == DAMAGED and acknowledges then rank = DAMAGED_BUT_NEEDED end
        if finding then table.insert(ranked[rank], finding) end
      end
    end
    -- Service comes before redundancy, but a replica that can acknowledge again is better than no semi-sync.
    local is_starved = commits and commits.command == view:command "repair --allow-async"
    if not is_starved then add(commits) end
    if primary.replica then
      add(repair.has_stale_source(view, primary) and view:finding(primary, ("the primary %s replicates from %s")
        :format(primary.name, primary.replica.source or topology.address(primary)), "repair")
        or pair.of_other_source(view, primary))
    end
    for rank, findings in ipairs(ranked) do
      if rank == DOWN and is_starved then add(commits) end
      for _, finding in ipairs(findings) do add(finding) end
    end
    add(of_semi_sync(view, primary))
    local other = view:partner(primary)
    if other and not other.writable and not of_a_replica(view, other) then add(pair.finding(view, primary)) end
  else
    for _, member in ipairs(view.silent) do
      if member ~= view.roles.last then add(of_silence(view, member)) end
    end
  end
  for _, member in ipairs(view.up) do
    add(drift.finding(view, member))
    add(member.unread and { server = member.name, text = member.unread, is_warning = true })
  end
  return found
end

return health
