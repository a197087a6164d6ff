#!/usr/bin/env bash
# The mysql client goes on with a dump on another host although opshost is killed. A dump that fails there is a failure for
# the resume, too.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state

cat >restore.lua <<'END'
local mysql, procedure, ssh = require "mysql", require "ops.procedure", require "ssh"
return procedure.define {
  summary = "Restore a dump", uses = { ssh = "change", mysql = "change" },
  params = { dump = procedure.param.string { doc = "the dump" } },
  run = function(ctx, p)
    local host = ssh.connect({ host = "127.9.0.1", port = tonumber(os.getenv "LAB_SSH_PORT"),
      user = os.getenv "LAB_SSH_KEY_USER", key = os.getenv "LAB_SSH_KEY", known_hosts = os.getenv "LAB_SSH_KNOWN_HOSTS" })
    local db = mysql.connect({ via = host, socket = os.getenv "LAB_MYSQL_PRIMARY_SOCKET", database = "resumed",
      user = os.getenv "LAB_MYSQL_USER", password = os.getenv "LAB_MYSQL_PASSWORD" })
    ctx:step("restore", { run = function() mysql.restore(db, p.dump) end })
    ctx:log "restored"
  end,
}
END

on() { mysql --no-defaults --socket "$LAB_MYSQL_PRIMARY_SOCKET" --user root --batch --skip-column-names --execute "$1"; }
waits() { on 'SHOW PROCESSLIST' | grep -q 'INSERT INTO t SELECT GET_LOCK'; }
has_ended() { ! waits; }

# killed_in DUMP: the dump waits for a lock, opshost is killed, and the dump goes on.
killed_in() {
  on 'DROP DATABASE IF EXISTS resumed; CREATE DATABASE resumed; CREATE TABLE resumed.t (locked INT)'
  on "GRANT ALL ON resumed.* TO '$LAB_MYSQL_USER'@'%'"
  rm -rf state
  coproc HOLDER { mysql --no-defaults --socket "$LAB_MYSQL_PRIMARY_SOCKET" --user root --batch --unbuffered --skip-column-names; }
  echo "SELECT GET_LOCK('resumed', 10);" >&"${HOLDER[1]}"
  read -r _ <&"${HOLDER[0]}"
  "$OPSHOST" run restore.lua --dump "$1" >"$TMPDIR/stdout" 2>"$TMPDIR/stderr" &
  local pid=$!
  wait_until waits
  kill -KILL "$pid"
  wait "$pid" 2>/dev/null || true
  echo "SELECT RELEASE_LOCK('resumed');" >&"${HOLDER[1]}"
  wait_until has_ended
  kill "$HOLDER_PID"
  wait "$HOLDER_PID" 2>/dev/null || true
}

folder=$(mktemp -d "$(getent passwd "$LAB_SSH_KEY_USER" | cut -d: -f6)/dumps.XXXXXX")
chmod 755 "$folder"
forget() {
  rm -rf "$folder"
  on "DROP DATABASE IF EXISTS resumed; REVOKE ALL ON resumed.* FROM '$LAB_MYSQL_USER'@'%'"
}
trap forget EXIT
printf "INSERT INTO t SELECT GET_LOCK('resumed', 60);\n-- Dump completed\n" >"$folder/right.sql"
printf "INSERT INTO t SELECT GET_LOCK('resumed', 60);\nINSERT INTO nowhere VALUES (1);\n-- Dump completed\n" >"$folder/wrong.sql"

killed_in "$folder/right.sql"
run resume last
exits 0 "a dump that went on to its end"
prints restored
same "rows" 1 "$(on 'SELECT COUNT(*) FROM resumed.t')"

killed_in "$folder/wrong.sql"
run resume last
exits 2 "a dump that failed while nobody listened"
prints ""
holds "the resume says why" grep -qF "Table 'resumed.nowhere' doesn't exist" "$TMPDIR/stderr"
same "rows of it" 1 "$(on 'SELECT COUNT(*) FROM resumed.t')"
finish
