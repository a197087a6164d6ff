-- Secrets as the values of statements, also where the server binds none.
-- opshost: any version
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
  t.raises("usage.argument", "the statement has 2 ? and 1 values; give one value for each ?, and ops.null for NULL: "
    .. "Lua drops a nil at the end of a list", function()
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

test("values in every statement on accounts and roles", function()
  local db, user, other, role = support.administrator(), "o'neil", "who else?", "read er"
  local function grants(name)
    local lines = {}
    for _, row in ipairs(db:query("SHOW GRANTS FOR ?@?", { name, "%" })) do lines[#lines + 1] = row[row.columns[1]] end
    return table.concat(lines, "\n")
  end
  db:execute("CREATE USER IF NOT EXISTS ?@? IDENTIFIED BY ?", { user, "%", "first password" })
  db:execute("GRANT SELECT, INSERT ON ?.* TO ?@?", { "odd`name", user, "%" })
  db:execute("REVOKE INSERT ON ?.* FROM ?@?", { "odd`name", user, "%" })
  t.truthy(grants(user):find("GRANT SELECT ON `odd``name`.*", 1, true), grants(user))
  db:execute("RENAME USER ?@? TO ?@?", { user, "%", other, "%" })
  db:execute("SET PASSWORD FOR ?@? = " .. (support.is_mariadb and "PASSWORD(?)" or "?"), { other, "%", AWKWARD })
  local login = support.connect { user = other, password = AWKWARD, database = "" }
  t.equal(login:one("SELECT CURRENT_USER() AS name").name, other .. "@%")
  t.equal(#db:query("SHOW CREATE USER ?@?", { other, "%" }), 1)
  for row in db:rows("SHOW CREATE USER ?", { other }) do t.truthy(row[row.columns[1]]:find("^CREATE USER")) end
  if not support.is_mysql57 then
    db:execute("CREATE ROLE ?", { role })
    db:execute("GRANT ? TO ?@?", { role, other, "%" })
    db:execute("SET DEFAULT ROLE ? " .. (support.is_mariadb and "FOR" or "TO") .. " ?@?", { role, other, "%" })
    login:session(function(session)
      session:execute("SET ROLE ?", { role })
      t.truthy(session:one("SELECT CURRENT_ROLE() AS name").name:find(role, 1, true))
    end)
    db:execute("REVOKE ? FROM ?@?", { role, other, "%" })
    db:execute("DROP ROLE IF EXISTS ?", { role })
  end
  db:execute("GRANT PROXY ON ?@? TO ?@?", { "nobody", "%", other, "%" })
  db:execute("REVOKE ALL PRIVILEGES, GRANT OPTION FROM ?@?", { other, "%" })
  if support.is_mariadb then
    db:execute("SET STATEMENT max_statement_time = ? FOR ALTER USER ?@? ACCOUNT LOCK", { 60, other, "%" })
    db:execute("KILL CONNECTION USER ?", { other })
  end
  db:execute("DROP USER ?@?", { other, "%" })
  t.equal(db:one("SELECT COUNT(*) AS count FROM mysql.user WHERE user IN (?, ?, ?)", { user, other, role }).count, 0)
  t.raises("usage.argument", "value 1 is not the name of a database, table or routine; give a string in UTF-8",
    function() db:execute("GRANT SELECT ON ?.* TO ?", { 7, user }) end)
end)
