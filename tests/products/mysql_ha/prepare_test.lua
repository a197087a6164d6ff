-- The rules of mysql_ha.prepare, on facts. lab/adopt runs its steps on real servers.
local t, list, merge = require "ops.test", require "ops.list", require("ops.table").merge
local accounts, decide = require "mysql_ha.lib.prepare.accounts", require "mysql_ha.lib.prepare.decision"
local option_files = require "mysql_ha.lib.prepare.option_files"

local SETTINGS = { replication = { user = "repl" }, lossless = false, keepalived = false, max_lag = 5 }

-- Three servers of the supported shape. Returns the site, and each server as { member, setup }.
local function cluster(is_mysql)
  local site, named = { cluster = { members = {}, selection = "" }, servers = {}, successor = "db2" }, {}
  for i = 1, 3 do
    local name, version = "db" .. i, is_mysql and "8.4.2" or "10.11.19-MariaDB"
    site.cluster.members[i] = { name = name, state = "up", writable = i == 1, id = tostring(i), origin = tostring(i),
      version = version, executed = "", received = "", purged = "", errant = "",
      semi_sync = { replicas = 0, required = 1 },
      replica = i > 1 and { source = "db1", host = "db1", port = 3306, origin = "1", io = "running",
        applier = "running", lag = 0, delay = 0, file = "bin.000001", position = 4 } or nil }
    local own = is_mysql and "--gtid-mode=ON\nfile --enforce-gtid-consistency" or "--gtid-strict-mode"
    site.servers[i] = { name = name, is_mariadb = not is_mysql, can_restart = true, administers = true,
      variables = merge({ version = version, log_bin = "ON", log_replica_updates = "ON" },
        is_mysql and { gtid_mode = "ON", enforce_gtid_consistency = "ON" } or { gtid_strict_mode = "ON" }),
      spellings = {}, files = option_files.parse("file --read-only\nfile " .. own .. "\npath /own.cnf\n"),
      ip = "10.0.0." .. i, aliases = { name }, accounts = { { host = "%", replicates = true } }, least = {},
      bypassing = {}, grantees = {}, readers = {}, memory = {}, preempting = {} }
    named[name] = { member = site.cluster.members[i], setup = site.servers[i] }
  end
  return site, named.db1, named.db2, named.db3
end

local function changes_of(site, answers, more)
  return decide(site, SETTINGS, merge({ answers = answers or {} }, more or {}))
end
local function field(items, name) return list.map(items, function(item) return item[name] end) end
local function mentions(text, part) t.truthy((text or ""):find(part, 1, true), part .. " in " .. tostring(text)) end

t.test("a supported cluster needs nothing", function()
  for _, is_mysql in ipairs { false, true } do
    local changes = changes_of((cluster(is_mysql)))
    for _, name in ipairs { "questions", "statements", "restarts", "modes", "variables", "remaining", "resets" } do
      t.equal(changes[name], {})
    end
    for _, wanted in pairs(changes.options) do t.equal(wanted, {}) end
  end
end)

t.test("the spellings of options, of which the last one counts", function()
  local options = option_files.parse(table.concat({ "file --log-bin=off", "file --loose-skip-log-slave-updates",
    "file --read_only=1", "file --rpl-semi-sync-master-wait-point=after_sync", "argument --disable-read-only",
    "own log_bin = mysql-bin" }, "\n"))
  t.equal(options.values, { log_bin = "ON", log_replica_updates = "OFF", read_only = "OFF",
    rpl_semi_sync_source_wait_point = "AFTER_SYNC" })
  t.equal({ options.fixed, options.own }, { { read_only = "OFF" }, { log_bin = "mysql-bin" } })
end)

t.test("the hosts that an account admits", function()
  for _, host in ipairs { "%", "", "10.0.0.%", "10.0.0.1_", "10.0.0.0/255.255.255.0", "10.0.0.8/29" } do
    t.truthy(accounts.admits(host, "10.0.0.12"), host)
  end
  for _, host in ipairs { "10.0.0.1", "10.0.0._", "10.0.1.0/24", "10.0.0.0/29", "10-0-0-12", "localhost" } do
    t.truthy(not accounts.admits(host, "10.0.0.12"), host)
  end
end)

