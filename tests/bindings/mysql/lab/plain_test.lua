-- Plain connections: to an admin port that knows few statements, and to a whole server.
-- opshost: one version
local machine = require "local"
local mysql = require "mysql"
local ops = require "ops"
local support = require "bindings.mysql.lab.support"
local t = require "testing"
local test = t.test

local program = t.path("bindings/mysql/mysql_admin_port.py")

-- Calls fn(connect, heard) with an admin port of its own. heard() gives what clients said since the last call.
local function with_port(fn, ...)
  local folder = machine.temp()
  local port_file, heard_file = folder .. "/port", folder .. "/heard"
  local argv = { "python3", program, port_file, heard_file, ... }
  local seen = 0
  local function heard()
    local text = machine.read_file(heard_file)
    local new = text:sub(seen + 1)
    seen = #text
    return new
  end
  local results = ops.group(function(group)
    group:spawn(function() machine.read(argv, { timeout = "10m" }) end)
    group:spawn(function()
      ops.wait_until(function() return machine.exists(port_file) ~= nil, "no port yet" end, { every = "20ms" })
      local port = tonumber(machine.read_file(port_file))
      local function connect(options)
        local all = { port = port, user = "admin", password = "admin-password", plain = true }
        for key, value in pairs(options or {}) do all[key] = value end
        return mysql.connect(all)
      end
      local ok, failure = pcall(fn, connect, heard, "mysql admin@127.0.0.1:" .. port)
      connect():execute("shutdown")
      if not ok then error(failure, 0) end
    end)
  end, { on_error = "collect" })
  if not results[2].ok then error(results[2].error, 0) end
end

local function port_test(name, fn)
  test(name, function() with_port(fn) end)
  test(name .. "; with authentication plugins", function() with_port(fn, "plugins") end)
end

