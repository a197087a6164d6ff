#!/usr/bin/env bash
# Runs of opshost 2aae08a1 with ready steps are resumed and rolled back, with the backups of that release.
# runs_of_2aae08a1/make.sh has made them in /mnt, which their journals name; here it is a folder of this test's own.
# RELEASE selects the runs of a later release.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

release=${RELEASE:-2aae08a1}
enter_mount_namespace
mount -t tmpfs tmpfs /mnt
umask 022
export OPSHOST_STATE=/mnt/state SHOP_PASSWORD=summer-2031
fixtures=$OPSHOST_SOURCE/tests/cli/history/runs_of_2aae08a1
mkdir /mnt/runs
tar -C /mnt/runs -xpf "${fixtures%_*}_$release/runs.tar.gz"
cp "$fixtures/upgrade.lua" /mnt/runs/shop.tar /mnt

left() {
  cd /mnt
  rm -rf work state backups
  cp -a "runs/$1"/* .
  cd work
}
picture() { (cd "$1" && find . -printf '%p %m %l\n' | sort && grep -r '' . | sort); }
# ends_as STATE FOLDER
ends_as() {
  same "the files" "$(picture "/mnt/runs/$2")" "$(picture .)"
  same "the state" "$1" "$("$OPSHOST" runs --json | grep -oP '"state": ?"\K[^"]*')"
}
rolls_back() {
  run resume --rollback last
  exits 0 "$1: rolled back"
  ends_as rolled_back before
}

for name in "done" failed killed paused half_undone refused; do
  left "$name"
  run plan --rollback last
  exits 10 "$name: the plan of a rollback"
  rolls_back "$name"
done

# All of them in one state directory, which is large enough for an index.
left "done"
for copy in a b c d; do
  for folder in /mnt/runs/{failed,killed,paused,half_undone,refused}/state/runs/*; do cp -a "$folder" "/mnt/state/runs/${folder##*/}$copy"; done
done
for from in journals index; do
  run runs --json
  same "the runs, from the $from" "$(find /mnt/state/runs -name journal.jsonl | wc -l)" "$(jq length "$TMPDIR/stdout")"
  same "the unfinished ones" "$(jq -c 'map(select(.unfinished).run)' "$TMPDIR/stdout")" \
    "$("$OPSHOST" runs --json --state unfinished | jq -c 'map(.run)')"
done
holds "there is an index" test -s /mnt/state/index

for name in failed killed paused refused; do
  left "$name"
  run resume last
  if [[ $release == 2aae08a1 && $name != killed ]]; then
    # These journals lack the states that the steps left, so the effect of the clean-up is unknown.
    exits 3 "$name: the resume asks before it removes the data again"
    run resume last --reopened skip
  fi
  exits 0 "$name: resumed"
  ends_as "done" done/work
  rolls_back "$name and resumed"
done

# The handler has to follow the undos, although the journal of 2aae08a1 does not show that it was around these steps.
sed -i '/on:\(absent\|directory\|archive\|link\)/d' /mnt/upgrade.lua
left "done"
run resume --rollback --edited last
exits 0 "steps that the script no longer has are undone from the journal"
ends_as rolled_back before
cp "$fixtures/upgrade.lua" /mnt

left killed
id=$(basename /mnt/state/runs/*)
cat >/mnt/later.lua <<'LUA'
return require("ops.procedure").define { summary = "x", api = 2, uses = { ["local"] = "change" },
  run = function(ctx) ctx:step("write", { run = function() require("local").chmod("login", "0644") end }) end }
LUA
run run /mnt/later.lua
run resume "$id"
if [[ $release == 2aae08a1 ]]; then
  exits 0 "that release did not check a resume for later runs"
  holds "it is a warning" grep -qF "could overwrite later changes" "$TMPDIR/stderr"
else
  exits 5 "a later run has changed a file of the run"
fi

left half_undone
run resume last
exits 0 "a resume continues a rollback that has made changes"
ends_as rolled_back before

lose_password_backup() { rm -r /mnt/backups/*/"$(printf 'line login ^password=' | sha256sum | cut -c-16)"; }
left failed
lose_password_backup
rolls_back "a rejected password, without its backup"
left killed
lose_password_backup
run resume --rollback last
exits 2 "a changed password, without its backup"
holds "the error" grep -qF '[ensure.no_backup]' "$TMPDIR/stderr"
finish
