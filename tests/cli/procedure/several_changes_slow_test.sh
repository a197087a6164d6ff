#!/usr/bin/env bash
# A function with several changes continues at its first unfinished one, or asks before it sends anything.
# shellcheck disable=SC2016  # the backquotes are part of what opshost says
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

three='ctx:step("three", function() sh "a"; sh "b"; sh "c" end)'
procedure_2 "$three"
run plan p.lua
exits 10 "a plan has all changes"
run run p.lua
exits 0 "several changes in one function"
logged "a b c"
holds "older versions cannot resume it" grep -q '"format":7' state/runs/*/journal.jsonl

procedure_2 'ctx:step("three", function() machine.run { "true" }; machine.run { "false" } end)'
run run p.lua
run resume last
exits 3 "a failed change is a question"
hide_ids
alike "the question" 'opshost: p.lua:8: The step "three" <*>not repeatable<*>
  finished:   `true`: succeeded
  unfinished: `false`: it ran and failed: local.exit
The run RUN is waiting for an answer [answer.needed].
<*>no terminal<*>
  retry      send the unfinished change again, and continue
             opshost resume RUN --answer three@2=retry
  skip       the unfinished change is done: continue after it
             opshost resume RUN --answer three@2=skip
--answer may be repeated; --in-doubt retry or skip answers for all changes in doubt
`opshost show RUN` has more commands: restart, skip-rest.' \
  "$(sed -E 's#^opshost: [^ ]*p\.lua#opshost: p.lua#; s#OPSHOST_STATE=[^ ]* ##; /has more commands/q' "$TMPDIR/stderr")"
on_terminal resume last <<<stop
menu() { sed -nE 's/^  (retry|skip|restart|skip-rest)  .*/\1/p' "$TMPDIR/stdout" | xargs; }
same "the menu after a finished change" "retry skip restart skip-rest" "$(menu)"
procedure_2 'ctx:step("one", function() machine.run { "false" } end)'
run run p.lua
on_terminal resume last <<<stop
same "the menu of a step with one change" "retry skip" "$(menu)"

for answer in "retry a b c" "skip a c" "restart a a b c" "skip-rest a"; do
  procedure_2 "$three"
  fails_at b
  run resume last --answer "three=${answer%% *}"
  exits 0 "the answer ${answer%% *}"
  logged "${answer#* }"
done

procedure_2 "$three"
fails_at b
touch fail-c
run resume last --in-doubt retry
rm fail-c
run resume last --in-doubt retry
exits 0 "a function continues twice"
logged "a b c"

procedure_2 'ctx:step("mixed", function() sh "a"; sh("b", { repeatable = true }); sh("c", { repeatable = true }) end)'
fails_at c
run resume last
exits 0 "repeatable changes after the last unrepeatable one are sent again without a question"
logged "a b b c"

procedure_2 'ctx:step("retried", { retry = { times = 2, wait = "1ms" }, run = function(s)
  sh "a"; machine.run({ "test", "-e", "second" }, { repeatable = true, accept = "any" })
  if s.attempt == 1 then machine.stat("missing") end
  sh "b" end })'
run run p.lua
exits 0 "the option retry continues too"
logged "a b"

procedure_2 'local step = ctx:step("values", function()
  local first = sh "a"
  local ok, failure = pcall(sh, "b")
  sh(first.stdout:match("%a") .. "-" .. tostring(ok) .. "-" .. failure.code .. "-" .. failure.detail.exit_code)
  sh "d"
  return first.exit_code
end)
ctx:step("uses it", function() sh("value-" .. step.value) end)'
touch fail-b
fails_at d
run resume last --in-doubt retry
exits 0 "finished changes return their results and raise their errors"
logged "a a-false-local.exit-1 d value-0"

procedure_2 'ctx:step("account", { done = function() return machine.read_file("log") ~= "" end,
  run = function() sh "create"; sh "grant" end })'
fails_at grant
asks "unfinished: "
run resume last --in-doubt retry
exits 0 "done does not hide a failed second change"
logged "create grant"

