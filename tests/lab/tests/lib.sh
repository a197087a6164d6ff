# Shared by all tests of the lab: checks that print "ok" or "not ok", a lab for each test, and checks of the machine's
# state.

TESTS=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
LAB=$TESTS/../lab
FAILED=0

# Each test has its own lab name, so it does not disturb other labs. name_of_lab TEST PID: at most 22 characters (pids
# have up to 7), so that "-b" can be appended: the limit is 24.
name_of_lab() { echo "test-$(cut -c1-9 <<<"${1//_/-}")-$2"; }
LAB_NAME=$(name_of_lab "$(basename "$0" .sh)" $$)
export LAB_NAME
LAB_ROOT=${LAB_ROOT:-/var/lib/opshost-lab}

# check WHAT COMMAND...: shows the command's output only if it failed. The timeout is generous: mending all servers
# takes 10 s on an idle machine, and much longer on a busy one.
check() {
  local what=$1 output code limit=${CHECK_SECONDS:-300}
  local run=(timeout "$limit")
  shift
  # Functions of a test have only their own timeouts.
  if [[ $(type -t "$1") == function ]]; then run=(); fi
  if output=$("${run[@]}" "$@" 2>&1 </dev/null); then
    echo "ok - $what"
  else
    code=$?
    FAILED=1
    echo "not ok - $what (exit code $code$([[ $code != 124 ]] || echo ": not within $limit s"))"
    printf '    command: %s\n    output:  %s\n' "$*" "${output//$'\n'/$'\n             '}"
  fi
}

# check_not WHAT COMMAND...: the command must fail.
check_not() {
  local what=$1
  shift
  check "$what" bash -c '! "$@"' check_not "$@"
}

# check_sh WHAT SHELL_TEXT: run inside the lab with its env file loaded.
check_sh() { check "$1" "$LAB" exec bash -euo pipefail -c "$2"; }
check_not_sh() { check_not "$1" "$LAB" exec bash -euo pipefail -c "$2"; }

# Time limits only apply on an idle machine, because other programs must not make a test fail. With JUDGE_LIMITS=yes
# (see "run") the test waits for an idle machine, and ends as skipped if it could not check one of its limits.
LOAD_BEFORE=$(cut -d' ' -f1 /proc/loadavg)
UNJUDGED=()
is_busy() { awk -v before="$LOAD_BEFORE" -v cores="$(nproc)" 'BEGIN { exit !(before > 2 * cores) }'; }
await_rest() {
  local began=$SECONDS
  while is_busy && ((SECONDS - began < ${REST_SECONDS:-120})); do
    sleep 1
    LOAD_BEFORE=$(cut -d' ' -f1 /proc/loadavg)
  done
}
[[ ${JUDGE_LIMITS:-} != yes ]] || await_rest

# check_within SECONDS SINCE WHAT: checks the time; on a busy machine only prints it.
check_within() {
  local took
  took=$(awk -v a="$2" -v b="$EPOCHREALTIME" 'BEGIN { printf "%.1f", b - a }')
  if is_busy; then
    echo "ok - $3: $took s # not judged: the load was $LOAD_BEFORE before, the limit of $1 s is for a machine at rest"
    UNJUDGED+=("$3")
  else
    check "$3: $took s (limit $1 s)" awk -v took="$took" -v limit="$1" 'BEGIN { exit !(took <= limit) }'
  fi
}

# prepared ARTEFACT...: creates missing artefacts in the cache, so that the start time can be checked.
prepared() {
  local obstacle
  obstacle=$("$TESTS/../prepare" "$@" 2>&1) || {
    echo "SKIPPED: $obstacle"
    exit 77
  }
}

# up GROUP...: starts a lab that this test owns, so that nothing is left if the test is killed.
up() {
  local code=0 output
  output=$("$LAB" up --owner $$ "$@" 2>&1) || code=$?
  if ((code == 77)); then
    # The output says why the lab cannot run.
    echo "$output"
    exit 77
  fi
  if ((code != 0)); then
    printf 'not ok - lab up %s\n%s\n' "$*" "$output"
    exit 1
  fi
  echo "ok - lab up $*"
}

finish() {
  ((FAILED == 0)) || exit 1
  [[ ${JUDGE_LIMITS:-} == yes && ${#UNJUDGED[@]} -gt 0 ]] || exit 0
  echo "SKIPPED: all passed, but these limits were not judged, the load was $LOAD_BEFORE before: $(printf '%s; ' "${UNJUDGED[@]}")"
  exit 77
}

# --- what a lab could leave behind -----------------------------------------------------------------------------------

# Everything of the machine that a lab could change outside its namespaces. Ignores mounts of other build trees.
machine_state() {
  echo "links:"
  ip -o link | awk -F': ' '{ print $2 }' | sort
  echo "firewall:"
  iptables-save 2>/dev/null | grep -v '^#' | sed 's/\[[0-9:]*\]//'
  nft list ruleset 2>/dev/null
  echo "named network namespaces:"
  find /run/netns -mindepth 1 2>/dev/null | sort
  echo "mounts:"
  awk '{ print $5 }' /proc/self/mountinfo | grep -E '^/(run|etc|sys|proc|var|root)(/|$)' | sort
  echo "cgroups of no lab:"
  find /sys/fs/cgroup -maxdepth 2 -type d ! -name 'opshost-lab-*' | sort
  echo "cgroup hierarchies and their mount options:"
  cut -f1,2 /proc/cgroups
  findmnt --noheadings --list --submounts --output TARGET,OPTIONS /sys/fs/cgroup
  echo "users:"
  sha256sum /etc/passwd /etc/shadow /etc/group /etc/hosts /etc/resolv.conf
  echo "engine:"
  find /etc/docker /opt/containerd -printf '%p %T@ %s\n' 2>/dev/null | sort
  echo "logins of the lab's users:"
  for file in wtmp btmp; do grep -aoE 'keyonly|127\.9\.[0-9.]+|10\.92\.0\.[0-9]+' "/var/log/$file" 2>/dev/null | wc -l; done
  # lastlog has records of 292 bytes, ordered by uid.
  dd if=/var/log/lastlog bs=292 skip=7001 count=2 status=none 2>/dev/null | sha256sum
}

lab_init_pid() { cat "$LAB_ROOT/$LAB_NAME/init.pid"; }
lab_supervisor_pid() { cat "$LAB_ROOT/$LAB_NAME/supervisor.pid"; }

descendants() {
  local pid
  for pid in $(pgrep -P "$1"); do
    echo "$pid"
    descendants "$pid"
  done
}

# All namespaces that a process of the lab has, but not the machine's PID 1.
lab_namespaces() {
  local pid
  for pid in $(lab_init_pid) $(descendants "$(lab_init_pid)"); do
    readlink /proc/"$pid"/ns/{pid,net,mnt,ipc,uts} 2>/dev/null
  done | sort -u | grep -vxFf <(readlink /proc/1/ns/*)
}

# is_of_other_lab PID: true below the first process of a lab with another name.
is_of_other_lab() {
  local pid=$1 command
  while ((pid > 1)); do
    command=$(tr '\0' ' ' 2>/dev/null <"/proc/$pid/cmdline") || return 1
    if [[ $command =~ /lib/init\.sh\ ([^ ]+) ]]; then
      [[ ${BASH_REMATCH[1]} != "$LAB_NAME" ]] || return 1
      return 0
    fi
    pid=$(awk '$1 == "PPid:" { print $2 }' "/proc/$pid/status" 2>/dev/null)
  done
  return 1
}

# still_there NAMESPACE...: prints processes that are in one of these. The kernel gives the number of a namespace that
# has ended to a new one, also of a lab that runs beside this one. A process that ends meanwhile has no parent to tell.
still_there() {
  local pid
  for pid in /proc/[0-9]*; do
    if readlink "$pid"/ns/{pid,net,mnt,ipc,uts} 2>/dev/null | grep -xFf <(printf '%s\n' "$@") >/dev/null &&
      ! is_of_other_lab "${pid#/proc/}" && [[ -e $pid ]]; then
      echo "${pid#/proc/} $(tr '\0' ' ' <"$pid/cmdline" 2>/dev/null)"
    fi
  done
  return 0
}

lab_cgroups_left() { find /sys/fs/cgroup -type d -name "opshost-lab-$LAB_NAME"; }

# remember_lab: call it while the lab is up, before check_nothing_left. STATE_BEFORE is set before "up".
remember_lab() { mapfile -t NAMESPACES < <(lab_namespaces); }

# remember_starting_lab: only the outermost namespaces, because the start would finish during a walk through all processes.
remember_starting_lab() {
  mapfile -t NAMESPACES < <(readlink /proc/"$(lab_supervisor_pid)"/ns/{pid_for_children,net,mnt,ipc,uts} | grep -vxFf <(readlink /proc/1/ns/*))
}

# lab_is_gone: the keeper removes the lab's directory last.
lab_is_gone() { [[ ! -e $LAB_ROOT/$LAB_NAME ]]; }
await_gone() { await 20 lab_is_gone; }
# await SECONDS COMMAND...: waits until the command succeeds; fails on a timeout.
await() {
  local began=$SECONDS limit=$1
  shift
  until "$@"; do
    ((SECONDS - began <= limit)) || return 1
    sleep 0.05
  done
}

check_nothing_left() {
  local state
  state=$(machine_state)
  check "$1: no process in its ${#NAMESPACES[@]} namespaces" test -z "$(still_there "${NAMESPACES[@]}")"
  check_not "$1: no PID 1 of it" pgrep -f "/lib/init.sh $LAB_NAME\$"
  check "$1: no cgroup" test -z "$(lab_cgroups_left)"
  check "$1: its directory is gone" test ! -e "$LAB_ROOT/$LAB_NAME"
  check "$1: links, firewall, mounts, users, engine, logs as before" bash -c 'diff <(echo "$1") <(echo "$2")' diff "$STATE_BEFORE" "$state"
}
