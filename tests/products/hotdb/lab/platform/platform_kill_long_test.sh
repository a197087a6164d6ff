#!/usr/bin/env bash
# SIGKILL at every point of an upgrade of the platform, in turn: before and after each record's write, after each sync,
# after each change's answer (host/runtime/base/os/fault_point.hpp). The run is resumed each time, to the next point. Nobody has to
# decide what was sent, the platform is stopped and started once, and everything ends as after an undisturbed run. Then
# the new version fails, and the rollback is killed in the same way: everything ends as it was.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/programs.sh"

upgrade=(--target hotdb4 --package "$(package 2.5.4 hotdb-management)")

# files FOLDER...: what is in these folders, without what the programs write.
files() {
  on hotdb4 "cd /usr/local/hotdb && for folder in $*; do
    find \$folder \( -path '*/logs/*' -o -path '*/run/*' \) -prune -o -printf '%p %M %u %l\n' | sort
    find \$folder \( -path '*/logs/*' -o -path '*/run/*' \) -prune -o -type f -print0 | sort -z | xargs -0 sha256sum
  done"
}
# history FOLDER: how often the platform was started and stopped there, and what it did to its database.
history() { on hotdb4 "grep -oE '\] (started|stopped|done: .*)$' /usr/local/hotdb/$1/logs/hotdb-management.log"; }
# picture: everything after an upgrade.
picture() {
  folders hotdb4 hotdb-management
  files hotdb-management hotdb-management_2.5.3
  history hotdb-management_2.5.3
  history hotdb-management
  page
  platform_database
}

files hotdb-management >files.before
platform_database >database.before
procedure run upgrade.platform "${upgrade[@]}"
exits 0 "an undisturbed upgrade"
picture >undisturbed.txt
"$LAB_COMMAND" mend hotdb >/dev/null

killed_all_along upgrade.platform "${upgrade[@]}"
same "what is there after it" "$(cat undisturbed.txt)" "$(picture)"
"$LAB_COMMAND" mend hotdb >/dev/null

"$LAB_COMMAND" break hotdb migration-fails >/dev/null
begun_and_killed upgrade.platform "${upgrade[@]}"
resumed_all_along
holds "the rollback has come to its end" is_rolled_back
same "the platform" "HotDB Management V2.5.3 hotdb-management hotdb-management_failed" \
  "$(page) $(folders hotdb4 hotdb-management)"
same "its files" "$(cat files.before)" "$(files hotdb-management)"
same "its database" "$(cat database.before)" "$(platform_database)"
same "its last end and start" "] stopped
] started" "$(history hotdb-management | tail -n 2)"
finish
