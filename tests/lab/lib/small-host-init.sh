#!/bin/bash
# Usage: small-host-init.sh NAME ROOT. PID 1 of a small host (small-hosts.sh): boots it, then only reaps processes.
set -euo pipefail
root=$2
hostname "$1"
cp /etc/hosts "$root/etc/hosts"
rm -rf "$root/run"
mkdir -p "$root"/run/{sshd,lock}
mount -t proc proc "$root/proc"
mount --rbind /dev "$root/dev"
cd "$root"
pivot_root . srv
umount --lazy /srv
# shellcheck disable=SC2016 # expanded there
exec env -i PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin bash -c '
  /usr/sbin/sshd -e
  for service in /etc/rc2.d/S*; do [ ! -x "$service" ] || "$service" start; done
  exec -a "init: booted" bash -c "trap exit TERM; while :; do sleep infinity & wait; done"'
