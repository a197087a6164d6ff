#!/bin/bash
# Usage: init.sh NAME. PID 1 of a lab. It prepares the private file system and network, then only reaps processes. "lab
# up" enters these namespaces later to start the groups.
set -euo pipefail
export LAB_NAME=$1
# shellcheck source=common.sh
source "$(dirname "$0")/common.sh"

# shellcheck source=private.sh
source "$(dirname "$0")/private.sh"

# Before /run is covered, because /etc/resolv.conf is often a link into it.
files=(/etc/passwd /etc/shadow /etc/group /etc/hosts /etc/resolv.conf /etc/sudoers)
for file in "${files[@]}"; do copy_for_lab "$file"; done

# Without a private /run, the lab's network namespaces would leave dead files in the host's /run/netns.
mount -t tmpfs -o mode=0755 none /run
mkdir -p /run/netns /run/lock /run/sshd
for file in "${files[@]}"; do cover_with_copy "$file"; done
# Otherwise sshd would write to wtmp, btmp and lastlog of the machine.
private_folder /var/log
private_engine_folders
private_var_tmp
empty_bashrc_of_root
mkdir "$LAB_DISK"
mount -t tmpfs -o mode=0711,size=80% none "$LAB_DISK"
hostname "$LAB_NAME"
ip link set lo up

: >"$LAB_DIR/world-ready"
while :; do sleep infinity; done
