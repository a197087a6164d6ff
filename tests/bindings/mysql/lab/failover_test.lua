-- What a failover needs: the relay log, GTID sets, the position of a former primary, and the topology.
local mysql = require "mysql"
local ops = require "ops"
local pair = require "bindings.mysql.lab.pair"
local support = require "bindings.mysql.lab.support"
local t = require "testing"

local sql, is_mariadb = pair.sql, support.is_mariadb
local primary, replica = support.administrator(), support.administrator("REPLICA")
local other = support.administrator("TLS")
local SOON = { timeout = "20s", every = "20ms" }

local function test(name, fn, applies)
  t.test(name, function()
    if applies == false then t.skip "it is about another server" end
    pair.reset()
    fn()
  end)
end

local function topology(options) return mysql.topology({ primary = primary, replica = replica }, options) end

test("a replica that crashed with its primary still applies what it had received", function()
  sql("REPLICA", "STOP SLAVE SQL_THREAD")
  pair.write()
  sql("PRIMARY", "FLUSH BINARY LOGS; CREATE TABLE states.later (id INT); DROP TABLE states.later")
  pair.write_received()
  local rows, all = pair.rows("PRIMARY"), primary:gtids().executed
  pair.break_primary("kill")
  local seen = mysql.topology({ primary = support.connect(), replica = replica }).members[2]
  t.equal({ seen.replicates_from, seen.received, mysql.gtid_compare(seen.executed, all) }, { "primary", all, "behind" })
  support.lab("kill", "mysql-replica")
  support.lab("start", "mysql-replica")
  t.equal(replica:gtids().received, all)
  if is_mariadb then
    t.raises("mysql.unapplied", ("the relay log has transactions that are not applied (up to %s), and MariaDB deletes "
      .. "them when it starts with both threads stopped; the primary 127.0.0.1:%d does not answer opshost. Call "
      .. "apply_relay_log() first; if another server has them, pass `discard_relay_log = true`")
      :format(all, support.port),
      function() replica:start_replica() end)
  end
  t.raises("mysql.unapplied", nil, function() replica:reset_replica() end)
  replica:apply_relay_log(SOON)
  replica:reset_replica()
  t.equal({ pair.rows("REPLICA"), replica:gtids().executed }, { rows, all })
end)

test("parallel appliers apply all but a transaction that the dead primary sent only in part", function()
  sql("REPLICA", "STOP SLAVE; SET GLOBAL slave_parallel_threads = 4, read_binlog_speed_limit = 50; "
    .. "START SLAVE IO_THREAD")
  local ok, failure = pcall(function()
    pair.write_received()
    local rows, before = pair.rows("PRIMARY"), tonumber(pair.status().Read_Master_Log_Pos)
    sql("PRIMARY", "USE states; INSERT INTO t SELECT seq, 'twenty bytes of text' FROM seq_100000_to_200000")
    pair.wait("its start", function() return tonumber(pair.status().Read_Master_Log_Pos) > before + 1000 end)
    sql("REPLICA", "STOP SLAVE")
    pair.break_primary("kill")
    replica:apply_relay_log(SOON)
    replica:reset_replica()
    t.equal(pair.rows("REPLICA"), rows)
  end)
  sql("REPLICA", "STOP SLAVE; SET GLOBAL slave_parallel_threads = 0, read_binlog_speed_limit = 0")
  assert(ok, failure)
end, is_mariadb)

