-- Database:blockers on a server with performance_schema, which only a restart turns on.
local machine, ops, t = require "local", require "ops", require "testing"
local support = require "bindings.mysql.lab.support"

local RESTART = [[
mapfile -d '' words <"/proc/$(cat "${LAB_MYSQL_TLS_SOCKET%.sock}.pid")/cmdline"
"$LAB_COMMAND" stop mysql-tls
# The server's user may not write to this test's TMPDIR.
TMPDIR=/tmp setsid -f "${words[@]}" --performance-schema=ON \
  --performance-schema-instrument=wait/lock/metadata/sql/mdl=ON &>/dev/null]]

t.test("the server restarts with performance_schema", function()
  machine.run({ "bash", "-ec", RESTART }, { timeout = "2m" })
  ops.wait_until(function() return support.administrator("TLS"):alive() end, { timeout = "2m", every = "200ms" })
  t.equal(support.administrator("TLS"):variables("performance_schema").performance_schema, "ON")
end)

require "bindings.mysql.lab.lock_scenes"(true)

t.test("the lab gets its own server back", function()
  machine.run({ "sh", "-c", 'pid=$(cat "${LAB_MYSQL_TLS_SOCKET%.sock}.pid") && kill "$pid" && '
    .. 'tail -s 0.1 --pid="$pid" -f /dev/null' }, { timeout = "2m" })
  support.lab("start", "mysql-tls")
end)
