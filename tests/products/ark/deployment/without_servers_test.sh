#!/usr/bin/env bash
# The parts of ark.deployment that need no server: the machines for a deployment, its ark.properties, and the placement
# of its containers.
# opshost: not portable
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state

# refused WHAT CODE MESSAGE: the run ends with this exit code and message; the place in the library is left out.
refused() {
  exits "$2" "$1"
  sed -E '/^  [^ ]*\.lua:[0-9]+/d; /^(What to do: |The run )/,$d; s/^opshost: ([^ ]*\.lua:[0-9]+: )?//' "$TMPDIR/stderr" >said.txt
  alike "$1: what it says" "$3" "$(cat said.txt)"
}

# --- size -------------------------------------------------------------------------------------------------------------

run run ark.deployment.size --products edas,mq --mode physical --edition production
exits 0 "the machines for two products"
prints 'CLASS     COUNT  CORES  MEMORY GB  DISKS                   PURPOSE
Q46.22        8     56        192  4 x 600 GB SAS, RAID10  4 control, 4 brokers of MQ
2c4g80G       3      2          4  80 GB                   tests
2c4g100G      5      2          4  100 GB                  verification of the deployment

Numbers from: table 3-2

What runs there:
  MQ: 2 brokers with a replica each

Also needed:
  a VLAN of its own, with a subnet for the containers
  a MySQL server for the metadata, version 5.6 or later
  an FTP server for backups of the metadata
  3 more Q46.22 for HBase, only if EDAS has to process its logs fast

The guide is not clear here; ask the vendor before you order:
  the guide lists machines with 80 GB for tests, and 5 with 100 GB for verification; ask whether the same may serve for both'

run run ark.deployment.size --products edas,drds --mode virtual --edition poc --format csv
exits 0 "as CSV"
prints 'class,count,cores,memory_gb,disks,purpose,basis
8c32g,29,8,32,300 GB free in / or /data,control and service,table 3-4
2c4g80G,3,2,4,80 GB,tests,table 3-4
8c16g500G,3,8,16,500 GB,business databases of DRDS,table 3-4
2c4g100G,5,2,4,100 GB,verification of the deployment,table 3-4
,,,,,"a MySQL server for the metadata, version 5.6 or later",also needed
,,,,,"drds-server runs on machines with 16 cores in table 3-3, and with 8 in table 3-4",ask the vendor
,,,,,"the list of totals has DBPaaS beside DRDS. If they add up, both need 398 GB of memory and 5700 GB of disks, or 486 and 8100 with disaster tolerance; all machines for the platform here have 928 and 8700",ask the vendor
,,,,,"the guide lists machines with 80 GB for tests, and 5 with 100 GB for verification; ask whether the same may serve for both",ask the vendor'
run run ark.deployment.size --products mq,drds --mode virtual --edition production --format csv
holds "an estimate says so" grep -q '^8c32g,.*,estimate$' "$TMPDIR/stdout"
holds "what is no machine is there, too" grep -qx ",,,,,business databases for DRDS: agree on them with the customer's DBA,also \
needed" "$TMPDIR/stdout"

run run ark.deployment.size --products mq --mode physical --edition trial --format json
exits 0 "as JSON"
same "it is one document" "trial edition Q46.22 5" \
  "$(jq -r '[.basis, .machines[0].class, .machines[0].count] | join(" ")' "$TMPDIR/stdout")"

run run ark.deployment.size --products edsa --mode physical --edition poc
refused "an unknown product" 5 \
  "there is no product edsa; the products are EDAS, MQ, DRDS, GTS, CSB, ARMS [procedure.refused]"
run run ark.deployment.size --products gts --mode physical --edition poc
refused "one that is never alone" 5 "GTS is only deployed with other products; name them, too [procedure.refused]"

# --- properties -------------------------------------------------------------------------------------------------------

mkdir -p ark/bin ark/conf
cat >ark/bin/ark.properties <<'END'
# 北京
aliware_version=3.1.0
mode=physical
host_ips=203.0.113.11,203.0.113.12
docker_dir=/data/docker
client_ip=203.0.113.11
host_user=admin
host_password=not-a-real-one
ip_subnet=198.51.100.0/24
start_ip=10
end_ip=100
vlan_id=169
gateway=198.51.100.254
region=北京
ntp_server=ntp.test
use_container_metadb=false
metadb_ip=203.0.113.20
metadb_port=3306
metadb_user=ark
metadb_password=not-a-real-one
internet=false
registry_dir=/var/images
END
properties() { run run ark.deployment.properties --mode physical --file "$1"; }
properties ark
exits 0 "a good file, found below the folder of Ark"
holds "values are shown" grep -Eqx 'region +region +北京 +ok' "$TMPDIR/stdout"
holds "passwords are not" test "$(grep -c 'password .*\*\*\*  *ok$' "$TMPDIR/stdout")" = 2

