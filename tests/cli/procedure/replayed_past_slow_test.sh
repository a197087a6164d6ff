#!/usr/bin/env bash
# Up to the last change that has taken effect, a resume gives the script what it got the first time.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

# continues WHAT LOG: the retry of the failed command ends the run.
continues() {
  run resume last --in-doubt retry
  exits 0 "$1"
  logged "$2"
}

echo "== reads"
procedure_2 'ctx:step("queue", function()
  local ok, failure = pcall(machine.read_file, "queue/late")
  for _, file in ipairs(machine.list("queue")) do machine.run { "rm", file.path }; sh(file.name) end
  sh(tostring(ok) .. "-" .. failure.code .. "-" .. #machine.list("queue"))
end)'
mkdir queue && touch queue/a queue/b
fails_at b
touch queue/late
same "the file is private" 600 "$(stat -c %a state/runs/*/reads-*)"
continues "results and errors before a finished change are those of the first time" "a b false-local.not_found-1"
same "a finished step has no reads" "" "$(find state -name 'reads-*')"

procedure_2 'ctx:step("varying", function()
  math.randomseed(ops.now() * 1e6)
  machine.run { "true", os.date("%s"), math.random(1e9) }
  for name in pairs { c = 1, a = 1, d = 1, b = 1 } do sh(name, { env = { ID = tostring(math.random()) } }) end
end)'
fails_at c
continues "times, random values and the order of pairs" "a b c d"

reads='ctx:step("s", function() local size = #machine.read_file("conf"); sh "a"; sh "b"; sh("size-" .. size) end)'
for content in "password=hunter2hunter2" "$(seq 200000)"; do
  procedure_2 "$reads"
  echo "$content" >conf
  fails_at b
  same "only a digest is stored" "" "$(grep -rl -e hunter2 -e 199999 state || true)"
  echo other >conf
  asks "returns something else now" --in-doubt retry
  echo "$content" >conf
  continues "a secret or long result is read again" "a b size-$((${#content} + 1))"
done

procedure_2 'ctx:step("s", function() if machine.read_file("conf") ~= "" then sh "a"; sh "b" end end)'
echo password=hunter2hunter2 >conf
fails_at b
: >conf
asks "returns something else now" --in-doubt retry
answers continue
exits 3 "the new read leads past the finished change"
same "offers to use the read that is lost" 0 "$(all_commands | grep -c '=keep' || true)"
answers skip-rest
exits 0 "the rest was done by hand"
logged "a"

for damage in "truncate -s -3" "sed -i s/unlabelled/unlabellex/"; do
  procedure_2 "$reads"
  echo unlabelled >conf
  fails_at b
  same "no other file has the read" 1 "$(grep -rl unlabelled state | wc -l)"
  $damage state/runs/*/reads-*
  asks "before a finished change" --in-doubt retry
done

for answer in "resend migrate after" "continue after"; do
  procedure_2 'ctx:step("s", function() if not machine.exists("made") then sh "migrate" end; sh "after" end)'
  rm -f made
  fails_at migrate
  touch made
  asks '"after"' --in-doubt retry
  answers "${answer%% *}"
  exits 0 "live reads leave out the unfinished change: ${answer%% *}"
  logged "${answer#* }"
done

procedure_2 'ctx:step("s", function() if machine.read_file("conf") ~= "" then sh "migrate" end; sh "after" end)'
echo password=hunter2hunter2 >conf
fails_at migrate
: >conf
asks '"after"' --in-doubt retry
same "offers to resend with a read that is lost" 0 "$(all_commands | grep -c '=resend' || true)"
answers continue
exits 0 "the new read is followed"
logged "after"

procedure_2 'ctx:step("s", function()
  local temp = machine.temp()
  machine.run { "touch", temp .. "/dump" }; sh("load", { env = { FROM = temp } })
end)'
fails_at load
rm -r "$(readlink state/runs/*/temp-*)"
asks "its temporary file" --in-doubt retry

