-- Release a Docker Compose project, wait for its health, and return to the old images in a rollback.
local http, library, list, ops = require "http", require "ops.library", require "ops.list", require "ops"
local keys, param = require("ops.table").keys, require("ops.procedure").param
local open = require "everyday.internal.compose_project"
local read_layout, rollback = require "everyday.internal.compose_layout", require "everyday.internal.compose_rollback"

local compose = {}

local PROJECT = param.string { optional = true, doc = "the project's name; default: that of its containers" }
local FILES = { type = "string[]", optional = true, doc = "the Compose files; default: those of its containers" }

--- The layouts of the enclosing calls, by host and directory. Inside them, the services may be stopped.
---@type table<string, everyday.ComposeLayout?>
local enclosing = {}

---@param ... string[]
---@return string[]
local function joined(...)
  local all = {}
  for _, part in ipairs { ... } do for _, word in ipairs(part) do table.insert(all, word) end end
  return all
end

---@param project everyday.ComposeProject
---@param options table
---@return everyday.ComposeLayout?
local function enclosing_layout(project, options)
  return not (options.project or options.files) and enclosing[tostring(project.host) .. project.directory] or nil
end

--- Runs `body` with the layout that the project had before the first change.
---@param project everyday.ComposeProject
---@param fact string
---@param options table
---@param body function
local function with_layout(project, fact, options, body)
  local key = tostring(project.host) .. project.directory
  local outer = enclosing[key]
  project.layout = enclosing_layout(project, options)
    or project.ctx:fact(fact, function() return read_layout(project, options) end, { if_unrecorded = {} })
  enclosing[key] = project.layout
  body()
  enclosing[key] = outer
end

local function nothing() end

---@return boolean
local function always() return true end

---@param project everyday.ComposeProject
---@param services table<string, table>
---@param names string[]
local function check_names(project, services, names)
  for _, name in ipairs(names) do
    if not services[name] then
      project.ctx:fail(("%s has no service %q, only %s"):format(project.directory, name,
        table.concat(keys(services), ", ")))
    end
  end
end

---@param project everyday.ComposeProject
---@param services string[]
---@return table<string, boolean>  for each of them that runs: whether it is healthy or starting
local function running_of(project, services)
  local found = {}
  for _, it in ipairs(project:containers()) do
    if list.contains(services, it.service) and (it.state == "running" or it.state == "restarting") then
      found[it.service] = found[it.service] ~= false and it.state == "running" and it.health ~= "unhealthy"
    end
  end
  return found
end

---@param project everyday.ComposeProject
---@param options table
local function pull(project, options)
  local ctx = project.ctx
  local wanted = ctx:fact("images to pull", function()
    local services, found = project:services(), { services = {}, old_ids = {} }
    check_names(project, services, joined(options.stop, options.one_shot))
    for _, name in ipairs(keys(services)) do
      local image, is_built = services[name].image, services[name].build ~= nil
      local id = project:image_id(image)
      if not id or options.pull == "always" and not is_built then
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
---@param confirm function  asks before a rollback discards writes
local function stop(project, services, body, confirm)
  local ctx, names = project.ctx, table.concat(services, ", ")
  local function send_stop() project:send({ "stop", "--" }, services) end
  local function any_runs() return next(running_of(project, services)) ~= nil end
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
    ctx:guard("stopped: " .. names, function() return not any_runs() end, body)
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
---@param before table<string, table>
---@param options table
local function release(project, before, options)
  local ctx = project.ctx
  pull(project, options)
  local todo = ctx:fact("changes", function()
    local changes, new_images = project:changes()
    -- A plan does not pull, so it cannot know which tags have moved.
    for name in pairs(ctx.planning and options.pull == "always" and project:services() or {}) do
      changes[name], new_images[name] = changes[name] or "recreate if the pull finds a newer image", true
    end
    local has_new_image = #list.filter(options.stop, function(it) return new_images[it] end) > 0
    return { changes = changes, has_new_image = has_new_image, stop = services_to_stop(project, before, options) }
  end)
  local stopped, is_confirmed = todo.stop or options.stop, false
  local function confirm(has_served)
    if is_confirmed or not (has_served or rollback.may_have_served(project, before, stopped)) then return end
    rollback.confirm(project)
    is_confirmed = true
  end
  if todo.has_new_image then
    stop(project, stopped, options.while_stopped, confirm)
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
      if new[1] then project:send({ "rm", "--stop", "--force", "--" }, new) end
      if replaced[1] then project:send({ "stop", "--" }, replaced) end
    end })
  if not options.url then return end
  ctx:wait("the URL answers", function() return answers(options.url) end, { timeout = options.timeout })
