#!/usr/bin/env bash
# A resumed step does not overwrite a file that has changed since its recorded read.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

READ='local old = machine.read_file("conf")'
WRITE='machine.write_file("conf", old .. " edit")'

# stopped BODY: the command `stop` of a step has failed, and conf is as the step has read it.
stopped() {
  procedure_2 'ctx:step("s", function() '"$1"'; sh "start" end)'
  rm -rf conf* new
  printf old >conf
  fails_at stop
}
# repaired BODY: the same, but somebody has edited conf since, and the resume has asked.
repaired() {
  stopped "$1"
  printf repair >conf
  asks "is about to overwrite $PWD/conf on this machine" --in-doubt retry --yes
}
has() { same "the file $1" "$2" "$(cat "$1")"; }
offers() { same "the answers" "$1" "$("$OPSHOST" show last | sed -nE 's/.* \(([a-z-]+)\): .*opshost resume .*/\1/p' | xargs)"; }

echo "== the question"
COPIED="$READ"'; machine.run { "cp", "conf", "conf.bak" }; sh "stop"; '"$WRITE"
repaired "$COPIED"
has conf repair
offers "follow overwrite restart skip-rest"
mentions "this has used the old content, and is not repeated: \`cp conf conf.bak\`"
asks "is about to overwrite" --in-doubt retry
cp -a state asked
cp "$TMPDIR/stderr" question
for outcome in "follow:repair edit:" "overwrite:old edit:" "restart:repair edit:stop " "skip-rest:repair:"; do
  IFS=: read -r answer content repeated <<<"$outcome"
  rm -r state && cp -a asked state && cp question "$TMPDIR/stderr" && printf repair >conf && : >log
  answers "$answer"
  exits 0 "the answer $answer"
  has conf "$content"
  [[ $answer == skip-rest ]] || logged "${repeated}start"
done

stopped "$READ"'; machine.write_file("conf.bak", old); sh "stop"; '"$WRITE"
printf repair >conf
run plan --resume last --in-doubt retry
exits 10 "the plan of the resume"
holds "it shows the question" grep -q "is about to overwrite $PWD/conf" "$TMPDIR/stdout"
holds "and the new content" grep -q '"conf", "repair edit"' "$TMPDIR/stdout"
on_terminal resume last --in-doubt retry <<<follow
exits 0 "the answer at a terminal"
logged "stop start"
has conf "repair edit"
has conf.bak repair

echo "== other reads and writes"
repaired 'local old = machine.read({ "cat", "./conf" }).stdout; sh "a"; sh "stop"
  machine.run(ops.shell "cat >conf", { stdin = old .. " edit" })'
answers follow
has conf "repair edit"

repaired "$READ"'; machine.write_file("new", old .. " edit"); sh "stop"; machine.run { "mv", "-f", "new", "conf" }'
answers follow
has conf "repair edit"

for body in \
  'machine.checksum("conf"); machine.run { "cp", "conf", "new" }; sh "stop"; machine.run { "install", "-m", "600", "new", "conf" }' \
  "$READ"'; machine.write_file("new", old); machine.run { "cp", "new", "conf.2" }; sh "stop"; machine.run { "mv", "conf.2", "conf" }' \
  "$READ"'; machine.write_file("conf", "maintenance"); sh "stop"; '"$WRITE" \
  "$READ"'; sh(old); sh "stop"; machine.delete("conf")'; do
  repaired "$body"
  offers "restart overwrite skip-rest"
  has conf repair
done
answers overwrite
exits 0 "a step that cannot follow may overwrite"

stopped 'local is_new = not machine.exists("new"); sh "a"; sh "stop"; if is_new then machine.write_file("new", "") end'
printf repair >new
asks "is about to overwrite $PWD/new" --in-doubt retry
answers follow
has new repair

stopped "$COPIED"
rm conf && mkdir conf
asks "cannot check whether that has changed" --in-doubt retry
rmdir conf && printf old >conf
run resume last
exits 0 "the file can be read again"

# A step with only repeatable changes starts afresh, but takes the old content for a file that it has replaced.
procedure_2 'ctx:step("s", function()
  machine.write_file("new", machine.read_file("conf") .. " edit")
  machine.run({ "cp", "new", "conf" }, { repeatable = true }); sh("reload", { repeatable = true })
end)'
printf old >conf
fails_at reload
printf repair >conf
asks "is about to overwrite"
answers restart
has conf "repair edit"

echo "== no question"
for own in 'sh "a"' 'machine.write_file("conf", "maintenance")' 'machine.run { "mv", "conf", "conf.bak" }' \
  'machine.write_file("new", "maintenance"); machine.run { "mv", "new", "conf" }'; do
  stopped "$READ; $own; sh \"stop\"; $WRITE"
  run resume last --in-doubt retry
  exits 0 "the step's own change: $own"
  has conf "old edit"
done
stopped "$COPIED"
printf 'old edit' >conf
run resume last --in-doubt retry
exits 0 "the edit was made by hand"

echo "== kills"
repaired "$READ"'; machine.write_file("new", old .. " edit"); sh "stop"
  machine.run({ "cp", "new", "conf" }, { repeatable = true })'
rm -r asked && cp -a state asked
follow=$(grep -oE "resume [0-9].*=follow'" "$TMPDIR/stderr")
for ((point = 1; ; point++)); do
  rm -r state && cp -a asked state && printf repair >conf && printf 'old edit' >new
  OPSHOST_KILL_AT=$point eval "run $follow" 2>/dev/null
  ! grep -q '"k":"intent".*"start"' state/runs/*/journal.jsonl || break
  eval "run $follow"
  exits 0 "killed at point $point"
  has conf "repair edit"
done

echo "== an undo"
procedure_2 'ctx:step("s", { run = function() sh "a" end, undo = function() '"$COPIED"' end })'
printf old >conf && touch fail-stop
run run p.lua
run resume last --rollback
rm fail-stop && printf repair >conf
asks "is about to overwrite" --in-doubt retry
answers follow
exits 0 "an undo follows the new content"
has conf "repair edit"
finish
