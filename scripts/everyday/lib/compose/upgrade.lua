-- The steps of compose.upgrade: a release with a new tag, a backup of the database, and a migration.
local list, ops = require "ops.list", require "ops"
local keys = require("ops.table").keys
local databases, release = require "everyday.lib.compose.database", require "everyday.lib.compose.release"
local rollback, tag = require "everyday.lib.compose.rollback", require "everyday.lib.compose.tag"
local warn_operator = require "everyday.lib.warn_operator"

--- An application may crash once or twice while its database starts.
local MAX_RESTARTS = 2

local function nothing() end

---@param services table<string, table>
---@param names string[]
---@param found table<string, true>
---@return table<string, true>  `found`, with all that these services depend on
local function dependencies(services, names, found)
  for _, name in ipairs(names) do
    for needed in pairs((services[name] or {}).depends_on or {}) do
      if not found[needed] then
        found[needed] = true
        dependencies(services, { needed }, found)
      end
    end
  end
  return found
end

--- The application, and the other running services that may write to its database. A connection pooler keeps running.
---@param services table<string, table>
---@param before table<string, table>
---@param images table<string, string>  of the services that get the tag
---@param options table
---@return string[]
local function writers(services, before, images, options)
  local needed = dependencies(services, options.services, {})
  local names = { unpack(options.services) }
  for _, name in ipairs(keys(services)) do
    local state = (before[name] or {}).state
    local is_client = (services[name].depends_on or {})[options.database_service] and not needed[name]
    local runs = state == "running" or state == "restarting"
    if runs and (images[name] or is_client) and not list.contains(names, name) then table.insert(names, name) end
  end
  return names
end

--- A server that has upgraded its files cannot go back to its old image.
---@param project everyday.ComposeProject
---@param service string?
---@param before table<string, table>
---@param images table<string, string>
local function keep_database_image(project, service, before, images)
  local settings = service and project:services()[service]
  if not settings then return end
  if images[service] then
    project.ctx:refuse(("the database service %s would get the application's tag, and a newer database could not go"
      .. " back. Give it a tag of its own"):format(service))
  end
  if before[service] and project:image_id(settings.image) ~= before[service].image_id then
    project.ctx:refuse(("the database service %s would be recreated with another image of %s, and a newer database"
      .. " could not go back. Upgrade it first, or put its running image in the files"):format(service, settings.image))
  end
end

--- The other services that are already broken. The release does not wait for them.
---@param project everyday.ComposeProject
---@param before table<string, table>
---@param images table<string, string>
---@return table<string, true>
local function already_broken(project, before, images)
  local found = {}
  for _, name in ipairs(keys(before)) do
    local it = before[name]
    local has_crashed = it.state == "restarting" or it.state == "exited" and it.exit_code ~= 0
    if not images[name] and (has_crashed or it.state == "running" and it.health == "unhealthy") then
      found[name] = true
      warn_operator(project.ctx, ("the service %s is already %s, so its health does not count")
        :format(name, has_crashed and it.state or "unhealthy"))
    end
  end
  return found
end

--- What works now, and has to work after the release and after a rollback.
---@param project everyday.ComposeProject
---@param before table<string, table>
---@param images table<string, string>
---@param options table
---@return table
local function observe(project, before, images, options)
  local ports, main = {}, options.services[1]
  for _, it in ipairs(project:containers()) do
    if images[it.service] and it.state == "running" and not it.health then
      ports[it.service] = project:listening_ports(it)
    end
  end
  local has_health_check = (before[main] or {}).health or project:services()[main].healthcheck
  if not (options.url or has_health_check or (ports[main] or {})[1]) then
    warn_operator(project.ctx, ("the service %s has no health check and listens on no exposed port, so only a crash in"
      .. " its first seconds fails the release. Give `url`, or add a `healthcheck`"):format(main))
  end
  return { ports = ports, broken = already_broken(project, before, images) }
end

---@param project everyday.ComposeProject
---@param database everyday.ComposeDatabase
---@param service string
---@param before table<string, table>
local function start_database(project, database, service, before)
  project.ctx:step("start the database", { run = database.start, title = "start " .. service,
    undo = function()
      if not before[service] then
        project:send({ "rm", "--stop", "--force", "--", service })
      elseif before[service].state ~= "running" then
        project:send({ "stop", "--", service })
      end
    end })
end

---@param database everyday.ComposeDatabase
---@param options table
---@param action "try"|"backup"
---@param methods table<string, string>?  for a backup: those that the trial has chosen
---@return table<string, string> paths  of each database's dump
---@return table<string, string> methods
local function dump_all(database, options, action, methods)
  local paths, chosen, time = {}, {}, os.date("%Y%m%d-%H%M%S")
  local wanted = options.copy and "copy" or options.copy == false and "dump" or nil
  for _, name in ipairs(options.databases) do
    paths[name] = ("%s/%s-%s-%s.sql.gz"):format(options.backups, name, time, action == "try" and "trial" or "release")
    chosen[name] = database.dump(action, name, paths[name], (methods or {})[name] or wanted)
  end
  return paths, chosen