end

compose.up = library.fn {
  name = "compose.up", arguments = { "ctx", "host", "directory", "options", "body" },
  doc = [[
Run `body`, which changes the project's files, such as .env. Then pull the images, run `docker compose up`, and wait
until every container is healthy. A crash, a crash loop or an unhealthy container fails with its last log lines. A
container without a health check has to run for 5 seconds. Nothing is sent if all containers are current and healthy.

A rollback stops the changed services, undoes `while_stopped` and `body`, and starts the services with their old images,
even if a tag has moved. So do not prune images while you may need a rollback. It removes the containers of new
services. It restores no volumes, and no file that was changed outside of `body`. If the services were started after
`while_stopped`, the rollback first asks whether later writes may be discarded; `--yes` does not answer that.

- `host` is an SSH connection with Compose 2.24 or newer. `uses` needs ssh = "change".
- The project keeps the name, files, env files, profiles and `--scale` with which its containers were started.
- The plan lists the old and new images. It includes what ready steps would write directly in `directory`.
- Nothing is built, and the containers of services that the files no longer have keep running.
- A service that had exited with code 0 is started, and may exit again. In `one_shot`, it causes no `up` by itself.
- Compose repeats one-shot services with every `up`, also in a resume. Use `compose.run` for a migration.]],
  options = {
    project = PROJECT, files = FILES,
    image = param.string { optional = true,
      doc = "the image that the files must ask for after `body`. `stop` then includes all services that get it" },
    url = param.string { optional = true,
      doc = 'must answer at the end, and after a rollback if it did before. `uses` needs http = "observe"' },
    pull = param.choice { choices = { "missing", "always" }, default = "missing",
      doc = "always: every run pulls, for tags that move, such as latest" },
    stop = param.strings { default = {}, doc = "services to stop after the pull, if one of them gets a new image" },
    while_stopped = { type = "function", optional = true,
      doc = "steps to run after that stop, such as a migration; a rollback stops the services for their undos."
        .. " Without a new image they are skipped: for a backup or a restore, use compose.stopped" },
    one_shot = param.strings { default = {},
      doc = "services that exit with code 0, besides those that another awaits with service_completed_successfully" },
    timeout = param.duration { default = "5m", doc = "how long to wait for health" },
  },
  example = [[
compose.up(ctx, host, "/srv/shop", { timeout = "2m" }, function()
  ensure.on(ctx, host):setting("/srv/shop/.env", "TAG", "2.1")
end)]],
  run = function(ctx, host, directory, options, body)
    local project = open(ctx, host, directory, options.one_shot)
    if options.while_stopped and not options.stop[1] then ctx:fail("compose.up: `while_stopped` needs `stop`") end
    ctx:group("compose " .. project.directory, function()
      ctx:require("Docker Compose 2.24 or newer is installed", function() return project:has_compose() end)
      with_layout(project, "layout", options, function()
        local before = ctx:fact("containers before", function() return rollback.snapshot(project) end)
        for name, old in pairs(before) do
          local has_ended = old.state == "exited" and old.exit_code == 0 and not list.contains(options.stop, name)
          project.ended[name] = has_ended and old.started or nil
        end
        local has_answered = options.url
          and ctx:fact("the URL before", function() return (answers(options.url)) end, { if_unrecorded = false })
        -- Only the undo of a handler comes after those of the files.
        ctx:handler("containers", { run = nothing, timeout = options.timeout,
          undo = function() rollback.restore(project, before, options.timeout) end,
          verify_undo = has_answered and function() return answers(options.url) end or nil,
        }, function()
          if body then body() end
          release(project, before, options)
        end)
      end)
    end)
  end,
}

