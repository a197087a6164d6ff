-- Which server of a config database a compute node uses, while clients write to the servers.
local config_db = require "hotdb.lib.config_db"
local t = require "testing"
local test = t.test

-- Each query finds a server's binary log 100 bytes longer. A position of false: the server has no binary log.
local function in_use(positions, reported)
  local values = { url = "jdbc:mysql://127.0.0.1:1/c", bakUrl = "jdbc:mysql://127.0.0.1:2/c", username = "u",
    bakUsername = "u" }
  local db = config_db.open { kind = "node", machine = { host = { vars = {} } }, text = function() return "" end,
    settings = function() return { get = function(_, key) return values[key] end } end }
  for i, name in ipairs(db.names) do
    db.servers[name] = { query = function()
      positions[i] = positions[i] and positions[i] + 100
      return { positions[i] and { File = "bin.1", Position = positions[i] } or nil }
    end }
  end
  return (db:in_use { config_master_status = function() return { file = "bin.1", position = reported(positions) } end })
end

test("positions that move", function()
  t.equal(in_use({ 0, 9000 }, function(positions) return positions[2] + 50 end), "127.0.0.1:2")
end)

test("a position that no server has", function()
  t.equal(in_use({ false, 9000 }, function() return 4 end), nil)
end)
