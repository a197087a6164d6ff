#!/usr/bin/env bash
# The obstacles of a rollback, over ssh with sudo and in a container with BusyBox.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
scratch_parent=$LAB_SSH_DISK
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/lab/targets.sh"

mkdir -p "build/my conf"
echo 2 >build/version
echo 'port = 80' >"build/my conf/app.ini"
tar -C build -czf release.tar.gz .
reset() {
  rm -rf "$dir" "$scratch/backups"
  mkdir -p "$dir/releases/1"
  ln -s releases/1 "$dir/current"
  echo old >"$dir/conf"
}
files() { (cd "$dir" && find . ! -type d -printf '%P %l\n' | sort | xargs); }
deployed_and_changed() {
  afresh
  run run p.lua
  exits 0 "the deployment"
  for file in conf {releases/2,site}/"my conf/app.ini"; do echo "foreign ${file%%/*}" >"$dir/$file"; done
}

for target in in_container over_ssh; do
  $target
  steps "on:archive('release.tar.gz', dir .. '/releases/2') on:tree('build', dir .. '/site')
    on:file(dir .. '/conf', 'new') on:link(dir .. '/current', 'releases/2')"
  deployed_and_changed
  run resume last --rollback
  mentions "the rollback has 3 obstacles"
  run resume last --rollback --obstacles restore
  exits 0 "$target: restoring"
  same "the files" "conf current releases/1" "$(files)"
  same "the saved files" "foreign conf foreign releases foreign site" \
    "$(find "$scratch/backups" -type f -path '*/found-*' -exec cat {} + | sort | xargs)"

  deployed_and_changed
  run resume last --rollback --obstacles keep
  exits 7 "$target: keeping"
  same "the files" "conf current releases/1 releases/2/my conf/app.ini site/my conf/app.ini" "$(files)"

  deployed_and_changed
  rmdir "$dir/releases/1"
  run resume last --rollback --obstacles restore
  exits 7 "$target: a release that is gone"
  same "the files" "conf current releases/2 releases/2/.opshost-archive releases/2/my conf/app.ini releases/2/version" \
    "$(files)"

  # The times of the target show that the script's own step has not made the change.
  steps "on:file(dir .. '/conf', 'new')
    ctx:step('own', { run = function() place:run { 'true' } end, undo = function() place:run { 'true' } end })"
  afresh
  run run p.lua
  is_predicted() {
    echo foreign >"$dir/conf"
    run plan --rollback --page last
    grep -q '! obstacle: ' "$TMPDIR/stdout"
  }
  wait_until is_predicted
done
finish
