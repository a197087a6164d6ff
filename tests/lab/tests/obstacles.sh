#!/bin/bash
# Machines and situations in which a lab cannot run completely: skipped groups are named, and the others start.
set -euo pipefail
# shellcheck source=lib.sh
source "$(dirname "$0")/lib.sh"
trap '"$LAB" down >/dev/null' EXIT

# Simulates another machine in a mount namespace, which the lab's processes inherit.
# shellcheck disable=SC2317 # called by check
on_such_a_machine() { unshare --mount --propagation private bash -euo pipefail -c "$1" machine "$LAB"; }

# shellcheck disable=SC2317 # called by check
resolver_link() {
  on_such_a_machine '
    mount -t tmpfs none /mnt
    cp -a /etc /mnt/etc
    mount --bind /mnt/etc /etc
    mount -t tmpfs none /run
    mkdir /run/resolver
    echo "nameserver 192.0.2.1" >/run/resolver/stub.conf
    ln -sf ../run/resolver/stub.conf /etc/resolv.conf
    "$1" up net
    "$1" exec getent hosts host3 | grep "^127.9.0.3 "
    "$1" down
    [[ $(cat /etc/resolv.conf) == "nameserver 192.0.2.1" ]]'
}
check "/etc/resolv.conf is a link into /run" resolver_link

# The answer of dpkg-query if it knows none of most packages.
# shellcheck disable=SC2317
missing_packages() {
  on_such_a_machine '
    mount -t tmpfs none /mnt
    printf "%s\n" "#!/bin/sh" "echo installed jq" "exit 1" >/mnt/dpkg-query
    chmod +x /mnt/dpkg-query
    mount --bind /mnt/dpkg-query /usr/bin/dpkg-query
    code=0
    said=$("$1" up net 2>&1) || code=$?
    echo "exit code $code: $said"
    [[ $code == 77 ]]
    grep "^lab: SKIPPED: the lab cannot run here: these packages are missing: .*openssh-server" <<<"$said"
    ! grep " jq " <<<"$said"'
}
check "packages are missing" missing_packages

# As in an unprivileged container. A mount in the initial cgroup namespace would reset the options of the host's cgroup2.
# shellcheck disable=SC2317
read_only_cgroups() {
  on_such_a_machine '
    umount -R /sys/fs/cgroup
    unshare --cgroup mount -t cgroup2 none /sys/fs/cgroup
    mount -o remount,bind,ro /sys/fs/cgroup
    code=0
    said=$("$1" up net docker 2>&1) || code=$?
    "$1" exec true
    "$1" down
    echo "exit code $code: $said"
    [[ $code == 77 ]]
    grep -xF "lab: SKIPPED docker: its containers need cgroups, and /sys/fs/cgroup is read-only" <<<"$said"'
}
check "read-only cgroups: the engine is skipped with the reason" read_only_cgroups

# A timeout of zero: servers in Java are never ready that fast.
up net
code=0
LAB_WAIT=0 "$LAB" up zk >/dev/null 2>&1 || code=$?
check "a group that does not come up: exit code 1" test "$code" = 1
code=0
output=$("$LAB" up zk 2>&1) || code=$?
check "it is not begun over what it left" test "$code" = 1 -a "$output" = \
  "lab: the group zk did not come up before, and what it started is still there: see lab logs up-zk, and end this lab first (lab down)"
check "lab down" "$LAB" down
up zk
finish
