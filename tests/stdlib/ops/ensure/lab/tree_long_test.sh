#!/usr/bin/env bash
# The step `tree` over ssh with sudo and in a container with BusyBox: with kills, and with thousands of files.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
scratch_parent=$LAB_SSH_DISK
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/tree.sh"
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/lab/targets.sh"

for target in in_container over_ssh; do
  $target
  tree_steps
  keeps_promises trees_are_right
  survives_every_kill
done
survives_kills "${STRIDE:-13}"

# More than one archive of small files. The plan cannot know what the command leaves.
mkdir -p many/{1..30}
for directory in many/*; do head -c 600000 /dev/urandom | split -b 6000 - "$directory/"; done
steps "ctx:step('seed', { run = function() place:run { 'cp', '-r', '$scratch/seed', dir .. '/many' } end })
  on:tree('many', dir .. '/many')"
mkdir "$scratch/seed"
cp -r many/1 "$scratch/seed"
afresh
run plan --save plan.json p.lua
long run --as-planned plan.json p.lua
exits 0 "a large tree follows an uncertain plan"
holds "its files" diff -r many "$dir/many"
steps "on:tree('many', dir .. '/many', { delete = true })"
long run --record calls.rec p.lua
same "the commands for an unchanged tree" 1 "$(grep -c '"Host:r' calls.rec)"
finish