procedure_2 'ctx:step("edit", function()
  local edit = machine.edit("conf", function(text) return text .. "more" end)
  sh "a"; sh(edit.changed and "changed" or "unchanged") end)'
printf old >conf
fails_at a
run resume last --in-doubt retry
exits 0 "a helper is one call, whose own reads do not count"
same "the file" oldmore "$(cat conf)"
logged "a changed"

echo "== continuing could be wrong"
procedure_2 'ctx:step("reads", function() local size = #machine.read_file("log"); sh "a"; sh("b"); sh("size-" .. size) end)'
fails_at b
rm state/runs/*/reads-*
asks "it calls local.read_file before a finished change" --in-doubt retry
logged a
answers continue
exits 0 "the operator accepts the read"
logged "a b size-2"

procedure_2 'ctx:step("reads later", function() sh "a"; machine.read_file("log"); sh "b" end)'
fails_at b
run resume last --in-doubt retry
exits 0 "a read after the finished changes is no obstacle"

procedure_2 'local first = machine.read_file("first")
ctx:step("differs", function() sh(first); sh "b" end)'
printf a >first
fails_at b
printf other >first
asks "its call 1 was local.run" --in-doubt retry
asks "its call 1 was local.run" --in-doubt retry --edited
logged a
answers restart
exits 0 "restart ends it"
logged "a other b"

procedure_2 'local second = machine.read_file("second")
ctx:step("differs", function() sh "a"; sh(second) end)'
printf b >second
fails_at b
printf other >second
asks "its call 2 was local.run" --in-doubt retry
asks "its call 2 was local.run" --in-doubt retry
run resume last --in-doubt retry --edited
exits 0 "with --edited the unfinished change may differ"
logged "a other"

procedure_2 'local is_short = machine.exists("short")
ctx:step("returns", function() sh "a"; if not is_short then sh "b" end end)'
fails_at b
touch short
asks "it now returns before local.run" --in-doubt retry

asks "it now returns before local.run" --in-doubt retry --edited

procedure_2 'ctx:step("once", function()
  if not machine.exists("made") then machine.write_file("made", ""); sh "reload" end end)'
fails_at reload
rm state/runs/*/reads-*
asks "it now returns before local.write_file" --in-doubt retry

for first in "" 'sh "a"'; do
  procedure_2 'local old = machine.read_file("conf")
ctx:step("appends", function() '"$first"' machine.write_file("conf", old .. "x"); sh "b" end)'
  : >conf
  fails_at b
  asks "was local.write_file" --in-doubt retry --edited
  same "the file" x "$(cat conf)"
done

procedure_2 'ctx:step("finally", function()
  sh "stop"
  local ok, failure = pcall(sh, "migrate")
  sh("start", { repeatable = true })
  if not ok then error(failure, 0) end
end)'
fails_at migrate
asks "further changes after the failure" --in-doubt retry

procedure_2 'ctx:step("first", function() sh "a" end)
ctx:step("slow", function() machine.run({ "sh", "-c", "echo slow >>log; exec sleep 60" }, { timeout = "2s" }) end)'
fails_at a
asks "it was given for another doubt" --in-doubt retry
logged "a slow"

procedure_2 'ctx:handler("build", { repeatable = false, run = function() sh "build"; sh "restart" end }, function()
  ctx:rolling({ "x", "y" }, { max_fail = 1 }, function(name)
    ctx:step("change", { repeatable = true, run = function() sh(name) end })
  end)
end)'
touch fail-y
fails_at restart
rm fail-y
run resume last --in-doubt retry
exits 0 "a continued handler runs again for the changes of the resume"
logged "x build y restart build restart"

procedure_2 'ctx:step("fan-out", function() ops.each({ "a", "b" }, { parallel = 1 }, function(name) sh(name) end) end)'
fails_at b
asks "inside a fan-out" --in-doubt retry
asks "inside a fan-out" --in-doubt skip
logged a

