#!/usr/bin/env bash
# A sample of ssh_long_test.sh. A group can be removed only after its user, also if the undo of the user was interrupted.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/nodes.sh"
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"

place="require('ssh').connect { host = '$LAB_NODE1', user = '$LAB_NODES_SSH_USER', key = '$LAB_NODES_SSH_KEY',
  known_hosts = '$LAB_NODES_KNOWN_HOSTS', as_user = 'root' }"
reset() { :; }
picture() { on node1 'cat /etc/passwd /etc/group'; }

steps "on:group('tellers') on:user('teller', { group = 'tellers', create_home = false })"
rollback_survives_every_kill
finish
