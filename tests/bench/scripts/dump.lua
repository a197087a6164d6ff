-- dump.lua SOCKET connect|fill|dump|restore PATH
local machine = require "local"
local mysql = require "mysql"
local ops = require "ops"

local socket, operation, path = ops.args[1], ops.args[2], ops.args[3]
local db = mysql.connect({ socket = socket, user = "root", database = "app", timeout = "30m" })
-- A dump has two hexadecimal digits for each byte.
local ROWS, BYTES = 500000, 1000

-- The lab's disk has no room for the binary logs of several copies, nor for the statements in them.
db:execute("RESET MASTER")
if operation == "fill" then
  db:set_global("binlog_annotate_row_events", 0)
  db:session(function(session)
    session:execute("SET sql_log_bin = 0")
    session:execute("CREATE TABLE large (id INT PRIMARY KEY, bytes VARBINARY(1000)) ENGINE = MyISAM")
    session:execute(("INSERT INTO large SELECT seq, REPEAT(UNHEX(SHA1(seq)), %d) FROM seq_1_to_%d")
      :format(BYTES / 20, ROWS))
  end)
elseif operation == "dump" then
  assert(mysql.dump(db, path).size > (path:find("%.sql$") and 1e9 or 0))
elseif operation == "restore" then
  db:execute("DROP TABLE large")
  mysql.restore(db, path)
  assert(db:one("SELECT COUNT(*) AS count FROM large").count == ROWS)
  machine.delete(path)
end
