#!/usr/bin/env bash
# A rollback without a usable backup succeeds only if the previous state is there.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"

# Root ignores permissions, unless it drops these capabilities.
if ((EUID == 0)); then
  printf '#!/bin/sh\nexec setpriv --bounding-set -dac_override,-dac_read_search "%s" "$@"\n' "$OPSHOST" >unprivileged
  chmod +x unprivileged
  OPSHOST=$PWD/unprivileged
fi
backups=$scratch/backups
target_options="{ backups = '$backups' }"
export ROTATED=summer-2031

reset() {
  rm -rf "$dir" "$backups"
  mkdir -p "$dir"/{empty,data}
  echo rows >"$dir/data/table"
  echo password=winter-2030 | install -m 600 /dev/stdin "$dir/login"
  echo hello >"$dir/motd"
}
picture() { (cd "$dir" && find . -printf '%p %m\n' | sort && grep -r '' . | sort); }
afresh
before=$(picture)
stops_with() {
  local found
  found=$(picture)
  run resume --rollback last
  exits 2 "$2"
  mentions "[ensure.$1]"
  same "the state" "$found" "$(picture)"
}
rotation() { steps "on:file(dir .. '/login', ops.secret.format('password=%s\n', ops.secret.env 'ROTATED'), { ${1:-} })"; }

rotation
OPSHOST_KILL_LOG=points run run p.lua
exits 0 "a new password"
for password in winter-2030 "$ROTATED"; do
  same "checksums of passwords" "" "$(grep -rl "$(echo "password=$password" | sha256sum | cut -c-16)" "$OPSHOST_STATE")"
done
backup=$(echo "$backups"/*/*)
mv "$backups" "$scratch/moved"
stops_with no_backup "a deleted backup"
mentions "cannot restore $dir/login: the backup $backup is missing. Before the step it was a file, 0600"
run plan --rollback last
mentions "[ensure.no_backup]"
mv "$scratch/moved" "$backups"
chmod 0 "$backups"
stops_with no_backup "a backup without access"
mentions "the backup $backup is not accessible to this user (permission denied)"
chmod 700 "$backups"
for part in before old; do
  mv "$backup/$part" "$scratch/moved"
  stops_with no_backup "a backup without its file $part"
  mv "$scratch/moved" "$backup/$part"
done
rolls_back "with the whole backup"
run run p.lua
chmod 0 "$backups"
run runs --prune 2200-01-01 --yes
exits 1 "a backup cannot be pruned"
mentions "on this machine remains: "
chmod 700 "$backups"

has_no_script() { ! pgrep -f -- "ops.ensure $dir" >/dev/null; }
outcomes=
answered=$(grep -n '^change' points | cut -d: -f1)
# At any later point the script has started, and may make its change before the kill.
before_sending=$(head -n "$answered" points | grep -n '^journal.synced' | tail -n 1 | cut -d: -f1)
for point in "$before_sending" $(seq $((answered - 1)) $((answered + 4))); do
  afresh
  killed_at "$point" run p.lua
  if ! has_begun || [[ $(changes_sent) == 0 ]]; then continue; fi
  # The script of a killed run may still be at work.
  wait_until has_no_script
  rm -rf "$backups"
  if [[ $(picture) == "$before" ]]; then
    outcomes+=$'unchanged\n'
    rolls_back "killed at $point, before the change"
  else
    outcomes+=$'changed\n'
    stops_with no_backup "killed at $point, after the change"
  fi
done
same "the outcomes of the kills" "changed unchanged" "$(sort -u <<<"$outcomes" | xargs)"

# The second run gets the id of the first, as if both had begun in the same millisecond in two state directories.
own_state=$OPSHOST_STATE
text_step() { steps "assert(not require('local').exists('hold')) on:file(dir .. '/$1', '$2', { name = 'text' })"; }
run_twins() {
  afresh
  text_step motd bye
  run run p.lua
  shared_id=$(latest_run)
  OPSHOST_STATE=$scratch/twin
  rm -rf "$OPSHOST_STATE"
  text_step login locked
  touch hold
  run run p.lua
  rm hold
  mv "$OPSHOST_STATE"/runs/* "$OPSHOST_STATE/runs/$shared_id"
  run resume "$shared_id"
  exits 0 "a run with the id of another"
}
roll_back_first_twin() {
  OPSHOST_STATE=$own_state
  text_step motd bye
  rolls_back "$1"
}
# The latest run of a procedure is never pruned, so a later one sets the text $2.
prune_after_later_run() {
  text_step "$1" "$2"
  run run p.lua
  run runs --prune 2200-01-01 --yes
  exits 0 "the pruning"
}
run_twins
run resume --rollback "$shared_id"
exits 0 "its rollback"
roll_back_first_twin "the other run with that id"
run_twins
prune_after_later_run login 'password=winter-2030\n'
same "the backups that remain" 1 "$(find "$backups/$shared_id" -name before | wc -l)"
roll_back_first_twin "the run that was not pruned"
prune_after_later_run motd later
holds "the last backup takes the run's directory with it" test ! -e "$backups/$shared_id"

rotation
afresh
run run p.lua
OPSHOST_KILL_LOG=undo_points run resume --rollback last
afresh
run run p.lua
# The records `outcome` and `acted` have three points each.
killed_at "$(($(grep -n '^change' undo_points | cut -d: -f1) + 6))" resume --rollback last
holds "the undo has returned" grep -q '"k":"acted"' <(tail -n 1 "$OPSHOST_STATE"/runs/*/journal.jsonl)
echo "password=$ROTATED" >"$dir/login"
rm -r "$backups"
stops_with no_backup "an undo that was killed before its verification"

