-- Releases the shop's Compose application with a migration. A rollback restores the database and the old image.
local http, mysql, ssh = require "http", require "mysql", require "ssh"
local ensure, inventory, procedure = require "ops.ensure", require "ops.inventory", require "ops.procedure"

return procedure.define {
  summary = "Release the application", api = 2,
  params = { tag = procedure.param.string { doc = "the tag of the new image" } },
  uses = { ssh = "change", mysql = "destroy", http = "observe" },
  run = function(ctx, p)
    local host, database = ssh.connect { host = "dk1", as_user = "root" }, mysql.connect "node1"
    local health = "http://" .. inventory.host("dk1").address .. ":8080/cgi-bin/health"
    local backup = ctx:fact("backup", function() return os.date("/var/backups/shop-%H%M%S.sql.gz") end)
    local function compose(...) host:run({ "docker", "compose", ... }, { cwd = "/srv/shop" }) end

    ctx:handler("start", {
      run = function() compose("up", "--detach") end,
      verify = function() return http.answers(health) end, timeout = "10s",
    }, function()
      ensure.on(ctx, host):setting("/srv/shop/.env", "TAG", p.tag)
      ctx:step("stop", function() compose("stop", "web") end)
      ctx:step("dump", function() mysql.dump(database, backup, { databases = { "shop" } }) end)
      ctx:step("migrate", {
        run = function() compose("run", "--rm", "web", "/app/migrate") end,
        undo = function()
          database:execute "DROP DATABASE IF EXISTS shop"
          mysql.restore(database, backup)
        end,
      })
    end)
  end,
}
