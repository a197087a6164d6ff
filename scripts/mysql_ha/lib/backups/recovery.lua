-- The run of mysql_ha.recover and mysql_ha.restore_test.
local list, ops = require "ops.list", require "ops"
local archive, history = require "mysql_ha.lib.backups.archive", require "mysql_ha.lib.backups.history"
local cluster = require "mysql_ha.lib.backups.cluster"
local repositories = require "mysql_ha.lib.backups.repository"
local restore, spares = require "mysql_ha.lib.backups.restore", require "mysql_ha.lib.backups.spare"
local activate, stop = require "mysql_ha.lib.backups.activate", require "mysql_ha.lib.backups.stop"
local advice, groups = require "mysql_ha.lib.backups.advice", require "mysql_ha.lib.group"
local states = require "mysql_ha.lib.backups.states"
local printable = require("mysql_ha.lib.report").printable
local copy_back, kept = require "mysql_ha.lib.backups.copy_back", require "mysql_ha.lib.backups.kept"
local server_text = require "shared.lib.server.text"
local accident, take_back = require "mysql_ha.lib.backups.accident", require "mysql_ha.lib.backups.take_back"

---@alias mysql_ha.Refuser ops.procedure.Context|{ refuse: fun(self: any, reason: string) }

--- Runs checks.
---@param ctx ops.procedure.Context
---@param is_caught boolean?  true: a refusal is returned as the field `refusal`, and does not end the run
---@param checks fun(refuser: mysql_ha.Refuser): table
---@return table
local function refusable(ctx, is_caught, checks)
  if not is_caught then return checks(ctx) end
  local refusal
  local is_done, result = pcall(checks, { refuse = function(_, reason)
    refusal = reason
    error(reason, 0)
  end })
  if not is_done and not refusal then error(result, 0) end
  return is_done and result or { refusal = refusal }
end

