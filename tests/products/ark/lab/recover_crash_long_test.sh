#!/usr/bin/env bash
# Hosts that crashed, recovered from the address that the alarm names, with everything that ran on them. Others write
# meanwhile: what was accepted is there afterwards, and no database has two writable sides for a moment. What breaks in the
# middle of it is recovered, too.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/ark/lab/site.sh"

lab() { "$LAB_COMMAND" "$@" >/dev/null; }
broken=()
put_back() {
  touch over
  unwatch
  for fault in "${broken[@]}"; do lab mend ark "$fault" || true; done
}
trap put_back EXIT
lasting_facts ark1 >before.txt

# --- Docker stopped, and another container dead elsewhere -------------------------------------------------------------------

broken=(docker-stopped container-dead)
for fault in "${broken[@]}"; do lab break ark "$fault"; done
recover plan --target "$LAB_ARK2"
exits 10 "a plan of a host whose Docker is stopped"
holds "it says what comes back" grep -q "Then, on ark2, its databases and what has not come back by itself of: .*$(container zk_middleWare_2)" "$TMPDIR/stdout"
same "Docker after the plan" inactive "$(on_machine ark2 systemctl is-active docker docker.socket | sort -u)"
recover run
exits 0 "two faults at once"
cat "$TMPDIR/stdout"
same "the site" "$(cat before.txt)" "$(lasting_facts ark1)"
recover run
exits 0 "once more"
same "changes then" "" "$(changes_of last)"
for fault in "${broken[@]}"; do lab mend ark "$fault"; done

# --- a host without power ---------------------------------------------------------------------------------------------------

# While it is switched on, a container elsewhere dies.
mkdir -p own
cat >own/site.lua <<'END'
local docker = require "docker"
local lab = dofile(os.getenv("OPSHOST_SOURCE") .. "/tests/lab/ark/scripts/site.lua")
local power_on = lab.hooks["ark.host.power_on"]
lab.hooks["ark.host.power_on"] = function(args)
  docker.connect("tcp://" .. os.getenv("LAB_ARK1_DOCKER"), { cert_path = os.getenv("LAB_ARK_CERT_PATH") })
    :container(os.getenv("LAB_ARK_TASK") .. "_g0_csb-broker_csb_1"):stop({ grace = "1s" })
  power_on(args)
end
return lab
END
export OPSHOST_SCRIPTS=$PWD/own:$OPSHOST_SCRIPTS

# write MACHINE DATABASE: a row after the other until `over` is there; DATABASE.accepted has those that were accepted.
write() {
  local number=2000
  while [[ ! -e over ]]; do
    number=$((number + 1))
    sql "$1" "$2" "INSERT INTO lab.note VALUES ($number, 'written meanwhile')" 2>/dev/null && echo "$number" >>"$2.accepted"
    sleep 0.2
  done
}
# never_two: writes to `two` whenever both sides of a database are writable.
never_two() {
  local one other role
  while [[ ! -e over ]]; do
    while read -r one other; do
      role=$(for side in "$one" "$other"; do sql "${side%/*}" "${side#*/}" 'SELECT @@read_only' 2>/dev/null </dev/null || true; done | paste -sd ' ')
      [[ $role != "0 0" ]] || echo "$one $other" >>two
    done < <(databases | awk '{ side = $1 "/" $2 } NR % 2 { first = side; next } { print first, side }')
  done
}
# The writable sides that stay, and their partners.
pairs=("ark1 hitsdb-mysql_minidbpaas_1 ark2 hitsdb-mysql_minidbpaas_2" "ark1 dbpaas-metadb_minidbpaas_1 ark3 dbpaas-metadb_minidbpaas_2"
  "ark2 hitsdb-mysql_dbpaas_1 ark3 hitsdb-mysql_dbpaas_2")
workers=()
for pair in "${pairs[@]}"; do
  read -r machine database _ <<<"$pair"
  write "$machine" "$database" &
  workers+=($!)
done
: >two
never_two &
workers+=($!)

broken=(machine-crash)
lab break ark machine-crash
recover run --target "$LAB_ARK3"
exits 0 "a host without power"
cat "$TMPDIR/stdout"
recover run
exits 0 "what broke meanwhile elsewhere"
touch over
wait "${workers[@]}"
same "the site" "$(cat before.txt)" "$(lasting_facts ark1)"
same "databases with two writable sides" "" "$(cat two)"
rows() { sql "$1" "$2" "SELECT id FROM lab.note WHERE id > 2000 ORDER BY id"; }
rows_are_accepted() { [[ $(rows "$1" "$2") == "$(cat "$3")" ]]; }
for pair in "${pairs[@]}"; do
  read -r machine database other_machine other <<<"$pair"
  echo "$database: $(wc -l <"$database.accepted") rows were accepted"
  holds "they are in $database" rows_are_accepted "$machine" "$database" "$database.accepted"
  holds "and in $other" wait_until rows_are_accepted "$other_machine" "$other" "$database.accepted"
  sql "$machine" "$database" "DELETE FROM lab.note WHERE id > 2000"
done
recover run
exits 0 "once more"
same "changes then" "" "$(changes_of last)"
finish
