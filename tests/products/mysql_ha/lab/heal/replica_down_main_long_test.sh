#!/usr/bin/env bash
# mysql_ha.heal reopens a restarted primary without a replica that was down already at its last poll.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/roles/group.sh"

start() { "$LAB_HA_ON" "$1" service mysql start; }
restarts() { crash "$1" && start "$1"; }
polls() {
  ha heal
  exits 0 "a poll"
}
# stays WHAT TEXT: heal refuses, and then a person reopens db1.
stays() {
  ha heal
  exits 5 "$1"
  mentions "$2"
  same "writable" "" "$(writers)"
  q db1 'SET GLOBAL read_only = OFF'
}
edit_poll() {
  local file=("$OPSHOST_STATE"/memory-mysql_ha-*.json)
  jq ".value.primary |= ($1)" "${file[0]}" >edited.json && cat edited.json >"${file[0]}"
}

fresh
polls
"$LAB_COMMAND" kill db3 >/dev/null
site "$LOGIN, lossless = true, service = 'mysql', times = { query = '2s' }"
restarts db1
stays "a replica that answered the last poll" "db3 does not answer"

polls
restarts db1
ha heal
exits 0 "a replica that was down at the last poll"
serves db1 1 db2

polls
restarts db1
cp -a "$OPSHOST_STATE" polled
again() { rm -r "$OPSHOST_STATE" && cp -a polled "$OPSHOST_STATE" && edit_poll ".time = $(date +%s) | $1"; }
# refused WHAT EDIT TEXT: with a poll that differs from the real one.
refused() {
  again "$2"
  ha heal
  exits 5 "$1"
  mentions "$3"
}
refused "the third call since the poll" '.calls = 2' "db3 does not answer"
refused "a timer that has paused" '.time -= 90' "db3 does not answer"
refused "another primary" '.name = "db2"' "db3 does not answer"
refused "a log that was not on disk" '.variables.sync_binlog = "0"' "commits that were not on this one's disk"
refused "files from an older snapshot" '.written += "000"' "which db1 had"

again '.calls = 1'
mkdir -p runs/mysql_ha
cat >runs/mysql_ha/switchover.lua <<'END'
return require("ops.procedure").define { summary = "Change a server", uses = { mysql = "change" }, run = function(ctx)
  ctx:step("change", { run = function() require("mysql").connect { host = "db2" }:set_global("wait_timeout", 999) end })
end }
END
long run --scripts runs --inventory "$LAB_HA_INVENTORY" mysql_ha.switchover
exits 0 "a run that may have promoted a server"
ha heal
exits 5 "a call after that run"
mentions "db3 does not answer"

again '.calls = 1'
ha heal
exits 0 "the second call since the poll"
serves db1 1 db2
"$LAB_COMMAND" start db3 >/dev/null
finish
