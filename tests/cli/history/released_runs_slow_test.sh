#!/usr/bin/env bash
# Runs of opshost 2aae08a1 with ready steps are rolled back without their script, with the backups of that release.
# runs_of_2aae08a1/make.sh has made them in /mnt, which their journals name; here it is a folder of this test's own.
# RELEASE selects the runs of a later release.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

release=${RELEASE:-2aae08a1}
enter_mount_namespace
mount -t tmpfs tmpfs /mnt
umask 022
export OPSHOST_STATE=/mnt/state SHOP_PASSWORD=summer-2031
mkdir /mnt/runs
tar -C /mnt/runs -xpf "$OPSHOST_SOURCE/tests/cli/history/runs_of_$release/runs.tar.gz"

left() {
  cd /mnt
  rm -rf work state backups
  cp -a "runs/$1"/* .
  cd work
}
picture() { (cd "$1" && find . -printf '%p %m %l\n' | sort && grep -r '' . | sort); }
# rolls_back WHAT [OPTION...]: the operator takes back the work of the own steps, the handler and the clean-up.
rolls_back() {
  rm -f maintenance data/rows imported cache announced
  cp /mnt/runs/before/served .
  run resume last --obstacles keep "${@:2}"
  # Only the killed run has a pending clean-up.
  exits "$([[ $1 == killed ]] && echo 6 || echo 7)" "$1: rolled back"
  same "the files" "$(picture /mnt/runs/before)" "$(picture .)"
  same "the state" rolled_back "$("$OPSHOST" runs --json | grep -oP '"state": ?"\K[^"]*')"
}

for name in "done" failed killed paused half_undone refused; do
  left "$name"
  run plan --rollback last
  exits 10 "$name: the plan of a rollback"
  before=$(picture .)
  run resume --rollback last
  exits 5 "$name: its own steps are obstacles"
  holds "they are named" grep -qF 'the changes of the step "import"' "$TMPDIR/stderr"
  [[ $name != "done" ]] || holds "so is the handler" grep -qF 'the changes of the step "restart"' "$TMPDIR/stderr"
  same "the files" "$before" "$(picture .)"
  rolls_back "$name" --rollback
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

left killed
id=$(basename /mnt/state/runs/*)
cat >/mnt/later.lua <<'LUA'
return require("ops.procedure").define { summary = "x", uses = { ["local"] = "change" },
  run = function(ctx) ctx:step("write", { run = function() require("local").chmod("login", "0644") end }) end }
LUA
run run /mnt/later.lua --if-locked beside
exits 0 "a later run"
run resume "$id" --rollback --obstacles keep
exits 5 "a later run has changed a file of the run"
holds "it is named" grep -qF -- --ignore-later-runs "$TMPDIR/stderr"

left half_undone
rolls_back "a resume continues a rollback that has made changes"

lose_password_backup() { rm -r /mnt/backups/*/"$(printf 'line login ^password=' | sha256sum | cut -c-16)"; }
left failed
lose_password_backup
rolls_back "a rejected password, without its backup" --rollback
left killed
lose_password_backup
run resume --rollback last
exits 2 "a changed password, without its backup"
holds "the error" grep -qF '[ensure.no_backup]' "$TMPDIR/stderr"
finish
