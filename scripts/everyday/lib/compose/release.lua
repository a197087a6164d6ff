-- The steps of compose.up: pull, stop, `up`, and their undos.
local http, list, ops = require "http", require "ops.list", require "ops"
local keys = require("ops.table").keys
local probe, rollback = require "everyday.lib.url_probe", require "everyday.lib.compose.rollback"

--- What compose.upgrade adds to a release.
---@class everyday.ComposeUpgrade
---@field images table<string, string>  of the application's services; only these are pulled again
---@field prepare fun(before: table<string, table>)  the checks and steps before the first change
---@field review fun(services: table<string, table>): string[]  checks the edited files, and names the services to stop
---@field check_rollback fun()  fails if a rollback could not finish; called while the new release still serves

---@param ... string[]
---@return string[]
local function joined(...)
  local all = {}
  for _, part in ipairs { ... } do for _, word in ipairs(part) do table.insert(all, word) end end
  return all
end

local function nothing() end

---@return boolean
local function always() return true end

---@param project everyday.ComposeProject
---@param options table
---@param upgrade everyday.ComposeUpgrade?
local function pull(project, options, upgrade)
  local ctx = project.ctx
  local wanted = ctx:fact("images to pull", function()
    local services, found = project:services(), { services = {}, old_ids = {} }
    project:check_names(services, joined(options.stop, options.one_shot))
    for _, name in ipairs(keys(services)) do
      local image = services[name].image
      local id = project:image_id(image)
      local may_move = services[name].build == nil
      if upgrade then may_move = upgrade.images[name] ~= nil end
      if not id or options.pull == "always" and may_move then
        table.insert(found.services, name)
        if id and not image:find("@") then found.old_ids[image] = id end
      end
    end
    return found
  end)
  if not wanted.services[1] then return end
  ctx:step("pull", { repeatable = true, timeout = "30m",
    title = "pull the images of " .. table.concat(wanted.services, ", "),
    run = function()
      project:send({ "pull", "--quiet", "--" }, wanted.services)
      local services = ctx.planning and {} or project:services()
      for _, name in ipairs(keys(services)) do
        if not project:image_id(services[name].image) then
          ctx:fail(("the image %s is missing after the pull; build it first"):format(services[name].image))
        end
      end
    end,
    undo = function()
      for _, image in ipairs(keys(wanted.old_ids)) do
        project.host:run({ "docker", "tag", wanted.old_ids[image], image }, { repeatable = true })
      end
    end })
end

--- Stops the services, and keeps them stopped for the steps of `body` and for their undos.
---@param project everyday.ComposeProject
---@param services string[]
---@param body function?
---@param confirm function  checks and asks before a rollback discards writes
local function stop(project, services, body, confirm)
  local ctx, names = project.ctx, table.concat(services, ", ")
  local function send_stop() project:send({ "stop", "--" }, services) end
  local function any_runs() return next(project:running(services)) ~= nil end
  -- `restore` starts them again, once the old files are back. A rollback calls it for an unfinished step only if the
  -- step's undo has sent a change.
  ctx:step("stop", { run = send_stop, undo = send_stop, title = "stop " .. names,
    impact = names .. ": down until the new containers are healthy" })
  if not body then return end
  -- Somebody may have started them after a failed migration.
  local function stop_again()
    confirm()
    send_stop()
  end
  ctx:handler("stopped", { run = nothing, running = any_runs, stop = stop_again }, function()
    ctx:guard("stopped: " .. names, function() return not any_runs() end, body, { in_rollback = false })
  end)
end

--- The services to stop: those of `stop`, and with `image` the others that run and get it, such as workers.
---@param project everyday.ComposeProject
---@param before table<string, table>
---@param options table
---@return string[]
local function services_to_stop(project, before, options)
  if not options.image then return options.stop end
  local services = project:services()
  local function has_image(name) return services[name].image == options.image end
  local main = options.stop[1] and options.stop or keys(services)
  if not list.filter(main, has_image)[1] then
    local seen = list.map(main, function(name) return name .. " has " .. services[name].image end)
    project.ctx:refuse(("the files of %s do not ask for the image %s: %s. Check which variable their `image` reads")
      :format(project.directory, options.image, table.concat(seen, ", ")))
  end
  return joined(options.stop, list.filter(keys(services), function(name)
    return has_image(name) and (before[name] or {}).state == "running" and not list.contains(options.stop, name)
  end))
end

---@param url string
---@return boolean
---@return string
local function answers(url)
  local is_up, seen = http.answers(url)
  return is_up, tostring(seen) .. (is_up and "" or "; a proxy may need a restart to find the new containers")
end

---@param project everyday.ComposeProject
---@param url string
---@param is_installed boolean
---@param upgrade everyday.ComposeUpgrade?
---@return boolean
local function answers_before(project, url, is_installed, upgrade)
  local result = probe(url)
  -- The body of compose.up may install the right certificate.
  local is_hopeless = result.obstacle == "name" or result.obstacle and upgrade
  if is_installed and is_hopeless then
    project.ctx:refuse(("the URL cannot be checked from this machine: %s. Give one whose name it resolves, and whose"
      .. " certificate it trusts"):format(result.seen))
  end
  return result.response ~= nil
end