t.test("a delayed replica gets no account that its relay log may create", function()
  local site, _, db2, db3 = cluster()
  db2.setup.accounts, db3.setup.accounts, db3.member.replica.delay = {}, {}, 3600
  t.equal(field(changes_of(site).statements, "server"), { "db2" })
  db2.setup.administers = false
  mentions(changes_of(site).refusal, "on db2: SET sql_log_bin = 0; CREATE USER IF NOT EXISTS `repl`@`%` IDENTIFIED BY")
end)

t.test("each change that an application notices has a question without a default, and skip leaves it out", function()
  local site, db1, db2 = cluster(true)
  db1.member.filter, db2.member.writable = "Binlog_Do_DB = app", true
  db1.setup.bypassing, db1.setup.grantees, db1.setup.preempting = { "app@%" }, { "app" }, { { name = "VI" } }
  db2.setup.files.values.read_only = nil
  for _, setup in ipairs(site.servers) do
    setup.variables.gtid_mode, setup.variables.enforce_gtid_consistency = "OFF", "OFF"
  end
  local questions, answers = changes_of(site).questions, {}
  t.equal(field(questions, "name"),
    { "privileges", "read-only replicas", "read-only boot", "filters", "GTID consistency", "keepalived" })
  for _, question in ipairs(questions) do
    t.truthy(not question.default, question.name)
    answers[question.name] = "skip"
  end
  local changes = changes_of(site, answers)
  t.equal({ changes.statements, changes.close, changes.options.db2, changes.unfilter, changes.modes,
    changes.keepalived }, { {}, {}, {}, {}, {}, {} })
  t.equal(#changes.remaining, 5)
end)

t.test("gtid_mode continues from the step of each server, and not with an unlisted reader", function()
  local site, db1, db2 = cluster(true)
  db1.setup.variables.gtid_mode, db2.setup.variables.gtid_mode = "ON_PERMISSIVE", "OFF_PERMISSIVE"
  t.equal(changes_of(site).modes, { { name = "gtid_mode", value = "ON_PERMISSIVE", servers = { "db2" } },
    { name = "gtid_mode", value = "ON", servers = { "db1", "db2" } } })
  db2.setup.readers = nil
  mentions(changes_of(site).refusal, "it is unknown who reads the binary log of db2")
end)

t.test("a filter means a rebuild of the replicas behind it", function()
  local site, _, db2, db3 = cluster()
  db2.member.filter = "Binlog_Do_DB = app"
  t.equal({ changes_of(site).unfilter, changes_of(site).rebuilds }, { { "db2" }, {} })
  db3.member.replica.source = "db2"
  t.equal(changes_of(site).rebuilds, { "db3" })
  db2.member.filter = "Replicate_Do_DB = app"
  t.equal(changes_of(site).rebuilds, { "db2", "db3" })
end)

t.test("no filter disappears without the rebuilds", function()
  local site, _, db2 = cluster()
  db2.member.filter, db2.setup.variables.log_bin = "Replicate_Do_DB = app", "OFF"
  t.equal(changes_of(site, { filters = "skip" }).restarts, {})
  db2.setup.files.fixed.replicate_do_db, db2.setup.files.values.replicate_do_db = "APP", "APP"
  mentions(changes_of(site).remaining[2], "run `opshost run mysql_ha.rebuild --target db2`")
  db2.setup.readers = { "server_id 9" }
  mentions(changes_of(site).refusal, "not in the inventory: server_id 9")
end)

t.test("a filter for replicas in the options of the primary is reported", function()
  local site, db1 = cluster()
  db1.setup.files.values.replicate_wild_ignore_table = "MYSQL.%"
  t.equal(changes_of(site).remaining, {})
  db1.setup.files.values.replicate_do_db = "APP"
  mentions(changes_of(site).remaining[1], "the options of db1 have replicate_do_db")
end)

t.test("GTID consistency is stored before gtid_mode, also if it is on already", function()
  local site, db1 = cluster(true)
  db1.setup.variables.gtid_mode, db1.setup.files.values.enforce_gtid_consistency = "ON_PERMISSIVE", nil
  t.equal(field(changes_of(site).modes, "name"), { "enforce_gtid_consistency", "gtid_mode" })
end)

t.test("a revocation names the accounts of all servers, and spares opshost's role", function()
  local site, _, _, db3 = cluster()
  db3.setup.bypassing, db3.setup.grantees = { "etl@%" }, { "`dba`" }
  mentions(changes_of(site).questions[1].text, "etl@%. Without READ_ONLY ADMIN they cannot write to a replica any "
    .. "more. Revoke it from `dba`?")
  db3.setup.shares_grantee = true
  t.equal(changes_of(site).statements, {})
end)

t.test("the restart of the primary", function()
  local site, db1, db2, db3 = cluster()
  db1.setup.variables.log_replica_updates, db1.setup.files.values.read_only = "OFF", nil
  local answers = { ["read-only boot"] = "configure" }
  local function question() return changes_of(site, answers).questions[1] end
  site.moves_clients = true
  t.equal({ question().choices[1], question().default }, { "switch over" })
  db3.member.replica.delay = 60
  t.equal({ question().choices, question().default }, { { "restart in place", "skip" } })

  -- `repair` could not reopen a primary that has started read-only without the option.
  db2.setup.by_position = true
  local changes = changes_of(site, answers)
  t.equal({ changes.options.db1, changes.primary_restart }, { {} })
  mentions(changes.remaining[1], "which takes a second run")
end)

t.test("no restart that would start a second primary, empty a table, or stall the commits", function()
  local site, db1, db2, db3 = cluster()
  db2.setup.variables.log_replica_updates = "OFF"
  t.equal(changes_of(site).restarts, { "db2" })

  db1.member.semi_sync = { primary_enabled = true, primary_active = true, replicas = 1, required = 1 }
  db2.member.semi_sync.replica_active = true
  mentions(changes_of(site).refusal, "`opshost run mysql_ha.prepare --allow-stall`")
  t.truthy(not changes_of(site, {}, { allow_stall = true }).refusal, "the flag")
  db3.member.semi_sync.replica_active = true
  t.truthy(not changes_of(site).refusal, "another replica")

  db2.setup.files.values.read_only = nil
  t.equal(changes_of(site, { ["read-only boot"] = "skip" }).restarts, {})
  db2.setup.memory = { "app.cache" }
  t.equal(changes_of(site).restarts, {})
end)

t.test("options that opshost cannot store are printed, and a later run loads them", function()
  local site, _, db2 = cluster()
  db2.setup.variables.log_replica_updates, db2.setup.files.obstacle = "OFF", "it runs in a container"
  db2.setup.spellings.log_replica_updates = "log_slave_updates"
  t.equal({ changes_of(site).restarts, changes_of(site).remaining }, { {}, { "opshost cannot store the options of "
    .. "db2, because it runs in a container. Add them under [mysqld], then run `opshost run mysql_ha.prepare`: "
    .. "log_slave_updates = ON" } })
  db2.setup.files.values.log_replica_updates = "1"
  t.equal({ changes_of(site).restarts, changes_of(site).remaining }, { { "db2" }, {} })
end)

t.test("refusals", function()
  for reason, spoil in pairs {
    ["db2 cannot be prepared: it is a member of a Galera cluster"] = function(db2)
      db2.setup.obstacle = "it is a member of a Galera cluster"
    end,
    ["db1 and db2 have the server_id 1"] = function(db2) db2.member.id = "1" end,
    ["db2 has errant transactions: 0-2-7"] = function(db2) db2.member.errant = "0-2-7" end,
    ["the applier of db2 is stopped; run `opshost run mysql_ha.repair`"] = function(db2)
      db2.member.replica.applier = "stopped"
    end,
    ["With GTIDs it would apply them again"] = function(db2) db2.setup.unknown_gtids = "a:1-5" end,
  } do
    local site, _, db2 = cluster()
    spoil(db2)
    mentions(changes_of(site).refusal, reason)
  end
end)
