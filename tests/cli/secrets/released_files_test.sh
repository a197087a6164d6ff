#!/usr/bin/env bash
# A saved plan and recordings of opshost 2aae08a1, which masked other things, still hold their run and replay.
# RELEASE selects the files of a later release.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

enter_mount_namespace
mount -t tmpfs tmpfs /mnt
source "$OPSHOST_SOURCE/tests/cli/secrets/files_of_2aae08a1/prepare.sh"
cp "$OPSHOST_SOURCE/tests/cli/secrets/files_of_${RELEASE:-2aae08a1}"/{plan.json,plan.rec,run.rec} /mnt
cp "$OPSHOST_SOURCE/tests/cli/secrets/files_of_2aae08a1/deploy.lua" /mnt
cp "$OPSHOST_SOURCE/tests/cli/secrets/files_of_2aae08a1/replay.lua" /mnt/replay_test.lua

prepare
run run --as-planned ../plan.json ../deploy.lua --all --timeout 7
exits 5 "another text is refused"
same "the file" "timeout 5" "$(tail -n 1 private.conf)"

prepare
sed -i 's/^bindpw .*/bindpw other/' ldap.conf
run run --as-planned ../plan.json ../deploy.lua --all
exits 5 "so is a file whose password has changed since the plan"

prepare
run run --as-planned ../plan.json ../deploy.lua --all
exits 0 "the planned run"
same "its files" $'timeout 6\npassword=summer-2031\npsk=autumn-2029' "$(tail -qn 1 private.conf login ldap.conf)"

unset SHOP_PASSWORD
run test ../replay_test.lua
exits 0 "the recordings replay"
holds "both of them" grep -q '^2 passed, 0 failed' "$TMPDIR/stdout"
finish
