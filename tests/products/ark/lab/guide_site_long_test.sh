#!/usr/bin/env bash
# A site as the vendor's guides describe it: sudo with a password, `sudo docker`, Swarm with TLS, brokers on their hosts'
# network, containers without the usual labels, and two ZooKeeper ensembles in containers.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/ark/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/ark/lab/guide_site.sh"
trap as_in_the_lab EXIT
as_in_the_guides
usual_answers
facts() { "$OPSHOST" run --inventory site.yml ark.facts "tcp://$(address "$1"):4000"; }
said() { holds "$what: $1" grep -qE -- "$1" "$TMPDIR/stderr"; }

recover run
exits 0 "a recovery of the healthy site"
long run --inventory site.yml ark.doctor
exits 0 "the doctor"
holds "it knows both ensembles" grep -q 'confirmed .*swarm, adha-zookeeper_dbpaas, middleware' "$TMPDIR/stdout"
sed -n '/^Not confirmed/,$p' "$TMPDIR/stdout"
lasting_facts ark1 >before.txt

# --- without access ------------------------------------------------------------------------------------------------------

run run ark.facts "tcp://$LAB_ARK_SWARM"
what="Swarm without certificates" said 'if Swarm uses TLS, set swarm_cert_path'
sed /ansible_become_password/d site.yml >no-password.yml
LAB_ARK_INVENTORY=no-password.yml procedure run stop ark2 --writable-side outage
exits 5 "a stop without sudo's password"
said 'sudo on ark2 differs: .*ssh_as_user_password'
same "changes" "" "$(changes_of last)"
LAB_ARK_INVENTORY=no-password.yml recover run
exits 5 "a recovery without it"
said 'no access to ark1: .*sudo asks for a password'
long run --inventory no-password.yml ark.doctor
exits 2 "the doctor without it"
holds "it names the variable" grep -q '^- sudo on ark1 differs: .*ssh_as_user_password in the inventory' "$TMPDIR/stdout"

dbs_style ark2 hitsdb-mysql_dbpaas_1 foreign
recover run
exits 2 "an output of dbs that is not recognised"
said 'its role is unknown: .dbs. exited with 0 and printed "instance 3306: online"'
same "changes" "" "$(changes_of last)"
long run --inventory site.yml ark.facts "tcp://$LAB_ARK_SWARM"
exits 2 "the facts then"
dbs_style ark2 hitsdb-mysql_dbpaas_1 bare

# --- guards, and the recovery of what they found -------------------------------------------------------------------------

engine ark3 rm -f "$(container store_mq_2)" >/dev/null
procedure plan stop ark2
exits 5 "the host of the last broker"
said 'other brokers of ark-cluster/broker-a: none'
engine ark3 kill "$(container adha-zookeeper_dbpaas_3)" >/dev/null
procedure plan stop ark2
exits 5 "a host that ADHA's ZooKeeper needs"
said 'adha-zookeeper_dbpaas: without it 1 of 3 servers serve'

engine ark2 exec "$(container store_mq_1)" chown -R 500:500 /home/admin/store
printf '{ "ark3 %s/recovery/ark.recovery.broker/anew/messages": "go on" }' "$(container store_mq_2)" >answers.json
recover run
exits 0 "their recovery"
holds "it lists ZooKeeper's nodes" grep -q '^the top nodes of .*adha-zookeeper_dbpaas_3: zookeeper' "$TMPDIR/stdout"
same "the new broker" "host [MKNOD]" \
  "$(engine ark3 inspect -f '{{.HostConfig.NetworkMode}} {{.HostConfig.CapDrop}}' "$(container store_mq_2)")"
same "the owner of its store" 500:500 "$(engine ark3 exec "$(container store_mq_2)" stat -c %u:%g /home/admin/store)"

# --- maintenance ---------------------------------------------------------------------------------------------------------

usual_answers
procedure run stop ark2 --writable-side outage
exits 0 "the stop"
holds "the facts show the host as down" grep -q '^ark2 .*swarm-manager .*host down' <(facts ark1)
procedure run start ark2
exits 0 "the start"
same "the site" "$(cat before.txt)" "$(lasting_facts ark1)"
same "files with sudo's password" "" "$(grep -rlF "$SUDO_PASSWORD" state)"

primary=$(container ark-metadb_ark_1)
{ engine ark3 update --restart no "$primary" && engine ark3 stop "$primary"; } >/dev/null
recover run
exits 2 "a primary that somebody else has stopped"
said "ark-metadb has no writable server, and $primary on ark3 is stopped"
finish