rotation "validate = { 'false', '%s' }"
for loss in "rm -r" "chmod 0"; do
  afresh
  run run p.lua
  run resume last
  exits 2 "a password that is rejected twice"
  $loss "$backups"
  rolls_back "a step that failed before its change, after $loss"
done
chmod 700 "$backups"

afresh
steps "on:file(dir .. '/motd', 'bye', { validate = { 'false', '%s' } })"
run run p.lua
rm -r "$backups"
echo edited >"$dir/motd"
run resume --rollback last
exits 0 "a rejected text needs no backup, also after an edit by hand"
same "the edit" edited "$(cat "$dir/motd")"

# The script fails after its rename, when it flushes the directory.
afresh
mkdir bin
printf '#!/bin/sh\n! grep -q bye "%s"\n' "$dir/motd" >bin/sync
chmod +x bin/sync
steps "on:file(dir .. '/motd', 'bye')"
PATH=$PWD/bin:$PATH run run p.lua
same "a step that failed after its change" "2 bye" "$status $(cat "$dir/motd")"
rm -r "$backups"
echo edited >>"$dir/motd"
stops_with no_backup "an edit by hand does not hide that change"
mentions "The step did not finish, so it may not have changed the path"

afresh
steps "on:file(dir .. '/motd', 'bye')"
run run p.lua
rm -r "$backups"
stops_with no_backup "a text without secrets"
echo hello >"$dir/motd"
rolls_back "restored by hand"

afresh
steps "ctx:cleanup('end', function() end) on:file(dir .. '/motd', 'bye', { sensitive = true })"
run run p.lua
exits 0 "a sensitive step below a clean-up"
same "checksums of a sensitive text" "" "$(grep -rl "$(printf bye | sha256sum | cut -c-16)" "$OPSHOST_STATE")"

afresh
tar -cf release.tar p.lua
steps "on:archive('release.tar', dir .. '/empty')"
run run p.lua
rm -r "$backups"
stops_with no_backup "an archive in a directory that existed"
find "$dir/empty" -mindepth 1 -delete
rolls_back "emptied by hand"

afresh
steps "on:absent(dir .. '/data', { recursive = true })"
run run p.lua
mkdir "$dir/data"
stops_with changed "a recreated directory"
mentions "the directory was recreated since the step, and its entry table is missing or differs from the backup"
echo other >"$dir/data/table"
stops_with changed "with other content"
mv "$backups" "$scratch/moved"
stops_with no_backup "without the backup"
mv "$scratch/moved" "$backups"
echo rows >"$dir/data/table"
rolls_back "with the content of the backup"

afresh
mkdir "$dir/data/inner"
touch "$dir/data/inner/key"
ln -s data/inner "$dir/shortcut"
chmod 0 "$dir/data"
steps "on:absent(dir .. '/shortcut/key')"
run run p.lua
mentions "shortcut: Permission denied"
finish
