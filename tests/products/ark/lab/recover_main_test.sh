#!/usr/bin/env bash
# ark.recover on a site that is well, and with one dead container: the plan says it, a "no" changes nothing, a "yes"
# recovers it, and then there is nothing to do.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/ark/lab/site.sh"

csb=$(container csb-broker_csb_1)
put_back() {
  unwatch
  "$LAB_COMMAND" join "$LAB_ARK1:2181" >/dev/null 2>&1 || true
  "$LAB_COMMAND" mend ark container-dead >/dev/null || true
}
trap put_back EXIT

lasting_facts ark3 >before.txt
recover run
exits 0 "a site that is well"
prints "the site is healthy as far as it was checked: 50 containers were checked; left out: the servers in containers without a usable probe ($(container registrator_dncs_1), $(container registrator_dncs_2), $(container registrator_dncs_3))"
recover plan
exits 0 "its plan"
recover run --target 10.96.14.64
exits 0 "a container that is well, by its address"
prints "$csb on ark1 was left alone, because no fault was found: 50 containers were checked. If its alarm stays, run this again with --force restart"
recover run --target 10.96.14.250
exits 5 "an address of nobody"
holds "it says so" grep -qF "no host or container of the site has the name or address 10.96.14.250 [procedure.refused]" "$TMPDIR/stderr"

# As behind a jump host: this machine reaches the hosts, and not what runs on them.
"$LAB_COMMAND" cut "$LAB_ARK1:2181" refused >/dev/null
recover run
"$LAB_COMMAND" join "$LAB_ARK1:2181" >/dev/null
exits 0 "a ZooKeeper of Swarm that only its host reaches"
same "changes then" "" "$(changes_of last)"

"$LAB_COMMAND" break ark container-dead >/dev/null
watch ark1 events.txt
table="phase  host  container                      kind      what is wrong
start  ark1  $csb  software  it does not run (exited)"
recover plan --target 10.96.14.64
exits 10 "a plan"
holds "it says what is broken" grep -qF "$(tail -n 1 <<<"$table")" "$TMPDIR/stdout"
same "its changes" "1. Container:start() on container $csb of engine tcp://$LAB_ARK1:2376" "$(grep -oE '[0-9]+\. [A-Z].* of engine [^ ]*' "$TMPDIR/stdout")"

long run --inventory "$LAB_ARK_INVENTORY" ark.recover
exits 3 "nobody says yes"
holds "it asks" grep -qF "This is broken:
$table
Recover that, in this order?" <(cat "$TMPDIR/stderr")
echo '{ "begin": "no" }' >no.json
long run --inventory "$LAB_ARK_INVENTORY" --answers no.json ark.recover
exits 5 "somebody says no"
same "what happened until then" "" "$(seen events.txt)"

recover run --target 10.96.14.64
exits 0 "the recovery"
prints "ark1 $csb: it does not run (exited) (software)
$csb on ark1 is healthy: 50 containers were checked"
same "what happened to containers" "start $csb" "$(seen events.txt)"
same "the site" "$(cat before.txt)" "$(lasting_facts ark3)"
recover run --target 10.96.14.64
exits 0 "once more"
same "changes" "" "$(changes_of last)"
finish
