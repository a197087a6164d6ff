# Names, paths, messages and waiting. All scripts of the lab source this file.
#
# LAB_NAME  name of this lab; its state is in LAB_DIR (LAB_ROOT/LAB_NAME)
# LAB_ROOT  state of all labs. Not below /run or /tmp, which are private inside a lab
# LAB_CACHE artefacts that are created only once: images, templates, keys
# LAB_WAIT  seconds until a server has to be ready

LAB_SOURCE=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
LAB_NAME=${LAB_NAME:-lab}
LAB_ROOT=${LAB_ROOT:-/var/lib/opshost-lab}
LAB_CACHE=${LAB_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/opshost-lab}
LAB_WAIT=${LAB_WAIT:-60}
LAB_DIR=$LAB_ROOT/$LAB_NAME
# The lab's disk. It is in memory and only visible inside, so it disappears with the lab.
LAB_DISK=$LAB_DIR/disk
export LAB_NAME LAB_ROOT LAB_CACHE LAB_WAIT

# For all programs in Go: engines, runc, Kubernetes and their clients. Many of them share few cores, where idle threads spin
# and short programs collect garbage for nothing. This saves a quarter of their processor time.
GO_SETTINGS=("GOGC=${GOGC:-400}" "GOMAXPROCS=${GOMAXPROCS:-1}")

# For every sshd. The default key exchange of OpenSSH 9.2 takes longer than all the rest of a login; libssh2 does not have it.
SSHD_KEY_EXCHANGES='KexAlgorithms -sntrup*'

# The exit code that test runners treat as "skipped".
SKIPPED=77

say() { printf 'lab: %s\n' "$*"; }
warn() { printf 'lab: %s\n' "$*" >&2; }
die() {
  warn "$*"
  exit 1
}

# The time in seconds, with a fraction.
now() { printf '%s\n' "$EPOCHREALTIME"; }
elapsed() { awk -v since="$1" -v now="$EPOCHREALTIME" 'BEGIN { printf "%.1f", now - since }'; }

check_name() {
  [[ $1 =~ ^[a-z0-9][a-z0-9-]{0,23}$ ]] ||
    die "'$1' is no name for a lab: up to 24 small letters, digits and '-' are allowed"
}

# Why a lab cannot run on this machine; empty: it can.
world_obstacle() {
  if [[ $(id -u) != 0 ]]; then
    echo "it needs root (namespaces, mounts, cgroups); this is $(id -un)"
  elif ! unshare --net --pid --mount --ipc --uts --fork --mount-proc true 2>/dev/null; then
    echo "this machine does not let root make namespaces (unshare failed)"
  fi
}

# Why a container engine cannot start containers here; empty: it can.
engine_obstacle() {
  local top=/sys/fs/cgroup
  [[ $(stat -fc %T "$top") == cgroup2fs ]] || return 0
  if [[ ! -w $top ]]; then
    echo "its containers need cgroups, and $top is read-only"
  # cgroup v2 allows no processes in a cgroup that enables controllers for its children. Only the real root cgroup is
  # exempt, which has no cgroup.type. The root of a cgroup namespace, as in a container, is not exempt.
  elif [[ -e $top/cgroup.type && -n $(<"$top/cgroup.controllers") && -n $(<"$top/cgroup.procs") ]]; then
    echo "its containers need cgroup controllers, which cannot be enabled while $top has processes" \
      "(move them to a child cgroup)"
  fi
}

# missing_controllers: prints, on one line, the controllers for resource limits that cgroup v2 lacks here.
missing_controllers() {
  local available controller missing=()
  [[ $(stat -fc %T /sys/fs/cgroup) == cgroup2fs ]] || return 0
  available=$(</sys/fs/cgroup/cgroup.controllers)
  for controller in cpu cpuset memory pids; do
    [[ " $available " == *" $controller "* ]] || missing+=("$controller")
  done
  echo "${missing[*]}"
}

# Why machines with systemd cannot run here; empty: they can.
machine_obstacle() {
  local error
  error=$(unshare --cgroup true 2>&1) || echo "its machines need cgroup namespaces ($error)"
}

# pause LOOKS: the pause before the next look at what is waited for, after so many. It grows from 50 ms to half a second: each
# look starts programs, and on a busy machine these hold up what they wait for.
pause() {
  local milliseconds=$((50 + 25 * $1))
  ((milliseconds < 500)) || milliseconds=500
  printf -v milliseconds %03d "$milliseconds"
  sleep "0.$milliseconds"
}

# wait_until SECONDS WHAT COMMAND...: waits until the command succeeds. On a timeout it dies with WHAT and the last
# stderr of the command. The command runs in a subshell, so it cannot set variables.
wait_until() {
  local limit=$1 what=$2 began=$SECONDS said looks=0
  shift 2
  until said=$("$@" 2>&1 >/dev/null); do
    ((SECONDS - began < limit)) || die "$what: not within $limit s (asked with: $*)$(last_words "$said")"
    pause $((looks++))
  done
}

# last_words TEXT: the end of a command's output, for a message; nothing if there was no output.
last_words() { [[ -z $1 ]] || printf '; it last said: %s' "$(tail -n 5 <<<"$1")"; }

# join_all PID...: waits for all processes; fails if one of them failed.
join_all() {
  local pid failed=0
  for pid; do wait "$pid" || failed=1; done
  return "$failed"
}

port_open() { (exec 3<>"/dev/tcp/$1/$2") 2>/dev/null; }

# publish KEY VALUE: adds a line to the env file that tests source. PUBLISH_TO is the group's part of it.
publish() { printf '%s=%q\n' "$1" "$2" >>"$PUBLISH_TO"; }
