-- Prints what Ark or HotDB finds in the replication of db1 and db2. Exit code 2: they are not in sync.
local list, ops = require "ops.list", require "ops"

local ADDRESSES = { os.getenv "LAB_HA_DB1", os.getenv "LAB_HA_DB2" }
local PASSWORD = "env:LAB_HA_ADMIN_PASSWORD"
local judges = {}

function judges.ark()
  local machines = list.map({ 1, 2 }, function(index)
    local address = ADDRESSES[index]
    return { name = address, address = address, ssh = require("ssh").connect { host = "db" .. index },
      host = { vars = { dbnode_user = "admin", dbnode_password = PASSWORD } } }
  end)
  local servers = list.map(ADDRESSES, function(address)
    return require("ark.lib.recovery.instances").server({ machines = machines },
      { host = address, address = address, port = 3306 })
  end)
  local sides = { servers[1].look(), servers[2].look() }
  require("ark.lib.pair_evidence").complete(sides, servers)
  local pair = require("ark.lib.pairs").judge("pair", sides)
  return pair.healthy, table.concat(pair.problems, "; ")
end

function judges.hotdb()
  local urls = { url = "jdbc:mysql://" .. ADDRESSES[1] .. "/app", bakUrl = "jdbc:mysql://" .. ADDRESSES[2] .. "/app" }
  return require("hotdb.lib.config_db").open_for_report({ kind = "node", text = function() return "" end,
    machine = { host = { vars = { hotdb_config_user = "admin", hotdb_config_password = PASSWORD } } },
    settings = function() return { get = function(_, key) return urls[key] end } end }):is_level()
end

local holds, seen = judges[ops.args[1]]()
print(seen)
os.exit(holds and 0 or 2)