-- A packet that is too large ends the I/O thread in mid-transaction, as the death of the primary would.
for _, case in ipairs {
  { "some rows", "BEGIN; INSERT INTO states.t VALUES (0, 'in part'); "
    .. "INSERT INTO states.large VALUES (REPEAT('x', 200000)); COMMIT" },
  { "only the GTID", "SET @ddl = CONCAT('DROP /*', REPEAT('x', 200000), '*/ VIEW IF EXISTS states.none'); "
    .. "PREPARE ddl FROM @ddl; EXECUTE ddl", needs = 8 },
} do
  test("MySQL's parallel applier stops at once with " .. case[1] .. " of a transaction", function()
    local variables = support.is_mysql57 and "SET GLOBAL slave_parallel_workers = %d, slave_max_allowed_packet = %s; "
      or "SET GLOBAL replica_parallel_workers = %d, replica_max_allowed_packet = %s; "
    local QUICK = { timeout = "20s" }
    local function receive_in_part(threads)
      sql("REPLICA", "STOP SLAVE; " .. variables:format(4, 65536) .. "START SLAVE " .. threads)
      pair.write_received()
      local rows = pair.rows("PRIMARY")
      sql("PRIMARY", case[2])
      pair.wait_for("Slave_IO_Running", "No")
      sql("REPLICA", variables:format(4, "DEFAULT"))
      return rows
    end
    local workers = sql("REPLICA", "SELECT @@slave_parallel_workers")
    sql("PRIMARY", "CREATE TABLE states.large (text LONGTEXT)")
    local ok, failure = pcall(function()
      local rows = receive_in_part("")
      replica:wait_relay_log(SOON)
      replica:stop_replica(QUICK)
      t.equal({ pair.rows("REPLICA"), pair.status().Slave_SQL_Running }, { rows, "No" })
      replica:start_replica { thread = "applier" }
      pair.wait_for("Slave_SQL_Running_State", "has read all relay log")
      replica:replicate_from(pair.address("PRIMARY"), QUICK)
      replica:wait_caught_up(primary, SOON)
      t.equal(pair.rows("REPLICA"), pair.rows("PRIMARY"))

      sql("PRIMARY", "DELETE FROM states.t WHERE id = 0")
      rows = receive_in_part("IO_THREAD")
      pair.break_primary("kill")
      replica:apply_relay_log(SOON)
      replica:reset_replica(QUICK)
      t.equal({ pair.rows("REPLICA"), pair.status() }, { rows })
    end)
    pair.repair_primary()
    sql("PRIMARY", "DROP TABLE states.large")
    sql("REPLICA", "STOP SLAVE; DROP TABLE IF EXISTS states.large; " .. variables:format(tonumber(workers), "DEFAULT"))
    assert(ok, failure)
  end, not is_mariadb and support.major >= (case.needs or 5))
end

test("a reset waits for a busy applier, and keeps the relay log if that takes too long", function()
  local text
  replica:session(function(session)
    session:execute("LOCK TABLES states.t READ")
    text = pair.write_received()
    t.raises("wait.timeout", nil, function() replica:wait_relay_log { timeout = "200ms" } end)
    t.raises("mysql.unapplied", nil, function() replica:reset_replica { timeout = "2s" } end)
    t.equal(pair.status().Slave_IO_Running, "Yes")
    ops.each({ function() replica:reset_replica() end, function() session:execute("UNLOCK TABLES") end }, {},
      function(run) run() end)
  end)
  t.equal({ pair.has("REPLICA", text), pair.status() }, { true })
end)

test("a replica is reset and repointed while its primary writes", function()
  local is_done, id = false, 1000
  local function write()
    while not is_done do
      id = id + 1
      primary:execute("INSERT INTO states.t VALUES (?, 'load')", { id })
      ops.sleep "3ms"  -- at full speed the replica would fall ever further behind
    end
  end
  local function move()
    local ok, failure = pcall(function()
      for _ = 1, 3 do
        replica:replicate_from(pair.address("PRIMARY"))
        replica:wait_caught_up(primary, SOON)
        replica:stop_replica()
        replica:start_replica()
        replica:wait_caught_up(primary, SOON)
        local received = replica:gtids().received
        replica:reset_replica()
        t.equal(mysql.gtid_subtract(received, replica:gtids().executed), "")
      end
    end)
    is_done = true
    assert(ok, failure)
  end
  ops.each({ write, move }, {}, function(run) run() end)
  replica:replicate_from(pair.address("PRIMARY"))
  replica:wait_caught_up(primary, SOON)
  t.equal(pair.rows("REPLICA"), pair.rows("PRIMARY"))
end)

test("discard_relay_log gives up the unapplied transactions", function()
  sql("REPLICA", "STOP SLAVE SQL_THREAD")
  local text = pair.write_received()
  replica:reset_replica { discard_relay_log = true }
  t.equal({ pair.has("REPLICA", text), pair.is_in_relay_log(text), pair.status() }, { false, false })
end)

test("a failed applier keeps the relay log of a stopped MariaDB, and continues after the repair", function()
  sql("REPLICA", "STOP SLAVE SQL_THREAD; SET sql_log_bin = 0; INSERT INTO states.t VALUES (0, 'in the way')")
  sql("PRIMARY", "INSERT INTO states.t VALUES (0, 'duplicate')")
  pair.write_received()
  sql("REPLICA", "STOP SLAVE")
  t.raises("mysql.replication_broken", nil, function() replica:apply_relay_log(SOON) end)
  t.raises("mysql.unapplied", nil, function() replica:reset_replica() end)
  sql("REPLICA", "SET sql_log_bin = 0; DELETE FROM states.t WHERE id = 0")
  replica:apply_relay_log(SOON)
  t.equal(pair.rows("REPLICA"), pair.rows("PRIMARY"))
  replica:replicate_from(pair.address("PRIMARY"))
  pair.write_applied()
end, is_mariadb)

