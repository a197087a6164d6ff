-- opshost plan mysql_ha.rebuild --target db3
-- Replaces the data of a replica by a copy of another server. The old data is kept, unless the operator gives it up.
local list, ops, procedure = require "ops.list", require "ops", require "ops.procedure"
local assumptions, data = require "mysql_ha.lib.assumptions", require "mysql_ha.lib.seed.data"
local fence, findings = require "mysql_ha.lib.fence", require "mysql_ha.lib.findings"
local groups, member = require "mysql_ha.lib.group", require "mysql_ha.lib.member"
local methods, replication = require "mysql_ha.lib.seed.methods", require "mysql_ha.lib.replication"
local semi_sync, transactions = require "mysql_ha.lib.semi_sync", require "mysql_ha.lib.transactions"
local events, xa = require "mysql_ha.lib.events", require "mysql_ha.lib.seed.xa"
local donors, ring = require "mysql_ha.lib.seed.donors", require "mysql_ha.lib.ring"
local archive, scheduler = require "mysql_ha.lib.backups.archive", require "mysql_ha.lib.server.scheduler"
local copy_methods, checks = require "mysql_ha.lib.seed.copy_methods", require "mysql_ha.lib.seed.rebuild_checks"
local param, settings = procedure.param, require("mysql_ha.library").settings
local contents, server_text = require "mysql_ha.lib.seed.contents", require "shared.lib.server.text"

---@class mysql_ha.Rebuild
---@field servers mysql_ha.Group
---@field target mysql_ha.Server
---@field donor mysql_ha.Server
---@field allow_stall boolean
---@field primary string
---@field from string  the name of the donor
---@field named_donor string?  " --from NAME" if the operator has chosen it; a command for another attempt repeats that
---@field version string  of the donor
---@field target_version string?  nil: the target is down
---@field channel table?  the target's replication settings
---@field delay integer?  its MASTER_DELAY
---@field is_delay_inherited boolean?  true: `delay` comes from the journal of an interrupted rebuild
---@field directory string?  the target's data directory; nil without ssh
---@field outer_logs string[]  the base names of its logs outside of that directory
---@field is_emptied boolean?  an earlier rebuild has begun to delete the target's data
---@field is_source boolean?  true: the primary has a channel from the target
---@field is_pair boolean?  true: that channel is not stopped, as one would be that is left from a promotion by hand
---@field own_xa string?  a prepared XA transaction that only the target has
---@field has_checks true  for a later rebuild: this run records whether its delay is pending
---@field is_position_stale boolean?  true: the donor's gtid_slave_pos is older than its data
---@field contents mysql_ha.Contents  of the donor
---@field method string
---@field work string  the directory for the copy and the old data; for a dump, the start of the names of its files
---@field size number  the bytes of the copy
---@field old_data string?  where the old data is kept; nil: it is deleted

-- Room for what is written during the copy.
local MARGIN = 1.1

