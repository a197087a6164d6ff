#!/usr/bin/env bash
# A move of Docker's data stops, `cleanup` starts Docker, and a container writes. The resume keeps that write.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/stdlib/shell_habits/lab/incident.sh"

in_container() { on dk1 "docker run --rm --network none -v orders:/orders lab/busybox:1 $*"; }
orders() { in_container ls /orders | xargs; }
data_root() { on dk1 'docker info -f {{.DockerRootDir}}'; }
# The test starts Docker more often than its unit allows in a minute.
allow_starts() { on dk1 'systemctl reset-failed docker.service docker.socket'; }

restore_engine() {
  allow_starts
  on dk1 'systemctl stop docker.socket docker; umount -qR /etc/docker || true; umount -qR /srv/engine || true
    rm -f /usr/local/bin/mv; cp /tmp/daemon.json /etc/docker/daemon.json'
}

# The machine's own data directory is a mount point, which `mv` cannot rename.
new_engine() {
  restore_engine
  on dk1 'mkdir -p /srv/engine; mount -t tmpfs none /srv/engine
    sed -i "1a \"data-root\": \"/srv/engine/from\"," /etc/docker/daemon.json
    systemctl start docker; docker load -qi /tmp/busybox.tar'
  in_container touch /orders/early
}

# clean_up_and_write DIRECTORY: where Docker is expected to start.
clean_up_and_write() {
  cp last_output failure_report
  follow cleanup continue
  # A successful clean-up need not print how to resume.
  grep -q 'opshost resume' last_output || cp failure_report last_output
  same "the directory after the clean-up" "$1" "$(data_root)"
  in_container touch /orders/late
  allow_starts
}

ends_with_all_orders() {
  exits 0 "the resume"
  same "the directory and the orders" "/srv/engine/to early late" "$(data_root) $(orders)"
}

on dk1 'cp /etc/docker/daemon.json /tmp; docker save -o /tmp/busybox.tar lab/busybox:1'
trap 'restore_engine; on dk1 "systemctl start docker"' EXIT

echo "== The setting cannot be written, and Docker starts on the old directory."
new_engine
on dk1 'mount --bind -o ro /etc/docker /etc/docker'
failing_run dockerdir.lua --host dk1 --to /srv/engine/to
on dk1 'umount /etc/docker'
clean_up_and_write /srv/engine/from
follow resume retry repeat
ends_with_all_orders

echo "== The renaming fails, and Docker starts on the new directory."
new_engine
fail_once dk1 mv '*/from.old'
failing_run dockerdir.lua --host dk1 --to /srv/engine/to
clean_up_and_write /srv/engine/to
follow resume retry keep
ends_with_all_orders
finish