test("roles change back and forth although the older binary logs are gone", function()
  local names, servers = { "PRIMARY", "REPLICA" }, { PRIMARY = primary, REPLICA = replica }
  for round = 1, 3 do
    local old, new = names[2 - round % 2], names[1 + round % 2]
    servers[new]:wait_caught_up(servers[old], SOON)
    servers[new]:reset_replica()
    pair.purge(new)
    servers[old]:replicate_from(pair.address(new))
    pair.write_applied(new, old)
  end
  t.equal(mysql.gtid_compare(primary:gtids().executed, replica:gtids().executed), "equal")
end)

test("a former primary continues after its own transactions if opshost cannot log in to the new one", function()
  pair.write_applied()
  replica:reset_replica()
  primary:replicate_from(pair.address("REPLICA"))
  pair.write_applied("REPLICA", "PRIMARY")
  primary:reset_replica()
  local before = replica:one("SELECT @@gtid_current_pos AS own, @@gtid_slave_pos AS applied")
  t.truthy(before.applied ~= "" and before.applied ~= before.own, "it has applied, and written later")
  local address = pair.address("PRIMARY")
  address.user = "admitted_only_from_servers"
  replica:replicate_from(address)
  t.equal(replica:one("SELECT @@gtid_slave_pos AS applied").applied, before.own)
end, is_mariadb)

test("a former primary with transactions that the new one lacks", function()
  pair.switch()
  pair.write("PRIMARY")
  pair.write("REPLICA")
  local extra = mysql.gtid_subtract(primary:gtids().executed, replica:gtids().executed)
  t.equal(mysql.gtid_compare(primary:gtids().executed, replica:gtids().executed), "diverged")
  if is_mariadb then
    t.raises("mysql.diverged", ("the server has written transactions up to 0-1-6, and 127.0.0.1:%d has them only up to "
      .. "0-1-3; nothing was changed. Save them and seed the server from a dump, or pass the `position` after which it "
      .. "continues"):format(pair.port("REPLICA")), function() primary:replicate_from(pair.address("REPLICA")) end)
    t.equal({ pair.status("PRIMARY"), sql("PRIMARY", "SELECT @@gtid_slave_pos") }, { nil, "" })
  else
    t.equal(extra, sql("PRIMARY", ("SELECT GTID_SUBTRACT(@@GLOBAL.gtid_executed, '%s')")
      :format(replica:gtids().executed)))
    t.raises("usage.argument", nil, function() primary:replicate_from(pair.address("REPLICA"), { position = "" }) end)
  end
  primary:replicate_from(pair.address("REPLICA"), { position = is_mariadb and "0-1-3" or nil })
  pair.write_applied("REPLICA", "PRIMARY")
  local seen = topology()
  t.equal({ seen.members[1].errant, seen.problems },
    { extra, { "primary: has transactions that replica lacks: " .. extra } })
end)

test("a former primary whose applied position is from before a RESET MASTER", function()
  pair.switch()
  sql("PRIMARY", "SET GLOBAL gtid_slave_pos = '0-2-5000'")
  pair.write("REPLICA")
  t.raises("mysql.diverged", ("the server has applied 0-2-5000, which 127.0.0.1:%d lacks; nothing was changed. If that "
    .. 'is from before a RESET MASTER, pass `position = "0-1-3"`, the end of its binary log. Otherwise choose a '
    .. "primary that has it"):format(pair.port("REPLICA")),
    function() primary:replicate_from(pair.address("REPLICA")) end)
  primary:replicate_from(pair.address("REPLICA"), { position = "0-1-3" })
  pair.write_applied("REPLICA", "PRIMARY")
  t.equal(pair.rows("PRIMARY"), pair.rows("REPLICA"))
end, is_mariadb)

test("a position that the replica's own statements have moved does not count as caught up", function()
  sql("REPLICA", "STOP SLAVE; " .. ("ANALYZE TABLE states.t; "):rep(4)
    .. "SET GLOBAL gtid_slave_pos = @@gtid_current_pos")
  pair.write()
  -- Without a connection the I/O thread does not fail, and its status still has the primary's server_id.
  sql("REPLICA", "CHANGE MASTER TO MASTER_PORT = 9; START SLAVE")
  t.raises("wait.timeout", nil, function() replica:wait_caught_up(primary, { timeout = "300ms", every = "50ms" }) end)
  t.equal(topology().members[2].replicates_from, "127.0.0.1:9")
end, is_mariadb)

