#!/usr/bin/env bash
# A rollback finds its obstacles before its first change, and one answer covers all of them.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/incident.sh"

mkdir -p build/conf
echo 2 >build/version
echo 'port = 80' >build/conf/app.ini
tar -C build -czf release.tar.gz .

# deploy [LUA [LUA]]: release 2 on the hosts a, b and c; further steps for each host, and before all hosts.
deploy() {
  rm -rf "$OPSHOST_STATE" a b c log schema
  : >log
  for host in a b c; do
    mkdir -p $host/releases/1
    echo 1 >$host/releases/1/version
    ln -s releases/1 $host/current
    echo old >$host/conf
  done
  cat >p.lua <<END
local ensure, machine, procedure = require "ops.ensure", require "local", require "ops.procedure"
local function log(line) machine.run({ "sh", "-c", 'echo "\$0" >>log', line }, { repeatable = true }) end
return procedure.define { summary = "Deploy", api = 2, ${forbid:-} uses = { ["local"] = "destroy" }, run = function(ctx)
  ${2:-}
  ctx:rolling({ "a", "b", "c" }, { serial = 1 }, function(host)
    local on = ensure.on(ctx, machine)
    ctx:handler("restart", { repeatable = true, run = function() log("restart-" .. host) end }, function()
      on:archive("release.tar.gz", host .. "/releases/2")
      on:file(host .. "/conf", "new\n")
      on:link(host .. "/current", "releases/2")
      ${1:-}
    end)
  end)
end }
END
  run run p.lua "${options[@]}"
}
options=()
deployed() { deploy "$@"; exits 0 "the deployment"; : >log; }
versions() { same "the versions that are served" "$1" "$(cat [abc]/current/version | xargs)"; }
confs() { same "the settings" "$1" "$(cat [abc]/conf | xargs)"; }
releases() { same "the releases" "$1" "$(echo [abc]/releases/*)"; }
state() { shown .state "$1"; }
rewrite() { for host in a b c; do echo "foreign-$host" >$host/conf; done; }
logged() { same "the log" "$1" "$(xargs <log)"; }
untouched() { same "the undos that began" "" "$(grep -h '"undo: ' "$OPSHOST_STATE"/runs/*/journal.jsonl)"; logged ""; }
saved() { same "what is saved as $1" "$2" "$(find "$OPSHOST_STATE" -path "*/found-*/$1" -exec cat {} + | sort | xargs)"; }

# Another tool has rewritten a file on all hosts.
deployed
rewrite
run plan --rollback --page last
exits 10 "the plan with obstacles"
same "the obstacles in the plan" 3 "$(grep -c '! obstacle: ' "$TMPDIR/stdout")"
run resume last --rollback --json
exits 2 "a rollback without an answer"
same "the error" 'ensure.changed c/conf b/conf a/conf' \
  "$(jq -r '[.error.code, .error.detail.obstacles[].what] | join(" ")' "$TMPDIR/stdout")"
untouched
state "done"
run plan --rollback --obstacles keep --page last
same "what the plan keeps" 3 "$(grep -c 'keeps ./conf: it has changed since the step' "$TMPDIR/stdout")"
run resume last --rollback --obstacles keep
exits 7 "a rollback that keeps them"
versions "1 1 1"
confs "foreign-a foreign-b foreign-c"
logged "restart-c restart-b restart-a"
state rolled_back
shown .unfinished false

deployed
rewrite
rm b/conf
run resume last --rollback --obstacles restore
exits 0 "a rollback that restores them"
confs "old old old"
saved conf "foreign-a foreign-c"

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

# Housekeeping has deleted the previous release. No answer removes the running one.
for answer in keep restore; do
  deployed
  rm -r b/releases/1
  run resume last --rollback
  exits 2 "a link without its previous target"
  said "b/current: its previous target releases/1 no longer exists"
  said "b/releases/2: the link b/current points there"
  untouched
  run resume last --rollback --obstacles $answer
  exits 7 "$answer with a missing release"
  versions "1 2 1"
  releases "a/releases/1 b/releases/2 c/releases/1"
done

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
exits 0 "a link that had no target"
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
  left=$(find [abc]/releases/2 [abc]/site -type f 2>/dev/null | xargs || true)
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

# An automatic rollback asks nothing.
options=(--on-failure rollback)
fails_after() {
  echo "if host == 'c' then ctx:step('check', { run = function() machine.run { 'sh', '-c', '$1; false' } end }) end"
}
deploy "$(fails_after 'echo foreign >b/conf')"
exits 2 "an automatic rollback with a rewritten file"
versions "1 1 1"
confs "old foreign old"
said "cannot restore b/conf: it has changed since the step"
: >log
run resume last --rollback --obstacles restore
exits 0 "the decision afterwards"
confs "old old old"
logged "restart-b"

deploy "$(fails_after 'rm -r b/releases/1')" 'ensure.on(ctx, machine):file("schema", "2\n")'
exits 2 "an automatic rollback with a missing release"
versions "1 2 1"
confs "old new old"
holds "the step that b needs stays" test -e schema
mkdir b/releases/1
echo 1 >b/releases/1/version
run resume last --rollback
exits 0 "the rollback after the release is back"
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
finish