procedure_2 'ctx:cleanup("start", function() sh("start", { repeatable = true }) end)
ctx:step("migrate", function() sh "stop"; sh "migrate" end)'
fails_at migrate
asks "a clean-up has run since" --in-doubt retry
answers restart
exits 0 "after a clean-up the operator restarts"
logged "stop start start stop migrate start"

procedure_2 'ctx:step("long", function()
  local long = machine.run { "seq", "20000" }
  sh("code-" .. long.exit_code); sh "b"
  if machine.exists("uses") then sh("bytes-" .. #long.stdout) end
  return long
end)'
fails_at b
run resume last --in-doubt retry
exits 0 "a long output that the function does not use"
logged "code-0 b"
rm -r state && : >log && touch uses
fails_at b
asks "which the journal has only in part" --in-doubt retry
logged "code-0 b"

procedure_2 'ctx:step("skipped", function() sh("got-" .. sh("a").exit_code) end)'
fails_at a
asks "which the journal does not have" --in-doubt skip
logged ""

procedure_2 'ctx:step("callback", function()
  local old
  machine.edit("conf", function(text) old = text; return "new" end)
  sh "a"; sh("was-" .. old) end)'
printf old >conf
fails_at a
asks "a callback of local.edit may have set variables" --in-doubt retry

procedure_2 'local password = ops.secret.env("PASSWORD")
ctx:step("masked", function() sh("a", { env = { PASSWORD = password } }); sh "b" end)'
PASSWORD=first-password fails_at b
holds "the journal has no password" test -z "$(grep -r first-password state)"
PASSWORD=other-password asks "its call 1 was local.run" --in-doubt retry
mv state/runs/*/digest-key key
PASSWORD=first-password asks "the key for comparing them is missing here" --in-doubt retry
mv key "$(echo state/runs/*)/digest-key"
PASSWORD=first-password run resume last --in-doubt retry
exits 0 "a masked call is compared by its digest"
logged "a b"

procedure_2 'ctx:step("rejects", function() if sh("a").stdout:find("done") then error("bad output") end end)'
run run p.lua
asks "with the recorded results of its changes it fails again"

procedure_2 'ctx:step("both", { whole = false, run = function() sh "a"; sh "b" end })'
fails_at b
sed -i 's/whole = false/whole = true/' p.lua
asks "it began without whole = true" --edited --in-doubt retry
logged a

procedure_2 'ctx:step("both", { whole = true, run = function() sh("a", { repeatable = true }); sh "b" end })'
touch kill-b
run run p.lua 2>/dev/null
sed -i 's/whole = true/whole = false/' p.lua
asks "its calls were not recorded" --edited
logged "a b"

echo "== undos"
undo='ctx:step("migrate", { run = function() sh "migrate" end, undo = function() sh "drop"; sh "restore" end })'
procedure_2 "$undo"
run run p.lua
touch fail-restore
run resume last --rollback
rm fail-restore
run resume last --in-doubt retry
exits 0 "an undo continues"
logged "migrate drop restore"

echo "== killed at every point"
point=0 code=137 asked=0
while ((code == 137)); do
  point=$((point + 1))
  procedure_2 'ctx:step("three", function() sh "a"; machine.edit("conf", function(text) return text .. "x" end); sh "c" end)'
  : >conf
  OPSHOST_KILL_AT=$point run run p.lua 2>/dev/null
  code=$status
  ((code == 137)) || break
  grep -qs '"k":"start"' state/runs/*/journal.jsonl || continue
  run resume last
  if ((status == 3)); then
    asked=$((asked + 1))
    case $(grep -m 1 unfinished: "$TMPDIR/stderr") in
      *' a`'*) grep -q a log ;; *' c`'*) grep -q c log ;; *) test -s conf ;;
    esac && answer=skip || answer=retry
    run resume last --in-doubt "$answer"
  fi
  same "killed at point $point" "a c x" "$(cat log conf | xargs)"
done
exits 0 "a run with fewer than $point points"
holds "it was killed at many, and asked at some" test "$point" -gt 10 -a "$asked" -gt 0
finish
