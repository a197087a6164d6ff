#!/usr/bin/env bash
# A host with systemd, its recording and its model answer alike.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/cli/test/contract.sh"
source "$OPSHOST_SOURCE/tests/support/nodes.sh"

clean() {
  on node1 'systemctl disable --now contract; userdel teller; groupdel clerks
    rm -rf /there /etc/systemd/system/contract.service /etc/sysctl.d/zz-opshost.conf
    echo 60 >/proc/sys/net/ipv4/tcp_fin_timeout'
}
trap clean EXIT
on node1 'mkdir /there; cat >/etc/systemd/system/contract.service' <<'END'
[Unit]
StartLimitIntervalSec=0
[Service]
ExecStart=sleep 9999
[Install]
WantedBy=multi-user.target
END
place "require('ssh').connect { host = '$LAB_NODE1', name = 'node1', user = '$LAB_NODES_SSH_USER',
  key = '$LAB_NODES_SSH_KEY', known_hosts = '$LAB_NODES_KNOWN_HOSTS', as_user = 'root' }" /there
for name in files commands ready_steps system; do contract "$name" "$LAB_NODE1"; done
tracked "$LAB_NODE1"
finish
