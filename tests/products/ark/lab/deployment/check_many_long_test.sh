#!/usr/bin/env bash
# ark.deployment.check on 200 hosts takes the time of the slowest: each waits three seconds for an NTP server that is
# silent, which would be ten minutes one after the other.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/ark/lab/deployment/hosts.sh"
export OPSHOST_STATE=$PWD/state

start_ntp 127.9.1.252 silent
{
  # All of them are this machine: a busy one answers late.
  echo "[all:vars]"
  echo "ansible_ssh_common_args='-o ConnectTimeout=250'"
  printf 'port=%s\nuser=%s\nkey=%s\nknown_hosts=%s\n[hosts]\n' "$LAB_SSH_PORT" "$LAB_SSH_KEY_USER" \
    "$LAB_SSH_KEY" "$LAB_SSH_KNOWN_HOSTS"
  for ((i = 1; i <= LAB_SSH_ADDRESS_COUNT; i++)); do echo "h$i address=$LAB_SSH_ADDRESS_PREFIX$i"; done
} >site.ini
began=$(date +%s%3N)
status=0
timeout --kill-after=5 300 "$OPSHOST" run --inventory site.ini ark.deployment.check --mode virtual --ntp 127.9.1.252 \
  >"$TMPDIR/stdout" 2>"$TMPDIR/stderr" || status=$?
took=$(($(date +%s%3N) - began))
exits 2 "$LAB_SSH_ADDRESS_COUNT hosts"
echo "took $took ms (load $(cut -d' ' -f1 /proc/loadavg) on $(nproc) processors)"
holds "not one after the other" test "$took" -lt $((LAB_SSH_ADDRESS_COUNT * 3000))
holds "all of them were asked" grep -qx \
  '  3 time of an NTP server on all hosts: 127.9.1.252 does not answer as an NTP server' "$TMPDIR/stderr"
finish