end

---@param database everyday.ComposeDatabase
---@param paths table<string, string>
local function restore_all(database, paths)
  database.await()
  for _, name in ipairs(keys(paths)) do
    database.dump("rescue", name, (paths[name]:gsub("release%.sql%.gz$", "rollback.sql.gz")))
  end
  for _, name in ipairs(keys(paths)) do database.restore(name, paths[name]) end
end

---@param project everyday.ComposeProject
---@param options table  of compose.upgrade
---@param migrate function  the steps after the backup
return function(project, options, migrate)
  local ctx = project.ctx
  local database = options.mysql and databases.on_server(project, options)
    or databases.in_container(project, options)
  local change = ctx:fact("tag", function() return tag.plan(project, options.services, options.tag) end)
  local images, names = change.images, table.concat(options.databases, ", ")
  -- A plan sees its own edits only of the files directly in the directory.
  project.planned_images = ctx.planning and images or nil
  project.max_restarts = MAX_RESTARTS
  local before, not_restored, backups = {}, "", {}
  local old_copies, has_backup, methods = nil, false, nil

  local function is_installed()
    return list.filter(keys(images), function(name) return before[name] end)[1] ~= nil
  end

  local function is_release()
    if options.pull or change.edits[1] then return true end
    return list.filter(keys(images), function(name)
      return not before[name] or before[name].image_id ~= project:image_id(images[name])
    end)[1] ~= nil
  end

  local function prepare(containers)
    before = containers
    local state = ctx:fact("state before", function()
      if not options.mysql then project:check_names(project:services(), { options.database_service }) end
      keep_database_image(project, options.database_service, before, images)
      local found = observe(project, before, images, options)
      found.tries_backup = (is_installed() or options.mysql ~= nil) and is_release()
      local others
      if found.tries_backup then found.old_copies, others = database.check() end
      found.not_restored = rollback.describe_unrestored(project, images)
      if others and others[1] then
        found.not_restored = ("the databases %s%s%s"):format(table.concat(others, ", "),
          found.not_restored ~= "" and ", or " or "", found.not_restored)
      end
      return found
    end)
    project.ports, project.broken, not_restored = state.ports, state.broken, state.not_restored
    old_copies = state.old_copies
    if not state.tries_backup then return end
    local trial = ctx:step("try the backup", { title = ("try the backup of %s in %s"):format(names, options.backups),
      run = function() return select(2, dump_all(database, options, "try")) end, undo = nothing })
    methods = not ctx.planning and ops.try(function() return trial.value end, { "procedure.no_value" }) or nil
  end

  local function review(services)
    for _, name in ipairs(keys(images)) do
      if services[name].image ~= images[name] then
        ctx:refuse(("after the edit, %s has the image %s instead of %s. Check which file or variable overrides it")
          :format(name, services[name].image, images[name]))
      end
    end
    keep_database_image(project, options.database_service, before, images)
    return writers(services, before, images, options)
  end

  local function while_stopped()
    -- Without containers the volumes may still have data, so a first installation gets a backup too.
    if database.start and not is_installed() then
      start_database(project, database, options.database_service, before)
    end
    has_backup = true
    local copy = old_copies and options.copy ~= false
      and ", and if suitable as the database opshost_before_*, until the next successful upgrade" or ""
    backups = ctx:step("back up", { title = ("back up %s in %s%s"):format(names, options.backups, copy), assume = {},
      undo_title = ("dump %s, then restore the backup"):format(names),
      irreversible = "a rollback restores the backup; later writes are then only in the dump *-rollback.sql.gz"
        .. (not_restored ~= "" and ". It does not restore " .. not_restored or ""),
      run = function()
        if database.start and not is_installed() then methods = select(2, dump_all(database, options, "try")) end
        return (dump_all(database, options, "backup", methods))
      end,
      undo = function(paths) if paths then restore_all(database, paths) end end,
    }).value or {}
    migrate()
  end

  local function check_rollback()
    for _, name in ipairs(keys(images)) do
      local old = before[name]
      if old and old.state == "running" and not project:image_id(old.image_id) then
        ctx:fail(("the old image of %s is gone (%s); pull it again, and resume"):format(name, old.image_id))
      end
    end
    for _, name in ipairs(keys(backups)) do database.verify(name, backups[name]) end
  end

  local up = { stop = options.services, while_stopped = while_stopped, pull = options.pull and "always" or "missing",
    url = options.url, one_shot = options.one_shot, timeout = options.timeout }
  release(project, up, function() tag.apply(project, change) end,
    { images = images, prepare = prepare, review = review, check_rollback = check_rollback })
  -- Until the release is healthy, the only good copy may be that of an earlier attempt.
  if not (has_backup and old_copies and old_copies[1]) then return end
  ctx:step("delete old copies", { repeatable = true,
    title = "delete the databases of earlier upgrades: " .. table.concat(old_copies, ", "),
    run = function() database.delete_copies(old_copies) end, undo = nothing })
end
