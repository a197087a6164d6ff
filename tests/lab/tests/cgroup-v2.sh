#!/bin/bash
# On a host with only cgroup v2 the machines and their engines start, use only their own cgroups, and leave nothing.
#
# The host is simulated with a cgroup namespace and a mount namespace. So the test also runs on cgroup v1, and other
# programs do not change the tree that it compares. It has the controllers that the real cgroup2 root has enabled: on
# cgroup v1 none that limits CPU, memory or processes.
set -euo pipefail
# shellcheck source=lib.sh
source "$(dirname "$0")/lib.sh"
trap '"$LAB" down >/dev/null' EXIT

# simulate_host CGROUP COMMAND...: runs the command with this cgroup as the root of /sys/fs/cgroup. The command runs in a
# child cgroup, because a cgroup with processes cannot enable controllers. The mount comes after the new cgroup
# namespace: in the initial one it would reset the options of the real host's cgroup2, such as nsdelegate.
simulate_host() {
  mkdir "$1"
  setpriv --pdeathsig KILL sh -ec 'echo $$ >"$0/cgroup.procs"; exec "$@"' "$1" \
    unshare --cgroup --mount --propagation private sh -ec '
      umount -R /sys/fs/cgroup
      mount -t cgroup2 none /sys/fs/cgroup
      mkdir /sys/fs/cgroup/test
      echo $$ >/sys/fs/cgroup/test/cgroup.procs
      exec "$@"' sh "${@:2}"
}

if [[ ${1:-} != --on-simulated-host ]]; then
  cgroup2=$(findmnt --noheadings --first-only --types cgroup2 --output TARGET) || {
    echo "SKIPPED: this machine has no cgroup2 mount"
    exit 77
  }
  prepared engine machine-engine mysql-datadir pki ssh-keys
  # The simulated host uses the cgroup of this outer lab, whose keeper removes it even if the test is killed. The group
  # docker makes the test skip where no cgroup can be created.
  up docker
  simulate_host "$cgroup2/opshost-lab-$LAB_NAME" bash "$0" --on-simulated-host
  check "lab down of the outer lab" "$LAB" down
  check "the simulated host is removed" test -z "$(lab_cgroups_left)"
  finish
fi

# on MACHINE COMMAND...: runs a command as root, by ssh.
# shellcheck disable=SC2317 # called by check
on() {
  "$LAB" exec bash -c 'address=LAB_${1^^}
    exec timeout 120 ssh -n -o BatchMode=yes -o UserKnownHostsFile="$LAB_NODES_KNOWN_HOSTS" -i "$LAB_NODES_SSH_KEY" \
      "root@${!address}" "$2"' on "$1" "${*:2}"
}

cgroups_outside_lab() { find /sys/fs/cgroup -name "opshost-lab-$LAB_NAME" -prune -o -type d -print | sort; }

STATE_BEFORE=$(machine_state)
cgroups_before=$(cgroups_outside_lab)
up nodes
for machine in node1 dk1; do
  check "$machine: systemd runs without a failed unit" on "$machine" systemctl is-system-running
  check "$machine: the root of its cgroup2 is its own cgroup" on "$machine" \
    'grep -x 1 /sys/fs/cgroup/init.scope/cgroup.procs && test ! -e /sys/fs/cgroup/test'
done
check "node1: a service restarts" on node1 systemctl restart keepalived
check "dk1: its engine starts a container" on dk1 docker run -d lab/busybox:1 sleep 1000
if "$LAB" exec bash -c '[[ $LAB_MISSING_CONTROLLERS == *memory* ]]'; then
  echo "ok - dk1: a memory limit applies # not checked: this cgroup2 has no memory controller"
else
  check "dk1: a memory limit applies" on dk1 docker run --rm --memory 64m lab/busybox:1 \
    grep -x 67108864 /sys/fs/cgroup/memory.max
fi
check "dk1 restarts after a power failure" "$LAB" exec docker restart -t 0 dk1
check "lab mend nodes" "$LAB" mend nodes
check "dk1: its engine starts a container again" on dk1 docker run -d lab/busybox:1 sleep 1000
check "no cgroup was created outside the lab's" diff <(echo "$cgroups_before") <(cgroups_outside_lab)
remember_lab
check "lab down" "$LAB" down
check_nothing_left "after lab down"
finish
