#!/usr/bin/env bash
# ark.deployment.check on real hosts: each requirement met and not met, corrected, and corrected again.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/ark/lab/deployment/hosts.sh"
export OPSHOST_STATE=$PWD/state

for host in node1 node2 node3; do
  make_host "$host"
  start_host "$host"
done
start_ntp 127.9.1.250 0
start_ntp 127.9.1.251 -7
start_smtp 127.9.1.250
vlan=(--mode physical --subnet 198.51.100.0/28 --gateway 198.51.100.14)
known=("${vlan[@]}" --ntp 127.9.1.250 --sms "127.9.0.1:$LAB_SSH_PORT" --mail 127.9.1.250:25)
check() { run run --inventory site.yml "$@"; }

# --- all is well, as far as a machine can tell ------------------------------------------------------------------------

check ark.deployment.check "${known[@]}"
exits 0 "good hosts"
# The tables are compared without the spaces that align them.
same "what it tells" 'NO REQUIREMENT NODE1, NODE2, NODE3
1 CentOS or RHEL 7.2, no minimal installation ok
2 telnet and sshpass can be installed ok
3 time of an NTP server ok
4 the same login everywhere, with sudo ask: its password was not tried, and the installer uses one for all hosts
5 no firewall ok
6 no SELinux ok
7 host names, all different ok
8 the same name of the network card ok
9 IPv4 forwarding ok
10 a free VLAN for the containers ask: no other address answers a ping, but some machines ignore pings
11 switch ports in trunk mode ask
12 network cards in tagged mode ask
13 MySQL 5.6 with UTF-8 ask: put the server into the group ark_metadb of the inventory
14 a root account ask
15 a jump host with outside access ask
16 disks of 2.4 TB, in a RAID10 ask: 2.4 TB of disks; check the RAID10 setup in their controller
17 a root domain, and how its names are found ask
18 two machines for the test of DRDS ask: put them into the group ark_drds_test of the inventory
19 two machines for the test of EDAS ask: put them into the group ark_edas_test of the inventory
20 an SMS gateway for alarms ask: 127.9.0.1:'"$LAB_SSH_PORT"' answers; no message was sent to it
21 a mail server for alarms ok
22 large disks for ARMS ask: put the hosts for ARMS into the group ark_arms of the inventory
23 vm.max_map_count for Elasticsearch ok
24 Linux 3.10 or newer ok
The operator must confirm 4, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 22: --ask' \
  "$(sed -E 's/ +/ /g; s/^ //; /^2[568] /d' "$TMPDIR/stdout")"
holds "the cores of this machine" grep -Eq "^25 .* (ok|warn: $(getconf _NPROCESSORS_ONLN) of 56 cores)" "$TMPDIR/stdout"
holds "its memory" grep -Eq '^26 .* (ok|warn: [0-9]+ of 192 GiB)' "$TMPDIR/stdout"

check ark.deployment.check "${vlan[@]}" --mail "127.9.0.2:$LAB_SSH_PORT"
holds "a port that is no mail server" grep -q "ask: 127.9.0.2:$LAB_SSH_PORT answers, but sends no plain SMTP greeting" \
  "$TMPDIR/stdout"

check ark.deployment.check "${known[@]}" --ask
exits 3 "a person is asked"
holds "the first question" grep -q 'Does the login have the same password on all hosts' "$TMPDIR/stderr"
run plan --inventory site.yml ark.deployment.check "${known[@]}" --ask
holds "a plan answers for nobody" grep -Eq '^11 +switch ports in trunk mode +ask' "$TMPDIR/stdout"

cat >>site.yml <<END
  children:
    ark_metadb:
      hosts:
        db:
          { address: "$LAB_MYSQL_HOST", mysql_port: $LAB_MYSQL_PRIMARY_PORT, mysql_user: "$LAB_MYSQL_USER",
            mysql_password: "env:LAB_MYSQL_PASSWORD" }
    ark_arms: { hosts: { node1: } }
    ark_drds_test:
      hosts: &machines
        test1: { address: 127.9.1.1, user: "$LAB_SSH_KEY_USER", key: "$LAB_SSH_KEY", known_hosts: "$PWD/known_hosts" }
        test2: { address: 127.9.1.2, user: "$LAB_SSH_KEY_USER", key: "$LAB_SSH_KEY", known_hosts: "$PWD/known_hosts" }
    ark_edas_test: { hosts: *machines }
END
answer() {
  jq -n --arg answer "$1" '["switch ports in trunk mode", "network cards in tagged mode", "a root account",
    "a jump host with outside access", "disks of 2.4 TB, in a RAID10", "a root domain, and how its names are found",
    "the same login everywhere, with sudo", "a free VLAN for the containers", "an SMS gateway for alarms"]
    | map({(.): $answer}) | add' >answers.json
}
answer yes
check --answers answers.json ark.deployment.check "${known[@]}" --ask
exits 2 "a person says yes to the rest"
holds "only the database is not as required" test "$(grep -c '^  [0-9]' "$TMPDIR/stderr")" = 1
holds "it says why" grep -qx '  13 MySQL 5.6 with UTF-8: its character set is latin1 \[procedure.found\]' \
  "$TMPDIR/stderr"
answer no
check --answers answers.json ark.deployment.check "${known[@]}" --ask
exits 2 "a person says no"
holds "each is named" test "$(grep -c ': confirmed by the operator' "$TMPDIR/stderr")" = 9

