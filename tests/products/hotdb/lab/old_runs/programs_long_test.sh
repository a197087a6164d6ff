#!/usr/bin/env bash
# Journals of commit 8b391838: the platform, a backup program and a listener.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/old_runs/old_scripts.sh"

"$LAB_HOTDB_FORM" pair >form.log
state() { on hotdb4 "cd /usr/local/hotdb/$folder && kill -0 \$(cat run/*.pid) && cut -d ' ' -f 1 release"; }
reset() {
  on hotdb4 "/opt/lab/hotdb/component $folder stop" >/dev/null
  undo_finished
}

# check FOLDER VERSION PROCEDURE FLAG
check() {
  folder=$1
  upgrade=("hotdb.upgrade.$3" "$4" hotdb4 --package "$(package "$2" "$1")")
  follows_old_plan "$2"
  "$LAB_HOTDB_FORM" pair >form.log
  resumes "$2"
  reset
  rolls_back
}
check hotdb-backup 1.1 backup_program --hosts
check hotdb-listener 1.1 listener --hosts
check hotdb-management 2.5.4 platform --target
finish
