-- opshost plan zookeeper.restore --from backups/monday
local list, ops, procedure = require "ops.list", require "ops", require "ops.procedure"
local backups, closing = require "zookeeper.lib.backups", require "zookeeper.lib.checks.closing"
local files, format = require "zookeeper.lib.files", require "zookeeper.lib.format"
local group, health = require "zookeeper.lib.group", require "zookeeper.lib.health"
local fence, layout = require "zookeeper.lib.recovery.fence", require "zookeeper.lib.layout"
local param, settings = procedure.param, require("zookeeper.library").settings

-- The restored ensemble continues this many epochs after the last known one. So a fenced member cannot win an election
-- with its old data, and clients that have seen lost transactions are accepted again.
local EPOCH_MARGIN = 1000

-- The comparison records a stale quorum only as this text.
local STALE_QUORUM = " leads a quorum that has started again from older data or none"

---@param zxid string
---@return integer
local function epoch_of(zxid) return tonumber(zxid:sub(1, 8), 16) end

--- The last transaction in a member's files, and the highest epoch that it has accepted.
---@param member zookeeper.Member
---@return string zxid
---@return integer epoch
local function position_of(member)
  local last, logs = health.zxid("0"), files.list(member, "log")
  local function note(zxid) last = zxid > last and zxid or last end
  for _, snapshot in ipairs(files.list(member, "snapshot")) do note(snapshot.zxid) end
  if logs[1] then
    note(logs[#logs].zxid)
    local _, is_damaged = format.scan_log(logs[#logs], member.host, note)
    -- The rest of a damaged log has at least one more transaction.
    if is_damaged then note(last:sub(1, 8) .. ("%08x"):format(tonumber(last:sub(9), 16) + 1)) end
  end
  local path = member.layout.data_dir .. "/version-2/acceptedEpoch"
  local accepted = ops.try(function() return member.host:read_file(path) end, { "ssh.not_found" })
  return last, math.max(epoch_of(last), tonumber(accepted or "") or 0)
end

--- The refusal and the next commands, if members serve the restored data before the run has started them.
---@param ensemble zookeeper.Group
---@param survey zookeeper.Survey
---@param epoch integer  in which the restored data continues
---@return string?
local function restored_quorum(ensemble, survey, epoch)
  if not survey.leader or epoch_of(survey.by_name[survey.leader].zxid) < epoch then return nil end
  return ("restored members have started by themselves, and %s leads them. A rollback would discard their new "
    .. "writes. %s; then, for each member that does not serve, run `%s`")
    :format(survey.leader, procedure.abandon_advice "started", ensemble:command "rebuild --target MEMBER")
end

--- What the restore would discard of a serving quorum; nil: there is none.
---@param ensemble zookeeper.Group
---@param backup zookeeper.Backup
---@param found { losses: string[], epoch: integer }?  the comparison, once it is recorded
---@return string? loss
---@return boolean? is_current  the quorum has reached the backup's position, so --accept-loss does not replace it
local function quorum_loss(ensemble, backup, found)
  local survey = health.survey(ensemble)
  if not survey.leader then return nil end
  local zxid = survey.by_name[survey.leader].zxid
  local restored = found and restored_quorum(ensemble, survey, found.epoch)
  if restored then return restored, true end
  -- The stop of a stale quorum's leader causes an election. That raises the zxid, but adds no transaction.
  local was_stale = found and (found.losses[1] or ""):find(STALE_QUORUM, 1, true)
  if zxid < backup.zxid or was_stale and zxid:sub(9) == "00000000" then return survey.leader .. STALE_QUORUM, false end
  return ("the ensemble has a quorum, led by %s. For one damaged member use zookeeper.rebuild. To replace the data of a"
    .. " working ensemble, stop its members first"):format(survey.leader), true
end

--- What the restore would discard of a member's files; nil: the backup has all of its writes.
---@param member zookeeper.Member
---@param directory string
---@param backup zookeeper.Backup
---@return string? loss
---@return integer epoch  the highest one that it has accepted
local function member_loss(member, directory, backup)
  if member.layout.error then return member.name .. " cannot be read, and may have newer data", 0 end
  local last, accepted = position_of(member)
  return last > backup.zxid and member.name .. " has newer data, up to " .. health.zxid_text(last)
    or backups.other_history(member, directory, backup), accepted
end

--- What the restore would discard, and the epoch in which it continues.
---@param ctx ops.procedure.Context
---@param ensemble zookeeper.Group
---@param directory string
---@param backup zookeeper.Backup
---@return { losses: string[], epoch: integer }
local function compare(ctx, ensemble, directory, backup)
  local quorum, is_current = quorum_loss(ensemble, backup)
  if quorum and is_current then ctx:refuse(quorum) end
  local losses, epoch = { quorum }, epoch_of(backup.zxid)
  for _, member in ipairs(ensemble.members) do
    local loss, accepted = member_loss(member, directory, backup)
    losses[#losses + 1], epoch = loss, math.max(epoch, accepted)
  end
  return { losses = losses, epoch = epoch + EPOCH_MARGIN }
end

--- Allows the changes of `body` only while a new run would be allowed too. Members can boot, form a quorum and
--- acknowledge writes while the operator is deciding, or between an interruption and its resume.
---@param ctx ops.procedure.Context
---@param ensemble zookeeper.Group
---@param job { from: string, backup: zookeeper.Backup, accept_loss: boolean, found: table }
---@param replaced zookeeper.Member?  whose files `body` replaces. Those of the others are being moved at the same time
---@param body function
local function guard(ctx, ensemble, job, replaced, body)
  ctx:guard(replaced and "no quorum has formed, and no data is newer" or "no quorum has formed", function()
    local loss, is_current = quorum_loss(ensemble, job.backup, job.found)
    if is_current then return false, loss end
    if job.accept_loss then return true, loss or "none" end
    loss = loss or replaced and member_loss(replaced, job.from, job.backup)
    return not loss, loss and loss .. ". To discard that, abandon this run and restore with --accept-loss" or "none"
  end, body, { in_rollback = false })
end

--- Lets a rollback of `body` move a member's old files back only while the restored data is unused. Members that boot
--- with the restored data can acknowledge writes, although the run has not reached its point of no return.
---@param ctx ops.procedure.Context
---@param ensemble zookeeper.Group
---@param members zookeeper.Member[]  all that get the backup
---@param replaced zookeeper.Member
---@param epoch integer  in which the restored data continues
---@param body function
local function guard_rollback(ctx, ensemble, members, replaced, epoch, body)
  ctx:guard("the restored data is unused", function()
    local restored = restored_quorum(ensemble, health.survey(ensemble), epoch)
    if restored then return false, restored end
    for _, member in ipairs(members) do
      -- Another member that cannot be read keeps its writes, because its own undo fails here.
      local logs = member == replaced and files.list(member, "log")
        or ops.try(function() return files.list(member, "log") end, { "ssh.*" }) or {}
      -- After a start, a server begins a new log, and names it after the first transaction.
      if logs[1] and epoch_of(logs[#logs].zxid) >= epoch then
        return false, ("restored members have run by themselves, and %s has new writes in %s. A rollback would "
          .. "discard them. %s; then run `%s`"):format(member.name, logs[#logs].path,
          procedure.abandon_advice "started", ensemble:command "recover")
      end
    end
    return true, "no member serves it or has written to it"
  end, body, { in_rollback = true })
end

--- Refuses a backup with which a member would not start: that would show only after the point of no return.
---@param ctx ops.procedure.Context
---@param members zookeeper.Member[]
---@param backup zookeeper.Backup
local function require_loadable(ctx, members, backup)
  for _, member in ipairs(members) do
    local installed = backups.installed_version(member)
    local obstacle = backups.obstacle(backup, installed or "3.4.0")
    if obstacle and installed then
      ctx:refuse(("%s has ZooKeeper %s, which cannot load this backup of %s: %s. Install %s first, or use"
        .. " zookeeper.export and zookeeper.import"):format(member.name, installed, backup.version, obstacle,
        backup.version))
    elseif obstacle then
      ctx:log(("the version that is installed on %s is unknown. Make sure that it is not older than %s"):format(
        member.name, backup.version))
    end
  end
end

---@param ctx ops.procedure.Context
---@param member zookeeper.Member
---@param job { from: string, backup: table, old: string, epoch: integer, addition: zookeeper.Addition|false }
local function upload(ctx, member, job)
  local host, incoming = member.host, "/" .. job.old .. ".incoming"
  ctx:step("upload", { title = "copy the backup to " .. member.layout.data_dir .. incoming, repeatable = true,
    run = function()
      for _, directory in ipairs(files.directories(member)) do
        host:run { "sh", "-ec", '[ -d "$1" ] || install -d -o "$2" -m 0750 "$1"; mkdir -p -m 0700 "$1$3"', "sh",
          directory, settings.user, incoming }
      end
      for _, file in ipairs(job.backup.files) do
        local directory = file.name:find("^log") and member.layout.log_dir or member.layout.data_dir
        host:put(job.from .. "/" .. file.name, directory .. incoming .. "/" .. file.name, { mode = "0600" })
      end
      if not backups.snapshot_of(job.backup) then
        host:write_file(member.layout.data_dir .. incoming .. "/snapshot.0", backups.empty_snapshot(),
          { mode = "0600" })
      elseif job.addition then
        backups.add(host, member.layout.data_dir .. incoming .. "/" .. backups.snapshot_of(job.backup), job.addition)
      end
      for _, name in ipairs { "acceptedEpoch", "currentEpoch" } do
        host:write_file(member.layout.data_dir .. incoming .. "/" .. name, ("%d"):format(job.epoch))
      end
    end,
    undo = function()
      for _, directory in ipairs(files.directories(member)) do host:run { "rm", "-rf", "--", directory .. incoming } end
    end })
end

return procedure.define {
  summary = "Replace the data of all members with a backup, after a lost quorum",
  command_timeout = "60s",
  forbid_skips = "a member with other data could take over the ensemble",
  params = {
    servers = group.PARAM,
    from = param.path { doc = "the directory of zookeeper.backup" },
    accept_loss = param.boolean { default = false, doc = "also if a member has or may have newer data" },
  },
  uses = { ssh = "change", zk = "observe", ["local"] = "observe" },
  run = function(ctx, p)
    local backup = ctx:fact("backup", function() return backups.verified(ctx, p.from) end)
    local ensemble = layout.require(ctx, group.open(p.servers))
    local members = list.filter(ensemble.members, function(member) return not member.layout.error end)
    local missing = list.filter(ensemble.members, function(member) return member.layout.error end)
    if #list.filter(members, function(member) return member.layout.is_voter end) < health.majority(ensemble) then
      ctx:refuse("too few voters are reachable by ssh to form a quorum; repair " .. group.names(missing),
        missing[1].layout.error)
    end
    local function on_all(name, fn)
      ctx:group(name, function()
        ctx:each(list.map(members, function(member) return member.name end), {},
          function(one) fn(ensemble:get(one)) end)
      end)
    end

    local found = ctx:fact("comparison", function()
      require_loadable(ctx, members, backup)
      return compare(ctx, ensemble, p.from, backup)
    end)
    local age = ctx:fact("age", function() return ops.duration_text(math.max(os.time() - backup.taken, 0)) end)
    local newer = found.losses[1] and table.concat(found.losses, "; ") or "No member has newer data"
    local facts = ("The backup of %s (version %s) is %s old, and ends at %s. %s."):format(backup.servers,
      backup.version, age, health.zxid_text(backup.zxid), newer)
    if found.losses[1] and not p.accept_loss then
      ctx:refuse(facts .. " If a quorum still has its data, start those members instead. Otherwise add --accept-loss")
    end
    ctx:confirm("restore", { text = facts .. " All later writes are lost. Replace the data of all members?" })
    -- These members keep their old data. If one joined the restored ensemble, it could serve the discarded writes.
    for _, member in ipairs(missing) do fence(ctx, member) end

    local job = { from = p.from, backup = backup, old = files.name_for_old(ctx, members), epoch = found.epoch,
      accept_loss = p.accept_loss, found = found }
    job.addition = ctx:fact("addition to the snapshot", function() return backups.config_addition(p.from, backup) end)
    -- Each phase ends on all members before the next begins. So a failed upload stops no server, and no server still
    -- runs with the old data when the first member is cleared.
    on_all("prepare", function(member) upload(ctx, member, job) end)
    on_all("stop", function(member) guard(ctx, ensemble, job, nil, function() member:ensure_stopped(ctx) end) end)
    -- All members are compared before the first one is cleared, so that a refusal leaves all files in place.
    ctx:require("no member has got newer data", function()
      local losses = p.accept_loss and {} or compare(ctx, ensemble, p.from, backup).losses
      return losses[1] == nil, losses[1] or "none"
    end, { recheck = false })
    on_all("clear", function(member)
      guard_rollback(ctx, ensemble, members, member, job.epoch, function()
        guard(ctx, ensemble, job, member, function() files.set_aside(ctx, member, job.old) end)
      end)
    end)
    on_all("install", function(member)
      guard(ctx, ensemble, job, member, function()
        ctx:step("install", { title = "make the backup the member's data", repeatable = true, impact = "none",
          run = function() files.install(member, job.old) end, undo = function() end })
      end)
    end)

    ctx:point_of_no_return("start", "the restored ensemble then acknowledges writes that the old files lack")
    on_all("start", function(member)
      local watch = member:watch(ctx)
      ctx:step("start", { repeatable = true, timeout = settings.times.start, every = 0.5,
        run = function() watch:start(settings.times.start) end,
        verify = watch:checking(function() return health.stay_in_sync(ensemble, { member }) end) })
    end)
    for _, member in ipairs(missing) do
      ctx:found(("%s still has its old data. Before it starts, run `%s`"):format(member.name,
        ensemble:command("rebuild --target " .. member.name)))
    end
    closing.check(ctx, ensemble, members)
  end,
}
