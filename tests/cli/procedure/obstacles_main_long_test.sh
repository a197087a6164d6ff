#!/usr/bin/env bash
# Obstacles of a rollback: the question, what is no obstacle, directories, and procedures that allow no skips.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/cli/procedure/obstacles.sh"

umask 022
deployed
rewrite
on_terminal resume last --rollback --yes <<<$'restore\n'
exits 2 "--yes is no answer"
on_terminal resume last --rollback <<<$'y\nstop\n'
exits 2 "the answer stop"
untouched
on_terminal resume last --rollback <<<$'y\nrestore\n'
exits 0 "one answer at a terminal"
confs "old old old"

deployed
run resume last --rollback --skip-step 'b/link b/current'
exits 2 "a skipped link"
said "cannot restore b/releases/2: the link b/current points there"

# The run itself has removed the previous release, or the link had no target before.
deployed 'on:absent(host .. "/releases/1", { recursive = true })'
run resume last --rollback
exits 0 "a release that an earlier undo brings back"
versions "1 1 1"
deployed "" 'ctx:step("clear", { run = function() machine.run { "rm", "-r", "a/releases/1" } end })'
run resume last --rollback
exits 7 "a link that had no target"
same "the link" releases/1 "$(readlink a/current)"

# A script's own step changes the file again, and its undo takes that back.
own='ctx:step("tune", { run = function() machine.run { "sh", "-c", "echo tuned >>" .. host .. "/conf" } end,
  undo = function() machine.run { "sed", "-i", "/tuned/d", host .. "/conf" } end })'
deployed "$own"
run resume last --rollback
exits 0 "a difference that an earlier undo removes"
confs "old old old"
# It cannot have made a change that came after its end. The time of a backup is that of its step.
deployed "$own"
is_later() { rewrite && run plan --rollback --page last && grep -q '! obstacle: ' "$TMPDIR/stdout"; }
wait_until is_later
run resume last --rollback
exits 2 "a change after the script's own steps"
untouched

# A change during the run cannot be predicted. The rollback stops there, and the next command covers all.
deployed 'ctx:step("other", { run = function() machine.run { "sh", "-c", "echo foreign >" .. host .. "/conf" } end,
  undo = function() log("undo-" .. host) end })'
run resume last --rollback
exits 2 "an obstacle that was not certain"
logged "undo-c"
said "the rollback has 3 obstacles"
run resume last --rollback --obstacles restore
exits 0 "the rest"
confs "old old old"

# Members of an archive, and entries of a tree.
tree='on:tree("build", host .. "/site")'
for answer in keep restore; do
  deployed "$tree"
  echo 'port = 81' >a/releases/2/conf/app.ini
  echo 'port = 82' >b/site/conf/app.ini
  run resume last --rollback
  exits 2 "changed files in directories"
  said "a/releases/2/conf/app.ini: changed since it was unpacked"
  said "b/site/conf/app.ini: changed since the step"
  untouched
  run resume last --rollback --obstacles $answer
  left=$(find [abc]/releases/2 [abc]/site -type f 2>/dev/null | paste -sd " " || true)
  if [[ $answer == keep ]]; then
    exits 7 "keeping them"
    same "the files that stay" "a/releases/2/conf/app.ini b/site/conf/app.ini" "$left"
  else
    exits 0 "restoring them"
    same "the files that stay" "" "$left"
    saved app.ini "port = 81 port = 82"
  fi
done

# A cleaner of old files has taken a part of a backup.
deployed
find "$OPSHOST_STATE" -type f -name old -delete
run resume last --rollback --json
same "a backup without its file" 'ensure.no_backup false' \
  "$(jq -r '"\(.error.code) \(.error.detail.can_restore)"' "$TMPDIR/stdout")"
untouched

# An automatic rollback leaves a host alone that cannot go back.
options=(--on-failure rollback)
deploy "$(fails_after 'rm -r b/releases/1')" 'ensure.on(ctx, machine):file("schema", "2\n")'
exits 2 "an automatic rollback with a missing release"
versions "1 2 1"
confs "old new old"
holds "the step that b needs stays" test -e schema
mkdir b/releases/1
echo 1 >b/releases/1/version
run resume last --rollback
exits 7 "the rollback after the release is back"
versions "1 1 1"
holds "the last step is undone" test ! -e schema

options=()
forbid='forbid_skips = "all or none",' deployed
rewrite
run resume last --rollback --obstacles keep
exits 2 "keeping is a skip"
untouched
run resume last --rollback --obstacles restore
exits 0 "restoring is none"

deploy "$(fails_after true)"
run resume last --obstacles keep
exits 1 "the option without a rollback"

# The cp of uutils applies the umask to a file that it links.
mkdir bin
cat >bin/cp <<END
#!/bin/sh
$(command -v cp) "\$@" || exit
[ "\$1" != -al ] || find "\$3" -type f -exec sh -c 'chmod "\$(printf %o \$((0\$(stat -c %a "\$0") & ~\$(umask))))" "\$0"' {} ';'
END
chmod +x bin/cp
PATH=$PWD/bin:$PATH
deployed 'on:absent(host .. "/releases/1", { recursive = true })'
run resume last --rollback
exits 0 "a rollback with such a cp"
same "the modes" "644 644" "$(stat -c %a a/conf a/releases/1/version | xargs)"
finish
