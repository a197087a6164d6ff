-- Release a Docker Compose project, wait for its health, and return to the old images in a rollback.
local library, list = require "ops.library", require "ops.list"
local keys, param = require("ops.table").keys, require("ops.procedure").param
local open = require "everyday.lib.compose.project"
local read_layout, release = require "everyday.lib.compose.layout", require "everyday.lib.compose.release"
local upgrade = require "everyday.lib.compose.upgrade"

local compose = {}

local PROJECT = param.string { optional = true, doc = "the project's name; default: that of its containers" }
local FILES = { type = "string[]", optional = true, doc = "the Compose files; default: those of its containers" }
local URL = param.string { optional = true,
  doc = 'must answer at the end, and after a rollback if it did before. `uses` needs http = "observe"' }
local ONE_SHOT = param.strings { default = {},
  doc = "services that exit with code 0, besides those that another awaits with service_completed_successfully" }

--- The layouts of the enclosing calls, by host and directory. Inside them, the services may be stopped.
---@type table<string, everyday.ComposeLayout?>
local enclosing = {}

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

---@param project everyday.ComposeProject
---@param options table
---@param body function
local function in_group(project, options, body)
  project.ctx:group("compose " .. project.directory, function()
    project.ctx:require("Docker Compose 2.24 or newer is installed", function() return project:has_compose() end)
    with_layout(project, "layout", options, body)
  end)
end

local function nothing() end

