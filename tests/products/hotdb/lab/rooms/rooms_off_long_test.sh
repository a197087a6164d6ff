#!/usr/bin/env bash
# A site whose recovery room is switched off, first one node of the pair, then both. Its upgrade replaces their folders and
# starts none of them. What was upgraded so starts later.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"
"$LAB_HOTDB_FORM" rooms-single >form.log 2>&1 || { cat form.log && exit 1; }
use_java_of_lab

component() { on "$1" "/opt/lab/hotdb/component hotdb-server $2" >/dev/null; }
# state HOST: role, status and version of a node that runs; of another one the version of its files.
state() {
  if on "$1" 'pgrep -u hotdb -f HotdbStartup' >/dev/null; then
    node "$1"
  else
    echo "off $(on "$1" 'cut -d " " -f 1 /usr/local/hotdb/hotdb-server/release')"
  fi
}
site() { for host in hotdb1 hotdb2 hotdb3; do echo "$host $(state "$host")"; done; }
# keepalived: whether it runs on both hosts of the recovery room, and who has the address.
keepalived() {
  local host
  for host in hotdb2 hotdb3; do
    on "$host" "systemctl is-active keepalived; ip -o addr show to $LAB_HOTDB_VIP | cut -d ' ' -f 2"
  done | paste -sd ' '
}
has_no_log() { on "$1" 'test ! -e /usr/local/hotdb/hotdb-server/logs/hotdb.log'; }

# --- one node is switched off ------------------------------------------------------------------------------------------

component hotdb3 stop
upgrade=(--package "$(package 2.5.4)" --sql "$(sql_file 2.5.4)")
before="hotdb1 MASTER ON 2.5.3
hotdb2 MASTER OFF 2.5.3
hotdb3 off 2.5.3"
same "the site" "$before" "$(site)"
keepalived >keepalived.txt

mkdir alone && cp "$(package 2.5.4)" alone
name=$(basename "$(package 2.5.4)")
procedure run upgrade.rooms --package "alone/$name" --sql "$(sql_file 2.5.4)"
exits 5 "cannot determine the version of a node that is switched off"
holds "it says what to do" grep -q \
  "hotdb3 can be upgraded while it is switched off.*version of the compute node on hotdb3.*$name.*--from VERSION" \
  "$TMPDIR/stderr"

procedure plan upgrade.rooms --package "alone/$name" --sql "$(sql_file 2.5.4)" --from 2.5.3-20190821 --old-package "$(package 2.5.3)"
exits 10 "a person names it"
holds "the plan has it" grep -qxF "  hotdb3: from 2.5.3-20190821 to 2.5.4-20200320-linux" "$TMPDIR/stdout"

procedure plan upgrade.rooms "${upgrade[@]}"
exits 10 "a plan"
same "what it says of the node" hotdb3 "$(grep -A 1 'Nodes that are switched off, and stay so:' "$TMPDIR/stdout" | sed -n '2s/^ *//p')"
same "the nodes that it starts" "start the compute node on hotdb1
start the compute node on hotdb2" "$(grep -o 'start the compute node on hotdb[0-9]' "$TMPDIR/stdout" | sort -u)"
same "the site after it" "$before" "$(site)"

"$LAB_COMMAND" break hotdb start-fails hotdb2 >/dev/null
procedure run upgrade.rooms "${upgrade[@]}"
exits 2 "the other node of the recovery room does not start"
"$LAB_COMMAND" mend hotdb start-fails >/dev/null
long resume last --rollback
exits 5 "its rollback, while the center serves"

long resume --yes last
exits 0 "a resume"
same "the site after it" "hotdb1 MASTER ON 2.5.4
hotdb2 MASTER OFF 2.5.4
hotdb3 off 2.5.4" "$(site)"
holds "the node that is switched off was never started" has_no_log hotdb3
same "keepalived and the address" "$(cat keepalived.txt)" "$(keepalived)"

procedure run upgrade.rooms "${upgrade[@]}"
exits 0 "the upgrade once more"
holds "it says that a node is switched off" grep -qxF "all nodes of the recovery room have version 2.5.4-20200320-linux already; these are switched off: hotdb3" "$TMPDIR/stdout"
same "its changes" "" "$(changes_of last)"

# --- both are ----------------------------------------------------------------------------------------------------------

for host in hotdb3 hotdb2; do on "$host" systemctl stop keepalived; done
component hotdb2 stop
keepalived >keepalived.txt
upgrade=(--package "$(package 2.5.6)" --sql "$(sql_file 2.5.6)")
procedure run upgrade.rooms "${upgrade[@]}"
exits 0 "an upgrade of a room that is switched off"
same "the site after it" "hotdb1 MASTER ON 2.5.6
hotdb2 off 2.5.6
hotdb3 off 2.5.6" "$(site)"
same "keepalived" "$(cat keepalived.txt)" "$(keepalived)"
procedure run upgrade.rooms "${upgrade[@]}"
exits 0 "this one once more"
same "its changes" "" "$(changes_of last)"

component hotdb2 start
component hotdb3 start
answer() { [[ $(node hotdb2) == "MASTER OFF 2.5.6" && $(node hotdb3) == "BACKUP OFF 2.5.6" ]]; }
wait_until answer 2>/dev/null
same "the site when they are started" "hotdb1 MASTER ON 2.5.6
hotdb2 MASTER OFF 2.5.6
hotdb3 BACKUP OFF 2.5.6" "$(site)"
finish
