-- The examples in the reference of `mysql`.
local machine = require "local"
local support = require "bindings.mysql.lab.support"
local run_examples = require "bindings.examples"
local t = require "testing"

t.test("the examples run", function()
  local primary, replica = support.administrator(), support.administrator("REPLICA")
  local limit = primary:variables("max_connections").max_connections
  support.recreate(primary, "DATABASE", "shop")
  machine.write_file("upgrade.sql",
    "CREATE TABLE orders (id INT PRIMARY KEY, state VARCHAR(10));\nCREATE TABLE archive LIKE orders;\n")
  run_examples("mysql", {
    connect = { mysql = function(options)
      return options.host == "db2" and replica or support.administrator("PRIMARY", { database = options.database })
    end },
    replace = {
      ['"db1", user = "repl"'] = ("%q, port = %d, tls = false, user = %q"):format(support.host, support.port,
        support.env("LAB_MYSQL_REPLICATION_USER")),
      REPL_PASSWORD = "LAB_MYSQL_REPLICATION_PASSWORD",
    },
    after = { ["Database:query"] = "7", ["Database:execute"] = "1", ["Database:variables"] = "500",
      ["mysql.gtid_subtract"] = "0-2-7", ["mysql.gtid_union"] = "0-1-200,0-2-7" },
  })
  primary:set_global("max_connections", limit)
  primary:execute("DROP DATABASE shop")
  support.restore_replica_settings(replica)
  replica:wait_caught_up(primary)
end)