--- A healthy replica, to spare the primary; else the primary.
---@param ctx ops.procedure.Context
---@param servers mysql_ha.Group
---@param survey table
---@param p table
---@return string
local function choose_donor(ctx, servers, survey, p)
  local names = list.filter(donors.up_to_date(survey), function(name)
    return name ~= p.target and not data.was_filtered(servers:get(name))
  end)
  if p.from and p.from ~= survey.primary and not list.contains(names, p.from) then
    names[#names + 1] = survey.primary
    ctx:refuse(("%s is not an up-to-date replica of the primary; --from can be %s"):format(p.from, table.concat(names,
      " or ")))
  end
  if p.from then return p.from end
  for _, name in ipairs(names) do
    if not donors.skips_errors(servers:get(name)) then return name end
  end
  return survey.primary
end

---@param ctx ops.procedure.Context
---@param servers mysql_ha.Group
---@param p table
local function require_dispensable(ctx, servers, p)
  local is_dispensable, seen = member.is_dispensable(servers, p.target, p.allow_stall)
  if is_dispensable then return end
  -- A command that was printed without the flag needs it once another replica fails, as in a rebuild of that replica.
  if seen:find("--allow-stall", 1, true) then
    seen = ("%s. To avoid that, first repair another replica; `%s` names the command"):format(seen,
      servers:command "status")
  end
  ctx:refuse(("%s cannot be rebuilt now: %s"):format(p.target, seen))
end

--- Starts a fenced target read-only: most methods need a server that runs.
---@param ctx ops.procedure.Context
---@param servers mysql_ha.Group
---@param p table
local function start_if_fenced(ctx, servers, p)
  local target = servers:get(p.target)
  local is_fenced = ctx:fact("the target is fenced", function()
    if p.data_directory or not target.runner or target:answers() or not target:host():alive() then return false end
    return fence.is_raised(target)
  end)
  if not is_fenced then return end
  ctx:group("fence", function()
    local primary = ctx:fact("primary", function()
      require_dispensable(ctx, servers, p)
      return servers:survey().primary
    end)
    local suspension = scheduler.inspect(ctx, target)
    fence.lift(ctx, target, function() scheduler.suspend(ctx, target, suspension) end)
    scheduler.restore(ctx, target, suspension)
    -- Only a former primary knows which events were enabled.
    local ran = ctx:fact("events", function()
      return { names = events.enabled(target), scheduler = suspension and "ON"
        or target:value "@@GLOBAL.event_scheduler" }
    end)
    events.move(ctx, servers:get(primary), ran.names, #ran.names > 0 and ran.scheduler == "ON")
  end)
end

-- Between these two facts, a rebuild lets a delayed replica replicate without its delay.
local DELAY_PENDING, DELAY_SET = "the delay is pending", "the delay is set"

--- The delay that an interrupted rebuild has removed. If that run cannot have attached the target without its delay,
--- an operator has chosen that.
---@param facts table  of that run
---@param is_attached boolean  the target replicates from the primary
---@return integer?
local function lost_delay(facts, is_attached)
  local before = facts.servers or {}
  -- A stored run without `has_checks` has neither of the two facts.
  local is_pending = facts[DELAY_PENDING] or before.is_delay_inherited or not before.has_checks
  if is_attached and (facts[DELAY_SET] or not is_pending) then return nil end
  return (before.delay or 0) > 0 and before.delay or nil
end

--- A MariaDB's gtid_slave_pos lacks what that server has written itself.
---@param donor mysql_ha.Server
---@return boolean
local function is_position_stale(donor)
  return donor:is_mariadb() and (donor:is_writable()
    or donor.db:query("SELECT 1 FROM DUAL WHERE @@GLOBAL.gtid_current_pos <> @@GLOBAL.gtid_slave_pos")[1] ~= nil)
end

---@param ctx ops.procedure.Context
---@param servers mysql_ha.Group
---@param p table
---@return table  the first fields of a mysql_ha.Rebuild
local function inspect(ctx, servers, p)
  require_dispensable(ctx, servers, p)
  local survey, target = servers:survey(), servers:get(p.target)
  local own, donor = survey.by_name[p.target], choose_donor(ctx, servers, survey, p)
  -- A server that only refuses the login may be writable, so its data must not be replaced as if it were down.
  if not own.reachable and not findings.is_down(own) then
    ctx:refuse(("%s cannot be queried, but may run: %s. Stop it, or repair the login"):format(p.target,
      own.error.message))
  end
  local layout = target.has_files and (own.reachable and data.layout(target)
    or p.data_directory and { directory = data.real_path(target, p.data_directory), logs = {} }) or { logs = {} }
  local primary = servers:get(survey.primary)
  local is_emptied = own.reachable and data.is_marked(target) and not data.was_filtered(target)
  -- Without errant transactions, the primary has prepared the same ones, and may have ended them since.
  local prepared = own.reachable and not is_emptied and xa.prepared(target) or {}
  local has_own = prepared[1] and transactions.extra(target, primary) ~= ""
  local back = survey.by_name[survey.primary].source == p.target and survey.by_name[survey.primary].status or nil
  local channel, delay = own.status and replication.settings(target), own.status and own.status.delay
  -- A rebuild detaches its target, and sets the delay last. After an interruption, only its journal has these.
  local last = ctx:last("mysql_ha.rebuild", { target = target.name })
  local is_interrupted = last and (last.state == "abandoned" or is_emptied and not channel)
  local before = is_interrupted and last.facts.servers or {}
  local inherited = is_interrupted and (delay or 0) == 0
    and lost_delay(last.facts, own.source == survey.primary and (replication.follows(target, primary))) or nil
  return {
    is_emptied = is_emptied, own_xa = has_own and xa.without(prepared, xa.prepared(primary))[1] or nil,
    is_position_stale = is_position_stale(servers:get(donor)), has_checks = true,
    contents = contents.read(servers:get(donor)),
    is_source = back ~= nil, is_pair = back ~= nil and back.io ~= "stopped",
    primary = survey.primary, from = donor, version = survey.by_name[donor].version:match("^[%d.]+"),
    target_version = own.version and own.version:match("^[%d.]+"),
    delay = inherited or delay, is_delay_inherited = inherited ~= nil, channel = channel or before.channel,
    directory = layout.directory,
    outer_logs = list.filter(layout.logs, function(base) return base:match("^(.*)/") ~= layout.directory end),
  }
end

--- The fastest method that can serve, or the one that the operator has named.
---@param ctx ops.procedure.Context
---@param job mysql_ha.Rebuild
---@param wanted string?
---@return { name: string, skipped: string? }
local function choose_method(ctx, job, wanted)
  local reasons = {}
  for _, name in ipairs(copy_methods.candidates(job.donor, wanted)) do
    local obstacle = methods.obstacle(name, job) or name == "dump" and checks.lacking_for_dump(job)
    if not obstacle then return { name = name, skipped = reasons[1] } end
    reasons[#reasons + 1] = ("%s is not possible: %s"):format(name, obstacle)
  end
  ---@diagnostic disable-next-line: return-type-mismatch (ctx:refuse does not return)
  return ctx:refuse(table.concat(reasons, "; ") .. (job.target_version and "" or (". `%s` starts %s, also if it is "
    .. "fenced"):format(job.servers:command("rejoin --target " .. job.target.name), job.target.name)))
end

--- The disk that decides whether the old data can be kept: its free bytes, and the sizes of copy and old data.
---@param ctx ops.procedure.Context
---@param job mysql_ha.Rebuild
---@return { place: string, free: number, size: number, old: number }
local function measure(ctx, job)
  local on_target = job.directory and job.donor.has_files and {
    place = job.target.name, free = data.disk(job.target, job.directory),
    size = data.size_of_copy(job.donor, data.layout(job.donor)) + (job.contents.outer_size or 0),
    old = data.size_of_databases(job.target, job.directory),
  } or nil
  if on_target and on_target.free + on_target.old < on_target.size * MARGIN then
    ctx:refuse(("the copy needs %s on %s, which would have only %s free even after deleting its old data"):format(
      data.text(on_target.size * MARGIN), job.target.name, data.text(on_target.free + on_target.old)))
  end
  if job.method ~= "dump" then return assert(on_target) end
  local free, size, old = data.disk(nil, job.work), methods.dump.size(job.donor), methods.dump.size(job.target)
  if free < size * MARGIN then
    ctx:refuse(("the dump may need %s on this machine, and %s are free; choose another --save-to"):format(
      data.text(size * MARGIN), data.text(free)))
  end
  return { place = "this machine", free = free - old, size = size, old = old }
end

--- What a failover has switched off comes back with the target: semi-sync on the primary, and keepalived.
---@param ctx ops.procedure.Context
---@param job mysql_ha.Rebuild
local function restore_protection(ctx, job)
  local servers, target = job.servers, job.target
  ---@return mysql_ha.Server
  local function primary() return member.primary_of(ctx, servers, target, job.primary) end
  if settings.lossless and ctx:fact("semi-sync is off", function() return not semi_sync.of_primary(primary()) end) then
    local _, failure = ctx:try("semi-sync", function()
      servers:locked(function()
        ctx:step("switch semi-sync on", {
          title = "switch semi-sync on", repeatable = true,
          run = function() replication.acknowledge(servers, primary(), { source_enabled = "ON" }) end,
          -- A rollback may stop the target next. If no other replica acknowledges, all commits would then hang.
          undo = function()
            if not member.is_dispensable(servers, target.name) then
              semi_sync.set(primary(), { source_enabled = "OFF" })
            end
          end,
        })
      end)
    end, { "wait.timeout" })
    if failure then
      ctx:found(("%s is rebuilt, but semi-sync stays off: %s. `%s` names the next command"):format(target.name,
        server_text.message(failure.message), servers:command "status"))
    end
  end
  fence.restore_keepalived(ctx, target)
end

-- XAER_NOTA: the applier has to end an XA transaction that the server does not have.
local UNKNOWN_XID = 1397

--- Attaches the target. No resume can cure a copy that cannot follow the primary, so that ends the run with a finding.
---@param ctx ops.procedure.Context
---@param job mysql_ha.Rebuild
---@return boolean
local function replicates(ctx, job)
  local servers, target, lacking = job.servers, job.target, nil
  local _, failure = ops.try(function()
    member.replicate(ctx, servers, target, job.primary, job.channel, job.is_pair, true)
    lacking = not ctx.planning and ctx:fact("prepared XA transactions", function()
      local is_complete, seen = xa.is_complete(target, member.primary_of(ctx, servers, target, job.primary))
      return not is_complete and seen
    end)
  end, { "mysql.replication_broken", "procedure.goal" })
  local stopped_at = failure and (target.db:replica_status() or {}).applier_error
  if failure and not stopped_at then error(failure, 0) end
  if stopped_at and stopped_at.errno ~= UNKNOWN_XID then
    ctx:found(("%s has the copy, but its applier has stopped: %s; %srun `%s`"):format(target.name,
      server_text.message(stopped_at.message),
      (job.delay or 0) > 0 and ("when it stops there again after its delay of %d s, "):format(job.delay) or "",
      servers:command("repair --target " .. target.name)))
  elseif stopped_at or lacking then
    checks.mark_incomplete(ctx, target)
    ctx:found(("the copy on %s lacks an XA transaction that was prepared when the dump began: %s. A copy of files has "
      .. "no such gap. To try again, run `%s`"):format(target.name,
      stopped_at and server_text.message(stopped_at.message) or lacking,
      servers:command("rebuild --target " .. target.name .. (job.named_donor or "")
        .. (job.allow_stall and " --allow-stall" or ""))))
  end
  return not stopped_at and not lacking
end

--- The repair or rebuild that follows a finding knows only the delay that the server has. MySQL may refuse the change
--- while parallel appliers have left gaps, and a failed run would hold the target against that repair.
---@param ctx ops.procedure.Context
---@param job mysql_ha.Rebuild
local function delay_after_finding(ctx, job)
  if (job.delay or 0) == 0 then return end
  local _, failure = ctx:try("keep the delay", function() member.delay(ctx, job.target, job.delay) end, { "mysql.*" })
  if not failure then return end
  ctx:found(("%s has lost its delay of %d s: %s. When it replicates again, set MASTER_DELAY or SOURCE_DELAY there")
    :format(job.target.name, job.delay, server_text.message(failure.message)))
end

return procedure.define {
  summary = "Replace the data of a replica by a copy of another server",
  command_timeout = "60s",
  forbid_skips = "a server with a part of the data could become a replica",
  params = {
    -- A rebuild may take hours, so it holds only its target: the other servers can fail over meanwhile.
    servers = param.strings { default = { "@mysql" }, doc = "the primary and all its replicas" },
    target = param.host { doc = "the server to rebuild" },
    from = param.string { optional = true, doc = "the server to copy; default: a healthy replica, else the primary" },
    method = param.choice { choices = { "clone", "mariadb-backup", "dump" }, optional = true,
      doc = "default: the product's copy of the files if that is possible, else a dump" },
    data_directory = param.string { optional = true, doc = "the target's datadir, if its server is down" },
    save_to = param.path { default = ".", doc = "the directory for dumps" },
    allow_stall = member.ALLOW_STALL,
  },
  uses = { mysql = "change", ssh = "destroy", ["local"] = "destroy", http = "change", zk = "change" },
  run = function(ctx, p)
    local servers = groups.of_arguments { "--servers", table.concat(p.servers, ",") }
    local target = servers:get(p.target)
    start_if_fenced(ctx, servers, p)
    assumptions:require(ctx, servers, { "supported", "identity" })
    archive.require_dispensable_logs(ctx, servers, { p.target })
    local job = ctx:fact("servers", function() return inspect(ctx, servers, p) end)
    job.servers, job.target, job.donor, job.allow_stall = servers, target, servers:get(job.from), p.allow_stall
    job.named_donor = p.from and " --from " .. p.from
    -- Otherwise a wrong login would show only after the target's data has been replaced.
    ctx:require("the replication account works", function()
      return replication.can_log_in(job.donor, target, job.channel or replication.usual_settings(servers))
    end)

    local choice = ctx:fact("method", function() return choose_method(ctx, job, p.method) end)
    ctx:log(("%s is seeded from %s by %s%s"):format(target.name, job.donor.name, choice.name,
      choice.skipped and "; " .. choice.skipped or ""))
    if not p.from and job.from ~= job.primary then
      ctx:log(("The rows of %s are not compared with those of %s. If replicas may differ, first run `%s`, or use "
        .. "--from %s"):format(job.from, job.primary, servers:command "verify", job.primary))
    end
    if job.is_delay_inherited then
      ctx:log(("%s gets the delay of %d s from the journal of an interrupted rebuild. If it should have none, set "
        .. "MASTER_DELAY or SOURCE_DELAY to 0 there after this run"):format(target.name, job.delay))
    end
    checks.warn(ctx, job, choice.name)
    local method = methods[choice.name]
    job.method = choice.name
    job.work = ctx:fact("work", function() return method.new_work(job, p.save_to) end)
    if method.is_physical then member.require_restartable(ctx, target) end

    local space = ctx:fact("space", function() return measure(ctx, job) end)
    job.size, job.old_data = space.size, job.work .. (method.is_physical and "/old" or "-old.sql.gz")
    local lacks_room = space.free < space.size * MARGIN
    if lacks_room then
      data.ask_to_delete(ctx, job, ("It has %s, and %s has no room for the copy of %s beside it"):format(
        data.text(space.old), space.place, data.text(space.size)))
    end
    -- The primary must not replicate from a server whose data and GTIDs are being replaced.
    if job.is_source then ring.cut(ctx, servers:get(job.primary), target) end
    if lacks_room and method.is_physical then
      member.while_dispensable(ctx, servers, target, p.allow_stall, function() data.delete(ctx, job) end)
    end

    method.seed(ctx, job)
    if (job.delay or 0) > 0 then ctx:fact(DELAY_PENDING, function() return true end) end
    if not (replicates(ctx, job) and checks.has_all_tables(ctx, job)) then
      delay_after_finding(ctx, job)
      return { method = job.method, donor = job.donor.name, old_data = job.old_data }
    end
    if (job.delay or 0) > 0 then
      member.delay(ctx, target, job.delay)
      ctx:fact(DELAY_SET, function() return true end)
    end
    restore_protection(ctx, job)
    if job.old_data then
      ctx:log(("The old data of %s is in %s. Delete it when you no longer need it."):format(target.name, job.old_data))
    end
    return { method = job.method, donor = job.donor.name, old_data = job.old_data }
  end,
}
