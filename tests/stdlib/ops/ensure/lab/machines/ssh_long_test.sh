#!/usr/bin/env bash
# The steps on a system, over ssh with sudo; STRIDE=1 kills at every point.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/nodes.sh"
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"

there() { on node1 "$1"; }
place="require('ssh').connect { host = '$LAB_NODE1', user = '$LAB_NODES_SSH_USER', key = '$LAB_NODES_SSH_KEY',
  known_hosts = '$LAB_NODES_KNOWN_HOSTS', as_user = 'root' }"
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/lab/machines/system.sh"

there 'printf "[Unit]\nStartLimitIntervalSec=0\n[Service]\nExecStartPre=sh -c \"echo >>/run/starts\"\nExecStart=sleep 8888\n" \
  >/etc/systemd/system/counted.service; systemctl start counted; : >/run/starts'
steps "ctx:handler('restart', { run = function() require('ops.service').restart(place, 'counted') end },
  function() on:file('/etc/counted.conf', '$scratch') end)"
runs_with_every_kill
same "restarts of a handler" 1 "$(there 'wc -l </run/starts')"

steps "on:rebooted { if_exists = '/run/reboot-required' }"
run run p.lua
exits 0 "no reboot is required"
same "its changes" 0 "$(changes_sent)"
finish
