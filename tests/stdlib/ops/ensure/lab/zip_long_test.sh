#!/usr/bin/env bash
# Zip archives over ssh with sudo, and with BusyBox's tar. A saved plan has the upload of the converted archive.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
scratch_parent=$LAB_SSH_DISK
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/lab/targets.sh"

mkdir -p release/bin
seq 9999 >release/bin/shop
ln -s bin/shop release/start
(cd release && zip -qry "$scratch/shop.zip" .)
reset() {
  rm -rf "$dir"
  mkdir "$dir"
}
picture() { (cd "$dir" && find . -printf '%p %y %m %l\n' | sort); }
is_unpacked() {
  for name in a b; do holds "the members in $name" diff -r --no-dereference -x .opshost-archive release "$dir/$name"; done
}
both="on:archive('$scratch/shop.zip', dir .. '/a') on:archive('$scratch/shop.zip', dir .. '/b', { remote = true })"

over_ssh
steps "$both"
keeps_promises is_unpacked
# The plan cannot read an archive that a command makes.
steps "ctx:step('make', { run = function() place:run { 'cp', '$scratch/shop.zip', dir } end })
  on:archive(dir .. '/shop.zip', dir .. '/a', { remote = true })"
run plan --save plan.json p.lua
exits 10 "its plan"
long run --as-planned plan.json p.lua
exits 0 "an archive that only the run can read"

in_container
steps "$both"
keeps_promises is_unpacked
finish