---@param project everyday.ComposeProject
---@param before table<string, table>
---@param options table
---@param upgrade everyday.ComposeUpgrade?
---@return { changes: table<string, string>, has_new_image: boolean, stop: string[]? }
local function find_changes(project, before, options, upgrade)
  local changes, new_images = project:changes()
  -- A plan does not pull, so it cannot know which tags have moved.
  if project.ctx.planning and options.pull == "always" then
    for name in pairs(upgrade and upgrade.images or project:services()) do
      changes[name], new_images[name] = changes[name] or "recreate if the pull finds a newer image", true
    end
  end
  local application = upgrade and keys(upgrade.images) or options.stop
  local has_new_image = #list.filter(application, function(it) return new_images[it] end) > 0
  local stopped = upgrade and upgrade.review(project:services()) or services_to_stop(project, before, options)
  return { changes = changes, has_new_image = has_new_image, stop = stopped }
end

--- Leaves out a service that ran before and has only new settings, such as a database that shares the application's
--- .env: the following undos may need it. `rollback.restore` recreates it.
---@param project everyday.ComposeProject
---@param before table<string, table>
---@param replaced string[]
---@param stopped string[]
---@return string[]
local function to_stop_in_rollback(project, before, replaced, stopped)
  if not stopped[1] then return replaced end
  local now = rollback.snapshot(project)
  return list.filter(replaced, function(name)
    local has_old_image = now[name] and now[name].image_id == before[name].image_id
    return list.contains(stopped, name) or before[name].state ~= "running" or not has_old_image
  end)
end

---@param project everyday.ComposeProject
---@param before table<string, table>
---@param options table
---@param upgrade everyday.ComposeUpgrade?
local function release(project, before, options, upgrade)
  local ctx = project.ctx
  pull(project, options, upgrade)
  local todo = ctx:fact("changes", function() return find_changes(project, before, options, upgrade) end)
  local stopped, is_confirmed = todo.stop or options.stop, false
  local function confirm(has_served)
    if is_confirmed or not (has_served or rollback.may_have_served(project, before, stopped)) then return end
    if upgrade then upgrade.check_rollback() end
    rollback.confirm(project)
    is_confirmed = true
  end
  if todo.has_new_image then
    stop(project, stopped, options.while_stopped, confirm)
  elseif upgrade then
    ctx:log(("%s has no new image, so there is no backup and no migration%s"):format(project.directory,
      options.pull == "always" and "" or ". For a tag that moves, use `pull`"))
  elseif options.while_stopped then
    ctx:log(("compose.up skips `while_stopped` in %s, because there is no new image for %s. For steps that run"
      .. " every time, use compose.stopped"):format(project.directory, table.concat(options.stop, ", ")))
  end
  local changed = keys(todo.changes)
  local summary = table.concat(list.map(changed, function(name) return name .. ": " .. todo.changes[name] end), "; ")
  ctx:step("up", { repeatable = true, timeout = options.timeout, verify_undo = always,
    title = ("compose up in %s%s"):format(project.directory, changed[1] and ": " .. summary or ""),
    impact = "a service is down while its container is recreated",
    done = function()
      if ctx.planning and changed[1] then return false, summary end
      local outdated = keys((project:changes()))
      if outdated[1] then return false, "not current: " .. table.concat(outdated, ", ") end
      local container, problem = project:problem()
      if container then return false, container.service .. " " .. problem end
      return true, "current and healthy", true
    end,
    run = function()
      local _, failure = ops.try(function() project:send(rollback.UP, project:selection()) end, { "ssh.exit" })
      -- Compose reports a failed dependency without its log.
      if not failure or select(3, project:problem()) then project:await_health(options.timeout) end
      if failure then error(failure, 0) end
      return true
    end,
    -- The old files may not have the new services, so this cannot wait for `restore`.
    undo = function(has_served)
      if todo.has_new_image and options.while_stopped then confirm(has_served) end
      local new = list.filter(changed, function(name) return not before[name] end)
      local replaced = list.filter(changed, function(name) return before[name] end)
      replaced = to_stop_in_rollback(project, before, replaced, stopped)
      if new[1] then project:send({ "rm", "--stop", "--force", "--" }, new) end
      if replaced[1] then project:send({ "stop", "--" }, replaced) end
    end })
  if not options.url then return end
  ctx:wait("the URL answers", function() return answers(options.url) end,
    { timeout = options.timeout, in_rollback = false })
end

---@param project everyday.ComposeProject
---@param options table  of compose.up
---@param body function?
---@param upgrade everyday.ComposeUpgrade?
return function(project, options, body, upgrade)
  local ctx = project.ctx
  local before = ctx:fact("containers before", function() return rollback.snapshot(project) end)
  for name, old in pairs(before) do
    -- After a rollback, a one-shot service of the application still has the exit code of its failed migration.
    local may_be_one_shot = old.exit_code == 0 or upgrade and upgrade.images[name]
    local has_ended = old.state == "exited" and may_be_one_shot and not list.contains(options.stop, name)
    project.ended[name] = has_ended and old.started or nil
  end
  local has_answered = options.url and ctx:fact("the URL before", function()
    return answers_before(project, options.url, next(before) ~= nil, upgrade)
  end, { if_unrecorded = false })
  if upgrade then upgrade.prepare(before) end
  -- Only the undo of a handler comes after those of the files.
  ctx:handler("containers", { run = nothing, timeout = options.timeout,
    undo = function() rollback.restore(project, before, options.timeout) end,
    verify_undo = has_answered and function() return answers(options.url) end or nil,
  }, function()
    if body then body() end
    release(project, before, options, upgrade)
  end)
end