procedure_2 'ctx:step("s", function() sh "a"; assert(sh("b", { accept = "any" }).exit_code == 0, "b failed"); sh "c" end)'
touch fail-b && run run p.lua && rm fail-b
continues "the script checks an exit code itself" "a b c"

procedure_2 'ctx:step("s", function() sh "a"; sh "wrong"; sh "c" end)'
fails_at wrong
sed -i 's/sh "wrong"; //' p.lua
asks "gone from the script" --edited --in-doubt skip
answers continue
exits 0 "the failed line is deleted"
logged "a c"

for inserted in 'sh "new"' 'sh "new"; sh "fails"'; do
  procedure_2 'ctx:step("s", function() sh "a"; sh "by-hand"; sh "c"; sh "by-hand" end)'
  fails_at by-hand
  sed -i "s/sh \"a\";/& $inserted;/" p.lua
  asks "its call 2 was" --edited --in-doubt skip
  touch fail-fails fail-c
  answers continue
  rm fail-fails
  run resume last --in-doubt retry
  rm fail-c
  continues "a skipped command stays skipped after an inserted one" "a $(tr -d '";' <<<"${inserted//sh /}") c by-hand"
done

procedure_2 'ctx:step("s", function() sh "a"; sh "wrong"; sh "c" end)'
fails_at wrong
sed -i 's/"wrong"/"right"/' p.lua
asks "corrected: send neither" --edited --in-doubt skip
answers same
exits 0 "the skipped line is corrected"
logged "a c"

echo "== causes outside of the script"
for lookup in 'ops.secret.env("TOKEN")' 'assert(os.getenv("TOKEN"))'; do
  procedure_2 'ctx:step("s", function() sh "a"; sh("b", { env = { TOKEN = '"$lookup"' } }) end)'
  TOKEN=first-token fails_at b
  run resume last --in-doubt retry
  holds "a missing variable is a plain failure" test "$status" = 1 -o "$status" = 2
  mentions "--answer s@2=retry"
  TOKEN=first-token continues "the retry cures it" "a b"
done
procedure_2 'ctx:step("s", function() sh "a"; sh(assert(os.getenv("TOKEN"))) end)'
run run p.lua
asks "the cause was outside of the script"
TOKEN=b run resume last
logged "a b"

echo "== temporary files"
for rest in 'sh("load", { env = { FROM = temp } })' 'sh "load"
  machine.run { "cat", temp .. "/dump" }' 'sh "load"
  machine.delete(temp, { recursive = true })'; do
  procedure_2 'ctx:step("s", function()
  local temp = machine.temp()
  machine.run { "touch", temp .. "/dump" }; '"$rest"'
end)'
  fails_at load
  same "the report's first answer" =retry "$(grep -m 1 -oE "=(restart|retry)" "$TMPDIR/stderr")"
  answers retry
  exits 0 "the file is still there"
done

echo "== only repeatable changes"
for differs in 'machine.read_file("conf") ~= wanted' 'machine.read({ "cat", "conf" }).stdout ~= wanted'; do
  body='ctx:step("s", function()
    local wanted = machine.read_file("source")
    if '"$differs"' then machine.write_file("conf", wanted); sh("reload", { repeatable = true }) end
    sh "migrate"
  end)'
  for corrected in new corrected old; do
    procedure_2 "$body"
    echo old >conf && echo new >source
    fails_at reload
    echo $corrected >source
    run resume last
    exits 0 "a failed reload is sent again"
    same "the result" "reload migrate $corrected" "$(cat log conf | xargs)"
  done
