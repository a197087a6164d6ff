-- opshost run writer.lua HOST USER DATABASE FOLDER: a client that writes numbered rows over one connection and opens a
-- new one when it is lost, until the file FOLDER/stop is there. Then it prints how often it lost its connection, for
-- how long at most in seconds, and the number of confirmed rows. The password is in LAB_HOTDB_APP_PASSWORD.
local machine = require "local"
local mysql = require "mysql"
local ops = require "ops"
local secret = require "ops.secret"

local host, user, database, folder = unpack(ops.args)
local db = mysql.connect({ host = host, port = 3323, user = user, database = database,
  password = secret.env "LAB_HOTDB_APP_PASSWORD", timeout = "3s", connect_timeout = "2s" })

db:execute("CREATE TABLE IF NOT EXISTS written (n INT PRIMARY KEY)")
db:execute("DELETE FROM written")
machine.write_file(folder .. "/began", "")

local function now() return tonumber(machine.read({ "date", "+%s.%N" }).stdout) end

local confirmed, losses, longest, lost_at = 0, 0, 0, nil
while not machine.exists(folder .. "/stop") do
  -- A row whose answer was lost may be there already.
  local _, failure = ops.try(function()
    return db:execute("INSERT IGNORE INTO written VALUES (?)", { confirmed + 1 })
  end, { "mysql.*" })
  if not failure then
    confirmed = confirmed + 1
    if lost_at then longest, lost_at = math.max(longest, now() - lost_at), nil end
  elseif not lost_at then
    losses, lost_at = losses + 1, now()
  end
  ops.sleep("50ms")
end
print(("%d %.0f %d"):format(losses, longest, confirmed))
