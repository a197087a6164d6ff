-- Releases a Docker Compose application with a database migration.
-- It has downtime: the application is stopped from the backup until the new release is healthy.
-- Give the service a `healthcheck` in its Compose file. Without one, only a crash fails the release.
local compose, mysql, ssh = require "everyday.compose", require "mysql", require "ssh"
local ensure, procedure = require "ops.ensure", require "ops.procedure"
local param = procedure.param

local PROJECT, ENV, SERVICE, IMAGE, SCHEMA = "/srv/shop", "/srv/shop/.env", "web", "shop", "shop"

return procedure.define {
  summary = "Release the Compose application", api = 2,
  params = {
    host = param.host { doc = "the Docker host" },
    database = param.host { doc = "the MySQL primary" },
    tag = param.string { doc = "the tag of the new image; the Compose file reads it as ${TAG}" },
    backups = param.string { doc = "a directory for dumps: on this machine, or on the database's `via` host" },
    url = param.string { optional = true, doc = "a page as users reach it; it must answer after a rollback too" },
  },
  uses = { ssh = "change", mysql = "destroy", http = "observe" },
  run = function(ctx, p)
    local host, db = ssh.connect { host = p.host, as_user = "root" }, mysql.connect(p.database)
    local function dump(label)
      local path = ("%s/%s-%s-%s.sql.gz"):format(p.backups, SCHEMA, os.date("%Y%m%d-%H%M%S"), label)
      mysql.dump(db, path, { databases = { SCHEMA } })
      return path
    end
    ctx:require("the database exists", function()
      return db:query("SELECT 1 FROM information_schema.schemata WHERE schema_name = ?", { SCHEMA })[1] ~= nil
    end)
    -- A missing mysqldump or directory has to show before the downtime.
    local tag = ctx:fact("old tag", function() return host:read_file(ENV):match("%f[%w_]TAG=[\"']?([%w_.-]*)") end)
    if tag ~= p.tag then ctx:step("try the backup", { run = function() dump "trial" end, undo = function() end }) end

    local function migrate()
      local backup = ctx:step("back up", { run = function() return dump "release" end, undo = function() end })
      compose.run(ctx, host, PROJECT, "migrate", { service = SERVICE, command = { "/app/migrate" },
        irreversible = "a rollback restores the backup; later writes are then only in the dump *-rollback.sql.gz",
        undo = function()
          dump "rollback"
          mysql.restore(db, backup.value, { replace = true })  -- also drops the migration's new tables
        end })
    end
    local options = { image = IMAGE .. ":" .. p.tag, url = p.url, stop = { SERVICE }, while_stopped = migrate }
    compose.up(ctx, host, PROJECT, options, function()
      ensure.on(ctx, host):setting(ENV, "TAG", p.tag)
    end)
  end,
}