# --- nothing is as it should be on one host ---------------------------------------------------------------------------

spoil_host node3
node3=$PWD/hosts/node3/etc
echo "CentOS Linux release 7.1.1503 (Core)" >"$node3/redhat-release"
echo httpd >"$node3/lab/packages"
echo "default via 203.0.113.254 dev em1" >"$node3/lab/route"
echo "disk 600000000000" >"$node3/lab/disks"
: >"$node3/lab/answering"
check ark.deployment.check "${vlan[@]}" --ntp 127.9.1.251 --sms 127.9.0.1:1 --mail 127.9.0.1:1
exits 2 "a bad host"
sed -n 's/^  \([0-9]* .*\)/\1/p' "$TMPDIR/stderr" | sed 's/ \[procedure.found\]$//' >failures.txt
same "what is said of it" '1 CentOS or RHEL 7.2, no minimal installation on node3: CentOS Linux release 7.1.1503 (Core)
2 telnet and sshpass can be installed on node3: yum has no telnet and no sshpass
3 time of an NTP server on all hosts: its clock is 7 s ahead
5 no firewall on node3: firewalld runs
6 no SELinux on node3: it is enforcing
8 the same name of the network card on node3: em1, elsewhere eth0
9 IPv4 forwarding on node3: net.ipv4.ip_forward is 0
10 a free VLAN for the containers on node3: 198.51.100.14 does not answer
13 MySQL 5.6 with UTF-8: its character set is latin1
16 disks of 2.4 TB, in a RAID10 on node3: 0.6 TB of disks
20 an SMS gateway for alarms on all hosts: 127.9.0.1:1 does not answer
21 a mail server for alarms on all hosts: 127.9.0.1:1 does not answer
23 vm.max_map_count for Elasticsearch on node3: vm.max_map_count is 65530' "$(cat failures.txt)"
holds "it has a column of its own" grep -q '^NO  REQUIREMENT  *NODE1  *NODE2  *NODE3$' "$TMPDIR/stdout"
holds "what can be corrected" grep -qx 'opshost can correct 5, 6, 9, 23: --fix' "$TMPDIR/stdout"

check ark.deployment.check "${known[@]}" --format csv
holds "as CSV, one line for each host" test "$(grep -c '^5,no firewall,node[123],' "$TMPDIR/stdout")" = 3

# --- corrected --------------------------------------------------------------------------------------------------------

sed -i '/^  children:/,$d' site.yml
for file in redhat-release lab/packages lab/route lab/disks lab/answering; do
  cp "$PWD/hosts/node2/etc/$file" "$node3/$file"
done
state_of node3 >spoiled.txt
run plan --inventory site.yml ark.deployment.check "${known[@]}" --fix
exits 10 "a plan of the corrections"
holds "it has each of them" grep -q '^8 changes; the plan is not exact: 0 unknowns, ' "$TMPDIR/stdout"
holds "it asks before the dangerous ones" test "$(grep -c ': question (choose): ' "$TMPDIR/stdout")" = 2
state_of node3 >after.txt
same "nothing is changed by it" "$(cat spoiled.txt)" "$(cat after.txt)"

check ark.deployment.check "${known[@]}" --fix
exits 3 "no group says which hosts get the platform"
holds "it names those that would be changed" grep -q 'may they be changed: node3?' "$TMPDIR/stderr"
state_of node3 >after.txt
same "nothing is changed before the answer" "$(cat spoiled.txt)" "$(cat after.txt)"
echo '{ "hosts of the platform": "yes", "stop the firewall": "no", "switch SELinux off": "no" }' >answers.json
check --answers answers.json ark.deployment.check "${known[@]}" --fix
exits 2 "without the dangerous ones"
same "the kernel's parameters" "1 262144" "$(cat hosts/node3/ip_forward hosts/node3/max_map_count | paste -sd ' ')"
same "they last" "# as installed
net.ipv4.ip_forward = 1
vm.max_map_count = 262144" "$(cat "$node3/sysctl.conf" "$node3/sysctl.d/90-ark.conf")"
same "the firewall" "active enabled" "$(cat "$node3/lab/units/firewalld")"

echo '{ "hosts of the platform": "yes", "stop the firewall": "yes", "switch SELinux off": "yes" }' >answers.json
check --answers answers.json ark.deployment.check "${known[@]}" --fix
exits 0 "with them"
same "the firewall" "inactive disabled" "$(cat "$node3/lab/units/firewalld")"
same "SELinux" "Permissive
# as installed
SELINUX=disabled
SELINUXTYPE=targeted" "$(cat "$node3/lab/selinux" "$node3/selinux/config")"

state_of node3 >corrected.txt
check --answers answers.json ark.deployment.check "${known[@]}" --fix
exits 0 "once more"
same "changes" "" "$(changes_of last)"
state_of node3 >after.txt
same "the host" "$(cat corrected.txt)" "$(cat after.txt)"

# --- a host that does not answer --------------------------------------------------------------------------------------

sed -i 's/127.9.1.3,/127.9.1.99,/' site.yml
check ark.deployment.check "${known[@]}"
exits 2 "a host that does not answer"
holds "it is said once" test "$(grep -c 'connection refused' "$TMPDIR/stderr")" = 1
holds "and the others are checked" grep -Eq '^ 5 +no firewall +ok +\?$' "$TMPDIR/stdout"
finish
