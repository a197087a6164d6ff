-- Replication as a script sees it; other servers' answers are in tests/bindings/mysql.
local mysql = require "mysql"
local refused_row = require "ark.lib.recovery.refused_row"
local support = require "bindings.mysql.lab.support"
local t = require "testing"
local test = t.test

local primary, replica = support.administrator("PRIMARY"), support.administrator("REPLICA")
local PRIMARY_PORT = support.port
-- Parallel appliers are the default since MySQL 8.0.27.
local HAS_WORKERS = not support.is_mariadb and not support.is_mysql57

local function wait_for(what, look) return support.wait_for_replica(replica, what, look) end

test("a replica tells where it replicates from and how far it is", function()
  primary:execute("CREATE DATABASE IF NOT EXISTS replication_test")
  local status = replica:wait_caught_up(primary, { timeout = "20s", every = "50ms" })
  t.equal({ status.primary_host, status.primary_port, status.primary_user, status.io, status.applier },
    { "127.0.0.1", PRIMARY_PORT, "repl", "running", "running" })
  t.equal({ status.uses_gtid, status.io_error, status.applier_error }, { true, nil, nil })
  t.equal(primary:replica_status(), nil)
end)

test("a stopped applier is seen; waiting for it raises at once", function()
  replica:stop_replica({ thread = "applier" })
  local status = replica:replica_status()
  t.equal({ status.io, status.applier, status.lag }, { "running", "stopped", nil })
  local why = "the applier thread is stopped, without an error; it cannot catch up"
  t.raises("mysql.replication_broken", why, function() replica:wait_caught_up(primary) end)
  replica:start_replica()
  wait_for("both threads", function(now) return now.io == "running" and now.applier == "running" end)
end)

