#!/usr/bin/env bash
# The password runbook with a kill, a host that is down, and a host that is left out. No login fails.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/project/lab/runbooks/password.sh"

rolls_back() {
  long resume last --rollback --yes
  exits 0 "$1"
  same "the accounts in use" "api1 api1" "$(in_use)"
  same "the new account" "" "$(sql "SELECT user FROM mysql.user WHERE user = 'api2'")"
}
start_client "http://$LAB_NODE1:9000/" "http://$LAB_NODE2:9000/"

first_has_changed() { [[ $(in_use) == api2* ]]; }
interrupted KILL first_has_changed run "${ROTATE[@]}"
exits 137 "a kill after the first host"
password=$(password_on node1)
long resume last
exits 0 "the resume"
same "the passwords" "$password $password" "$(password_on node1) $(password_on node2)"
rolls_back "the rollback of the finished rotation"

long run "${ROTATE[@]}" --limit node1
exits 5 "a run for one of the hosts is refused"

interrupted KILL first_has_changed run "${ROTATE[@]}"
on node2 'systemctl stop ssh'
long resume last
holds "a host that is down stops the rotation" test "$status" != 0
long resume last --skip-host node2
same "the old login, after the host is skipped" works "$(login api1 lab-api1)"
on node2 'systemctl start ssh'
long resume last
exits 0 "the resume with both hosts"
same "the accounts in use" "api2 api2" "$(in_use)"
same "the old login" denied "$(login api1 lab-api1)"
stop_client
finish
