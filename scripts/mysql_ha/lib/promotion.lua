-- What a switchover and a failover have in common: a replica becomes the primary.
local ops, writes = require "ops", require "mysql_ha.lib.writes"
local replication, semi_sync = require "mysql_ha.lib.replication", require "mysql_ha.lib.semi_sync"
local clients, events = require "mysql_ha.lib.clients", require "mysql_ha.lib.events"
local groups = require "mysql_ha.lib.group"
local settings = require("mysql_ha.library").settings
local procedure = require "ops.procedure"
local server_text, together = require "shared.lib.server.text", require "mysql_ha.lib.evidence.together"

local promotion = {}

local SYSTEM = { mysql = true, sys = true, information_schema = true, performance_schema = true }

--- The first filter of a member that drops data of applications.
---@param member table
---@return string?
function promotion.filter_of(member)
  for _, filter in ipairs(member.filters) do
    for name in (filter:match("Ignore_%a+ = (.*)") or "?"):gmatch("[^,]+") do
      if not SYSTEM[name:match("^%s*([^.]*)")] then return filter end
    end
  end
  return nil
end

---@class mysql_ha.Promotion: mysql_ha.How
---@field old string
---@field new string
---@field acknowledgements integer  how many replicas a commit waits for; 1 without semi-sync
---@field replicas string[]  the future replicas of `new`
---@field is_pair boolean?  true: a switchover in a two-way pair, in which `new` keeps its channel. Never in a failover
---@field leaves_address boolean?  true: keepalived cannot move its address to `new`
---@field skips_relay_log boolean?  true: `new` cannot apply its relay log, and gets those transactions from a file

-- What this process has done for each promotion: "detached" or "prepared". It is not read again, to keep the outage
-- short. After a resume it is, because any server may have restarted since.
local progress = setmetatable({}, { __mode = "k" })
-- The replicas that it has attached before writes began. Attaching one again would discard what it has acknowledged.
local attached_first = setmetatable({}, { __mode = "k" })
-- What promotion.read_ahead has found, by server. Each entry is used once: the server's first change outdates it.
local read_ahead = setmetatable({}, { __mode = "k" })

--- Reads the settings that promotion.prepare needs, while the old primary still takes writes. It reads no state that a
--- check depends on. After a failure, such as too many connections, the steps read them.
--- Each server gets two reads at once, which leaves two connections open. A single one would take a round trip for
--- each switch between reads and changes.
---@param group mysql_ha.Group
---@param roles mysql_ha.Promotion
function promotion.read_ahead(group, roles)
  local old, new = group:get(roles.old), group:get(roles.new)
  read_ahead[roles] = ops.try(function()
    local of_new = together(function() return { semi_sync.read(new) } end, function() return new:is_writable() end)
    return { [new.name] = { semi_sync = of_new }, [old.name] = replication.read_ahead(group, old, roles) }
  end, { "mysql.*" })
end

---@param roles mysql_ha.Promotion
---@param server mysql_ha.Server
---@return mysql_ha.ReadAhead?
local function take_read_ahead(roles, server)
  local by_name = read_ahead[roles] or {}
  local found = by_name[server.name]
  by_name[server.name] = nil
  return found
end

---@param new mysql_ha.Server
---@param roles mysql_ha.Promotion
---@return boolean  true: semi-sync was switched, so the replicas have to connect again
local function detach(new, roles)
  local ahead = take_read_ahead(roles, new)
  if not roles.is_pair then new.db:reset_replica(roles.skips_relay_log and { discard_relay_log = true } or nil) end
  return semi_sync.set(new, roles.semi_sync or { source_enabled = "OFF" }, ahead and ahead.semi_sync)
end