done
for ((point = 1; ; point++)); do
  procedure_2 "$body"
  echo old >conf && echo new >source
  OPSHOST_KILL_AT=$point run run p.lua 2>/dev/null
  ! grep -qs '"k":"intent".*"reload"' state/runs/*/journal.jsonl || break
  cmp -s conf source || continue
  run resume last
  exits 0 "killed between the write and the reload, at point $point"
  logged "reload migrate"
done

procedure_2 'ctx:step("s", function()
  machine.write_file("conf", machine.read_file("conf") .. "x"); sh("reload", { repeatable = true })
end)'
: >conf
fails_at reload
run resume last
same "a text is appended once" "reload x" "$(cat log conf | xargs)"

echo "== variables"
procedure_2 'local old, site, chosen, seen, id = "", { hosts = { { name = "x" }, { name = "y" } }, gone = 1 }, nil, nil, nil
ctx:require("r", function() seen = "seen"; return true end)
ctx:during("silenced", { enter = function() id = "id"; sh "enter" end, leave = function() sh("leave-" .. id) end,
  verify = function() return true end }, function()
  ctx:step("sets", { undo = function() sh("undo-" .. old) end, run = function()
    old, chosen, site.gone, site.ports = "one", site.hosts[2], nil, { [80] = "\0\255" }
    sh "a"
  end })
  ctx:step("uses", function()
    assert(chosen == site.hosts[2] and site.gone == nil and site.ports[80] == "\0\255")
    sh "b"; sh(old .. "-" .. seen)
  end)
end)'
fails_at b
cp -a state stopped
continues "variables, fields and references" "enter a b one-seen leave-id"
rm -r state && mv stopped state && : >log
rm state/runs/*/variables-*
asks "cannot be restored" --in-doubt retry
asks "cannot be restored" --rollback
logged ""
rm -r state && touch kill-a
run run p.lua 2>/dev/null
run resume last --rollback
exits 0 "an undo has what its killed step had set"
logged "enter a undo-one leave-id"

for loop in 'each({ "x", "y", "z" }, { on_error = "collect" }' 'rolling({ "x", "y", "z" }, { serial = 3 }'; do
  for failing in x z; do
    procedure_2 'local count, list, by_index, sums, report = 0, {}, {}, {}, ""
    local results = ctx:'"$loop"', function(name, index)
      ctx:step("s", function()
        count = count + 1; table.insert(list, name); machine.run { "true" }
        by_index[index], report = name, report
        report = report .. "."
        sums[#name] = (sums[#name] or 0) + 2
        sh(name)
      end)
    end)
    if results.failed[1] then ctx:fail("a host has failed") end
    table.sort(list)
    ctx:step("sum", function() sh(count .. table.concat(list) .. table.concat(by_index) .. sums[1] .. report) end)'
    fails_at $failing
    run resume last --in-doubt retry
    exits 0 "parallel steps share counters and lists"
    same "each host counts once" "3xyzxyz6..." "$(tail -n 1 log)"
  done
done

for repeatable in false true; do
  procedure_2 'local old
  ctx:step("switch", { repeatable = '$repeatable', run = function()
    old = machine.read({ "cat", "current" }).stdout
    machine.write_file("current", "two"); sh("reload", { repeatable = true })
  end })
  ctx:step("tidy", function() sh("delete-" .. old) end)'
  printf one >current
  fails_at reload
  run resume last
  if $repeatable; then answers keep; fi
  exits 0 "a step does not read its own change into a variable"
  logged "reload delete-one"
done

procedure_2 'local host, secret
local function connect() host = host or require("ssh").connect { host = "127.0.0.1" }; return host end
ctx:cleanup("tidy", function() sh("tidy", { repeatable = true }) end)
ctx:step("sets", function() connect(); secret = machine.exists("secret") and machine.read_file("secret") end)
ctx:step("fails", function() sh "b"; return secret and nil end)'
sed -i 's/uses = {/& ssh = "observe",/' p.lua
fails_at b
continues "a cached connection is no lost variable" "tidy b tidy"

procedure_2 'local content
ctx:step("sets", function() content = machine.read_file("conf") end)
ctx:step("fails", function() sh "b"; return content and nil end)'
echo password=hunter2hunter2 >conf
fails_at b
same "a known secret is not stored" "" "$(grep -rl hunter2 state || true)"
asks "content: not stored" --in-doubt retry
answers continue
exits 0 "the operator accepts the loss"
finish
