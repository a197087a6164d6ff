#!/usr/bin/env bash
# The step `tree` on this machine.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/tree.sh"

tree_steps
keeps_promises trees_are_right
holds "the plan is exact" grep -q '"exact": true' plan.json
for line in "remove old/" "+ port 2" "change conf.d/tool (mode 0644 -> 0755)"; do holds "the page has $line" grep -qF -- "$line" page; done

afresh
run plan --save plan.json p.lua
echo new >"$dir/etc/unplanned"
run run --as-planned plan.json p.lua
exits 5 "a saved plan removes no file that came after it"

afresh
steps "on:tree('site/conf.d', dir .. '/etc/conf.d') on:tree('site/new', dir .. '/new')"
run run p.lua
holds "other files stay" test -e "$dir/etc/conf.d/e"
echo edited >"$dir/new/deep/run.sh"
run resume --rollback last
mentions "somebody else has changed $dir/new/deep/run.sh since the step"
mv "$dir/new/deep/run.sh" "$dir/new/mine"
run resume --rollback last
exits 0 "the rollback after that"
same "what somebody else has added" "$dir/new/mine" "$(find "$dir/new" -mindepth 1)"

# The script stops between two renames.
afresh
mkdir bin
printf '#!/bin/sh\ncase "$*" in *" ./conf.d/") exit 1;; esac\nexec %q "$@"\n' "$(command -v mv)" >bin/mv
chmod +x bin/mv
echo new >site/conf.d/new
tree_steps
for is_resumed in false true; do
  PATH=$PWD/bin:$PATH run run p.lua
  exits 2 "a change that stops halfway"
  if $is_resumed; then
    run resume last
    exits 0 "its resume"
    trees_are_right
  fi
  rolls_back "a change that has stopped halfway"
done

mkdir none
for bad in "tree('site', dir .. '/etc')|delete = true" "tree('missing', dir)|is missing on this machine" \
  "tree('site/main.conf', dir)|use \`copy\`" "copy('site', dir .. '/x')|the step \`tree\`" \
  "tree('none', dir, { delete = true })|the source is empty" "tree('site', dir .. '/etc/main.conf')|it is a file" \
  "tree('site', dir, { delete = true, keep = { '../x' } })|usage.argument"; do
  steps "on:${bad%|*}"
  run plan p.lua
  holds "the plan refuses ${bad%|*}" grep -qF "${bad#*|}" "$TMPDIR/stdout" "$TMPDIR/stderr"
done
finish
