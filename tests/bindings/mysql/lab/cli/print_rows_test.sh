#!/usr/bin/env bash
# Rows of a database, as a person and as a program sees them.
# opshost: any version
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

cat >rows.lua <<'LUA'
local ops, mysql = require "ops", require "mysql"
local db = mysql.connect { host = os.getenv "LAB_MYSQL_HOST", port = tonumber(os.getenv "LAB_MYSQL_PRIMARY_PORT"),
  user = os.getenv "LAB_MYSQL_USER", password = os.getenv "LAB_MYSQL_PASSWORD", get_server_public_key = true }
local rows = db:query("SELECT 2 AS size, 'web1' AS host, NULL AS note UNION ALL SELECT 10, 'db1', NULL")
ops.print(rows)
ops.print(rows[1])
ops.print(db:query("SELECT 1 AS one FROM DUAL WHERE 1 = 0"))
ops.print(ops.each({ "a" }, {}, function() return rows end))
LUA
run run rows.lua
exits 0 "rows, for a person"
prints 'SIZE  HOST  NOTE
   2  web1
  10  db1
size  2
host  web1
note
a (1):
  {{host = "web1", size = 2}, {host = "db1", size = 10}}'
run run --json rows.lua
exits 0 "rows as JSON"
prints '[{"host":"web1","size":2},{"host":"db1","size":10}]
{"host":"web1","size":2}
[]
[{"item":"a","ok":true,"value":[{"host":"web1","size":2},{"host":"db1","size":10}]}]'
finish
