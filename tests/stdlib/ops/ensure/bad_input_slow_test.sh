#!/usr/bin/env bash
# Bad input and foreign changes: a clear error, and the target is as it was.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/files.sh"

afresh
# refuses STEP CODE TEXT
refuses() {
  before=$(picture)
  steps "$1"
  run run p.lua
  mentions "[$2]"
  mentions "$3"
  same "the state after $1" "$before" "$(picture)"
  rolls_back "$1"
}
refuses "on:file(dir .. '/motd', 'x', { validate = { 'sh', '-c', 'echo bad line; exit 3', '%s' } })" ensure.invalid \
  "cannot write $dir/motd: sh rejects the new content with exit code 3: bad line"
CHECKED="on:file(dir .. '/motd', 'x', { validate = { 'grep', 'first', '%s' } })"
steps "$CHECKED"
run plan p.lua
exits 2 "a plan runs validate"
mentions "grep rejects the new content with exit code 1 [ensure.invalid]"
steps "on:directory(dir .. '/included') $CHECKED"
run plan --page p.lua
exits 10 "a plan in which an earlier change may cure the file"
shows "not validated: grep rejects the new content"
steps "on:file(dir .. '/motd', 'x', { validate = { 'not-installed', '%s' } })"
run plan --page p.lua
exits 10 "a plan without the program"
shows "not validated: not-installed"
same "what the plans have left" "" "$(find "$TMPDIR" -name motd)"
refuses "on:file(dir .. '/motd', 'x', { validate = { 'true' } })" usage.argument 'needs "%s"'
refuses "on:template('conf.j2', dir .. '/motd')" template.undefined "conf.j2:1"
echo '{% include "other" %}' >include.j2
refuses "on:template('include.j2', dir .. '/motd')" template.value "include.j2:1: the included template other was not found"
refuses "on:file(dir .. '/no/file', 'x')" ensure.refused "/no does not exist"
refuses "on:file(dir .. '/old', 'x')" ensure.refused "it is a directory"
refuses "on:file(dir .. '/motd', 'x', { owner = 'no-such' })" ensure.refused "the user no-such does not exist"
refuses "on:file(dir .. '/motd', 'x', { mode = 'u+x' })" usage.argument "must be octal"
refuses "on:file(dir .. '/motd', tostring(ops.secret.hide('long-secret')))" secret.placeholder "ops.secret.format"
refuses "on:absent(dir .. '/old')" ensure.refused "not empty"
refuses "on:absent(dir .. '/old/deep/..')" usage.argument "must end with the name"
refuses "on:link(dir .. '/old', 'x')" ensure.refused "it is a directory"
refuses "on:line(dir .. '/none', 'x')" ensure.refused "create = true"
refuses "on:line(dir .. '/motd', 'max-age=1', { match = '^max-age=' })" usage.argument "Lua pattern"
refuses "on:line(dir .. '/motd', 'x', { after = 'nothing' })" ensure.refused "no line matches"
refuses "on:setting(dir .. '/motd', 'a', 1)" usage.argument "does not show its format"
printf '\377\376a\0' >"$dir/wide"
refuses "on:line(dir .. '/wide', 'x')" ensure.refused "UTF-16"
echo '# BEGIN opshost' >"$dir/half"
refuses "on:block(dir .. '/half', 'x')" ensure.refused "markers in line 1"

head -c -9 shop.tar.gz >cut.tar.gz
tar -cf whole.tar blob conf.j2
head -c 1024 whole.tar >cut.tar
tar -cPf up.tar --transform 's|^|../|' blob
tar -cPf absolute.tar --transform "s|^|$dir/|" blob
ln -s "$dir" door
tar -cf through.tar --transform 's|^blob|door/blob|' door blob
refuses "on:archive('cut.tar.gz', dir .. '/a/b')" ensure.archive "unexpected end of file"
refuses "on:archive('cut.tar', dir .. '/a/b')" ensure.archive "truncated"
for name in up absolute through; do refuses "on:archive('$name.tar', dir .. '/a')" ensure.archive "leads outside"; done
refuses "on:archive('whole.tar', dir .. '/old')" ensure.refused "not empty"

afresh
before=$(picture)
steps "on:file(dir .. '/motd', 'second\n')"
run plan --save plan.json p.lua
echo foreign >"$dir/motd"
run run --as-planned plan.json p.lua
exits 5 "a file that changed after the plan"
same "the file" foreign "$(cat "$dir/motd")"

afresh
run run p.lua
echo foreign >>"$dir/motd"
run resume --rollback last
exits 2 "a file that changed after the run"
mentions "cannot restore $dir/motd: it has changed since the step"
mentions "+foreign"
same "the file" $'second\nforeign' "$(cat "$dir/motd")"
echo second >"$dir/motd"
rolls_back "without the foreign change"

run run p.lua
rm -r "$OPSHOST_STATE"/runs/*/backups-*
run resume --rollback last
mentions "[ensure.no_backup]"

afresh
steps "on:file(dir .. '/motd', 'x', { validate = { 'sh', '-c', 'echo foreign >$dir/motd', '%s' } })"
run run p.lua
mentions "changed by somebody else while the step ran"
run resume --rollback last
exits 0 "a file that changed during the step"
same "the file" foreign "$(cat "$dir/motd")"

afresh
steps "on:directory(dir .. '/new') on:archive('whole.tar', dir .. '/app')"
run run p.lua
touch "$dir"/{new,app}/log
echo edit >>"$dir/app/blob"
run resume --rollback last
mentions "somebody else has changed these files since the step: $dir/app/blob"
rm "$dir/app/blob"
run resume --rollback last
exits 0 "directories with new files"
mentions "/new remains, because it is not empty"
same "what remains" "log log" "$(ls -A "$dir/app") $(ls -A "$dir/new")"

# The journal masks what follows these texts in the name of a step.
for arguments in "'password=new', { match = '^password=' }" "'API_TOKEN=new'" "'secret=\"new\"', { match = 'secret=\"' }"; do
  afresh
  steps "on:line(dir .. '/motd', $arguments)"
  run run p.lua
  exits 0 "the line $arguments"
  rolls_back "the line $arguments"
done

afresh
mkfifo reached proceed
steps "on:file(dir .. '/motd', 'x', { validate = { 'sh', '-c', 'echo >$PWD/reached; read x <$PWD/proceed', '%s' } })"
"$OPSHOST" run p.lua &
read -r <reached
{ kill -KILL $! && wait $!; } 2>/dev/null || true
echo >proceed
rolls_back "killed while its script runs"
finish