test("a replica that has only a file and a position does not start from the first binary log", function()
  local at = support.end_of_log(primary)
  pair.forget("REPLICA")
  sql("REPLICA", ("CHANGE MASTER TO MASTER_HOST = '127.0.0.1', MASTER_PORT = %d, MASTER_USER = 'x', MASTER_LOG_FILE = "
    .. "'%s', MASTER_LOG_POS = %d"):format(support.port, at.file, at.position))
  t.raises("mysql.no_gtid", nil, function() replica:replicate_from(pair.address("PRIMARY")) end)
end)

test("a server with the primary's server_id is not taken for it", function()
  sql("TLS", "SET GLOBAL server_id = 1")
  local ok, seen = pcall(function()
    pair.wait_for("Slave_IO_State", "^Waiting for %a+ to send")
    return mysql.topology { other = support.administrator("TLS", { timeout = "59s" }), replica = replica }
  end)
  sql("TLS", "SET GLOBAL server_id = 3")
  assert(ok, seen)
  t.equal(seen.problems, { ("replica: replicates from 127.0.0.1:%d, not from the writable other")
    :format(support.port) })
  t.equal(mysql.topology({ other = other, primary = primary, replica = replica }).members[3].replicates_from, "primary")
end)

test("a filter is a problem unless it is allowed", function()
  t.equal({ topology().members[2].filters, topology().members[2].errant, topology().members[1].errant }, { {}, "" })
  sql("REPLICA", "STOP SLAVE; " .. (is_mariadb and "SET GLOBAL replicate_ignore_table = 'states.t'"
    or "CHANGE REPLICATION FILTER REPLICATE_IGNORE_TABLE = (states.t)") .. "; START SLAVE")
  pair.wait_for("Slave_IO_State", "^Waiting for %a+ to send")
  t.equal(topology().problems, { "replica: filters what is replicated: Replicate_Ignore_Table = states.t" })
  t.equal(topology({ allow_filters = true }).problems, {})
end)

test("semi-sync is reported, and its fallback is a problem", function()
  local is_new = not is_mariadb and not support.is_mysql57
  local source = "rpl_semi_sync_" .. (is_new and "source" or "master")
  local copy = "rpl_semi_sync_" .. (is_new and "replica" or "slave")
  local plugins = is_mariadb and {} or { PRIMARY = source, REPLICA = copy }
  for server, name in pairs(plugins) do
    sql(server, ("INSTALL PLUGIN %s SONAME 'semisync_%s.so'"):format(name, name:match("%a+$")))
  end
  local ok, failure = pcall(function()
    sql("PRIMARY", ("SET GLOBAL %s_enabled = 1, GLOBAL %s_timeout = 30000, GLOBAL %s_wait_point = AFTER_SYNC")
      :format(source, source, source))
    t.equal(topology().problems, { "primary: commits wait for 1 semi-synchronous replicas, and 0 are connected" })
    sql("REPLICA", ("STOP SLAVE; SET GLOBAL %s_enabled = 1; START SLAVE"):format(copy))
    pair.write_applied()
    local seen = topology()
    local state = seen.members[1].semi_sync
    t.equal({ seen.problems, state.primary_active, state.replicas, state.required, state.wait_point, state.timeout,
      seen.members[2].semi_sync.replica_active }, { {}, true, 1, 1, "AFTER_SYNC", 30, true })
    sql("REPLICA", "STOP SLAVE IO_THREAD")
    sql("PRIMARY", ("SET GLOBAL %s_timeout = 1"):format(source))
    pair.write()
    seen = topology()
    t.equal({ seen.problems[1], seen.members[1].semi_sync.unacknowledged > 0 },
      { "primary: semi-synchronous replication has fallen back to asynchronous", true })
  end)
  sql("PRIMARY", ("SET GLOBAL %s_enabled = 0"):format(source))
  sql("REPLICA", ("STOP SLAVE; SET GLOBAL %s_enabled = 0"):format(copy))
  for server, name in pairs(plugins) do sql(server, "UNINSTALL PLUGIN " .. name) end
  assert(ok, failure)
end)

test("an account that may start but not see replication starts a MariaDB only when it may discard", function()
  sql("REPLICA", "STOP SLAVE; SET sql_log_bin = 0; CREATE OR REPLACE USER starter@localhost; "
    .. "GRANT REPLICATION SLAVE ADMIN ON *.* TO starter@localhost")
  local starter = support.administrator("REPLICA", { user = "starter" })
  t.raises("mysql.access", nil, function() starter:start_replica() end)
  starter:start_replica { discard_relay_log = true }
  t.equal(pair.status().Slave_SQL_Running, "Yes")
  starter:stop_replica()
  t.equal(pair.status().Slave_SQL_Running, "No")
  sql("REPLICA", "SET sql_log_bin = 0; DROP USER starter@localhost")
end, is_mariadb)

test("the pair is healthy again", function() t.equal(topology().problems, {}) end)