--- The named or the newest backup, if it has no logs.
---@param catalog mysql_ha.Catalog
---@param name string?
---@return mysql_ha.Backup?
local function unlogged_backup(catalog, name)
  local all = list.filter(repositories.all_backups(catalog), function(one) return one.name == (name or one.name) end)
  return all[1] and all[#all].is_unlogged and all[#all] or nil
end

--- Archives the newest logs, unless the archive has the stop. A cluster that is lost does not prevent a recovery.
---@param ctx ops.procedure.Context
---@param group mysql_ha.Group
---@param repository mysql_ha.Repository
---@param wanted mysql_ha.Stop
---@param name string?  of the backup
---@return string?  why the archive may lack the newest transactions
---@return boolean?  true: no server answers
---@return boolean?  true: it has run its step
local function archive_first(ctx, group, repository, wanted, name)
  local need = ctx:fact("archive", function()
    local catalog = repository:catalog()
    if not catalog.backups[1] and not catalog.unlogged[1] then
      ctx:refuse(("%s has no backup. Check settings.mysql_ha.backup"):format(repository.name))
    end
    local members = group.names[1] and group:survey().members or {}
    local reachable = list.filter(members, function(one) return one.reachable end)
    local is_up = reachable[1]
    local owner = is_up and repository:other_owner(group)
    if owner then ctx:refuse(owner .. ". To recover that other cluster, use its inventory") end
    if not catalog.backups[1] or unlogged_backup(catalog, name) or stop.is_archived(catalog, wanted) then return {} end
    -- No log can have a mistyped GTID. Without the step, its refusal locks nothing.
    local having = wanted.gtid and list.filter(reachable, function(one)
      return not one.executed or not states.is_beyond(wanted.gtid.text, one.executed)
    end)
    if is_up and having and not having[1] then return {} end
    local obstacle = not is_up and "no server of the cluster answers" or repository:obstacle(group)
    return { is_due = not obstacle, obstacle = obstacle, is_lost = not is_up }
  end)
  if not need.is_due then return need.obstacle, need.is_lost end
  if ctx.planning and not wanted.is_latest then
    ctx:refuse(("the archive does not have that stop yet. A run first archives the newest logs, but a plan cannot. "
      .. "Run `%s`, and plan again"):format(group:command "archive_logs"))
  end
  return ctx:step("archive the newest logs", {
    title = "archive the newest logs; the recovery then has these transactions too", repeatable = true, assume = {},
    run = function()
      if ctx.planning then return repository:run(":", {}) end
      local result, failure = ops.try(function()
        return archive.run(repository, group, repository:catalog(), group:survey())
      end, archive.FAILURES)
      return { obstacle = failure and server_text.message(failure.message) or result.refusal }
    end,
    undo = function() end,
  }).value.obstacle, false, true
end

--- Reads every file that the recovery needs.
---@param ctx mysql_ha.Refuser
---@param repository mysql_ha.Repository
---@param backup mysql_ha.Backup
---@param pieces mysql_ha.Piece[]
local function require_intact(ctx, repository, backup, pieces)
  local files = { backup }  ---@type mysql_ha.Stored[]
  for _, piece in ipairs(pieces) do files[#files + 1] = piece.log end
  local damage = repository:damage(files)
  if damage then
    ctx:refuse(("%s. Restore it from another copy of the repository. Without one, --backup can name another backup, "
      .. "and an earlier stop needs fewer logs"):format(damage))
  end
end

--- Everything that can refuse the recovery.
---@param ctx mysql_ha.Refuser
---@param repository mysql_ha.Repository
---@param target mysql_ha.Server
---@param wanted mysql_ha.Stop
---@param p table
---@param unarchived string?
---@param named mysql_ha.NamedAccident?
---@return table  a mysql_ha.Recovery without its connections
local function inspect(ctx, repository, target, wanted, p, unarchived, named)
  local catalog = repository:catalog()
  local names = list.map(repositories.all_backups(catalog), function(backup) return backup.name end)
  if p.backup and not list.contains(names, p.backup) then
    ctx:refuse(("%s has no backup %s; it has %s"):format(repository.name, p.backup, table.concat(names, ", ")))
  end
  local unlogged = unlogged_backup(catalog, p.backup)
  if unlogged and wanted.is_latest then
    require_intact(ctx, repository, unlogged, {})
    return { spare = spares.inspect(ctx, target, repository, unlogged, {}, p), backup = unlogged, count = 0,
      result = unlogged.gtids, table = p.table, lines = {} }
  elseif unlogged and (p.backup or not catalog.backups[1]) then
    ctx:refuse(("the server had no binary log with GTIDs at the backup %s, so there is no point to stop at. For the "
      .. "data of that backup, use --until latest --backup %s"):format(unlogged.name, unlogged.name))
  end
  local goal, problem = stop.resolve(repository, catalog, wanted, p.backup)
  if not goal then
    ctx:refuse(problem .. (unarchived and ". Newer logs are not archived: " .. unarchived or ""))
  end
  ---@cast goal -nil
  local pieces = assert(history.route(catalog, goal.backup, goal.state, goal.server))
  local ending = wanted.time or goal.found and goal.found.stop.time or math.huge
  for _, one in ipairs(catalog.unlogged) do
    if goal.backup.finished < one.finished and one.finished < ending then
      ctx:refuse(("the binary log was off between the backup %s and that point, so changes would be missing. For the "
        .. "data of that period, use --until latest --backup %s"):format(goal.backup.name, one.name))
    end
  end
  local taken, applied, lines = nil, pieces, nil
  if named then
    taken, applied, lines = accident.inspect(ctx, repository, catalog, goal, restore.count(pieces), named)
  end
  local spare = spares.inspect(ctx, target, repository, goal.backup, applied, p)
  require_intact(ctx, repository, goal.backup, applied)
  return { spare = spare, backup = goal.backup, state = goal.state, server = goal.server, count = restore.count(pieces),
    result = history.result(goal.backup, pieces), table = p.table or advice.table_of(goal.found),
    accident = taken, lines = lines or list.map(advice.around(goal, assert(history.tip(catalog))), printable) }
end

--- Everything before the first change of the target.
---@param ctx ops.procedure.Context
---@param p table
---@param group mysql_ha.Group
---@return table?  a mysql_ha.Recovery; nil: it is refused, and the run has to end
local function prepare(ctx, p, group)
  local wanted, problem = stop.parse(p.before, p["until"])
  local named
  if p.take_back then
    named, problem = accident.parse(p)
    wanted = named and named.first
  end
  if not wanted then return ctx:refuse(assert(problem)) end
  if p.table and not p.table:find("^[^.]+%..") then
    ctx:refuse(("name --table %q as DATABASE.TABLE"):format(p.table))
  end
  if p.into and not p.into:find("^/") then ctx:refuse(("--into needs an absolute path, not %q"):format(p.into)) end
  local selection = named and take_back.SELECTION
  if p.copy_back then
    selection, problem = copy_back.parse(p.copy_back)
    if not selection then ctx:refuse(assert(problem)) end
    if not p.into then ctx:refuse "--copy-back reads from a private server; add --into DIRECTORY" end
  end
  local repository, target = repositories.open(), groups.open({ p.target }).servers[1]
  if not target.has_files then ctx:refuse(target:why_no_files()) end
  if not p.into then
    ctx:fact("the target is a spare", function()
      local is_idle, seen = spares.is_idle(group, target)
      return is_idle or ctx:refuse(("%s is no spare: %s. Name a server that serves nobody, or recover beside its "
        .. "server with --into DIRECTORY"):format(target.name, seen))
    end)
  end

  local unarchived, is_lost, has_archived = archive_first(ctx, group, repository, named and named.last or wanted,
    p.backup)
  -- After a change, ctx:refuse would leave the run unfinished, and the target locked against the corrected command.
  -- A finished run cannot have the exit code 5, which callers of the swap rely on.
  local must_finish = not ctx.planning and (has_archived and p.into ~= nil or p.test)
  local job = ctx:fact("recovery", function()
    return refusable(ctx, must_finish, function(refuser)
      local copy = selection and copy_back.inspect(refuser, group, target, selection)
      local found = inspect(refuser, repository, target, wanted, p, unarchived, named)
      found.copy = copy
      return found
    end)
  end)
  if job.refusal then return ctx:found("the recovery is refused: " .. job.refusal) end
  job.target, job.repository, job.is_test, job.cleans_up = target, repository, p.test, p.cleans_up
  job.unarchived = wanted.is_latest and (p.test or not is_lost) and unarchived
  ctx:log(job.backup.is_unlogged and ("The backup %s has no binary log, so the recovery ends with its data of %s")
    :format(job.backup.name, stop.time_text(job.backup.finished))
    or ("The recovery begins with the backup %s, and ends with the GTIDs %s"):format(job.backup.name, job.result))
  for _, line in ipairs(job.lines) do ctx:log(line) end
  if unarchived and wanted.is_latest then ctx:log("Later transactions are not archived: " .. unarchived) end
  if job.accident and not accident.ask(ctx, job.accident) then
    local reason = "nothing is taken back. Choose the transactions with --table, or list their GTIDs"
    if not must_finish then ctx:refuse(reason) end
    return ctx:found(reason)
  end
  if not p.test and not p.into then activate.ask(ctx, job) end
  return job
end

---@param ctx ops.procedure.Context
---@param job mysql_ha.Recovery
local function record_test(ctx, job)
  local repository = job.repository
  ctx:step("record the test", {
    title = ("note in %s that the backup can be recovered"):format(repository.name), repeatable = true,
    run = function()
      -- A copy of the repository may be read-only, and retention may have deleted the backup meanwhile.
      local _, failure = ops.try(function() repository:note_test(job.backup) end, { "ssh.exit", "local.exit" })
      if failure then ctx:log("The test is not noted: " .. failure.message) end
    end,
    undo = function() end,
  })
end

---@param ctx ops.procedure.Context
---@param p table  the parameters of mysql_ha.recover, and `cleans_up`: the copy is deleted however the run ends
---@return table?
return function(ctx, p)
  local group = cluster(table.concat(p.servers, ","))
  local job = prepare(ctx, p, group)
  if not job then return nil end
  local work, swaps, is_kept = job.spare.work, not p.test and not p.into, p.into and not p.test and not job.accident
  if p.cleans_up then ctx:cleanup("delete the copy", function() restore.clear(job) end) end
  restore.copy(ctx, job)
  if swaps then
    activate.around(ctx, job, group, function(before) restore.replay(ctx, job, before) end)
  else
    restore.replay(ctx, job)
  end
  if p.into then
    ctx:step("serve", { title = ("start a private server on the socket %s/socket"):format(work), repeatable = true,
      run = function() kept.serve(job) end, undo = function() end })
  end
  if job.spare.refusal then
    ctx:found(("the backup is intact, but %s would refuse the recovery: %s"):format(p.target, job.spare.refusal))
  else
    record_test(ctx, job)
  end
  local sums = job.accident and take_back.steps(ctx, job, group)
  local is_copied = job.copy and not job.accident and copy_back.steps(ctx, job, group)
  if not is_kept and not p.cleans_up then
    ctx:step("clear", { title = ("delete the %s in %s"):format(swaps and "helper files" or "copy", work),
      repeatable = true, run = function() restore.clear(job) end, undo = function() end })
  end

  if job.unarchived then ctx:found("the result lacks the transactions that are not archived: " .. job.unarchived) end
  if job.backup.memory_tables then
    ctx:found(("the MEMORY tables %s are empty, and logged statements that read them have seen no rows"):format(
      table.concat(job.backup.memory_tables, ", ")))
  end
  if job.backup.losses then ctx:found("the backup is a dump that is not exact: " .. job.backup.losses) end
  local taken_back = sums and take_back.report(ctx, job.copy, sums)
  if not p.test and not ctx.planning and not job.accident then
    local primary = ctx:fact("primary", function() return group.names[1] and group:survey().primary or false end)
    local lines = is_kept and kept.advice(job) or advice.afterwards(job, primary or nil)
    if primary and not job.copy then lines[#lines + 1] = advice.copy_back(job, group, p) end
    for _, line in ipairs(lines) do ctx:log(printable(line)) end
  end
  return { backup = job.backup.name, gtids = job.result, transactions = job.count,
    old_data = swaps and work .. "/old" or nil, directory = is_kept and work or nil,
    schema = (sums or is_kept and is_copied) and job.copy.schema or nil, take_back = taken_back }
end
