-- mysql.dump_transactions on a replica that has written transactions of its own.
local machine = require "local"
local mysql = require "mysql"
local pair = require "bindings.mysql.lab.pair"
local support = require "bindings.mysql.lab.support"
local t = require "testing"

local primary, replica = support.administrator(), support.administrator("REPLICA")
local path = machine.temp() .. "/extra.sql"

local function save(options) return mysql.dump_transactions(replica, path, primary:gtids().executed, options) end
local function is_saved(text) return machine.read_file(path):find(text, 1, true) ~= nil end

t.test("transactions between those of the primary, whose numbers are out of order on MariaDB", function()
  pair.reset()
  local first = pair.write("REPLICA")
  pair.write_applied()
  pair.sql("REPLICA", "FLUSH LOCAL BINARY LOGS")
  local second = pair.write("REPLICA")
  pair.write_applied()
  t.equal({ save().missing, is_saved(first), is_saved(second) }, { "", true, true })
end)

t.test("purged logs matter only if they had some of the transactions", function()
  pair.reset()
  pair.purge("REPLICA")
  local first = pair.write("REPLICA")
  t.equal({ save().missing, is_saved(first) }, { "", true })
  local purged = mysql.gtid_subtract(replica:gtids().executed, primary:gtids().executed)
  pair.purge("REPLICA")
  t.raises("mysql.dump", "the binary logs do not have " .. purged, function() save { allow_missing = true } end)
  local second = pair.write("REPLICA")
  t.raises("mysql.dump", ("the binary logs do not have %s; pass `allow_missing = true` to save the other transactions")
    :format(purged), save)
  t.equal({ save({ allow_missing = true }).missing, is_saved(second) }, { purged, true })
end)

t.test("a seeded server does not have the transactions of its seed", function()
  pair.reset()
  local dump = mysql.dump(primary, path .. ".gz", { databases = { "states" }, position = true })
  replica:reset_replica()
  mysql.restore(replica, dump.path, { position = "seed", discard_history = true })
  local own = pair.write("REPLICA")
  t.equal({ save().missing, is_saved(own) }, { "", true })
  t.raises("mysql.dump", nil, function() mysql.dump_transactions(replica, path, "") end)
  t.equal(mysql.dump_transactions(replica, path, "", { allow_missing = true }).missing, dump.position)
  pair.reset()
end)