iconv -f UTF-8 -t GBK ark/bin/ark.properties | sed 's/$/\r/' >of_windows.properties
before=$(sha256sum of_windows.properties)
properties of_windows.properties
exits 2 "a value in GBK"
holds "its line is named" grep -q 'line 14: this line is not UTF-8' "$TMPDIR/stderr"
same "the file" "$before" "$(sha256sum of_windows.properties)"
{ echo '# 北京' | iconv -f UTF-8 -t GBK && cat ark/bin/ark.properties; } | sed 's/$/\r/' >of_windows.properties
properties of_windows.properties
exits 0 "a comment in GBK, with lines of Windows"
holds "values are the same" grep -Eqx 'region +region +北京 +ok' "$TMPDIR/stdout"
same "what to know of it" "the file has Windows line endings; shell scripts read the carriage return as part of a value" \
  "$(tail -n 1 "$TMPDIR/stdout")"

{
  printf '\357\273\277'
  sed 's/^vlan_id=.*/vlan_id=9999/; s/^gateway=/gateway=\xc2\xa0/; /^region/d; s/^client_ip=.*/client_ip=203.0.113.13/
    ' ark/bin/ark.properties
} >ark/conf/ark.properties
properties ark/conf/ark.properties
# shellcheck disable=SC2016  # a name in backquotes
refused "every mistake at once" 2 'ark/conf/ark.properties has 5 mistakes:
  line 1: <*>byte-order mark<*>
  line 6: client (client_ip): it is not one of the hosts
  line 12: VLAN id (vlan_id): it is not a VLAN ID (1 to 4094)
  line 13: <*>U+00A0<*>
  region: missing: no key looks like it; if it has another name, set its `key` in ark.deployment.site [procedure.failed]'
properties ark
refused "two files that differ" 2 'ark/bin/ark.properties has 1 mistake:
  ark/conf/ark.properties has different content; delete the outdated file [procedure.failed]'

# --- place ------------------------------------------------------------------------------------------------------------

cat >site.yml <<'END'
all:
  hosts:
    host1: { address: 198.51.100.12, ark_labels: { nodetype: drds } }
    host2: { address: 203.0.113.2 }
END
place() { run run --inventory site.yml ark.deployment.place --components task.yml "$@"; }
printf '%s\n' '- { name: drds-server, count: 2, labels: { nodetype: drds } }' '- { name: mq }' >task.yml
place --subnet 198.51.100.0/24 --first 11 --last 100 --gateway 198.51.100.14
exits 0 "containers with labels and addresses"
prints 'CONTAINER      HOST   ADDRESS
drds-server_1  host1  198.51.100.11
drds-server_2  host1  198.51.100.13
mq_1           host2  198.51.100.15'
sed -i 's/nodetype: drds/nodetype: mq/' task.yml
place
refused "a label of no host" 2 'the task would fail:
  drds-server: no host has the label nodetype=mq [procedure.failed]'
place --subnet 198.51.100.0/24 --first 11 --last 255
refused "no range" 5 "--first 11, --last 255: 198.51.100.11 to 198.51.100.255 are not all addresses for containers; the \
subnet has 198.51.100.1 to 198.51.100.254 [procedure.refused]"
place --products drds
refused "a task without what its product needs" 2 'the task would fail:
  drds-server: no host has the label nodetype=mq
  middleware-dncs is missing, which every product needs
  TLog is missing, which every product needs
  miniDBPaaS-MetaDB is missing, which every product needs
  Butler is missing, which every product needs
  DauthProduct is missing, which every product needs
  DBPaaS is missing, which DRDS needs [procedure.failed]'
sed -i "s/ark_labels: .*/ark_labels: '{\"nodetype\":\"mq\"}' }/" site.yml
place
exits 0 "labels as Panama has them"
sed -i "s/ark_labels: .*/ark_labels: nodetype=mq }/" site.yml
place
refused "labels that are none" 5 "the variable ark_labels of host1 must be a map of labels, such as {\"nodetype\":\"drds\"}; seen: \
\"nodetype=mq\" [procedure.refused]"
echo '- { nam: mq }' >task.yml
place
refused "no component" 5 \
  "task.yml: entry 1 must be a component, such as { name: drds-server, count: 2 } [procedure.refused]"
# --- what built-in commands print ---------------------------------------------------------------------------------------

run describe --json ark.deployment.check
holds "a flag for a password hides no key of its description" grep -qF '"flag":"--sudo-password","kind":"string"' "$TMPDIR/stdout"
run run ark.whois
exits 1 "a command without its arguments"
says <<<"opshost: give the address to look up, for example: opshost run ark.whois tcp://10.0.0.1:4000 10.0.1.42"
finish
