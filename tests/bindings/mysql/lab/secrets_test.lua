-- Secrets as the values of statements, also where the server binds none.
local ops = require "ops"
local support = require "bindings.mysql.lab.support"
local t = require "testing"
local test = t.test

local AWKWARD = [[a'b\c"d?-- /*\]]

test("a secret is bound like a string", function()
  local db, secret = support.connect(), ops.secret.hide(AWKWARD)
  support.recreate(db, "TABLE", "secrets", "(value VARCHAR(50))")
  db:execute("INSERT INTO secrets VALUES (?)", { secret })
  db:insert_many("secrets", { { value = secret } })
  db:transaction(function(transaction) transaction:execute("INSERT INTO secrets VALUES (?)", { secret }) end)
  t.equal(db:one("SELECT COUNT(*) AS count FROM secrets WHERE value = ? AND value = ?", { secret, AWKWARD }).count, 3)
  db:execute("DROP TABLE secrets")
end)

test("the password of an account, in both SQL modes", function()
  local administrator = support.administrator()
  for number, mode in ipairs { "", "NO_BACKSLASH_ESCAPES" } do
    local password = AWKWARD .. number
    administrator:session(function(session)
      session:execute("SET sql_mode = ?", { mode })
      session:execute("/* ? */ CREATE USER ?@'%' IDENTIFIED BY ?", { "who?", ops.secret.hide("first") })
      session:execute("ALTER USER 'who?'@'%' IDENTIFIED BY ?", { ops.secret.hide(password) })
      session:execute("GRANT SELECT ON " .. support.env("LAB_MYSQL_DATABASE") .. ".* TO ?@'%'", { "who?" })
    end)
    t.equal(support.connect { user = "who?", password = password }:one("SELECT CURRENT_USER() AS name").name, "who?@%")
    administrator:execute("DROP USER 'who?'@'%'")
  end
  t.raises("usage.argument", "the statement has 2 ? and 1 values; give one value for each ?", function()
    administrator:execute("CREATE USER ? IDENTIFIED BY ?", { "one" })
  end)
end)

test("the password of replication", function()
  local replica = support.administrator("REPLICA")
  local statement = (support.is_mariadb or support.is_mysql57)
    and "CHANGE MASTER TO MASTER_PORT = ?, MASTER_PASSWORD = ?"
    or "CHANGE REPLICATION SOURCE TO SOURCE_PORT = ?, SOURCE_PASSWORD = ?"
  replica:stop_replica()
  replica:execute(statement, { support.port, ops.secret.env("LAB_MYSQL_REPLICATION_PASSWORD") })
  replica:start_replica()
  support.wait_for_replica(replica, "a login at the primary", function(status) return status.io == "running" end)
end)
