-- Whether to replace the primary, by which server, and what that could lose.
local list = require "ops.list"
local candidate, history = require "mysql_ha.lib.decision.candidate", require "mysql_ha.lib.decision.history"
local pair, topology = require "mysql_ha.lib.decision.pair", require "mysql_ha.lib.decision.topology"
local switchover, verdict = require "mysql_ha.lib.decision.switchover", require "mysql_ha.lib.decision.verdict"
local effort, failed_logs = require "mysql_ha.lib.decision.effort", require "mysql_ha.lib.salvage.failed_logs"
local drift, silence = require "mysql_ha.lib.decision.drift", require "mysql_ha.lib.decision.silence"

local failover = {}

---@class mysql_ha.Failover
---@field old string
---@field new string
---@field fence string[]  further servers to fence, because they may be writable
---@field survivors string[]  the new primary and its future replicas
---@field replicas string[]  in the order in which to attach them
---@field left_behind mysql_ha.LeftBehind[]
---@field wanted string  the old primary's transactions
---@field other_head string?  a survivor that may have been the primary instead
---@field writable string[]  the survivors that are writable
---@field received string  what the new primary has after its own relay log
---@field skips_relay_log boolean  true: it cannot apply that, so `received` is what it has executed
---@field sources mysql_ha.Source[]  where it gets the rest
---@field reached string  what it has after that
---@field failed_logs mysql_ha.FailedLogs  these are left out of `sources`
---@field is_covered boolean  true: semi-sync shows that only the survivors' logs are needed for acknowledged writes
---@field backlog integer  the number of transactions in its relay log
---@field warnings string[]  clauses about its settings, and about errors that it has skipped
---@field lock string?  what its applier waits for
---@field has_semi_sync boolean
---@field acknowledgements integer
---@field verdict mysql_ha.Verdict

---@param request mysql_ha.Request
---@param more table  flags to add
---@return string
local function words_of(request, more)
  local old, to = more.old or request.old, more.to or request.to
  return "failover" .. (old and " --old " .. old or "") .. (to and " --to " .. to or "")
    .. (request.events and request.events[1] and " --events " .. table.concat(request.events, ",") or "")
    .. (request.retry_logs and " --retry-logs" or "")
    .. ((more.accept_loss or request.accept_loss) and " --accept-loss" or "")
    .. ((more.allow_async or request.allow_async) and " --allow-async" or "")
end
failover.words_of = words_of

---@param member mysql_ha.Member
---@return boolean
local function cannot_commit(member) return member.disk ~= nil or member.stalled ~= nil end

