#!/usr/bin/env bash
# A plan calls every function of keepalived that is declared as reading. Both hosts are the same afterwards.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/reads.sh"
on_host() {
  ssh -F none -i "$LAB_KEEPALIVED_SSH_KEY" -o StrictHostKeyChecking=accept-new -o "UserKnownHostsFile=$TMPDIR/known" \
    -o LogLevel=error "root@$1" "$2"
}

# Without what the daemon writes itself: the log of its transitions, and the dumps with which it answers a status query.
picture() {
  local host
  for host in "$LAB_KEEPALIVED_A" "$LAB_KEEPALIVED_B"; do
    on_host "$host" "find /etc/keepalived /tmp -type f ! -name notify.log ! -name 'keepalived*.data' \
      ! -name keepalived.stats ! -name keepalived.json -printf '%p %i %s %T@\n' | sort; cat /run/keepalived.pid"
  done
}
holds_address() { on_host "$LAB_KEEPALIVED_A" "ip -4 address | grep -qF ' $LAB_KEEPALIVED_VIP/'"; }
wait_until holds_address
before=$(picture)
run plan --scripts "$OPSHOST_SOURCE/tests" "$OPSHOST_SOURCE/tests/bindings/keepalived/lab/reads.lua"
exits 0 "the plan"
same "the hosts" "$before" "$(picture)"
holds "a still has the address" holds_address
all_reads_were_called keepalived
finish
