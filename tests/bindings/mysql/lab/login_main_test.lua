-- What a login ends with: its character set and collation, its account, its TLS.
local machine = require "local"
local mysql = require "mysql"
local support = require "bindings.mysql.lab.support"
local t = require "testing"
local test = t.test

local admin = support.administrator("TLS")
local SOCKET, PORT = support.env("LAB_MYSQL_TLS_SOCKET"), tonumber(support.env("LAB_MYSQL_TLS_PORT"))

-- init_connect does not run for administrators.
support.recreate(admin, "USER", "visitor@'%'", "IDENTIFIED BY 'lab-visitor'")
admin:execute("GRANT ALL ON app.* TO visitor@'%'")
local function visitor(charset)
  return support.administrator("TLS", { user = "visitor", password = "lab-visitor", database = "app",
    charset = charset })
end

local function with_init_connect(statement, fn)
  admin:set_global("init_connect", statement)
  local ok, failure = pcall(fn)
  admin:set_global("init_connect", "")
  assert(ok, failure)
end

local function collation_of(db) return db:one("SELECT @@collation_connection AS name").name end

test("text is stored and read right although init_connect sets another character set", function()
  with_init_connect("SET NAMES latin1", function()
    local db = visitor()
    support.with_table(db, "v VARCHAR(9) CHARACTER SET utf8mb4", function(name)
      db:execute("INSERT INTO " .. name .. " VALUES (?), ('中')", { "中" })
      local path = machine.temp() .. "/by hand.sql"
      machine.write_file(path, "INSERT INTO " .. name .. " VALUES ('中');\n-- Dump completed\n")
      mysql.restore(db, path)
      local row = db:one("SELECT MIN(v) AS v, GROUP_CONCAT(HEX(v)) AS bytes FROM " .. name)
      t.equal({ row.v, row.bytes }, { "中", "E4B8AD,E4B8AD,E4B8AD" })
    end)
  end)
end)

test("the collation is the server's default for the character set, or the one that init_connect chooses", function()
  local default = admin:session(function(session)
    session:execute("SET NAMES utf8mb4")
    return collation_of(session)
  end)
  t.equal({ collation_of(visitor()), collation_of(visitor("UTF8MB4")) }, { default, default })
  for _, collation in ipairs { "utf8mb4_unicode_ci", "utf8mb4_general_ci" } do
    with_init_connect("SET NAMES utf8mb4 COLLATE " .. collation, function()
      t.equal({ collation_of(visitor()), collation_of(visitor("latin1")) }, { collation, "latin1_swedish_ci" })
    end)
  end
end)

test("an option file names server and account in [mysql], in capitals", function()
  local path = machine.temp() .. "/my.cnf"
  machine.write_file(path, ("[mysql]\nSOCKET=%s\nUSER=visitor\nPASS=lab-visitor\n"):format(SOCKET), { mode = "0600" })
  local row = mysql.connect({ defaults_file = path }):one("SELECT CURRENT_USER() AS account, @@port AS port")
  t.equal({ row.account, row.port }, { "visitor@%", PORT })
end)

test("sha256_password logs in over a Unix socket", function()
  if support.is_mariadb or support.major < 8 then t.skip "MariaDB lacks the method, and 5.7 RSA" end
  for _, password in ipairs { "lab-sha256", "" } do
    support.recreate(admin, "USER", "hashed@'%'", ("IDENTIFIED WITH sha256_password BY '%s'"):format(password))
    local db = support.administrator("TLS", { user = "hashed", password = password })
    t.equal(db:one("SELECT CURRENT_USER() AS account").account, "hashed@%")
    t.raises("mysql.access", nil, function()
      support.administrator("TLS", { user = "hashed", password = "another" }):query("SELECT 1")
    end)
  end
end)

test("a server with an old TLS: `tls` says why it fails, and dumps work without it", function()
  if support.has_modern_tls then t.skip "the server has a modern TLS" end
  local login = { port = PORT, user = "visitor", password = "lab-visitor" }
  local path = machine.temp() .. "/dump.sql"
  support.eval(("local app = mysql.connect{ port = %d, user = 'visitor', password = 'lab-visitor', database = 'app' }"
    .. "; mysql.dump(app, %q); mysql.restore(app, %q)"):format(PORT, path, path), { clients = support.MARIADB_CLIENTS })
  login.tls = { ca = support.env("LAB_MYSQL_CA") }
  local failure = t.raises("mysql.tls", nil, function() support.connect(login):query("SELECT 1") end)
  t.equal(failure.message:match("; the server's.*"),
    "; the server's TLS is too old (opshost needs TLS 1.2): upgrade the "
    .. "server, or connect through SSH with `via` instead of `tls`")
  -- A connection with `tls` never falls back to an unencrypted dump.
  local result = support.eval(("mysql.dump(mysql.connect{ port = %d, user = 'visitor', password = 'lab-visitor', "
    .. "database = 'app', tls = { ca = %q } }, %q)"):format(PORT, login.tls.ca, path),
    { clients = support.MARIADB_CLIENTS, may_fail = true })
  t.truthy(result.stderr:find("no verified TLS connection", 1, true), result.stderr)
end)