port_test("nothing is sent but the login and the statements of the script", function(connect, heard)
  local db = connect()
  t.equal(db:one("show @@version").VERSION, "5.1.27-Proxy-2.5.0")
  local rows = db:query("show @@name")
  t.equal({ #rows, rows[1].name, rows[1].alias, rows[2].alias }, { 2, "one", nil, "2" })
  local done = db:execute("reload @@config")
  t.equal({ done.affected, done.last_insert_id, #done.warnings, #done.results }, { 1, nil, 0, 0 })
  t.equal(#db:execute("show @@name").results[1], 2)
  for row in db:rows("show @@version") do t.equal(row.VERSION, "5.1.27-Proxy-2.5.0") end
  t.equal(heard(), "login admin with password\nquery show @@version\nquery show @@name\nquery reload @@config\n"
    .. "query show @@name\nquery show @@version\n")
end)

port_test("what the port does not know is an error, and the connection stays of use", function(connect, heard, target)
  local db = connect()
  local failure = t.raises("mysql.statement", "Unsupported statement [1003 HY000]; statement: online",
    function() db:execute("online") end)
  t.equal({ failure.target, failure.detail.errno, failure.maybe_applied }, { target, 1003, false })
  t.raises("mysql.not_a_query", nil, function() db:query("reload @@config") end)
  db:one("show @@version")
  t.equal(heard(), "login admin with password\nquery online\nquery show @@version\n")
  t.raises("mysql.access", "the server refused the connection: Access denied for user 'admin' [1045 28000]",
    function() connect({ password = "wrong" }):query("show @@version") end)
end)

test("an ordinary connection fails there, and says what to do", function()
  with_port(function(connect)
    t.raises("mysql.refused", "the server refused the connection: Unsupported statement [1003 HY000]",
      function() connect({ plain = false }):query("show @@version") end)
  end)
end)

test("the functions that need a whole server refuse, and send nothing", function()
  with_port(function(connect, heard, target)
    local db = connect()
    local calls = {
      alive = function() db:alive() end,
      session = function() db:session(function() end) end,
      transaction = function() db:transaction(function() end) end,
      insert_many = function() db:insert_many("t", { { id = 1 } }) end,
      script = function() db:script("SELECT 1") end,
      dump = function() mysql.dump(db, "dump.sql", { databases = { "a" } }) end,
      restore = function() mysql.restore(db, "dump.sql") end,
      replica_status = function() db:replica_status() end,
      replica_channels = function() db:replica_channels() end,
      start_replica = function() db:start_replica() end,
      stop_replica = function() db:stop_replica() end,
      set_read_only = function() db:set_read_only(true) end,
      variables = function() db:variables() end,
      set_global = function() db:set_global("a", 1) end,
      wait_caught_up = function() db:wait_caught_up(db) end,
    }
    for name, call in pairs(calls) do
      local failure = t.raises("mysql.plain", ("`%s` needs a full MySQL server, and this connection is `plain`: it has "
        .. "query, one, rows and execute"):format(name), call)
      t.equal(failure.target, target)
    end
    for _, call in ipairs { "query", "execute", "one", "rows" } do
      t.raises("mysql.plain", "this connection is `plain` and takes no `values`; write them into the statement",
        function() db[call](db, "SELECT ?", { 1 }) end)
    end
    t.equal(heard(), "")
  end)
end)

port_test("a port that does not answer, or hangs up", function(connect, heard, target)
  local db = connect()
  local closed = "no answer within 300ms; last seen: the connection was closed, but the statement may still run on the "
    .. "server: a plain connection sends no KILL QUERY"
  local function log_in() db:one("show @@version") end  -- outside of the short timeout
  log_in()
  local failure = t.raises("mysql.timeout", closed,
    function() db:query("show @@silence", nil, { timeout = "300ms" }) end)
  t.equal({ failure.target, failure.maybe_applied }, { target, false })
  log_in()
  failure = t.raises("mysql.timeout", closed, function() db:execute("show @@silence", nil, { timeout = "300ms" }) end)
  t.equal(failure.maybe_applied, true)
  failure = t.raises("mysql.lost", "<*>[2013 HY000]<*>show @@end", function() db:execute("show @@end") end)
  t.equal({ failure.target, failure.maybe_applied }, { target, true })
  t.equal(db:one("show @@version").VERSION, "5.1.27-Proxy-2.5.0")
  t.equal(heard():find("KILL", 1, true), nil)
end)

test("with `tls`, no password is sent before the server's certificate was checked", function()
  local ca = support.env("LAB_MYSQL_CA")
  for _, plain in ipairs { true, false } do
    with_port(function(connect, heard)
      t.raises("mysql.tls", "no encrypted connection: the server has no authentication plugins (MySQL has them since "
        .. "5.5.7), without which its certificate cannot be checked before the login; no password was sent",
        function() connect({ tls = { ca = ca }, plain = plain }):query("show @@version") end)
      t.equal(heard(), "login admin without password\n")
    end)
    with_port(function(connect, heard)
      t.raises("mysql.tls", "no encrypted connection: the server does not offer TLS; no password was sent",
        function() connect({ tls = { ca = ca }, plain = plain }):query("show @@version") end)
      t.equal(heard():find("with password", 1, true), nil)
    end, "plugins")
  end
end)

test("a whole server: queries, changes, several results, a large answer", function()
  local db = support.connect({ plain = true })
  t.equal(db:one("SELECT DATABASE() AS name").name, support.env("LAB_MYSQL_DATABASE"))
  db:execute("DROP TABLE IF EXISTS plain_test")
  db:execute("CREATE TABLE plain_test (id INT PRIMARY KEY AUTO_INCREMENT, name VARCHAR(3))")
  local done = db:execute("INSERT INTO plain_test (name) VALUES ('ä'), ('b')")
  t.equal({ done.affected, done.last_insert_id, #done.warnings }, { 2, 1, 0 })
  t.equal(db:one("SELECT name FROM plain_test WHERE id = 1").name, "ä")
  t.raises("mysql.duplicate", nil, function() db:execute("INSERT INTO plain_test VALUES (1, 'c')") end)
  db:execute("DROP PROCEDURE IF EXISTS plain_test_p")
  db:execute("CREATE PROCEDURE plain_test_p() BEGIN SELECT 7 AS a; SELECT 2 AS b, 3 AS c; END")
  done = db:execute("CALL plain_test_p()")
  t.equal({ #done.results, done.results[1][1].a, done.results[2][1].c }, { 2, 7, 3 })
  db:execute("DROP PROCEDURE plain_test_p")
  db:execute("DROP TABLE plain_test")
  local count = 0
  for row in db:rows("WITH RECURSIVE n AS (SELECT 1 AS i UNION ALL SELECT i + 1 FROM n WHERE i < 900) "
    .. "SELECT REPEAT('x', 100) AS text FROM n a, n b WHERE a.i <= 20") do
    count = count + #row.text
  end
  t.equal(count, 1800000)
end)

test("a whole server over TLS", function()
  local function secure(tls)
    return support.connect({ port = tonumber(support.env("LAB_MYSQL_TLS_PORT")),
      user = support.env("LAB_MYSQL_TLS_USER"), tls = tls, plain = true })
  end
  local ca, other = support.env("LAB_MYSQL_CA"), support.env("LAB_MYSQL_OTHER_CA")
  t.truthy(secure({ ca = ca }):one("SHOW STATUS LIKE 'Ssl_cipher'").Value ~= "", "cipher")
  t.truthy(secure({ verify = false }):one("SHOW STATUS LIKE 'Ssl_cipher'").Value ~= "", "cipher")
  t.raises("mysql.tls", "no encrypted connection: TLS/SSL error: self-signed certificate in certificate chain "
    .. "[2026 HY000]", function() secure({ ca = other }):query("SELECT 1") end)
  t.raises("mysql.tls", "no encrypted connection: its certificate is not for db.example; no password was sent",
    function() secure({ ca = ca, server_name = "db.example" }):query("SELECT 1") end)
end)

test("Ctrl-C ends a call that waits for the port", function()
  with_port(function(_, heard, target)
    local script = ("require('mysql').connect({ plain = true, port = %s, user = 'admin', password = 'admin-password' })"
      .. ":query('show @@silence')"):format(target:match("%d+$"))
    local pid_file = machine.temp() .. "/pid"
    local results = ops.each({ function()
      return machine.run({ "sh", "-c", 'echo $$ >"$0"; exec /proc/$PPID/exe eval "$1"', pid_file, script },
        { accept = "any", timeout = "60s" }).exit_code
    end, function()
      local said = ""
      ops.wait_until(function()
        said = said .. heard()
        return said:find("show @@silence", 1, true) ~= nil, said
      end, { every = "20ms" })
      machine.run({ "kill", "-INT", (machine.read_file(pid_file):gsub("%s+$", "")) })
    end }, {}, function(run) return run() end)
    t.equal(results[1].value, 130)
  end)
end)
