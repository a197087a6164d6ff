# The lab from outside: start, find, enter and end it.
#
# keeper.sh (parent) -> unshare, the supervisor -> init.sh, PID 1 of the lab -> everything else. Killing the supervisor
# ends everything: the kernel kills the pid namespace, and its mounts, interfaces, bridges and firewall rules disappear.
# Then the keeper removes what belongs to no namespace: the empty cgroups and LAB_DIR.

# pid_runs PID WORDS: whether PID is alive and its command line contains exactly these words. Pids are reused within
# minutes on a busy machine.
pid_runs() {
  local words=()
  [[ -n $1 ]] && { mapfile -d '' words <"/proc/$1/cmdline"; } 2>/dev/null && [[ "${words[*]} " == *"$2 "* ]]
}

read_pid() { { echo "$(<"$LAB_DIR/$1.pid")"; } 2>/dev/null || true; }
# Inside the lab, processes have other pids, and there is nothing to enter.
inside_already() { pid_runs 1 "init.sh $LAB_NAME"; }
world_runs() { inside_already || world_runs_outside; }
world_runs_outside() { pid_runs "$(read_pid supervisor)" "init.sh $LAB_NAME" && pid_runs "$(read_pid init)" "init.sh $LAB_NAME"; }
keeper_runs() { pid_runs "$(read_pid keeper)" "keeper.sh $LAB_NAME"; }
require_world() { world_runs || die "the lab '$LAB_NAME' is not up (start it with: lab up)"; }

# inside COMMAND...: runs a command in the lab's pid, net, mount, ipc and uts namespaces, in the same working directory.
# If the caller is killed, nsenter and the command are killed too. No process group or session would reach into the pid
# namespace.
inside() {
  if inside_already; then
    "$@"
    return
  fi
  env "${GO_SETTINGS[@]}" setpriv --pdeathsig KILL nsenter -t "$(read_pid init)" -m -n -p -i -u -- \
    setpriv --pdeathsig KILL bash -c 'cd "$1" 2>/dev/null || cd /; shift; exec "$@"' inside "$PWD" "$@"
}

# start_world OWNER: the lab ends with the process OWNER (a pid, or empty). Creates all folders of LAB_DIR in advance:
# if the lab ends while it starts, a late writer must not create LAB_DIR again.
start_world() {
  mkdir -p "$LAB_DIR"/{log,artefacts,skipped,failed,ready,serves,env.d,servers,disks}
  chmod 0711 "$LAB_ROOT" "$LAB_DIR"
  setsid bash "$LAB_SOURCE/lib/keeper.sh" "$LAB_NAME" "$1" >"$LAB_DIR/log/keeper.log" 2>&1 </dev/null &
  local keeper=$!
  local began=$SECONDS
  until world_runs && [[ -e $LAB_DIR/world-ready ]]; do
    if [[ ! -d /proc/$keeper ]] || ((SECONDS - began > 20)); then
      cat "$LAB_DIR"/log/keeper.log >&2 || true
      end_world
      die "the namespaces of the lab '$LAB_NAME' did not come up"
    fi
    sleep 0.02
  done
}

# The cgroups of other labs come and go during the search.
lab_cgroups() {
  find /sys/fs/cgroup -ignore_readdir_race -depth -type d \( -path "*/opshost-lab-$LAB_NAME/*" -o -name "opshost-lab-$LAB_NAME" \)
}

# Repeat: a cgroup may stay busy for a moment after its last process, until the kernel has freed it.
remove_cgroups() {
  local began=$SECONDS
  while [[ -n $(lab_cgroups) ]]; do
    lab_cgroups | xargs -r rmdir 2>/dev/null || true
    ((SECONDS - began < 10)) || {
      warn "these cgroups stay busy: $(lab_cgroups | tr '\n' ' ')"
      return 1
    }
  done
}

# Removes what is left when every process has ended. First moves the folder aside, with its pid files. So others see
# either the whole lab or nothing, and a new folder with the same name belongs to the next lab.
sweep_world() {
  local aside=$LAB_ROOT/.ended-$LAB_NAME-$$
  remove_cgroups
  mv -T "$LAB_DIR" "$aside" 2>/dev/null || [[ ! -d $LAB_DIR ]] || die "$LAB_DIR cannot be moved to $aside"
  # Also removes what an interrupted call has left.
  rm -rf "$LAB_ROOT/.ended-$LAB_NAME-"*
  rmdir "$LAB_ROOT" 2>/dev/null || true
}

# Identifies a folder by its inode and creation time, even if its name is reused.
identity_of() { stat -c '%i %w' "$1" 2>/dev/null || true; }

end_world() {
  [[ -d $LAB_DIR ]] || return 0
  local folder supervisor init keeper
  folder=$(identity_of "$LAB_DIR")
  supervisor=$(read_pid supervisor) init=$(read_pid init) keeper=$(read_pid keeper)
  if pid_runs "$supervisor" "init.sh $LAB_NAME"; then kill -KILL "$supervisor"; fi
  if pid_runs "$init" "init.sh $LAB_NAME"; then kill -KILL "$init" 2>/dev/null || true; fi
  wait_until 20 "end of the processes of '$LAB_NAME'" world_gone "$supervisor" "$init" "$keeper"
  # The keeper may have removed it already, and the next lab may have started.
  [[ $(identity_of "$LAB_DIR") != "$folder" ]] || sweep_world
}

world_gone() {
  ! pid_runs "$1" "init.sh $LAB_NAME" && ! pid_runs "$2" "init.sh $LAB_NAME" && ! pid_runs "$3" "keeper.sh $LAB_NAME"
}
