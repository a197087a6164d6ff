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

# A removed account comes back at the end of each file, so the lines are sorted.
picture() { on node1 'cd /etc; sort passwd shadow group subuid subgid; ls -nd /home/leaver'; }
is_removed() { holds "only the home directory stays" on node1 '! getent passwd leaver && test -d /home/leaver'; }
on node1 'useradd -m -u 4250 -G users -c "A leaver" -s /bin/bash -e 2040-01-01 -p "!its-hash" leaver; chage -d 9 -M 90 leaver'
steps "on:user('leaver', { absent = true })"
keeps_promises is_removed
same "files of the run that have the password hash" "" "$(grep -rl its-hash "$OPSHOST_STATE" || true)"
survives_every_kill
long run p.lua
for taken in "4250 newcomer:its uid now belongs to the user newcomer" "4251 leaver:a new account has its name"; do
  account=${taken%:*}
  on node1 "useradd -N -u $account"
  long resume --rollback last
  exits 2 "a rollback after useradd -u $account"
  mentions "${taken#*:}"
  on node1 "userdel ${account#* }"
done
rolls_back "without the obstacle"
steps "on:user('leaver', { absent = true }) on:user('newcomer', { uid = 4250, create_home = false })"
long run p.lua
exits 0 "the run gives the uid to another user"
rolls_back "both accounts"
steps "on:user('root', { absent = true })"
run plan p.lua
mentions "it has the uid 0"
on node1 'userdel leaver; rm -r /home/leaver'
finish
