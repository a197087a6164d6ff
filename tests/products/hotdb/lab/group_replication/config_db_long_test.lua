-- A config database that is a replication group (MySQL's), as `hotdb.config_db` sees it: the lab's primary and replica
-- form one for the time of the test.
local config_db = require "hotdb.lib.config_db"
local mysql = require "mysql"
local ops = require "ops"
local t = require "testing"
local test = t.test

local env = os.getenv
local USER, PASSWORD, DATABASE = env("LAB_MYSQL_USER"), env("LAB_MYSQL_PASSWORD"), env("LAB_MYSQL_DATABASE")
local NAMES = { "127.0.0.1:" .. env("LAB_MYSQL_PRIMARY_PORT"), "127.0.0.1:" .. env("LAB_MYSQL_REPLICA_PORT") }
local PORTS = { 33061, 33062 }

local servers = {
  mysql.connect { socket = env("LAB_MYSQL_PRIMARY_SOCKET"), user = "root" },
  mysql.connect { socket = env("LAB_MYSQL_REPLICA_SOCKET"), user = "root" },
}

local function all(server, statements)
  for _, statement in ipairs(statements) do server:execute(statement) end
end

-- `first`: the one that begins the group, instead of joining it.
local function join(server, port, first)
  all(server, {
    -- A group reads it also where it does not use TLS; the lab's servers have none.
    "SET GLOBAL tls_version = 'TLSv1.3'",
    "SET GLOBAL group_replication_group_name = '5a0e4a1e-0f0f-4a52-9df1-6f1d0c7bb3a1'",
    ("SET GLOBAL group_replication_local_address = '127.0.0.1:%d'"):format(port),
    ("SET GLOBAL group_replication_group_seeds = '127.0.0.1:%d,127.0.0.1:%d'"):format(PORTS[1], PORTS[2]),
    "SET GLOBAL group_replication_recovery_get_public_key = ON",
    "SET GLOBAL group_replication_bootstrap_group = " .. (first and "ON" or "OFF"),
    ("START GROUP_REPLICATION USER = '%s', PASSWORD = '%s'"):format(env("LAB_MYSQL_REPLICATION_USER"),
      env("LAB_MYSQL_REPLICATION_PASSWORD")),
    "SET GLOBAL group_replication_bootstrap_group = OFF",
  })
end

local function leave(server)
  server:execute("STOP GROUP_REPLICATION")
  server:execute("SET GLOBAL read_only = OFF")  -- also super_read_only
end

-- A compute node whose configuration names both servers, the replica first.
local function open()
  local settings = {
    configMGR = "true", username = USER, password = PASSWORD, bakUsername = USER, bakPassword = PASSWORD,
    url = ("jdbc:mysql://%s/%s?allowPublicKeyRetrieval=true"):format(NAMES[2], DATABASE),
    bakUrl = ("jdbc:mysql://%s/%s?useSSL=false&allowPublicKeyRetrieval=true"):format(NAMES[1], DATABASE),
  }
  return config_db.open {
    name = "node1", kind = "node", machine = { host = { vars = {} } },
    path = function(_, file) return "/usr/local/hotdb/hotdb-server/" .. file end,
    text = function() return "<server/>" end,
    settings = function() return { get = function(_, name) return settings[name] end } end,
  }
end

local function answer(first, seen) return { first, seen } end

local function check()
  local replica = servers[2]
  join(servers[1], PORTS[1], true)
  join(replica, PORTS[2])
  local db = open()
  local _, problem = db:in_use()
  t.truthy(problem:find(NAMES[2] .. " does not show its group to the account; grant it SELECT on "
    .. "performance_schema.replication_group_members, or name another one in hotdb_config_user", 1, true), problem)
  servers[1]:execute(("GRANT SELECT ON performance_schema.replication_group_members TO '%s'@'%%'"):format(USER))
  ops.wait_until(function() return db:is_level() end, { timeout = "30s", what = "the group" })
  t.equal(answer(db:is_level()), { true, NAMES[2] .. ", " .. NAMES[1] .. " are ONLINE in their group" })
  t.equal(db:in_use(), NAMES[1])

  -- Started without its group, it could be written to, and the group would never see it.
  leave(replica)
  t.equal(answer(db:is_writable(NAMES[2])), { true, NAMES[2] .. " is writable" })
  t.equal(answer(db:is_level()), { false, NAMES[2] .. " is OFFLINE in its group" })
  t.equal(db:in_use(), NAMES[1])
  leave(servers[1])
  t.equal(answer(db:in_use()), { nil, "the group has no primary that can be written to: " .. NAMES[2]
    .. " is OFFLINE in its group; " .. NAMES[1] .. " is OFFLINE in its group" })
end

test("the member that can be written to is changed, and members that left their group are not", function()
  servers[2]:stop_replica()
  for _, server in ipairs(servers) do
    server:execute("INSTALL PLUGIN group_replication SONAME 'group_replication.so'")
  end
  local ok, failure = pcall(check)
  servers[1]:execute(("REVOKE IF EXISTS SELECT ON performance_schema.replication_group_members FROM '%s'@'%%'"):format(
    USER))
  for _, server in ipairs(servers) do
    leave(server)
    server:execute("UNINSTALL PLUGIN group_replication")
    server:execute("SET GLOBAL tls_version = ''")
  end
  if not ok then error(failure, 0) end
end)
