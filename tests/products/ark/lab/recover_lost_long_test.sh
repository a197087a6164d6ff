#!/usr/bin/env bash
# Lost hardware: containers that are gone are made anew from their run scripts, a broker gets its messages back as far as it was
# said, a database its data, and a DRDS node is replaced. What nothing manages is listed, and removed only after a yes.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/ark/lab/site.sh"

lab() { "$LAB_COMMAND" "$@" >/dev/null; }
broken=
# As behind a jump host: this machine does not reach the brokers' ZooKeeper, and the hosts do.
zookeeper_out_of_reach() { iptables --wait "$1" OUTPUT -p tcp --dport 2188 -j REJECT --reject-with tcp-reset; }
put_back() {
  zookeeper_out_of_reach -D 2>/dev/null || true
  [[ -z $broken ]] || lab mend ark "$broken" || true
}
trap put_back EXIT
lasting_facts ark3 >before.txt
# The secrets of a run script are nowhere in the journals.
no_secret() { ! grep -rq 'registered_domains=\|broker_peer' state; }

# --- a container without data ---------------------------------------------------------------------------------------------

broken=container-lost
console=$(container tlog-console_tlog)
inspected() { engine ark2 inspect "$console" | jq -S '.[0] | [.Config.Image, .Config.Labels, (.Config.Env | sort), .HostConfig.Binds, .HostConfig.RestartPolicy, .HostConfig.Memory, (.NetworkSettings.Networks | map_values(.IPAMConfig))]'; }
inspected >console.before
lab break ark "$broken"
recover plan --target 10.96.14.72 --save console.json
exits 10 "a plan for a container that is gone"
holds "it says so" grep -q "ark2  $console  lost hardware  it is gone" "$TMPDIR/stdout"
recover run --target 10.96.14.72 --as-planned console.json
exits 0 "a container that is gone"
same "the new one" "$(cat console.before)" "$(inspected)"
same "the site" "$(cat before.txt)" "$(lasting_facts ark3)"
holds "no variable is in the journal" no_secret
lab mend ark "$broken"

# --- the primary broker ---------------------------------------------------------------------------------------------------

broken=broker-lost
messages() { engine "$1" exec "$(container "middleware-mq-deploy-broker_mq_$2")" /home/admin/rmq/bin/mqmessages "${@:3}"; }
for text in one two three; do messages ark2 1 put "$text" >/dev/null; done
replica_has() { [[ $(messages ark3 2 count) == "$(messages ark2 1 count)" ]]; }
wait_until replica_has
# What it has copied is on its disk after a clean end only.
engine ark3 restart --time 60 "$(container middleware-mq-deploy-broker_mq_2)" >/dev/null
wait_until replica_has
count=$(messages ark2 1 count)
lab break ark "$broken"
zookeeper_out_of_reach -I
long run --inventory "$LAB_ARK_INVENTORY" --answers <(echo '{ "begin": "yes" }') ark.recover --target 10.96.14.33
exits 3 "nobody agreed to what happens to the messages"
holds "it says what that is" grep -qF "The broker 10.96.14.33 is the primary of the group ark-cluster/broker-a. Its store comes from $(container middleware-mq-deploy-broker_mq_2) on ark3, and so the last messages before the loss may be lost: those that the replica had not copied yet. Continue?" "$TMPDIR/stderr"
primary=$(container middleware-mq-deploy-broker_mq_1)
echo "{ \"ark2 $primary/recovery/ark.recovery.broker/anew/messages\": \"go on\" }" >answers.json
recover plan --target 10.96.14.33 --page --save broker.json
exits 10 "its plan"
cat "$TMPDIR/stdout"
same "parts that are not planned" "" "$(grep 'not planned' "$TMPDIR/stdout")"
recover run --target 10.96.14.33 --as-planned broker.json
exits 0 "a broker that is gone"
cat "$TMPDIR/stdout"
zookeeper_out_of_reach -D
same "its messages" "$count" "$(messages ark2 1 count)"
same "the site" "$(cat before.txt)" "$(lasting_facts ark3)"
same "copies that are left" "" "$(on_machine ark2 ls /var/lib/ark-recovery; on_machine ark3 ls /var/lib/ark-recovery)"
lab mend ark "$broken"

