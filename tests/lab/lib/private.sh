# Private files and folders of the lab, so that its servers do not write to the machine. Call these functions in a mount
# namespace of its own.

# copy_for_lab FILE and cover_with_copy FILE: give the lab a writable copy; the machine's file stays unchanged.
copy_for_lab() {
  mkdir -p "$LAB_DIR/etc"
  cp -pL "$1" "$LAB_DIR/etc/${1##*/}"
}

# For a link, covers its target. If the target was in a folder that is private now, it is created there.
cover_with_copy() {
  local place
  place=$(readlink -m "$1")
  [[ -e $place ]] || {
    mkdir -p "$(dirname "$place")"
    : >"$place"
  }
  mount --bind "$LAB_DIR/etc/${1##*/}" "$place"
}

# private_folder FOLDER: mounts an empty folder in memory.
private_folder() { mount -t tmpfs -o "mode=${2:-0755}" none "$1"; }

# Folders that an engine writes to beside its data: /etc/docker/key.json and /opt/containerd. The rest of /opt stays
# visible.
private_engine_folders() {
  local entry opt
  private_folder /etc/docker
  if [[ ! -d /opt/containerd ]]; then
    opt=$(mktemp -d /run/opt.XXXXXX)
    mount --bind /opt "$opt"
    private_folder /opt
    for entry in "$opt"/*; do
      [[ -d $entry ]] || continue
      mkdir "/opt/${entry##*/}"
      mount --bind "$entry" "/opt/${entry##*/}"
    done
    umount "$opt"
    mkdir -m 0711 /opt/containerd
  fi
  private_folder /opt/containerd 0711
  # An engine that detects AppArmor, which Debian's kernel enables, loads a profile that would stay in the host's kernel.
  # Without the package apparmor it cannot, and then refuses to start containers.
  [[ ! -d /sys/kernel/security/apparmor ]] || private_folder /sys/kernel/security
}

# bash reads this file for each command that root runs over ssh. With a tool such as pyenv that may take a second.
empty_bashrc_of_root() {
  [[ -f ~root/.bashrc ]] || return 0
  : >"$LAB_DIR/etc/.bashrc"
  cover_with_copy ~root/.bashrc
}

# is_below FOLDER PATH
is_below() { [[ $(realpath -m "$2")/ == "$1"/* ]]; }

# Jobs of opshost may be stored in /var/tmp. Not made private if the lab itself is there.
private_var_tmp() {
  local used
  for used in "$LAB_SOURCE" "$LAB_CACHE" "$LAB_ROOT" "$PWD"; do
    ! is_below /var/tmp "$used" || return 0
  done
  private_folder /var/tmp 1777
}
