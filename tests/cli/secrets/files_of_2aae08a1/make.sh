#!/usr/bin/env bash
# Writes plan.json, plan.rec and run.rec, and checks that their own release replays the recordings.
#   unshare --map-root-user --mount --uts make.sh BINARY_OF_A_RELEASE [FOLDER_OF_ITS_FILES]
set -euo pipefail
here=$(dirname "$(realpath "$0")")
binary=$(realpath "$1") output=$(realpath "${2:-$here}")
mount -t tmpfs tmpfs /mnt
hostname admin1
# shellcheck source=tests/cli/secrets/files_of_2aae08a1/prepare.sh
source "$here/prepare.sh"
cp "$here/deploy.lua" /mnt
cp "$here/replay.lua" /mnt/replay_test.lua
prepare
"$binary" plan --save ../plan.json ../deploy.lua --all || (($? == 10))
"$binary" plan --record ../plan.rec ../deploy.lua || (($? == 10))
"$binary" run --record ../run.rec ../deploy.lua
"$binary" test ../replay_test.lua
install -m 644 ../{plan.json,plan.rec,run.rec} "$output"
