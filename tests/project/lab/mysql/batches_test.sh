#!/usr/bin/env bash
# A saved plan allows other bound values in each further batch, for each way to send them, but no other statement.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/project/lab/mysql/schema.sh"

sql "CREATE TABLE t (id INT PRIMARY KEY, a TEXT); CREATE TABLE other LIKE t"
cat >p.lua <<'LUA'
local machine, mysql = require "local", require "mysql"
return require("ops.procedure").define { summary = "Fill", uses = { mysql = "change", ["local"] = "observe" },
  run = function(ctx)
    local db = mysql.connect { host = "db1", database = "online" }
    ctx:batches("fill", { from = { 1 }, run = function(ids)
      local name = #ids == 4 and machine.exists("stray") and "other" or "t"
      db:execute("DELETE FROM " .. name .. "\nWHERE id IN (?) AND a = ? LIMIT " .. #ids, { ids, ("x"):rep(#ids) })
      db:insert_many("t", { { id = #ids, a = ("y"):rep(#ids) } })
      db:transaction(function(tx) tx:execute("UPDATE t SET a = ? WHERE id IN (?)", { ("z"):rep(#ids), ids }) end)
      return #ids < 4 and { #ids + 1, unpack(ids) }
    end })
  end }
LUA
run plan --inventory hosts.ini --save plan.json p.lua
exits 10 "the plan"
touch stray
run run --as-planned plan.json
exits 5 "another table is refused"
same "the batches before it" "zzz zzz zzz" "$(sql "SELECT a FROM t" | xargs)"
rm stray
run plan --resume last --save left.json
exits 10 "the plan of the resume"
run resume last --as-planned left.json
exits 0 "the resume"
same "all batches" "zzzz zzzz zzzz zzzz" "$(sql "SELECT a FROM t" | xargs)"

finish