--- Attaches replicas in their order, until enough of them acknowledge: with fewer, the first commits would hang. One is
--- always attached, so that the topology shows the new primary even if that dies next.
---@param ctx ops.procedure.Context
---@param group mysql_ha.Group
---@param roles mysql_ha.Promotion
local function attach_enough(ctx, group, roles)
  local new, poll = group:get(roles.new), { timeout = settings.times.attach, every = "1ms" }
  local are_new = progress[roles] == "detached" or detach(new, roles)
  local missing, last_failure, attached = roles.acknowledgements, nil, {}
  for _, name in ipairs(roles.replicas) do
    local server = group:get(name)
    local counts, failure = ops.try(function()
      if are_new or not replication.follows(server, new) then
        replication.follow(group, server, new, roles, take_read_ahead(roles, server))
      end
      attached[name] = name ~= roles.old
      if ctx.planning then return true end
      if roles.semi_sync and not settings.lossless and semi_sync.read(server).replica_enabled ~= "ON" then
        return false
      end
      ops.wait_until(function()
        if roles.semi_sync and missing == 1 then return semi_sync.has_replicas(new, roles.acknowledgements) end
        return replication.follows(server, new)
      end, poll)
      return true
    end, { "mysql.*", "wait.timeout" })
    missing, last_failure = missing - (counts and 1 or 0), failure or last_failure
    if missing == 0 then break end
  end
  if missing > 0 and last_failure then error(last_failure, 0) end
  if missing > 0 and roles.semi_sync then
    ctx:fail(promotion.way_out(group, "too few replicas would acknowledge the writes of " .. new.name))
  end
  progress[roles], attached_first[roles] = "prepared", attached
end

--- Steps that turn the replication around. The new primary stays read-only.
---@param ctx ops.procedure.Context
---@param group mysql_ha.Group
---@param roles mysql_ha.Promotion
---@param undo function?  of both steps
function promotion.prepare(ctx, group, roles, undo)
  ctx:step("detach", { repeatable = true, undo = undo,
    title = (roles.is_pair and "keep replicating" or "stop replicating")
      .. (roles.semi_sync and ", and switch semi-sync on" or ""),
    run = function()
      detach(group:get(roles.new), roles)
      progress[roles] = "detached"
    end })
  ctx:step("attach a replica", { repeatable = true, undo = undo, title = "replicate from " .. roles.new,
    run = function() attach_enough(ctx, group, roles) end })
end

--- Steps that allow writes on the prepared primary, and move the clients and the other replicas.
---@param ctx ops.procedure.Context
---@param group mysql_ha.Group
---@param roles mysql_ha.Promotion
---@param lacks fun(): string  the transactions that the new primary has to have, and does not
function promotion.finish(ctx, group, roles, lacks)
  local new = group:get(roles.new)
  ctx:step("allow writes", {
    title = "allow writes", repeatable = true, every = "10ms",
    trust_done = true,
    done = function() return new:is_writable() end,
    run = function()
      if not ctx.planning then
        promotion.require_alone(ctx, group, new)
        -- Before a resume, the new primary may have crashed and lost transactions, or the old one may have written.
        local lacking = lacks()
        if lacking ~= "" then ctx:fail(promotion.way_out(group, ("%s lacks %s"):format(new.name, lacking))) end
        if progress[roles] ~= "prepared" then attach_enough(ctx, group, roles) end
      end
      new.db:set_read_only(false)
    end,
  })
  ctx:log(("%s is the primary now."):format(new.name))
  clients.move(ctx, group, group:get(roles.old), new, roles.leaves_address)
  if roles.semi_sync and roles.replicas[1] == roles.old then
    -- Not during the outage, because MySQL takes up to a second for it. The next step reports a failure.
    ctx:try("demote", function()
      ctx:step("switch semi-sync off", { title = "switch semi-sync off", repeatable = true, run = function()
        local old = group:get(roles.old)
        -- On a server that is writable again, this would acknowledge commits that no replica has.
        if ctx.planning or not old:is_writable() then semi_sync.set(old, { source_enabled = "OFF" }) end
      end })
    end, { "mysql.*" })
  end
  -- A plan would list the first replica again.
  replication.attach_all(ctx, group, { unpack(roles.replicas, ctx.planning and 2 or 1) }, new,
    { channel = roles.channel, semi_sync = roles.semi_sync, attached = attached_first[roles] })
end

-- The facts with the id of the abandoned run that this run, or an earlier one, has finished. ctx:last shows only the
-- latest rejoin and repair, so each of them passes the id on.
local FINISHED, FINISHED_EARLIER = "finished promotion", "promotion finished earlier"