compose.up = library.fn {
  name = "compose.up", arguments = { "ctx", "host", "directory", "options", "body" },
  doc = [[
Run `body`, which changes the project's files, such as .env. Then pull the images, run `docker compose up`, and wait
until every container is healthy. A crash, a crash loop or an unhealthy container fails with its last log lines. A
container without a health check has to run for 5 seconds. Nothing is sent if all containers are current and healthy.

A rollback stops the changed services, undoes `while_stopped` and `body`, and starts the services with their old images,
even if a tag has moved. So do not prune images while you may need a rollback. With `stop`, another service that keeps
its image runs during these undos. The rollback removes the containers of new services. It restores no volumes, and no
file that was changed outside of `body`, and repeats no one-shot service. If the services were started after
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
    url = URL,
    pull = param.choice { choices = { "missing", "always" }, default = "missing",
      doc = "always: every run pulls, for tags that move, such as latest" },
    stop = param.strings { default = {}, doc = "services to stop after the pull, if one of them gets a new image" },
    while_stopped = { type = "function", optional = true,
      doc = "steps to run after that stop, such as a migration; a rollback stops the services for their undos."
        .. " Without a new image they are skipped: for a backup or a restore, use compose.stopped" },
    one_shot = ONE_SHOT,
    timeout = param.duration { default = "5m", doc = "how long to wait for health" },
  },
  example = [[
compose.up(ctx, host, "/srv/shop", { timeout = "2m" }, function()
  ensure.on(ctx, host):setting("/srv/shop/.env", "TAG", "2.1")
end)]],
  run = function(ctx, host, directory, options, body)
    local project = open(ctx, host, directory, options.one_shot)
    if options.while_stopped and not options.stop[1] then ctx:fail("compose.up: `while_stopped` needs `stop`") end
    in_group(project, options, function() release(project, options, body) end)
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
    project:check_names(project:services(), services)
    return project:running(services)
  end)
  local function start(names) if names[1] then project:send({ "start", "--" }, names) end end
  local function await_health() if next(before) then project:await_health(options.timeout, before) end end
  local block = { on_failure = options.on_failure, repeatable = true,
    active = function() return next(project:running(services)) == nil end,
    enter = function()
      local running = project:running(services)
      for name in pairs(before) do running[name] = true end
      project:send({ "stop", "--" }, services)
      return keys(running)
    end,
    leave = function(names) start(names or keys(before)) end }
  -- The wait is not in `leave`: a rollback repeats a failed `leave` before the undos that would repair the service.
  ctx:handler("healthy in " .. project.directory, { run = await_health, timeout = options.timeout, impact = "none",
    -- The block does not start services that had crashed before the rollback entered it.
    undo = function()
      local running = project:running(services)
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
    irreversible = param.string { optional = true, doc = "what a rollback cannot restore. Without `undo`, a rollback"
      .. " asks before it undoes earlier steps" },
    needs_no_undo = param.boolean { default = false, doc = "true: a rollback does not ask" },
    timeout = param.duration { default = "1h", doc = "how long it may take" },
  },
  example = [[compose.run(ctx, host, "/srv/shop", "migrate", { service = "web", command = { "/app/migrate" } })]],
  run = function(ctx, host, directory, name, options)
    local project = open(ctx, host, directory)
    local layout = enclosing_layout(project, options)
    -- The container can outlive a timeout. With a fixed name, Docker refuses a second one beside it.
    local container = ("opshost%s-%s"):format(project.directory, name):gsub("[^%w_.-]", "-")
    return ctx:step(name, { timeout = options.timeout, irreversible = options.irreversible,
      needs_no_undo = options.needs_no_undo or nil,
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

compose.upgrade = library.fn {
  name = "compose.upgrade", arguments = { "ctx", "host", "directory", "options" },
  doc = [[
Upgrade an application with a MySQL, MariaDB or PostgreSQL database: set the tag, pull, stop the application, back up,
migrate, and start it as `compose.up` does. Without a new image there is no stop, backup or migration.

It migrates only if it can restore the databases exactly. Before the downtime it checks the login, the privileges and
the free space, and tries the dump.

- PostgreSQL: the backup is a dump with the server's roles, and a copy in the server, opshost_before_TIME_NAME, until
  the next successful upgrade. Copying ends the database's sessions. A rollback renames the copy to NAME, or else loads
  the dump, which recreates dropped roles and refreshes materialized views. Then it dumps the migrated database under
  the name opshost_after_TIME_NAME, and drops it, which also ends its sessions on a standby.
- There is no copy if it cannot be made, as with a collation version mismatch, or if it would keep a migration from
  dropping a role. The dump must then load into a trial database. In the second case, a dump that does not load still
  gets a copy. A database with a replication slot, a subscription, TimescaleDB or Citus is refused.
- MySQL and MariaDB: a dump is loaded into a throw-away container of the same image, without a network. Values that
  `mysql.dump` cannot copy are refused. A rollback loads the backup into such a container before it drops the database,
  and removes that container after the restore. With `mysql`, the container is of `trial_image`, and runs on `host`,
  which has a copy of the dump in /var/tmp meanwhile.

A rollback first checks that the old images and the backup exist, and dumps the databases to *-rollback.sql.gz. It
restores no volumes, and repeats no one-shot service; the plan and the rollback name them.

- The tag is set where the files have it: in the variable that `image` reads, or in the line of `image` itself. With
  `app:${VERSION}-apache`, `tag` is the value of VERSION. Services with the same image or variable get it too.
- These services are stopped, and those that have the database in `depends_on`, unless the application needs them.
- The dump and the restore run in the database's container, which needs no published port. The login comes from its
  variables, such as POSTGRES_USER, MARIADB_ROOT_PASSWORD or MYSQL_USER, or from their _FILE forms.
- A dump gets its name only when it is complete. Only the host's user can read it. Old dumps are not deleted.
- A new image for the database is refused, because a newer database could not go back.
- A service without a health check has to listen again on the exposed ports on which it listened before. The health of
  another service does not count if it was already broken.]],
  options = {
    project = PROJECT, files = FILES,
    services = param.strings { doc = "the application's services; the first one runs the migration" },
    tag = param.string { doc = "the tag of their new images" },
    pull = param.boolean { default = false,
      doc = "pull their images even if the host has them, for a tag that moves; never the database's image" },
    migrate = { type = "string[]", optional = true,
      doc = "the migration's command; leave it out if the application or a one-shot service migrates at its start" },
    while_stopped = { type = "function", optional = true,
      doc = "further steps between the backup and the migration, such as a copy of a volume" },
    database_service = param.string { optional = true, doc = "the service of the database server" },
    databases = param.strings { doc = "the names of the application's databases" },
    mysql = { type = "any", optional = true,
      doc = 'a connection to use instead of the container, as for an external server. `uses` needs mysql = "destroy"' },
    trial_image = param.string { optional = true, doc = "with `mysql`: an image of the server's product and version,"
      .. " to try dumps in. Default: the official one, such as mysql:8.4 or mariadb:10.11. It is pulled if missing" },
    backups = param.string {
      doc = "the directory for dumps, on `host`. With `mysql`: on this machine, or on the connection's `via` host" },
    copy = param.boolean { optional = true, doc = "PostgreSQL: false makes no copy in the server. true makes one even"
      .. " if the migration then cannot drop a role, because a rollback is faster with it" },
    allow_inexact = param.boolean { default = false,
      doc = "upgrade although a rollback would change values of MySQL, such as a FLOAT with more than 6 digits" },
    url = URL, one_shot = ONE_SHOT,
    timeout = param.duration { default = "5m", doc = "how long to wait for health, with a migration at the start" },
  },
  example = [[
compose.upgrade(ctx, host, "/srv/shop", { services = { "web" }, tag = "2.1", migrate = { "/app/migrate" },
  database_service = "db", databases = { "shop" }, backups = "/var/backups/shop" })]],
  run = function(ctx, host, directory, options)
    local project = open(ctx, host, directory, options.one_shot)
    if not options.services[1] then ctx:fail("compose.upgrade: `services` is empty; name the application's") end
    if not options.databases[1] then ctx:fail("compose.upgrade: `databases` is empty; name the application's") end
    if not options.mysql and not options.database_service then
      ctx:fail("compose.upgrade needs `database_service` or `mysql`")
    end
    if not options.mysql and not options.backups:find("^/") then
      ctx:fail(("compose.upgrade: `backups` must be an absolute path on the host, got %q"):format(options.backups))
    end
    local function migrate()
      if options.while_stopped then options.while_stopped() end
      if not options.migrate then return end
      -- The undo of the backup restores the database.
      compose.run(ctx, host, directory, "migrate",
        { service = options.services[1], command = options.migrate, undo = nothing })
    end
    in_group(project, options, function() upgrade(project, options, migrate) end)
  end,
}

return compose
