#!/usr/bin/env bash
# No default makes a secret readable: in a file, by a copy, or as a checksum in a plan or a journal.
# shellcheck disable=SC2016  # backquotes in a message
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"

export WORD=correct-horse
SECRET="ops.secret.env 'WORD'"
reset() {
  rm -rf "$dir"
  mkdir -p "$dir"
  echo workers=2 >"$dir/conf"
}
picture() { (cd "$dir" && find . -mindepth 1 -printf '%p %m\n' -type f -exec cat {} \;); }
mkdir -p private/sub closed/sub
echo swordfish | tee private/sub/word >word
printf 'worker_processes 2;\nuser www;\n' | tee closed/sub/conf >plain
chmod 600 word plain private/sub/word
chmod 700 closed/sub

# refuses STEP TEXT
refuses() {
  afresh
  before=$(picture)
  steps "on:directory(dir .. '/first') $1"
  run plan p.lua
  exits 1 "the plan of $1"
  mentions "$2"
  run run p.lua
  holds "its run fails" test "$status" != 0
  mentions "$2"
  rmdir "$dir/first"
  same "the state" "$before" "$(picture)"
}
READABLE='it would get a secret, but everybody can read it (mode 0644); '
refuses "on:setting(dir .. '/conf', 'word', $SECRET, { format = 'shell' })" \
  "cannot write $dir/conf: $READABLE"'give `mode`, such as "0600" or "0640" with its `group`, or run `chmod o-r` on the file'
chmod o-r "$dir/conf"
mkdir "$dir/first"
run resume last
exits 0 "a resume after the chmod"
refuses "ctx:step('s', { run = function() machine.write_file(dir .. '/conf', $SECRET) end })" "$READABLE"
refuses "ctx:step('s', { run = function() machine.append_file(dir .. '/conf', $SECRET, { mode = '0600' }) end })" \
  "${READABLE}run \`chmod o-r\` on the file first"
refuses "on:copy('plain', dir .. '/new')" \
  "its source $PWD/plain is private (mode 0600), but everybody could read the copy; give \`mode\`, such as \"0600\" or \"0644\""
refuses "on:copy('word', dir .. '/conf')" "its source $PWD/word is private"
refuses "on:tree('private', dir .. '/new')" "its source $PWD/private/sub/word is private"
refuses "on:tree('closed', dir .. '/new')" "give \`directory_mode\`"

afresh
steps "on:line(dir .. '/.pgpass', 'db:5432:*:shop:swordfish', { create = true, mode = '0600' })"
run run p.lua
mentions "the line of a password file cannot be part of the step's name; give \`match\` or \`name\`"

echo "word=$WORD" >"$dir/has"
steps "on:copy('plain', dir .. '/conf') on:line(dir .. '/has', $SECRET, { match = '^word=', absent = true })
  ctx:step('chmod first', { run = function()
    machine.write_file(dir .. '/late', 'x') machine.chmod(dir .. '/has', '0600') machine.write_file(dir .. '/has', $SECRET)
  end, undo = function() machine.write_file(dir .. '/late', $SECRET) machine.chmod(dir .. '/has', '0644')
    machine.write_file(dir .. '/has', '') end })"
run plan p.lua
exits 10 "a private source without a secret, the removal of a secret, and a chmod before the write"
run run p.lua
exits 0 "their run"
run resume last --rollback
exits 0 "an undo is not refused"
same "its file" "$WORD" "$(cat "$dir/late")"

afresh
echo old-swordfish >"$dir/word"
chmod 600 "$dir/word"
sums=$(sha256sum word "$dir/word" <(echo 'db:5432:*:shop:swordfish') | cut -c1-16 | paste -sd '|')
steps "on:copy('word', dir .. '/word') on:tree('private', dir .. '/tree', { mode = '0600' })
  on:line(dir .. '/.pgpass', 'db:5432:*:shop:swordfish', { name = 'login', create = true, mode = '0600' })"
tree_sum() { "$OPSHOST" plan --json p.lua | grep -o 'source=[0-9a-f]\{64\}' | sort -u || :; }
before=$(picture) first_sum=$(tree_sum)
run plan --details --save plan.json p.lua
cp "$TMPDIR/stdout" page
run run --as-planned plan.json p.lua
exits 0 "password files"
same "who has a password or its checksum" "" \
  "$(grep -lE "swordfish|$sums" page plan.json "$OPSHOST_STATE"/runs/*/journal.jsonl || :)"
rolls_back "password files"
echo another >private/sub/word
holds "a plan has the checksum of the tree" test -n "$first_sum"
same "which does not depend on the password" "$first_sum" "$(tree_sum)"

(umask 077 && "$OPSHOST" eval 'local m = require "local" m.write_file("w", "x") m.append_file("a", "x")
  m.write_file("given", "x", { mode = "0644" })')
same "the umask applies without a mode" "600 600 644" "$(stat -c %a w a given | xargs)"
finish