--- What the latest switchover or failover has left undone, if it was abandoned.
---@param ctx ops.procedure.Context
---@param primary mysql_ha.Server
---@return { run: string?, is_finished: boolean?, old: string?, events: string[]?, scheduler: string? }
local function rest_of_abandoned(ctx, primary)
  local on_primary = { target = primary.name }
  local run
  for _, name in ipairs { "mysql_ha.switchover", "mysql_ha.failover" } do
    local last = ctx:last(name, on_primary)
    -- The later one counts, unless it was given up or rolled back. The id of a run begins with its time.
    local roles = last and (last.state == "abandoned" or last.result) and last.facts.roles
    if roles and (roles.new == primary.name or roles.old == primary.name) and (not run or last.run > run.run) then
      run = last
    end
  end
  if not run or run.state ~= "abandoned" then return {} end
  -- A second time would undo what an operator has changed since, such as event_scheduler = OFF.
  for _, name in ipairs { "mysql_ha.rejoin", "mysql_ha.repair" } do
    local later = ctx:last(name, on_primary)
    if later and (later.facts[FINISHED] == run.run or later.facts[FINISHED_EARLIER] == run.run) then
      return { run = run.run, is_finished = true }
    end
  end
  local roles = run.facts.roles
  return { run = run.run, old = roles.new == primary.name and roles.old or nil, events = roles.events,
    scheduler = roles.scheduler }
end

--- Call it before the first change. From then on this run hides the earlier ones, even if it fails and is abandoned.
---@param ctx ops.procedure.Context
---@param primary mysql_ha.Server
function promotion.pass_on_finished(ctx, primary)
  ctx:fact(FINISHED_EARLIER, function()
    local rest = rest_of_abandoned(ctx, primary)
    return rest.is_finished and rest.run or false
  end)
end

--- Steps that an abandoned switchover or failover has left undone. No server shows where the hook has sent the clients,
--- so the library takes that from the journal.
---@param ctx ops.procedure.Context
---@param group mysql_ha.Group
---@param primary mysql_ha.Server
---@param former string?  another server that may have been the primary, by the evidence
function promotion.finish_abandoned(ctx, group, primary, former)
  local abandoned = ctx:fact("abandoned promotion", function() return rest_of_abandoned(ctx, primary) end)
  former = abandoned.old or former
  if former or abandoned.events then
    ctx:group("rest of the promotion", function()
      if former then clients.move(ctx, group, groups.open({ former }):get(former), primary) end
      events.move(ctx, primary, abandoned.events or {}, abandoned.scheduler == "ON")
    end)
  end
  if abandoned.run then ctx:fact(FINISHED, function() return abandoned.run end) end
end

--- The message of a run that a resume cannot finish.
---@param group mysql_ha.Group
---@param reason string
---@return string
function promotion.way_out(group, reason)
  return ("%s. %s; then `%s` names the next command")
    :format(reason, procedure.abandon_advice "outdated", group:command "status")
end

--- Reads the roles again, just before a server gets writes. Another server may have become writable since the decision,
--- by a restart or by hand, and there would be two primaries.
---@param ctx ops.procedure.Context
---@param group mysql_ha.Group
---@param server mysql_ha.Server
function promotion.require_alone(ctx, group, server)
  local is_alone, seen = writes.are_stopped_elsewhere(group, server)
  if not is_alone then ctx:fail(promotion.way_out(group, server.name .. " stays read-only, because " .. seen)) end
end

--- Calls fn, and adds the way out to the failure of a server.
---@param ctx ops.procedure.Context
---@param group mysql_ha.Group
---@param fn function
---@return any  its result
function promotion.with_advice(ctx, group, fn)
  local result, failure = ops.try(fn, { "mysql.*", "wait.timeout", "procedure.goal", "group.failed" })
  if failure then
    for _, item in ipairs(failure.code == "group.failed" and failure.detail.items or {}) do
      if item.error and not item.code:find("^mysql%.") and item.code ~= "wait.timeout" then error(failure, 0) end
    end
    ctx:fail(("%s. When the server works again, continue with `opshost resume %s`. If it is lost, end this run with "
      .. "`opshost abandon %s --reason lost`; then `%s` names the next command"):format(
      server_text.message(failure.message), procedure.run_id(), procedure.run_id(), group:command "status"))
  end
  return result
end

return promotion
