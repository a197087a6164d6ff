#!/usr/bin/env bash
# A resume after a template, or the source of a copy or archive, was edited.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/cli/site/helpers.sh"
umask 022

# fails BODY: a new run of these steps, which fails. A restart copies out/NAME to out/NAME.live, and fails while the
# file fail.NAME exists. So does the step gate(NAME).
fails() {
  fresh
  rm -rf out
  mkdir out
  touch fail.b
  echo original | tee out/a out/b >out/c
  echo "${TEXT:-one}" >source
  procedure "local on, template = require('ops.ensure').on(ctx, machine), require 'ops.template'
    local function sh(line) machine.run({ 'sh', '-ec', line }, { repeatable = true }) end
    local function step(name, line) ctx:step(name, { run = function() sh(line) end }) end
    local function gate(name) step('gate', 'test ! -e fail.' .. name) end
    local function hosts(body)
      ctx:rolling({ 'a', 'b', 'c' }, { serial = 1 }, function(name)
        ctx:handler('restart', { run = function()
          sh(('test ! -e fail.N; cp out/N out/N.live; echo N >>trace'):gsub('N', name))
        end }, function() body('out/' .. name, name) end)
      end)
    end
    $1"
  run run p.lua
  exits 2 "the run fails: $1"
}
repair() { echo "${1:-two}" >source && rm -f fail.b; }
has() { same "the content of ${*:2}" "$1" "$(cat "${@:2}" | paste -sd ' ')"; }
keeps_old() {
  same "old_content" "$1" \
    "$(python3 -c 'import json, sys; print(*(step["path"] for step in json.load(sys.stdin)["old_content"]), sep=",")' \
      <"$TMPDIR/stdout")"
}
# accept STEPS: resumes with the edit; these steps keep the old content.
accept() {
  run resume last --edited --json
  exits $((${#1} > 0 ? 7 : 0)) "the resume with --edited"
  keeps_old "$1"
}

fails "hosts(function(path) on:template('source', path) end)"
echo two >source
cp state/runs/*/journal.jsonl before.jsonl
run resume last
exits 3 "a plain resume asks"
alike "the question" "opshost: These inputs have changed<*>
  $PWD/source
    a/template out/a
    b/template out/b
<*>handler is unfinished<*>
<*>no terminal<*>--edited [answer.needed]" \
  "$(head -n 6 "$TMPDIR/stderr")"
on_terminal resume last <<<n
exits 5 "a person declines"
holds "the journal is unchanged" cmp before.jsonl state/runs/*/journal.jsonl
run resume last --edited --json
exits 2 "the restart fails again"
keeps_old "a/template out/a"
run resume last
exits 2 "an accepted edit needs no second answer"
repair three
run resume last
exits 3 "a further edit does"
accept "a/template out/a"
says <<END
opshost: these steps keep the old content of edited inputs; a new run will update them:
  $PWD/source
    a/template out/a
END
has "one three three" out/?.live
traced "a b c"
rm source
run resume last --rollback
exits 0 "a rollback needs no source"
has "original original original" out/?.live

fails "gate('b') on:copy('source', 'out/a')"
repair
run resume last
exits 0 "no step has read the source"
fails "on:copy('source', 'out/a', { validate = { 'grep', 'two', '%s' } })"
repair
run resume last
exits 0 "only the failed step has read it"
says_nothing
has two out/a

# A handler that had nothing to do has finished, too.
TEXT=original fails "hosts(function(path, name) on:copy('source', path) if name == 'b' then gate(name) end end)"
repair
accept "a/copy out/a"
has "original two two" out/?
traced "b c"

fails "ctx:cleanup('tidy', function() sh('true') end) hosts(function(path) on:copy('source', path) end)"
repair
accept "a/copy out/a"
has "one two two" out/?.live
traced "a b c"

# Later steps on the path.
fails "hosts(function(path, name) on:copy('source', path) step('check', 'cat ' .. path) gate(name) end)"
repair
accept "a/copy out/a"
has two out/b.live
for later in "on:line(path, 'more')" "on:line(machine.read({ 'pwd' }).stdout:sub(1, -2) .. '/' .. path, 'more')" \
  "step('add', 'echo more >>' .. path)"; do
  fails "hosts(function(path) on:copy('source', path) $later end)"
  repair
  accept "a/copy out/a,b/copy out/b"
  has "one more" out/b.live
done

for later in "cat:two" "echo more >>:one more"; do
  fails "hosts(function(path) on:copy('source', path, { mode = '0600' }) step('later', '${later%:*} ' .. path) end)"
  repair
  run resume last --edited
  has "${later#*:}" out/b.live
done

# The second attempt fails, and the rollback still reaches the steps after it.
fails "hosts(function(path)
  on:copy('source', path, { validate = { 'grep', 'one', '%s' } }) on:file(path .. '.more', '') end)"
repair
run resume last --edited
exits 2 "the edit is invalid"
run resume last --rollback
exits 0 "its rollback"
has "original original" out/a out/b
holds "the later step is undone" test ! -e out/b.more

tar -cf release.tar marks.lua
fails "hosts(function(path) on:archive('release.tar', path .. '.d') end)"
repair
tar -cf release.tar source
accept "a/archive out/a.d,b/archive out/b.d"

# Sources that the run itself rewrites or deletes are not edited.
for own in "on:file('source', 'own')" "step('rewrite', 'echo own >source')" "step('delete', 'rm source')"; do
  fails "on:copy('source', 'out/a') $own gate('b')"
  rm fail.b
  run resume last
  exits 0 "a plain resume"
  says_nothing
  has one out/a
done
fails "on:copy('source', 'out/a') step('only read', 'cat source') gate('b')"
repair
run resume last
exits 3 "a step that names the source does not hide an edit"

render="template.render(machine.read_file('source'))"
for body in "on:file('out/a', $render, { name = 'write' })" \
  "ctx:step('write', { run = function() machine.write_file('out/a', $render) end })"; do
  TEXT='{{ 1 }}' fails "step('earlier', 'true') $body gate('b')"
  repair '{{ 2 }}'
  run resume last
  exits 3 "a template that the script renders"
  accept write
done

# The step changes nothing, so only the record of its source could have the hash.
TEXT='password = hunter2' fails "step('prepare', 'cp source out/a') on:copy('source', 'out/a') gate('b')"
run plan --save plan.json p.lua
same "hashes of a secret" "" "$(grep -hF "$(sha256sum <source | cut -c 1-16)" state/runs/*/journal.jsonl <(grep '"inputs"' plan.json))"
repair 'password = hunter3'
run resume last
exits 3 "an edited secret is noticed"
public=$'password = "{{ 1 }}"\nproxy_pass http://shop;\nssl_certificate_key /etc/shop.key;'
TEXT=$public fails "on:template('source', 'out/a') gate('b')"
repair "$public"
run resume last
exits 0 "a template that only has a new time"
finish
