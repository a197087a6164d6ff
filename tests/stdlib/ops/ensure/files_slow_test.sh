#!/usr/bin/env bash
# The steps on files, on this machine.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/files.sh"

all_file_steps
keeps_promises files_are_right
survives_kills 67
copies_large_files

afresh
steps "ctx:each({ 'a', 'b', 'c', 'd' }, {}, function(name) on:line(dir .. '/motd', name) end)"
run run p.lua
exits 0 "parallel items edit one file"
same "its lines" "a b c d first" "$(sort "$dir/motd" | xargs)"
rolls_back "parallel items"

afresh
# An ACL that lets the user 7103 read, in the kernel's format.
acl() { python3 -c "import os; path, name = '$dir/motd', 'system.posix_acl_access'; $1"; }
entries=0200000001000600ffffffff02000400bf1b000004000400ffffffff10000400ffffffff20000400ffffffff
if acl "os.setxattr(path, name, bytes.fromhex('$entries'))"; then
  steps "on:line(dir .. '/motd', 'x')"
  run run p.lua
  same "the ACL after a run" "$entries" "$(acl 'print(os.getxattr(path, name).hex())')"
  rolls_back "a file with an ACL"
  same "the ACL after the rollback" "$entries" "$(acl 'print(os.getxattr(path, name).hex())')"
fi

# edits FILE TEXT STEP EXPECTED: twice, with the same result.
edits() {
  printf '%b' "$2" >"$dir/$1"
  steps "local path = dir .. '/$1' $3"
  for _ in 1 2; do
    run run p.lua
    exits 0 "$3"
    same "the text" "$(printf '%b.' "$4")" "$(cat "$dir/$1" && echo .)"
  done
}
edits f 'a=1\na=2\n' "on:line(path, 'a=1', { match = '^a=' })" 'a=1\na=1\n'
edits f '#a\n#a\n' "on:line(path, 'a', { match = '^#a' })" '#a\na\n'
edits f 'a\nb\na' "on:line(path, 'a', { absent = true })" 'b\n'
edits f 'a\nc\n' "on:line(path, '%1', { after = '^a' }) on:line(path, 'z', { before = '^a' })" 'z\na\n%1\nc\n'
edits f 'a\n# BEGIN opshost\nx\n# END opshost\nb' "on:block(path, '', { absent = true })" 'a\nb'
edits f.json '{"a": 1, "b": 2}' "on:setting(path, 'a', false) on:setting(path, 'b', nil, { absent = true })" '{"a": false}'
edits f.yml 'a: 1 # one\n' "on:setting(path, 'a', 'no')" "a: 'no' # one\n"
edits f.xml '<r><a>1</a></r>' "on:setting(path, { 'a' }, 2)" '<r><a>2</a></r>'
edits f.properties 'a.b=1\n' "on:setting(path, 'a.b', true)" 'a.b=true\n'
edits f 'A=1\n' "on:setting(path, 'A', 2, { format = 'shell' })" 'A=2\n'

afresh
steps "on:directory(dir .. '/new') on:link(dir .. '/current', 'new') on:file(dir .. '/current/f', 'one\n')
  on:line(dir .. '/new/f', 'two')"
run plan --save linked.json p.lua
shows "4 changes; the plan is exact"
run run --as-planned linked.json p.lua
exits 0 "a plan follows a planned link"
run show last
for name in "directory $dir/new" "link $dir/current" "file $dir/current/f" "line $dir/new/f two"; do shows "$name: done"; done
steps "ctx:step('own', { run = function() machine.write_file(dir .. '/motd', 'x') end }) on:line(dir .. '/motd', 'y')"
run plan p.lua
same "a plan after another change of the file is not exact" 0 "$(grep -c 'plan is exact' "$TMPDIR/stdout")"

afresh
echo password=old-horse >"$dir/login"
export WORD=correct-horse-battery
steps "on:file(dir .. '/key', ops.secret.format('%s\n', ops.secret.env('WORD')))
  on:setting(dir .. '/my.cnf', 'client.word', ops.secret.env('WORD'), { mode = '0644' })
  on:file(dir .. '/login', '') on:file(dir .. '/empty', '')
  on:file(dir .. '/motd', 'horse', { sensitive = true })"
run plan --details --save secret.json p.lua
cp "$TMPDIR/stdout" page
run run --verbose --as-planned secret.json p.lua
exits 0 "secrets"
same "the file" "$WORD 600" "$(cat "$dir/key") $(stat -c %a "$dir/key")"
same "who has the secret or its checksum" "" "$(grep -lE "horse|$(sha256sum <"$dir/key" | cut -c1-16)" page secret.json \
  "$TMPDIR/stderr" "$OPSHOST_STATE"/runs/*/journal.jsonl)"

afresh
steps "on:copy('blob', dir .. '/motd')"
cd release
run run ../p.lua
exits 0 "a source is found beside the procedure"
rm ../blob
rolls_back "without the source"
finish
