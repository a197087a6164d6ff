#!/usr/bin/env bash
# opshost: one version
# A plan shows the refusals of the pool and of a dump. These and that of a restore hold in an undo too, which
# continues once the call is corrected. There, a dump that switches the binary log off needs no `position`.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

export OPSHOST_STATE=$PWD/state
sql() { mysql --socket "$LAB_MYSQL_PRIMARY_SOCKET" --user root --batch --skip-column-names --execute "$1"; }
trap 'sql "DROP DATABASE IF EXISTS undone; DROP USER IF EXISTS reader@localhost"' EXIT
sql 'CREATE DATABASE undone; CREATE USER reader@localhost; GRANT SELECT, EVENT ON undone.* TO reader@localhost'
printf '%s\n' 'SET sql_log_bin = 0;' 'USE undone;' 'CREATE TABLE t (logged INT) SELECT @@sql_log_bin AS logged;' \
  '-- Dump completed' >foreign.sql

cat >calls.lua <<'END'
local mysql, procedure = require "mysql", require "ops.procedure"
local function connect(user, database)
  return mysql.connect { socket = os.getenv "LAB_MYSQL_PRIMARY_SOCKET", user = user, database = database }
end
local CALLS = {
  set = function() connect("root", "app"):execute "SET foreign_key_checks = 0" end,
  dump = function() mysql.dump(connect("reader", "undone"), "saved.sql") end,
  restore = function() mysql.restore(connect("root", "app"), "foreign.sql") end,
  corrected = function() mysql.restore(connect("root"), "foreign.sql") end,
}
return procedure.define {
  summary = "refused calls", uses = { mysql = "change" },
  params = { call = procedure.param.string { doc = "the call of the step" } },
  run = function(ctx, p)
    if p.call == "restore" then
      ctx:step("first", { run = function() connect("root"):execute "DO 1" end,
        undo = function() CALLS[os.getenv "UNDO"]() end, repeatable = true })
    end
    ctx:step("call", { run = CALLS[p.call], undo = function() end })
  end,
}
END
mentions() { holds "it mentions: $1" grep -qF -- "$1" "$TMPDIR/stdout" "$TMPDIR/stderr"; }

run plan calls.lua --call set
mentions mysql.needs_session
run plan calls.lua --call dump
mentions "the account cannot see the triggers of undone"

run run calls.lua --call restore
mentions mysql.other_database
for refusal in set:mysql.needs_session dump:"the account cannot see" restore:mysql.other_database; do
  UNDO=${refusal%%:*} run resume last --rollback
  exits 2 "$refusal in an undo"
  mentions "${refusal#*:}"
done
UNDO=corrected run resume last --rollback
exits 0 "the corrected undo"
same "the restore went to the binary log" 1 "$(sql 'SELECT logged FROM undone.t')"
finish
