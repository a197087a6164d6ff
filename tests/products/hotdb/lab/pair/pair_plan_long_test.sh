#!/usr/bin/env bash
# The plan for a pair has the page that a person signs. A pair that could not switch is refused, with everything that is
# wrong at once. So is SQL that the old version would not survive.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/plan_page.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"

server_xml=/usr/local/hotdb/hotdb-server/conf/server.xml
keepalived_conf=/etc/keepalived/keepalived.conf
upgrade=(--nodes "hotdb1,hotdb2" --package "$(package 2.5.4)" --sql "$(sql_file 2.5.4)")
wait_until can_switch

# sees: what the refusal has seen, one a line, without keepalived's own check of the port, which fails some seconds later.
sees() { grep -v check_hotdb_connect_state < <(sed -nE 's/.*does not hold, and nothing was begun; seen: "(.*)" \[procedure.refused\].*/\1/p' "$TMPDIR/stderr" | sed 's/\\"/"/g; s/; /\n/g'); }

procedure plan upgrade.pair "${upgrade[@]}"
exits 10 "a plan"
same "the page to sign" "$(cat "$OPSHOST_SOURCE/tests/products/hotdb/lab/pair/pair_page.txt")" "$(page_of "$TMPDIR/stdout")"
procedure plan upgrade.pair "${upgrade[@]}" --page
exits 10 "the plan as a page"
changes_fit 60
same "the pair after the plan" "hotdb1 MASTER ON 2.5.3 BACKUP OFF 2.5.3" "$(holder) $(node hotdb1) $(node hotdb2)"

# --- SQL ---------------------------------------------------------------------------------------------------------------

"$LAB_COMMAND" break hotdb sql-forbidden >/dev/null
procedure plan upgrade.pair "${upgrade[@]}"
exits 5 "SQL that changes what running nodes use"
holds "it names the other form" grep -qF 'upgrade with --downtime' "$TMPDIR/stderr"
"$LAB_COMMAND" mend hotdb sql-forbidden >/dev/null

# --- the node's own check of its configuration ------------------------------------------------------------------------

"$LAB_COMMAND" break hotdb reload-refused hotdb1 >/dev/null
procedure run upgrade.pair "${upgrade[@]}"
exits 2 "a node that refuses its own configuration"
holds "it says why" grep -qF 'Reload config failure: a table has no data node' "$TMPDIR/stderr"
same "the pair after it" "hotdb1 MASTER ON 2.5.3 BACKUP OFF 2.5.3" "$(holder) $(node hotdb1) $(node hotdb2)"
"$LAB_COMMAND" mend hotdb reload-refused >/dev/null

# --- ports, both files, scripts, config databases ----------------------------------------------------------------------

on hotdb1 "sed -i 's/priority 100/priority 101/' $keepalived_conf"
on hotdb2 "sed -i 's/:3325</:3326</' $server_xml"
manager hotdb1 offline
"$LAB_COMMAND" break hotdb config-db-behind hotdb2 >/dev/null
on hotdb2 'systemctl stop keepalived'
procedure plan upgrade.pair "${upgrade[@]}"
exits 5 "a pair that could not switch"
same "what is wrong with it" "$(cat <<'END'
hotdb1: its service port 3323 does not answer
hotdb1: keepalived.conf: priority is 101 instead of 100
hotdb2: haNodeHost in server.xml is "10.94.0.41:3326" instead of "10.94.0.41:3325"
hotdb2: keepalived does not run
config database: 10.94.0.42:3306 has its SQL thread stopped
END
)" "$(sees)"

# --- the virtual address -----------------------------------------------------------------------------------------------

on hotdb2 "ip address add $LAB_HOTDB_VIP/24 dev eth0"
procedure plan upgrade.pair "${upgrade[@]}"
exits 2 "a pair whose hosts both have the address"
holds "it names both" grep -qF "$LAB_HOTDB_VIP is on hotdb1 and hotdb2 at the same time" "$TMPDIR/stderr"
on hotdb2 "ip address delete $LAB_HOTDB_VIP/24 dev eth0"
finish
