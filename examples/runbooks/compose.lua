-- Upgrades a Docker Compose application with a MySQL, MariaDB or PostgreSQL database.
-- It has downtime: the application is stopped from the backup until the new release is healthy.
-- Give the service a `healthcheck` in its Compose file, or use --url. Otherwise only a crash or a closed port fails it.
local compose, mysql, ssh = require "everyday.compose", require "mysql", require "ssh"
local procedure = require "ops.procedure"
local param = procedure.param

local PROJECT = "/srv/shop"
local SERVICES = { "web" }  -- others with the same image, or the same variable as their tag, are included
local DATABASE_SERVICE, DATABASES = "db", { "shop" }
local MIGRATE = { "/app/migrate" }  -- nil if the application, or a one-shot service, migrates at its start

return procedure.define {
  summary = "Release the Compose application",
  params = {
    host = param.host { doc = "the Docker host" },
    tag = param.string { doc = "the tag of the new image; it is set in .env or in the Compose file" },
    pull = param.boolean { default = false,
      doc = "pull even if the host has that tag; a tag without a digit, such as latest, is always pulled" },
    backups = param.string {
      doc = "a directory for dumps on the host; with --database on this machine, or on the database's `via` host" },
    database = param.host { optional = true, doc = "a MySQL primary to use instead of the database's container" },
    url = param.string { optional = true, doc = "a page as users reach it; it must answer after a rollback too" },
  },
  uses = { ssh = "change", mysql = "destroy", http = "observe" },
  run = function(ctx, p)
    local host = ssh.connect { host = p.host, as_user = "root" }
    compose.upgrade(ctx, host, PROJECT, {
      services = SERVICES,
      tag = p.tag,
      pull = p.pull or not p.tag:find("%d"),
      migrate = MIGRATE,
      database_service = DATABASE_SERVICE,
      databases = DATABASES,
      mysql = p.database and mysql.connect(p.database),
      backups = p.backups,
      url = p.url,
      timeout = "5m",  -- for health, including a migration at the start
    })
  end,
}
