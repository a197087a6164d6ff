#!/usr/bin/env bash
# The arguments of :triage: options, the name of a cluster, and mistakes.
# opshost: not portable
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/screen.sh"
export OPSHOST_STATE=$PWD/state OPSHOST_INVENTORY=$PWD/shop.ini KUBECONFIG=$PWD/config
screen() { captured -J -S -; }

echo 'here ansible_connection=local' >shop.ini
# Nothing can listen on port 0.
(umask 077 && echo '{ "users": [{ "name": "u", "user": {} }],
  "clusters": [{ "name": "c", "cluster": { "server": "https://127.0.0.1:0" } }],
  "contexts": [{ "name": "prod", "context": { "cluster": "c", "user": "u" } }] }' >config)
# root needs no sudo. Other users must not depend on this machine's sudoers, so theirs only runs the command.
mkdir bin
cat >bin/sudo <<'END'
#!/bin/sh
until [ "$1" = -- ]; do shift; done
shift
exec "$@"
END
chmod +x bin/sudo
PATH=$PWD/bin:$PATH

open_screen 100 50 repl
enters ':triage here --sudo --only host.clock'
sees 'no problem found; 1 check on 1 host passed'
enters ':triage --only kubernetes'
sees 'add --context prod'
enters ':triage prod'
sees 'prod  '
enters ':triage nowhere'
sees 'there is no host "nowhere"'
enters ':triage --only hots'
sees 'there is no check "hots"'
same "lines of a traceback" "" "$(screen | grep -F .lua: || true)"
((failures == 0)) || screen
finish