test("a duplicate key is told with its table, key and entry", function()
  support.recreate(primary, "TABLE", "replication_test.t", "(id INT PRIMARY KEY)")
  replica:wait_caught_up(primary, { timeout = "20s", every = "50ms" })
  replica:session(function(session)
    session:execute("SET sql_log_bin = 0")
    session:execute("INSERT INTO replication_test.t VALUES (7)")
  end)
  primary:execute("INSERT INTO replication_test.t VALUES (7)")
  local status = wait_for("the error", function(now) return now.applier_error ~= nil and now.applier == "stopped" end)
  local failure = status.applier_error
  t.equal({ status.applier, failure.errno, failure.in_worker }, { "stopped", 1062, HAS_WORKERS })
  t.equal({ failure.table, failure.key, failure.entry }, { "replication_test.t", "PRIMARY", "7" })
  local refused = refused_row.parse(failure.message)
  t.equal({ refused.table, refused.entry, refused.log }, { "replication_test.t", "7", status.applied.file })
  if HAS_WORKERS then
    replica:session(function(session)
      session:execute("SET sql_log_bin = 0")
      support.recreate(session, "USER", "watcher@localhost")
      session:execute("GRANT REPLICATION CLIENT ON *.* TO watcher@localhost")
    end)
    local limited = support.administrator("REPLICA", { user = "watcher" }):replica_status().applier_error
    t.equal({ limited.errno, limited.table, limited.message:match("The worker's error.- denied") },
      { 1062, nil, "The worker's error cannot be read: SELECT command denied" })
  end
  local seen = mysql.topology({ primary = primary, replica = replica })
  t.equal(seen.writable, { "primary" })
  t.equal({ #seen.problems, seen.problems[1]:sub(1, 41) }, { 1, "replica: the applier thread is stopped: C" })
  replica:session(function(session)
    session:execute("SET sql_log_bin = 0")
    session:execute("DELETE FROM replication_test.t WHERE id = 7")
  end)
  replica:start_replica()
  replica:wait_caught_up(primary, { timeout = "20s", every = "50ms" })
end)

test("a row that is missing is told with its table", function()
  support.recreate(primary, "TABLE", "replication_test.u", "(id INT PRIMARY KEY, v INT)")
  primary:execute("INSERT INTO replication_test.u VALUES (1, 0)")
  replica:wait_caught_up(primary, { timeout = "20s", every = "50ms" })
  replica:session(function(session)
    session:execute("SET sql_log_bin = 0")
    session:execute("DELETE FROM replication_test.u")
  end)
  primary:execute("UPDATE replication_test.u SET v = 1")
  local status = wait_for("the error", function(now) return now.applier_error ~= nil and now.applier == "stopped" end)
  t.equal({ status.applier, status.applier_error.errno, status.applier_error.table },
    { "stopped", 1032, "replication_test.u" })
  local failure = t.raises("mysql.replication_broken", nil, function() replica:wait_caught_up(primary) end)
  t.equal({ failure.detail.applier, failure.detail.applier_error.errno }, { "stopped", 1032 })
  replica:session(function(session)
    session:execute("SET sql_log_bin = 0")
    session:execute("INSERT INTO replication_test.u VALUES (1, 0)")
  end)
  replica:start_replica()
  replica:wait_caught_up(primary, { timeout = "20s", every = "50ms" })
end)

test("a binary log that is not there: the io thread stops and says so", function()
  support.follow(replica, { file = "bin.999999", position = 4 })
  local status = wait_for("the error", function(now) return now.io_error ~= nil and now.io == "stopped" end)
  t.equal({ status.io_error.errno, status.applier, status.uses_gtid },
    { (support.is_mariadb or support.is_mysql57) and 1236 or 13114, "running", false })
  t.truthy(status.io_error.message:find("binary log", 1, true), status.io_error.message)
  local seen = mysql.topology({ primary = primary, replica = replica })
  t.equal(seen.problems[1]:sub(1, 56), "replica: the I/O thread for primary is stopped: Got fata")
  support.follow(replica)
  replica:wait_caught_up(primary, { timeout = "20s", every = "50ms" })
end)

test("told no channel, start and stop leave the others of a MySQL alone", function()
  if support.is_mariadb then t.skip "replication_faults_test.lua has this for MariaDB" end
  local change = ("CHANGE REPLICATION SOURCE TO SOURCE_HOST = '127.0.0.1', SOURCE_PORT = %d, SOURCE_USER = 'x' "
    .. "FOR CHANNEL 'other'"):format(tonumber(support.env("LAB_MYSQL_TLS_PORT")))
  replica:execute(support.is_mysql57 and change:gsub("REPLICATION ", ""):gsub("SOURCE", "MASTER") or change)
  local function appliers()
    return { replica:replica_status({ channel = "" }).applier, replica:replica_status({ channel = "other" }).applier }
  end
  replica:start_replica({ channel = "other" })
  t.equal(appliers(), { "running", "running" })
  replica:stop_replica()
  t.equal(appliers(), { "stopped", "running" })
  replica:stop_replica({ channel = "other" })
  replica:start_replica()
  t.equal(appliers(), { "running", "stopped" })
  replica:execute("RESET " .. (support.is_mysql57 and "SLAVE" or "REPLICA") .. " ALL FOR CHANNEL 'other'")
end)

test("a server of the other product is queried with its own commands, and is not the primary", function()
  if support.is_mariadb then t.skip "MariaDB has one statement for all versions" end
  local older = mysql.connect({ socket = support.env("LAB_MYSQL_OLDER_SOCKET"), user = "root" })
  support.follow(replica, replica:replica_status().applied)
  t.raises("mysql.other_primary", nil, function() replica:wait_caught_up(older, { timeout = "20s", every = "50ms" })
    end)
  support.follow(replica)
  replica:wait_caught_up(primary, { timeout = "20s", every = "50ms" })
end)

test("a stopped io thread is told, without an error", function()
  replica:stop_replica({ thread = "io" })
  t.equal({ replica:replica_status().io, replica:replica_status().applier }, { "stopped", "running" })
  t.raises("mysql.replication_broken", "the io thread is stopped, without an error; it cannot catch up",
    function() replica:wait_caught_up(primary) end)
  replica:start_replica({ thread = "io" })
  replica:wait_caught_up(primary, { timeout = "20s", every = "50ms" })
end)

test("a replica that lags is told, and waited for as long as it takes", function()
  support.recreate(primary, "TABLE", "replication_test.lag", "(id INT PRIMARY KEY)")
  replica:wait_caught_up(primary, { timeout = "20s", every = "50ms" })
  replica:session(function(session)
    session:execute("LOCK TABLES replication_test.lag WRITE")
    primary:execute("INSERT INTO replication_test.lag VALUES (1)")
    wait_for("a lag", function(now) return now.lag ~= nil and now.lag > 0 end)
    -- The timeout also covers the first looks at both servers. One that is too short for them has seen nothing and says
    -- so; how short that is depends on the machine.
    local timeout = 0.001
    local failure
    repeat
      failure = t.raises("wait.timeout", nil, function()
        replica:wait_caught_up(primary, { timeout = timeout, every = "50ms" })
      end)
      local awaited = failure.message:match("^waited [^f]+ for (.*)$") or ""
      t.truthy(awaited == "the positions of the primary and the replica" or awaited:find("^the replica to apply "),
        failure.message)
      timeout = timeout * 2
    until failure.detail.seen or timeout > 20
    t.truthy(failure.message:find("; last seen: .*io running, applier running, lag"), failure.message)
    local seen = mysql.topology({ primary = primary, replica = replica }, { max_lag = 0 })
    t.truthy(#seen.problems == 1 and seen.problems[1]:find("^replica: %d+ s behind$"), tostring(seen.problems[1]))
    session:execute("UNLOCK TABLES")
  end)
  replica:wait_caught_up(primary, { timeout = "20s", every = "50ms" })
end)

test("with no time left, the last poll still gets the answers of both servers", function()
  replica:wait_caught_up(primary, { timeout = "20s", every = "50ms" })
  for _ = 1, 20 do t.equal(replica:wait_caught_up(primary, { timeout = 0 }).applier, "running") end
end)

test("what only the replica has is told, also when later transactions came from the primary", function()
  replica:execute("CREATE DATABASE errant")
  local pattern = support.is_mariadb and "0%-2%-%d+" or "%x+%-[%x-]+:%d+"
  local function errant()
    return mysql.topology({ primary = primary, replica = replica }).problems
  end
  t.truthy(#errant() == 1 and errant()[1]:find("^replica: has transactions that primary lacks: " .. pattern .. "$"),
    tostring(errant()[1]))
  primary:execute("INSERT INTO replication_test.lag VALUES (2)")
  replica:wait_caught_up(primary, { timeout = "20s", every = "50ms" })
  t.equal(#errant(), 1)
  replica:session(function(session)
    session:execute("SET sql_log_bin = 0")
    session:execute("DROP DATABASE errant")
  end)
  if support.is_mariadb then
    replica:execute("RESET MASTER")
  else
    -- An empty transaction under its name, which the replica has already.
    local gtid = errant()[1]:match(pattern)
    primary:session(function(session)
      session:execute(("SET GTID_NEXT = '%s'"):format(gtid))
      session:execute("COMMIT")
    end)
  end
  t.equal(errant(), {})
end)

test("nobody writable is a problem of its own", function()
  primary:set_read_only(true)
  local seen = mysql.topology({ primary = primary, replica = replica })
  primary:set_read_only(false)
  t.equal({ seen.writable, seen.problems[1] }, { {}, "no server is writable" })
end)

test("a topology says who is writable, who replicates from whom, and that nothing is wrong", function()
  local seen = mysql.topology({ primary = primary, replica = replica })
  t.equal({ seen.writable, seen.problems }, { { "primary" }, {} })
  t.equal({ seen.members[2].name, seen.members[2].replicates_from, seen.members[2].writable },
    { "replica", "primary", false })
  replica:set_read_only(false)
  seen = mysql.topology({ primary = primary, replica = replica })
  -- As the lab has it: set_read_only would also shut out the administrator, who writes there in the tests above.
  replica:set_global("read_only", 1)
  t.equal(seen.problems, { "2 servers are writable: primary, replica" })
end)

test("global variables are read and set", function()
  local before = primary:variables("long_query_time").long_query_time
  primary:set_global("long_query_time", 7)
  t.equal(primary:variables("long_query_time").long_query_time, "7.000000")
  primary:set_global("long_query_time", tonumber(before))
  t.raises("usage.argument", '"a = 1, b" is not a name of a variable', function()
    primary:set_global("a = 1, b", 2)
  end)
end)
