#!/usr/bin/env bash
# The procedures of the components, each called by its name: on a site that is well they change nothing. A broker on a new
# disk has the messages that were announced, ARMS names the container that overloads its host, and a business database that
# nobody has switched gets a writable side.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/ark/lab/site.sh"

lab() { "$LAB_COMMAND" "$@" >/dev/null; }
arms=$(container arms-console-process_arms)
put_back() {
  on_machine ark1 rm -f /tmp/tsar-load || true
  engine ark1 exec "$arms" rm -f /tmp/tsar-load || true
  for fault in detached broker-lost dbnode-not-switched; do lab mend ark "$fault" || true; done
}
trap put_back EXIT

echo '{}' >answers.json
# component NAME HOST WORDS...
component() { long run --inventory "$LAB_ARK_INVENTORY" --yes --answers answers.json "ark.recovery.$1" --target "${@:2}"; }
lasting_facts ark1 >before.txt

# --- a site that is well ------------------------------------------------------------------------------------------------------

for name in broker drds_server arms txc csb dncs zookeeper adha control_database business_database container; do
  component "$name" ark2
  exits 0 "$name, where all is well"
  same "its changes" "" "$(changes_of last)"
done
component txc ark1 --container "$arms"
exits 5 "a container of another component"
holds "it names the right procedure" grep -qF "$arms needs another procedure: run ark.recovery.arms [procedure.refused]" "$TMPDIR/stderr"

# --- ARMS -----------------------------------------------------------------------------------------------------------------

component arms ark1 --fault hardware
exits 0 "a quiet host"
holds "it says so" grep -qxF "ark1 was not overloaded in the last three days, by its metrics" "$TMPDIR/stdout"
on_machine ark1 sh -c 'echo 71.5 0.42 12.3K >/tmp/tsar-load'
engine ark1 exec "$arms" sh -c 'echo 64 0.42 12.3K >/tmp/tsar-load'
component arms ark1 --fault hardware
exits 0 "an overloaded host"
holds "it names the container" grep -qF "ark1 was overloaded: cpu 71.5 %. Likely cause, by the containers' metrics: $arms (cpu 64 %) (" "$TMPDIR/stdout"
same "its changes" "" "$(changes_of last)"
recover run --target 10.96.14.71
exits 0 "an alarm of its console"
holds "it names the container" grep -qF "Likely cause, by the containers' metrics: $arms (cpu 64 %)" "$TMPDIR/stdout"

# --- a detached container -----------------------------------------------------------------------------------------------------

lab break ark detached
recover run
exits 2 "a site with a container that matches no rule"
holds "it is named" grep -q "left-over on ark2 has no known class: .*ark.cleanup_detached" "$TMPDIR/stderr"
echo '{ "ark2 left-over/recovery/ark.cleanup_detached/ark2 left-over/remove it": "remove" }' >answers.json
recover run --target 10.96.14.99
exits 0 "an alarm with its address"
same "it is gone" "" "$(engine ark2 ps -aq --filter name=left-over)"

# --- brokers --------------------------------------------------------------------------------------------------------------

broker() { container "middleware-mq-deploy-broker_mq_$1"; }
messages() { engine "$1" exec "$(broker "$2")" /home/admin/rmq/bin/mqmessages "${@:3}"; }
# anew HOST NUMBER WHAT IS SAID: without an answer nothing changes; with it the broker is a new container with all messages.
anew() {
  local old
  old=$(engine "$1" ps -aq --filter "name=$(broker "$2")")
  echo '{}' >answers.json
  component broker "$1" --fault hardware
  exits 3 "nobody agreed to what happens to the messages"
  holds "it says what that is" grep -qF "$3" "$TMPDIR/stderr"
  same "changes until then" "" "$(changes_of last)"
  echo '{ "anew/messages": "go on", "the old container": "delete" }' >answers.json
  long resume --yes --answers answers.json last
  exits 0 "somebody agrees"
  holds "it is another container" test "$(engine "$1" ps -q --filter "name=$(broker "$2")")" != "$old"
  same "its messages" "$count" "$(messages "$1" "$2" count)"
  same "the site" "$(cat before.txt)" "$(lasting_facts ark1)"
}
for text in one two three; do count=$(messages ark2 1 put "$text"); done
anew ark2 1 "is the primary of the group ark-cluster/broker-a. Its store comes from its old container, and so no message is lost. Continue?"
engine ark3 rm -f "$(broker 2)" >/dev/null
anew ark3 2 "is the replica of the group ark-cluster/broker-a. Its store comes from $(broker 1) on ark2, and so no message is lost. Continue?"

# --- a business database that nobody has switched -------------------------------------------------------------------------------

# ADHA never switches here, so nobody has to wait a minute for it.
mkdir -p own/ark/recovery
sed 's/switch = "90s"/switch = "5s"/' "$OPSHOST_SOURCE/scripts/ark/recovery/settings.lua" >own/ark/recovery/settings.lua
export OPSHOST_SCRIPTS=$PWD/own:$OPSHOST_SCRIPTS
business() { on_machine "$1" my 3701 -N -B -e 'SELECT @@read_only'; }
rm answers.json
lab break ark dbnode-not-switched
on_machine ark1 systemd-run --quiet --collect --service-type exec --unit follow-log tail -F /u01/my3701/log/alert.log
recover run --target "$LAB_ARK1:3701"
on_machine ark1 systemctl stop follow-log
exits 0 "a business database without a writable side, whose log somebody follows"
same "which side is read-only" "1 0" "$(business ark1) $(business ark2)"
recover run --target "$LAB_ARK1:3701"
exits 0 "once more"
same "changes then" "" "$(changes_of last)"
finish
