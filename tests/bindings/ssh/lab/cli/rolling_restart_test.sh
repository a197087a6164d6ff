#!/usr/bin/env bash
# examples/procedures/rolling_restart.lua on three hosts: planned, stopped by a failure, resumed, run again, rolled back.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state HOME=$PWD

hosts=(127.9.0.1 127.9.0.2 127.9.0.3)
mkdir -m 700 .ssh
cat >.ssh/config <<CONFIG
Host 127.9.0.*
  User $LAB_SSH_KEY_USER
  Port $LAB_SSH_PORT
  IdentityFile $LAB_SSH_KEY
  UserKnownHostsFile $LAB_SSH_KNOWN_HOSTS
CONFIG

# The hosts share one disk, so each has a folder of its own in the login's home.
fleet=$(mktemp -d "$(getent passwd "$LAB_SSH_KEY_USER" | cut -d: -f6)/fleet.XXXXXX")
cat >"$fleet/webctl" <<'WEBCTL'
#!/bin/sh
cd "$(dirname "$0")" || exit 1
runs() { [ -e pid ] && kill -0 "$(cat pid)" 2>/dev/null; }
case $1 in
  start)
    runs && exit 0
    [ ! -e broken ] || { echo "the configuration is broken" >&2; exit 1; }
    setsid python3 -m http.server --bind "${PWD##*/}" 8080 </dev/null >/dev/null 2>&1 &
    echo $! >pid
    ;;
  stop) while runs; do kill "$(cat pid)"; sleep 0.05; done ;;
  status) runs || exit 3 ;;
esac
WEBCTL
chmod 755 "$fleet" "$fleet/webctl"
in_lab() { ssh -F .ssh/config -n "$1" "${@:2}"; }
# shellcheck disable=SC2317 # called by trap
put_away() {
  for host in "${hosts[@]}"; do in_lab "$host" "$fleet/$host/webctl" stop; done
  rm -rf "$fleet"
}
trap put_away EXIT
for host in "${hosts[@]}"; do
  mkdir "$fleet/$host"
  cp "$fleet/webctl" "$fleet/$host"
  echo "workers=4" >"$fleet/$host/web.conf"
  printf serving >"$fleet/$host/health"
  chown -R "$LAB_SSH_KEY_USER:" "$fleet/$host"
  in_lab "$host" "$fleet/$host/webctl" start
done

# state: what each host is like, on one line.
state() {
  for host in "${hosts[@]}"; do
    printf '%s %s %s; ' "$(cut -d= -f2 "$fleet/$host/web.conf")" "$(cat "$fleet/$host/health")" \
      "$(in_lab "$host" "$fleet/$host/webctl" status && echo up || echo down)"
  done
}
is() { same "the fleet" "$1" "$(state)"; }
restart() {
  run "$1" "$OPSHOST_SOURCE/examples/procedures/rolling_restart.lua" --hosts "$(IFS=, && echo "${hosts[*]}")" \
    --folder "$fleet/{host}" --batch 1 --workers "$2"
}

restart plan 8
exits 10 "a plan"
holds "it has five changes a host" grep -q '^15 changes' "$TMPDIR/stdout"
is "4 serving up; 4 serving up; 4 serving up; "

touch "$fleet/127.9.0.2/broken"
restart run 8
exits 2 "a host that does not start"
is "8 serving up; 8 out down; 4 serving up; "
rm "$fleet/127.9.0.2/broken"
run resume last
exits 0 "repaired and resumed"
is "8 serving up; 8 serving up; 8 serving up; "

restart run 8
exits 0 "once more"
latest=$(printf '%s\n' state/runs/* | sort | tail -n 1)
holds "changes nothing" test "$(grep -c '"k":"intent"' "$latest/journal.jsonl")" = 0

touch "$fleet/127.9.0.3/broken"
restart run 2
exits 2 "the last host does not start"
rm "$fleet/127.9.0.3/broken"
run resume last --rollback
exits 0 "everything is taken back"
is "8 serving up; 8 serving up; 8 serving up; "
finish
