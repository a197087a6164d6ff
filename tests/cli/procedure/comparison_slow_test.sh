#!/usr/bin/env bash
# The last comparison of a resumed run or a rollback, and the handlers that a caught failure leaves due.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/incident.sh"
umask 022

fails_after() {
  scenario "$1 need('repaired') ${2:-}"
  run run p.lua
  exits 2 "the run fails"
  touch repaired
}
json() { same "$1" "$2" "$(jq -cr "$1" "$TMPDIR/stdout")"; }
differ() { json '[.differences[].path] | join(",")' "$1"; }

fails_after "on:file('a/conf', 'new\n') on:link('a/current', 'two')"
ln -sfn one a/current
resume_anyway last
exits 2 "a link was changed while the run was stopped"
says <<'END'
HH:MM:SS warning: these targets are not as the run has left them:
    link a/current: its target differs; it is a link to one
opshost: the run is finished, but the targets of these steps have changed since, and no later step explains that: link a/current [procedure.differs]
What to do: find out who has changed it; start a new run, or after a rollback restore it by hand.
END
ENTRY='{"is_warning":false,"path":"link a/current","seen":"its target differs; it is a link to one","subject":"a/current"}'
json '[.state, .differences, .not_checked]' "[\"done\",[$ENTRY],[]]"
shown '[.unfinished, .differences]' "[false,[$ENTRY]]"
run show last
holds "show names it" grep -qxF "  link a/current: its target differs; it is a link to one" "$TMPDIR/stdout"
run report last -
holds "so does the report" grep -qF "<li>link a/current: its target differs" "$TMPDIR/stdout"
same "the comparison changes nothing" one "$(readlink a/current)"

mkdir -p site/css
echo page | tee site/index >site/css/main
tar -cf site.tar site
THING="require('ops.ensure').define { kind = 'thing',
  read = function(_, name) return { value = machine.read_file(name) } end,
  apply = function(_, name, wanted) machine.write_file(name, wanted.value) end }"
fails_after "on:file('a/conf', 'new', { mode = '0600', name = 'private' }) on:line('b/conf', 'x=1', { name = 'line' })
  on:tree('site', 'a/site', { name = 'tree' }) on:archive('site.tar', 'b/site', { name = 'archive' })
  on:absent('c/served', { name = 'absent' }) on:directory('shared', { mode = '0700', name = 'directory' })
  local thing = $THING thing(ctx, machine, 'c/conf', { value = 'new' }, { name = 'thing' })"
echo other | tee a/conf b/conf c/conf c/served >a/site/index
rm -r b/site
chmod 0755 shared
resume_anyway last
exits 2 "each kind of step"
differ private,line,tree,archive,absent,directory,thing

RELEASE=2 fails_after "local release = os.getenv 'RELEASE' on:file('a/conf', release, { name = 'kept' })
  on:file('a/new', release, { name = 'removed' }) on:line('b/new', 'x=' .. release, { name = 'line', create = true })
  on:file('c/new', release, { name = 'updated' })"
rm a/new b/new
printf 3 >c/new
RELEASE=3 resume_anyway last --edited
exits 2 "a step that wants another state now does not keep its old content if its target was put back"
differ removed,line

mkdir -p releases/{2,3}
echo 2 | tee releases/2/index >release
echo 3 >releases/3/index
fails_after "local release = machine.read_file('release'):sub(1, 1)
  for _, host in ipairs { 'a', 'b' } do
    on:tree('releases/' .. release, host .. '/site', { name = host .. ' tree' })
    on:line(host .. '/conf', 'x=' .. release, { name = host .. ' line' })
  end"
echo 3 >release
rm -r a/site
echo old >a/conf
resume_anyway last
exits 2 "that is also noticed if the new value comes from a read outside of a fact"
differ "a tree,a line"
json '[.not_checked[].path] | join(",")' "b tree,b line"

fails_after "on:file('a/conf', 'new') on:line('b/conf', 'x=1') on:directory('shared')"
chmod 0640 a/conf
echo y=2 >>b/conf
touch shared/new
run resume last
exits 0 "only the attributes that a step has set count"
says_nothing