--- Keeps the services stopped during `body`.
---@param project everyday.ComposeProject
---@param options table
---@param body function
local function hold(project, options, body)
  local ctx, services = project.ctx, options.services
  -- A fact, because an `enter` that is repeated after a crash finds them stopped.
  local before = ctx:fact("running in " .. project.directory, function()
    local has_compose, seen = project:has_compose()
    if not has_compose then ctx:fail(seen) end
    check_names(project, project:services(), services)
    return running_of(project, services)
  end)
  local function start(names) if names[1] then project:send({ "start", "--" }, names) end end
  local function await_health() if next(before) then project:await_health(options.timeout, before) end end
  local block = { on_failure = options.on_failure, repeatable = true,
    active = function() return next(running_of(project, services)) == nil end,
    enter = function()
      local running = running_of(project, services)
      for name in pairs(before) do running[name] = true end
      project:send({ "stop", "--" }, services)
      return keys(running)
    end,
    leave = function(names) start(names or keys(before)) end }
  -- The wait is not in `leave`: a rollback repeats a failed `leave` before the undos that would repair the service.
  ctx:handler("healthy in " .. project.directory, { run = await_health, timeout = options.timeout, impact = "none",
    -- The block does not start services that had crashed before the rollback entered it.
    undo = function()
      local running = running_of(project, services)
      start(list.filter(keys(before), function(name) return running[name] == nil end))
      await_health()
    end,
  }, function() ctx:during("stopped in " .. project.directory, block, body) end)
end

compose.stopped = library.fn {
  name = "compose.stopped", arguments = { "ctx", "host", "directory", "options", "body" },
  doc = [[
Stop services, run `body`, such as a backup or a restore, and start the same containers again. A service that was
stopped before stays stopped. The block waits for the health of each service, unless it was unhealthy before.

A rollback stops the services again for the undos of `body`. `opshost help blocks` has the rules after a failure.
If `body` changes the project's files, put the block into the body of `compose.up`, which applies them.]],
  options = {
    project = PROJECT, files = FILES,
    services = param.strings { doc = "the services to stop" },
    on_failure = param.choice { choices = { "stay", "leave" }, default = "stay",
      doc = "if `body` fails. stay: they stay stopped, for a restore; leave: they start, for a backup" },
    timeout = param.duration { default = "5m", doc = "how long to wait for health" },
  },
  example = [[
compose.stopped(ctx, host, "/srv/shop", { services = { "web" }, on_failure = "leave" }, function()
  ctx:step("back up", function() host:run { "tar", "-czf", "/var/backups/shop.tar.gz", "-C", "/srv", "shop" } end)
end)]],
  run = function(ctx, host, directory, options, body)
    local project, services = open(ctx, host, directory), options.services
    if not services[1] then ctx:fail("compose.stopped: `services` is empty; name the services to stop") end
    with_layout(project, "layout of " .. project.directory, options, function() hold(project, options, body) end)
  end,
}

compose.run = library.fn {
  name = "compose.run", arguments = { "ctx", "host", "directory", "name", "options" },
  doc = [[
Run a command once in a new container of a service, as the step `name`. The services that it needs must be running.
After a crash, a resume fetches the command's result. After a failure, a resume asks before it runs the command again.

A rollback removes the container if it still runs, and calls `undo`. Without `undo`, the command's changes remain.]],
  options = {
    project = PROJECT, files = FILES,
    service = param.string { doc = "the service whose image and settings it gets" },
    command = { type = "string[]", doc = "the program and its arguments" },
    undo = { type = "function", optional = true, doc = "reverts the command, also one that stopped halfway" },
    irreversible = param.string { optional = true, doc = "what a rollback cannot restore, for the plan" },
    timeout = param.duration { default = "1h", doc = "how long it may take" },
  },
  example = [[compose.run(ctx, host, "/srv/shop", "migrate", { service = "web", command = { "/app/migrate" } })]],
  run = function(ctx, host, directory, name, options)
    local project = open(ctx, host, directory)
    local layout = enclosing_layout(project, options)
    -- The container can outlive a timeout. With a fixed name, Docker refuses a second one beside it.
    local container = ("opshost%s-%s"):format(project.directory, name):gsub("[^%w_.-]", "-")
    return ctx:step(name, { timeout = options.timeout, irreversible = options.irreversible,
      title = ("%s: run %s in a container of %s"):format(name, table.concat(options.command, " "), options.service),
      run = function()
        project.layout = layout or ctx:fact("layout", function() return read_layout(project, options) end)
        host:run(project:command({ "run", "--rm", "--no-deps", "-T", "--name", container, "--" },
          { options.service }, options.command), { cwd = project.directory, timeout = options.timeout })
      end,
      undo = options.undo and function()
        host:run({ "docker", "rm", "--force", container }, { repeatable = true })
        options.undo()
      end })
  end,
}

return compose