# --- a control database whose data is still in its volume ---------------------------------------------------------------------

broken=
metadb=$(container ark-metadb_ark_1)
# Which side wrote is known only if the other one has got a change from it.
sql ark3 ark-metadb_ark_1 "REPLACE INTO lab.note VALUES (3001, 'written before the loss'); DELETE FROM lab.note WHERE id = 3001"
written=$(sql ark3 ark-metadb_ark_1 "SELECT @@gtid_binlog_pos")
has_arrived() { [[ $(sql ark1 ark-metadb_ark_2 "SELECT MASTER_GTID_WAIT('$written', 0)") == 0 ]]; }
wait_until has_arrived
engine ark3 rm -f "$metadb" >/dev/null
recover run --target 10.96.14.105
exits 0 "a database whose container is gone"
holds "its data is there" grep -qF "the data of $metadb is still on ark3, and is used again" "$TMPDIR/stdout"
same "the site" "$(cat before.txt)" "$(lasting_facts ark3)"

# --- a control database without data, whose rebuild is broken off ---------------------------------------------------------------

broken="database-lost"
lab break ark "$broken"
mkdir -p nobody
cat >nobody/site.lua <<'END'
local lab = dofile(os.getenv("OPSHOST_SOURCE") .. "/tests/lab/ark/scripts/site.lua")
lab.hooks["ark.support.rebuild_database"] = nil
return lab
END
OPSHOST_SCRIPTS=$PWD/nobody:$OPSHOST_SCRIPTS recover run --target 10.96.14.106
exits 3 "nobody rebuilds it"
"$OPSHOST" abandon last --reason "somebody else goes on" >/dev/null
recover run --target 10.96.14.106
exits 0 "a new run finds its way"
cat "$TMPDIR/stdout"
same "marks that are left" "" "$(on_machine ark1 ls /var/lib/ark-recovery-rebuilds)"
same "the site" "$(cat before.txt)" "$(lasting_facts ark3)"
lab mend ark "$broken"

# --- a DRDS node ----------------------------------------------------------------------------------------------------------

broken=drds-lost
lab break ark "$broken"
recover run --target 10.96.14.41
exits 0 "a DRDS node that is gone"
holds "another one serves" grep -qF "10.96.14.45 serves in the place of 10.96.14.41" "$TMPDIR/stdout"
recover run
exits 0 "once more"
same "it is not replaced again" "" "$(changes_of last)"
lab mend ark "$broken"
same "the site" "$(cat before.txt)" "$(lasting_facts ark3)"

# --- detached containers ----------------------------------------------------------------------------------------------------

broken=detached
cleanup() { long run --inventory "$LAB_ARK_INVENTORY" --answers answers.json ark.cleanup_detached "$@"; }
echo '{ "ark2 left-over/remove it": "keep" }' >answers.json
cleanup
exits 0 "nothing is detached"
prints "nothing is detached"
lab break ark "$broken"
cleanup --host ark1
exits 0 "on another host"
prints "nothing is detached on ark1"
cleanup
exits 0 "somebody keeps it"
holds "it is listed" grep -Eq '^ark2  container  left-over  10\.96\.14\.99  its labels, name and image' "$TMPDIR/stdout"
same "changes" "" "$(changes_of last)"
echo '{ "ark2 left-over/remove it": "remove" }' >answers.json
cleanup
exits 0 "somebody removes it"
same "it is gone" "" "$(engine ark2 ps -aq --filter name=left-over)"
same "the site" "$(cat before.txt)" "$(lasting_facts ark3)"
lab mend ark "$broken"
broken=
finish
