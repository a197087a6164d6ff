-- Database:reset_replica and Database:replicate_from.
local ops = require "ops"
local support = require "bindings.mysql.lab.support"
local t = require "testing"

t.test("a replica forgets its primary, and then continues where it stopped", function()
  local primary, replica = support.administrator(), support.administrator("REPLICA")
  local db, name = support.connect(), support.env("LAB_MYSQL_DATABASE") .. ".repointed"
  support.recreate(db, "TABLE", "repointed", "(id INT PRIMARY KEY)")
  db:execute("INSERT INTO repointed VALUES (1)")
  replica:wait_caught_up(primary)
  for _ = 1, 2 do replica:reset_replica() end
  t.equal(replica:replica_status(), nil)
  db:execute("INSERT INTO repointed VALUES (2)")
  for _ = 1, 2 do
    replica:replicate_from { host = "127.0.0.1", port = support.port, user = support.env("LAB_MYSQL_REPLICATION_USER"),
      password = ops.secret.env("LAB_MYSQL_REPLICATION_PASSWORD"), tls = false }
    support.wait_for_replica(replica, "a login at the primary", function(status) return status.io == "running" end)
    replica:wait_caught_up(primary)
  end
  t.equal(replica:one("SELECT COUNT(*) AS count FROM " .. name).count, 2)
  db:execute("DROP TABLE repointed")
  support.restore_replica_settings(replica)
end)