--- Silent servers that may run as a primary. The survivors may have missed an earlier failover, or have been replicas
--- of a replica, so the server that they point to need not be the last primary unless it is writable.
---@param view mysql_ha.View
---@param old mysql_ha.Member
---@return string[]
local function rivals_of(view, old)
  return topology.names(list.filter(view.silent, function(member)
    return member ~= old and not member.is_stopped and (not old.writable or member.writable or #view:below(member) > 0)
  end))
end

--- Why a server that a replica hears must not be fenced.
---@param view mysql_ha.View
---@param heard mysql_ha.Member
---@param listener mysql_ha.Member
---@param old mysql_ha.Member
---@return mysql_ha.Finding
local function still_heard(view, heard, listener, old)
  local text = ("%s still hears %s%s"):format(listener.name, heard == old and "the primary " or "", heard.name)
  if heard.state ~= "up" then
    return { server = heard.name, text = ("%s. %s"):format(text, silence.advice(heard)),
      may_pass = heard.is_unreachable }
  end
  local can_switch = heard.writable and switchover.decide(view, { procedure = "switchover" })
  return can_switch and view:finding(heard, text, "switchover", "If it works, use") or view:redirect(text)
end

--- Why no failover may begin; nil: one may.
---@param view mysql_ha.View
---@param old mysql_ha.Member?
---@return mysql_ha.Finding?
local function obstacle(view, old)
  local roles = view.roles

  -- A source that is known only by another name may be the primary, and alive.
  local listener = view:listener(nil)
  if listener then
    return view:finding(listener, ("%s still hears %s, which opshost cannot identify, so the primary may be alive. Add "
      .. "that server to the inventory, or give it this address as mysql_replication_address"):format(listener.name,
      topology.address(listener)))
  end

  -- A failover next to a writable primary would open a second one.
  local writer = roles.primary or roles.rivals[1]
  if writer and writer ~= old or roles.rivals[2] then
    return view:redirect((writer --[[@as mysql_ha.Member]]).name .. " is writable, so there is a primary")
  end
  if not old then return view:redirect "the replicas do not show which server was the primary" end

  -- If --old names a replica by mistake, the loss would be measured against that replica, and the last writes of the
  -- real primary could be lost without a warning.
  if old ~= writer and view.source[old] then
    return view:redirect(("%s is a replica of %s, and not the primary"):format(old.name, view.source[old].name))
  end

  -- If only opshost has lost its connection, the fence would kill a primary that serves its clients.
  local is_useless = cannot_commit(old) or old.state == "up" and not roles.primary
    and (roles.head ~= old or pair.obstacle_to_reopening(view, old) ~= nil)
  for _, name in ipairs { old.name, unpack(rivals_of(view, old)) } do
    local member = view.by_name[name]
    listener = view:listener(member)
    if listener and not (member == old and is_useless) then return still_heard(view, member, listener, old) end
  end
  return nil
end

--- A primary that answers, or that a replica is connected to, may still serve clients. It is replaced only if --old
--- names it, so that a failover that is started by mistake does not kill it.
---@param view mysql_ha.View
---@param old mysql_ha.Member
---@return boolean
function failover.needs_name(view, old)
  return old.state == "up" or old.state == "unknown" or view:listener(old) ~= nil or silence.lacks_witness(view, old)
end

---@param view mysql_ha.View
---@param request mysql_ha.Request
---@param old mysql_ha.Member
---@return mysql_ha.Finding
local function without_name(view, request, old)
  local is_unproven = silence.lacks_witness(view, old)
  local text = (is_unproven and "the primary %s does not answer opshost, but may serve its clients: no replica tries "
    .. "to connect to it" or "the primary %s answers"):format(old.name)
  if view.roles.head == old and not cannot_commit(old) then
    return view:redirect(("%s. To replace it anyway, add --old %s. Otherwise"):format(text, old.name))
  end
  local _, refusal = failover.decide(view, setmetatable({ old = old.name }, { __index = request }))
  if not refusal then
    return view:finding(old, text, words_of(request, { old = old.name }),
      is_unproven and "Try it from a client. If it has failed, use" or "To replace it anyway, use")
  end
  return { server = old.name, command = refusal.command, text = ("%s; and %s"):format(text, refusal.text) }
end

---@param view mysql_ha.View
---@param found mysql_ha.History
---@param chosen mysql_ha.Candidate
---@return mysql_ha.Failover
local function action_of(view, found, chosen)
  local new, lossless = chosen.member, view.settings.lossless
  local replicas, left_behind = candidate.followers(view, found, chosen)
  local state, skips_relay_log = new.semi_sync or {}, history.obstacle_to_applying(new) ~= nil
  local acknowledging = list.filter(replicas, function(member)
    return member.semi_sync ~= nil and (lossless or member.semi_sync.replica_enabled)
  end)
  local has_semi_sync = (lossless or state.replica_enabled or false) and #acknowledging >= (state.required or math.huge)
  local names, differing = topology.names(replicas), drift.of(view, new, found.old)
  return { old = found.old.name, new = new.name, fence = rivals_of(view, found.old), wanted = found.wanted,
    replicas = names, survivors = { new.name, unpack(names) }, left_behind = left_behind, other_head = found.other_head,
    received = skips_relay_log and new.executed or new.received, skips_relay_log = skips_relay_log, lock = new.lock,
    writable = topology.names(list.filter(found.survivors, function(member) return member.writable end)),
    reached = chosen.reached, failed_logs = found.failed_logs,
    is_covered = verdict.is_covered ~= nil and verdict.is_covered(view, found),
    backlog = skips_relay_log and 0 or effort.count(new.received, new.executed),
    warnings = differing.damage and { differing.damage, unpack(differing.differences) } or differing.differences,
    sources = chosen.sources, has_semi_sync = has_semi_sync, acknowledgements = has_semi_sync and state.required or 1,
    verdict = verdict.of(view, found, chosen.reached, candidate.risks(view, found, chosen)) }
end

--- The command of a request with other values for `old` and `to`, and with all flags that it then needs.
---@param view mysql_ha.View
---@param request mysql_ha.Request
---@param flags { old: string?, to: string? }
---@return string?  nil: no flag makes it possible
function failover.command(view, request, flags)
  local _, refusal = failover.decide(view,
    setmetatable({ old = flags.old, to = flags.to, is_final = false }, { __index = request }))
  if refusal then return refusal.command end
  return view:command(words_of(request, flags))
end

---@param view mysql_ha.View
---@param request mysql_ha.Request
---@param old mysql_ha.Member
---@param best mysql_ha.Candidate?
---@return mysql_ha.Finding
local function without_candidate(view, request, old, best)
  local reasons = list.map(list.filter(view.members, function(member)
    return member ~= old and (request.to or member.name) == member.name
  end), function(member)
    return member.name .. (member.state ~= "up"
      and " does not answer; start it" .. topology.fence_advice({ member }, view.selection)
      or member.is_empty and " lacks its databases" or (" has a full disk (%s); free space there"):format(member.disk))
  end)
  local text = "no replica can be promoted: " .. (reasons[1] and table.concat(reasons, "; ")
    or request.to and request.to .. " is the old primary" or "there is none")
  if not best then
    local cure = ({ down = ". Or start %s", hanging = ". Or kill %s with SIGKILL, and start it" })[old.state]
    return view:finding(nil, text
      .. (cure and cure:format(old.name) .. topology.fence_advice({ old }, view.selection) or ""))
  end
  local command = failover.command(view, request, { to = best.member.name })
  return { command = command, text = ("%s. The best one is promoted by `%s`"):format(text, command) }
end

--- Other candidates that the operator should know before accepting a loss.
---@param view mysql_ha.View
---@param request mysql_ha.Request
---@param found mysql_ha.History
---@param chosen mysql_ha.Candidate
---@param best mysql_ha.Candidate
---@return string
local function alternatives(view, request, found, chosen, best)
  if best ~= chosen and best.lacks == "" and best.is_able then
    return (". %s is the better choice: `%s`"):format(best.member.name,
      failover.command(view, request, { to = best.member.name }))
  end
  return table.concat(list.map(list.filter(request.to and {} or found.survivors, function(member)
    return member ~= chosen.member and not member.disk and candidate.unproven(found, member, chosen) ~= ""
  end), function(member)
    return (". If clients wrote that on %s, keep it with `%s`"):format(member.name,
      failover.command(view, request, { to = member.name }))
  end))
end

--- The ways to lose nothing after a log has failed.
---@param view mysql_ha.View
---@param request mysql_ha.Request
---@param found mysql_ha.History
---@return string
local function after_failed_logs(view, request, found)
  if not next(found.failed_logs or {}) then return "" end
  local again = setmetatable({ retry_logs = true, failed_logs = {} }, { __index = request })
  local retry = failover.command(view, again, { old = request.old, to = request.to })
  local old = found.old
  local start = old.is_stopped and not old.disk and view:command("start --target " .. old.name)
  return ". " .. failed_logs.text(found.failed_logs)
    .. (start and (". To lose nothing, start %s again with `%s`"):format(old.name, start) or "")
    .. (retry and (". If you can correct the cause, use `%s`"):format(retry) or "")
end

---@param view mysql_ha.View
---@param request mysql_ha.Request
---@return mysql_ha.Failover?
---@return mysql_ha.Finding? refusal  its command has all flags that the failover needs
function failover.decide(view, request)
  local old = view.by_name[request.old or ""] or view.roles.primary or view.roles.last
  local refusal = obstacle(view, old)
  if refusal then return nil, refusal end
  ---@cast old mysql_ha.Member
  if not request.old and failover.needs_name(view, old) then return nil, without_name(view, request, old) end

  -- A server without data, or without space for a write, cannot be the primary under any flag.
  local found = history.of(view, old, request)
  local candidates = list.map(list.filter(found.survivors, function(member) return not member.disk end),
    function(member) return candidate.of(view, found, member, request) end)
  local best = candidate.best(view, found, candidates)
  local chosen = list.filter(candidates, function(one) return one.member.name == request.to end)[1]
  chosen = chosen or not request.to and best
  if not chosen or not best then return nil, without_candidate(view, request, old, best) end

  -- Each flag accepts one thing. The operator gets all reasons at once, and a command that works.
  local action, reasons, flags, others = action_of(view, found, chosen), {}, {}, ""
  if chosen.flaw and not request.to then
    flags.to, reasons[1] = chosen.member.name, "no replica can be promoted without --to: " .. chosen.flaw
  end
  if action.verdict.risks[1] and not request.accept_loss then
    flags.accept_loss, reasons[#reasons + 1] = true, (action.verdict.text:gsub("^A", "a"):gsub("%.$", ""))
    others = after_failed_logs(view, request, found) .. alternatives(view, request, found, chosen, best)
  end
  if view.settings.lossless and not action.has_semi_sync and not request.allow_async then
    flags.allow_async, reasons[#reasons + 1] = true, "too few replicas are left to acknowledge writes" .. table.concat(
      list.map(action.left_behind, function(one) return (" (%s: %s)"):format(one.name, one.why) end))
      .. ", so semi-sync would be off until a rejoin"
  end
  if not reasons[1] then return action end
  return nil, view:finding(old, table.concat(reasons, "; and ") .. others, words_of(request, flags),
    view.silent[old.state == "up" and 1 or 2] and view:advice_to_start() .. ", or accept the risk with"
    or "To accept the risk, use")
end

return failover