fails_after "on:file('a/conf', 'one') on:line('a/conf', 'two') on:copy('b/conf', 'b/copy') on:file('b/conf', 'new')
  on:tree('site', 'c/site') on:file('c/site/index', 'own') on:file('shared/x', '')" \
  "on:absent('shared', { recursive = true })
  ctx:step('write', { run = function() machine.write_file('b/conf', 'newer') end })"
run resume last
exits 0 "subjects and sources that later steps have changed"
says_nothing

fails_after "on:file('a/conf', 'new')" "ctx:step('start', { run = function() machine.run { 'sh', '-c', 'echo >>a/conf' } end })"
run resume last
exits 0 "after a later command"
said 'file a/conf: its content differs; it is a file, 0644 '
said '; "start" ran later, and may have changed it'

fails_after "ctx:each({ 'a' }, {}, deploy) ctx:step('check', { run = function() machine.run { 'true' } end })" \
  "deploy('b')"
echo old | tee a/conf >a/served
resume_anyway last
exits 2 "neither a handler nor another command explains that a finished host is back in its old state"
differ a/conf
run run p.lua
serves "new new old"

fails_after "on:file('a/flag', '') ctx:handler('import', { run = function() machine.run { 'sh', '-c', 'rm a/job' } end },
  function() on:file('a/job', '') end)" "ctx:step('open', { run = function() machine.run { 'sh', '-c', 'gzip a/flag' } end })"
run resume last
exits 0 "unless the command names the path, and a handler also removes it"

fails_after "on:file('shared/job', '')" "ctx:step('clear', { run = function() machine.run { 'sh', '-c', 'rm shared/*' } end })"
run resume last
exits 0 "or a step may have cleared the directory of a new file"

fails_after "on:file('a/conf', 'new') on:file('b/conf', 'new')"
id=$(last_id)
echo 'require("local").write_file("a/conf", "by a script")' >script.lua
run run script.lua
echo other >b/conf
resume_anyway "$id"
exits 2 "a later run explains only what it has changed"
differ "file b/conf"

fails_after "ctx:each(p.hosts, {}, function(host) on:file(host .. '/conf', 'new') end)"
echo other >b/conf
run resume last --skip-host b --json
exits 0 "a skipped host is left out"
json '[.state, (.not_checked[] | .path, .reason)]' '["done","b/file b/conf","skipped with --skip-host"]'
said "b/file b/conf: skipped with --skip-host"

fails_after "ctx:each(p.hosts, {}, function(host) on:file(host .. '/conf', 'new') end)"
run resume last --skip-host a,b,c --json
json '.not_checked | length' 3

fails_after "local thing = $THING thing(ctx, machine, 'c/conf', { value = 'new' }, { name = 'thing' })"
rm c/conf
run resume last --json
exits 0 "a probe without an answer"
said "these steps could not be compared with their targets:"
json '[.not_checked[].path]' '["thing"]'

scenario "ctx:step('first', { run = function() machine.write_file('shared/x', '') end,
  undo = function() machine.stat('repaired') end })
  on:file('a/conf', 'one') on:line('a/conf', 'two') on:directory('b/new') on:file('b/new/x', '') on:file('c/conf', 'new')"
run run p.lua
run resume last --rollback
exits 2 "the last undo fails"
touch repaired
echo new >c/conf
run resume last --json
exits 2 "a file has changed since its undo"
json .state rolled_back
differ "file c/conf"

for catch in "local results = ctx:each({ 'b' }, { on_error = 'collect' }, deploy) ctx:log(#results.failed .. ' failed')" \
  "ctx:try('b', function() deploy('b') end, { 'local.exit' })"; do
  scenario "$catch"
  mv b/restarts b/kept
  mkdir b/restarts
  run run --json p.lua
  exits 7 "the script catches the failure of a handler"
  said "these handlers are still due, because the script has continued after a failure in them or in their bodies. Do their work by hand: b/restart"
  json .due_handlers '["b/restart"]'
  run run p.lua
  said 'the handler "b/restart" is still due: the earlier run'
done
finish
