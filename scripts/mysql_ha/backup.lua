-- opshost run mysql_ha.backup: for a timer. Copies one server to the repository, archives the logs that follow the
-- copy, and deletes expired backups. It locks no server, so an interrupted run does not prevent the next one.
local list, ops, procedure = require "ops.list", require "ops", require "ops.procedure"
local archive, copy = require "mysql_ha.lib.backups.archive", require "mysql_ha.lib.backups.copy"
local data, groups = require "mysql_ha.lib.seed.data", require "mysql_ha.lib.group"
local history = require "mysql_ha.lib.backups.history"
local repositories = require "mysql_ha.lib.backups.repository"
local applier, room = require "mysql_ha.lib.backups.applier", require "mysql_ha.lib.backups.room"
local library, single = require "mysql_ha.library", require "mysql_ha.lib.single"
local server_text = require "shared.lib.server.text"
local param, settings = procedure.param, library.settings

-- The locks show that no other backup is copying, and that no killed one is still receiving its data.
local DELETE_UNFINISHED = [[
exec 9>>backup.lock 8>>copy.lock
flock -w 60 8 && flock -w 60 9 || { echo "another backup is running" >&2; exit 1; }
for folder in backups/*T*Z-*; do [ -e "$folder/manifest.json" ] || rm -rf "$folder"; done
find logs -name '*.part' -mmin +1440 -delete]]

---@param ctx ops.procedure.Context
---@param group mysql_ha.Group
---@param repository mysql_ha.Repository
---@param p table
---@param restarted string?  a replica whose applier a plan has not really started
---@return table
local function inspect(ctx, group, repository, p, restarted)
  local survey = group:survey()
  local only = single.name(survey)
  local unlogged = only and single.why_unlogged(group:get(only))
  local obstacle = repository:obstacle(group)
    or not survey.primary and ("%d servers are writable, so it is unknown which one has the right data; see `%s`")
      :format(#survey.writable, group:command "status")
    or copy.is_running(repository) and ("another backup is writing to %s"):format(repository.name)
    or not unlogged and archive.obstacle(group:get(survey.primary), only ~= nil)
  if obstacle then ctx:refuse(obstacle) end
  local names = copy.sources(group, survey)
  if restarted then table.insert(names, #names, restarted) end
  if p.from and not list.contains(names, p.from) then
    ctx:refuse(("%s is not an up-to-date replica without errant transactions, filters and skipped errors; --from can "
      .. "be %s"):format(p.from, table.concat(names, " or ")))
  end
  local job = copy.inspect(ctx, group:get(p.from or names[1]), repository, p.method)
  job.unlogged, job.backup.is_unlogged = unlogged, unlogged and true
  return job
end

--- Starts the applier that a killed backup has left stopped.
---@param ctx ops.procedure.Context
---@param group mysql_ha.Group
---@return string?  its server
local function restart_applier(ctx, group)
  local left = ctx:fact("stopped applier", function() return applier.left_stopped(group) end)
  if not left then return nil end
  ctx:step("start the applier", {
    title = ("start the applier of %s, which a killed backup has stopped"):format(left.server), repeatable = true,
    run = function()
      applier.start(group, left)
      local primary = not ctx.planning and group:survey().primary
      if not primary then return end
      group:get(left.server).db:wait_caught_up(group:get(primary).db, { timeout = settings.times.copy })
    end,
  })
  return left.server
end

--- Archives the logs, and then makes the backup count. A backup is worth keeping also if its logs cannot be archived.
---@param repository mysql_ha.Repository
---@param group mysql_ha.Group
---@param backup mysql_ha.Backup
---@return { problems: string[], refusal: string? }
local function publish(repository, group, backup)
  local catalog = repository:catalog()
  catalog.backups = list.filter(catalog.backups, function(one) return one.name ~= backup.name end)
  catalog.backups[#catalog.backups + 1] = backup
  local result, failure = ops.try(function()
    if backup.is_unlogged then return { problems = {} } end
    return archive.run(repository, group, catalog, group:survey())
  end, archive.FAILURES)
  result = result or { problems = { "the logs are not archived: " .. server_text.message(failure.message) } }
  if result.is_reused then
    repository:delete({ backup }, {})
    return { problems = {}, refusal = result.refusal }
  end
  -- A later backup deletes the data of one that was interrupted before this point.
  if not repository:read({ "stat", "-c", "%s", repository:path(backup.path) }, { accept = "any" }).stdout
    :find(("^%d\n"):format(backup.size)) then
    return { problems = {}, refusal = "a later backup has deleted this copy. Run " .. group:command "backup" }
  end
  repository:write(("backups/%s/manifest.json"):format(backup.name), backup)
  result.problems[#result.problems + 1] = result.refusal
  return { problems = result.problems }
end

return procedure.define {
  summary = "Copy one server to the repository of backups", replaceable = true,
  forbid_skips = "an incomplete backup could count",
  params = {
    servers = param.strings { default = { "@mysql" }, doc = "the primary and all its replicas" },
    from = param.string { optional = true, doc = "the server to copy; default: a healthy replica, else the primary" },
    method = param.choice { choices = { "clone", "mariadb-backup", "dump" }, optional = true,
      doc = "default: the product's copy of the files if that is possible, else a dump" },
  },
  uses = { mysql = "change", ssh = "destroy", ["local"] = "destroy" },
  run = function(ctx, p)
    local group, repository = groups.of_arguments { "--servers", table.concat(p.servers, ",") }, repositories.open()
    local restarted = restart_applier(ctx, group)
    local job = ctx:fact("source", function()
      return inspect(ctx, group, repository, p, ctx.planning and restarted or nil)
    end)
    job.server, job.repository = group:get(job.backup.server), repository
    if job.skipped then ctx:log(("The backup is a dump, because %s"):format(job.skipped)) end
    if job.unlogged then ctx:log("Warning: " .. job.unlogged) end
    if job.remote_tables then
      ctx:log(("Warning: the rows of %s are outside of %s. The backup does not have them, and a recovery leaves out "
        .. "their changes"):format(table.concat(job.remote_tables, ", "), job.server.name))
    end
    local shortage = job.needs_room and room.make(ctx, repository, job.needs_room)
    if shortage then
      ctx:found("no backup is taken: " .. shortage)
      return nil
    end
    ctx:step("prepare the repository", {
      title = ("create %s if needed, and delete what interrupted backups have left there"):format(repository.name),
      repeatable = true,
      run = function()
        -- Every plan of a backup has commands with this directory.
        if library:is_planned(repository.directory) then
          ctx:refuse(("a backup cannot follow a saved plan, because its name and the logs that it archives are unknown "
            .. "until it runs. Run `%s`, without --as-planned"):format(group:command "backup"))
        end
        repository:claim(group)
        repository:run(DELETE_UNFINISHED, {})
      end,
    })
    local backup = copy.take(ctx, job)
    local published = ctx:step("publish", {
      title = "archive the newest logs, and write the backup's manifest", repeatable = true,
      assume = { problems = {} },
      run = function()
        if backup then return publish(repository, group, backup) end
        repository:write(("backups/%s/manifest.json"):format(job.backup.name), job.backup)
      end,
    }).value
    if published.refusal then
      ctx:found("the backup is discarded: " .. published.refusal)
      return nil
    end
    for _, problem in ipairs(published.problems) do ctx:found(problem) end
    if backup and backup.losses then
      ctx:found(("the dump is not an exact copy: %s. A copy of the files would be"):format(backup.losses))
    end
    if job.tablespace and job.backup.method == "dump" then
      ctx:found(("a dump does not create the tablespace %s, so its recovery fails at a table in it. Move these tables "
        .. "with ALTER TABLE ... TABLESPACE = innodb_file_per_table, drop the tablespace, and take a new backup")
        :format(job.tablespace))
    end
    ctx:step("retention", {
      title = ("delete the backups and logs that no recovery of the last %s needs, except the last tested backup")
        :format(ops.duration_text(settings.backup.keep)),
      repeatable = true, irreversible = "the deleted backups", needs_no_undo = true,
      run = function()
        local catalog = repository:catalog()
        if not backup then
          table.insert(catalog.backups, { gtids = (catalog.tip or {}).gtids or "", finished = os.time() })
        end
        local backups, logs = history.expired(catalog, (backup and backup.finished or os.time()) - settings.backup.keep)
        if backups[1] or logs[1] then repository:delete(backups, logs) end
        if backups[1] then
          ctx:log("Expired: " .. table.concat(list.map(backups, function(one) return one.name end), ", "))
        end
      end,
    })
    if not backup then return nil end
    ctx:log(("The backup %s of %s has %s, and the GTIDs %s"):format(backup.name, backup.server, data.text(backup.size),
      backup.gtids ~= "" and backup.gtids or "(none)"))
    return { name = backup.name, server = backup.server, method = backup.method, gtids = backup.gtids }
  end,
}
