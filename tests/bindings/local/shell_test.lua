-- ops.shell: a line runs in bash, and ends at a failed statement or pipeline.
-- opshost: not portable
local machine = require "local"
local ops = require "ops"
local t = require "testing"
local test = t.test

local VERBS = { "read", "run" }

-- The result, also of a command that has failed, and the files that it has left in its empty folder.
local function attempt(verb, command, accept)
  local folder = machine.temp()
  local result, failure = ops.try(function() return machine[verb](command, { cwd = folder, accept = accept }) end,
    { "local.exit", "local.signal" })
  result = result or failure.detail
  return { stdout = result.stdout, stderr = result.stderr, ending = result.exit_code or result.signal,
    has_raised = failure ~= nil, has_continued = machine.exists(folder .. "/next") ~= nil }
end

local function outcome(verb, command)
  local seen = attempt(verb, command)
  return { seen.stdout, seen.ending }
end

test("a line without a failure has the result that bash gives it", function()
  for _, line in ipairs {
    "if [[ -d / && a =~ ^(a|b)$ ]]; then echo yes; else echo no; fi | cat", "false &>/dev/null || echo failed",
    "mkdir {releases,shared}; ls | cat", "set -o pipefail; false | true || echo handled",
    "false | true; echo ${PIPESTATUS[0]}", "seq 2 | cat; echo $?", [[echo -ne 'a\tb'; echo 'c\td' | cat]],
    "mkdir new && ls -d $_ | cat; mkdir other && cd $_ && basename $PWD", "false || printf 'code %s' $? | cat",
    "printf '%s ' $# $0 | cat", "set -- 'a b' c; printf '<%s>' \"$@\" | cat", "env | grep -c -i opshost_[sl] || :",
    "if yes | grep -q y; then echo found; else echo flipped; fi", "! seq 3 | grep -q b && echo negated",
    "seq 1 | (exit 3)", "seq 1 | cat; exit 4", "trap 'echo cleaned' EXIT; seq 1 | cat", "seq 1|cat # a | comment",
    "cat <<END | cat\none $((1 | 2)) $(seq 2 | wc -l)\nEND\necho two", "cat <<-'E' |\n\t$(a | b\n\tE\ncat",
    "v=$(cat <<END | tr a b\na)\nEND\n); echo $v", "printf 'a | b &' \\| \"| &\" | cat 2>&1; sleep 0 & wait",
    "# only | a comment", "f() { seq 1 | cat; return 3; }; f || echo $?", "function f { seq \"$1\"; }; f 2 | cat",
    "seq 2 | while read -r l; do echo \"<$l>\"; done", "{ seq 1 | cat; } & wait", "exec echo 'a|b'", "",
    "case a in (a | b) seq 1 | cat ;& c) echo c ;; esac | cat", "echo \"`seq 2 | wc -l`\" ${v:-$(seq 1 | cat)}",
    "a=($(seq 3 | sort -r) # c\n x); printf '%s' \"${a[@]}\" | cat", "for ((i = 0; i < 2; i++)); do seq 1 | cat; done",
    "((seq 1; seq 2) | cat)", "ls missing |& wc -l || true", "sh -c 'echo a >&2' |& cat", "seq 1 \\\n  | cat",
    "exec 9>nine 8>eight; { echo a >&9; echo b >&8; } | cat; cat nine eight", "IFS=1; set -fu; seq 2 | cat",
    "sleep 100 & jobs -p | xargs kill; echo ended", "printf $'a\\'|b' | cat", "time seq 1 | cat", "seq 1 | cat >| f",
    "coproc name { cat; }; seq 1 | cat", "shopt -s extglob\ntouch a b c; ls @(a|b) | cat", "seq 1 | cat;",
    "[[ a=b =~ a=(b|c) ]] && echo $[(1 + 2) * 3]", "(flock -n $fd; seq 1 | cat) {fd}>lock", "cd .; ! seq 1 | cat",
    [[x='a"b'; echo "${x%%'"'*}" | cat]], "set -a; env | sort >f; ! grep opshost_ f",
    "set -a; env >f; grep -c opshost_ f",
    "trap 'echo undo' ERR; grep x /dev/null | wc -l; echo \"<$(grep x /dev/null)>\"; cp missing b",
    "sleep 100 | cat & echo begun; kill $(jobs -p); wait; echo end", "cd .; false || echo $?", "mkdir a; cd $_",
    "f() { false; echo $1; }; if f 1; then echo 2; fi; { for i in 1; do false && :; done; echo 3; } | cat && echo 4",
    "trap 'echo $?; exit 5' EXIT; (trap 'echo inner' 0; seq 1); exit 3",
  } do
    local expected = outcome("read", { "bash", "--norc", "--posix", "-c", line, "/bin/sh" })
    for _, verb in ipairs(VERBS) do t.equal({ line, outcome(verb, ops.shell(line)) }, { line, expected }) end
  end
  for _, verb in ipairs(VERBS) do t.equal(outcome(verb, ops.shell "cat <(seq 2 | sort -r) | cat"), { "2\n1\n", 0 }) end
end)

test("a failure inside a pipeline ends the line", function()
  for line, ending in pairs {
    ["FAIL | true"] = 125,
    ["FAIL | true && touch next"] = 125,
    ["FAIL | grep -v x >new\ntouch next"] = 125,
    ["FAIL | grep -v x >new && mv new old; touch next"] = 125,
    ["FAIL | head -n 1; touch next"] = 125,
    ["FAIL | cat && touch next || true"] = 125,
    ["{ FAIL | cat; touch next; } || true"] = 125,
    ["seq 1 | FAIL | true; touch next"] = 125,
    ["grep x <missing | cat; touch next"] = 125,
    ["grep x missing | cat; touch next"] = 125,
    ["ls *.gz | cat; touch next"] = 125,
    ["sh -c 'exit 2' 2>/dev/null | cat; touch next"] = 125,
    ["sh -c 'kill -9 $$' | cat; touch next"] = 125,
    ["{ exit 3; } | cat; touch next"] = 125,
    ["for i in 1 2; do FAIL | true; done; touch next"] = 125,
    ["f() { FAIL | true; }; f; touch next"] = 125,
    ["if FAIL | grep -q x; then :; else touch next; fi"] = 125,
    ["until FAIL | cat; do :; done; touch next"] = 125,
    ["FAIL | true; exit 0"] = 125,
    ["cat /etc/passwd missing | head -n 1; touch next"] = 125,
    ['echo "${missing:?}" | cat && touch next'] = 125,
    ["FAIL | cat && touch next # no PIPESTATUS"] = 125,
    ["trap : EXIT; set -eux; FAIL | true; touch next"] = 125,
    ["(FAIL | true; touch next); touch next"] = 125,
    ["(v=$(FAIL | true); touch next)"] = 125,
    ["v=`FAIL | true`; touch next"] = 125,
    ["for i in a $(FAIL | cat); do touch next; done"] = 125,
    ["FAIL | cat & wait; touch next"] = 125,
    ["for i in 1; do { FAIL | true; } & done; wait; touch next"] = 125,
    ["touch next$(FAIL | true)"] = "SIGUSR1",
    ["trap : EXIT; touch next$(FAIL | true)"] = "SIGUSR1",
    ["f() { FAIL | true; }; touch next$(f)"] = "SIGUSR1",
    ["touch next <<END\n$(FAIL | true)\nEND"] = "SIGUSR1",
  } do
    for _, verb in ipairs(VERBS) do
      local seen = attempt(verb, ops.shell((line:gsub("FAIL", "cat missing"))))
      t.equal({ verb, line, seen.ending, seen.has_continued }, { verb, line, ending, false })
      t.truthy(seen.stderr:find("in a pipeline, so the line was ended", 1, true), line .. ": " .. seen.stderr)
    end
  end
end)

test("a closed pipe, a search without a match, and a pipeline before `|| true` are no failures", function()
  for _, line in ipairs {
    "yes | head -n 1", "seq 300000 >page; curl -s file://$PWD/page | grep -q 1", "yes | xargs -n 1000 echo | head -n 1",
    "python3 -c 'while True: print(1)' | sed s/1/2/ | grep -m 1 2", "grep x /dev/null | tail",
    "pgrep -f no-such-program | xargs -r kill", "n=$(LC_ALL=C /bin/grep x /dev/null | wc -l)",
    "echo /dev/null | xargs grep x | wc -l", "set -x; grep no-such-user </etc/passwd | cat",
    "(cd /dev && grep x null) | cat", "ls -t *.gz 2>/dev/null | head -n 1",
    "timeout 60 grep x /dev/null | cat", "cat missing | cat || true", "n=$(cat missing | wc -l) || :",
    "for f in /dev/null /dev/null; do grep x $f; done | cat", "g() { grep x /dev/null; }; g | cat; ! g",
    "{ cat missing || true; } | cat", "until cat tried | grep -q .; do echo once >tried; done",
    "while ! cat tried | grep -q .; do echo once >tried; done",
  } do
    for _, verb in ipairs(VERBS) do
      local seen = attempt(verb, ops.shell(line .. "; touch next"))
      t.equal({ verb, line, seen.ending, seen.has_continued }, { verb, line, 0, true })
    end
  end
end)

test("`read` passes code 1 without output on stderr, and continues after a failed statement", function()
  t.equal(outcome("read", ops.shell "false | wc -l; echo other >&2; cat missing 2>/dev/null | wc -l"), { "0\n0\n", 0 })
  t.equal(outcome("run", ops.shell "false | wc -l")[2], 125)
  t.equal(outcome("read", ops.shell "(exit 2) | wc -l")[2], 125)
  t.equal(outcome("read", ops.shell "cat missing; seq 1 | cat"), { "1\n", 0 })
  t.equal(machine.read(ops.shell "cat | tr a b", { stdin = "a" }).stdout, "b")
  local errors = [[sh -c 'printf "a\n\nb" >&2; echo c' | cat]]
  t.equal(attempt("read", ops.shell(errors)).stderr, "a\n\nb")
end)

test("`run` ends the line at its first failed statement, which `accept` never excuses", function()
  for _, line in ipairs { "FAIL; touch next", "FAIL\ntouch next", "seq 1 | FAIL; touch next", "{ FAIL; touch next; }",
    "if true; then FAIL; touch next; fi", "for i in 1 2; do test $i = 1 || touch next; FAIL; done",
    "f() { FAIL; touch next; }; f", "v=$(FAIL; touch next)", "trap 'echo cleaned' EXIT; FAIL; touch next",
    "trap : ERR; FAIL; touch next", "exec 2>/dev/null; FAIL; touch next", "cat <(:); FAIL; touch next",
    "case a in a) FAIL ;& b) touch next ;; esac", "set -e; FAIL; touch next", "(FAIL; touch next)",
    "trap 'rm missing' EXIT; FAIL; touch next", "trap : EXIT ERR; FAIL; touch next", 'eval "FAIL; touch next"',
    'echo "f() { FAIL; touch next; }" >lib; . ./lib; f', "f() { FAIL; touch next; }; name=f; $name",
  } do
    local command = ops.shell((line:gsub("FAIL", "sh -c 'exit 3'")))
    for accept, ending in pairs { [{ 0 }] = 3, [{ 0, 1 }] = 3, [{ 0, 3 }] = 125, [{ 3, 125 }] = 125, any = 125 } do
      local seen = attempt("run", command, accept)
      t.equal({ line, seen.ending, seen.has_raised, seen.has_continued }, { line, ending, true, false })
    end
  end
  t.truthy(attempt("run", ops.shell "trap : EXIT; . ./missing; touch next", { 0, 1 }).has_raised)
  -- The shell itself ignores `set -e` before &&.
  for _, producer in ipairs { "{ cat missing; echo end; }", "for f in missing /dev/null; do cat $f; done", "f",
    "(cd missing && grep x f) 2>/dev/null", "{ grep -q x /dev/null; echo end; }" } do
    local line = ("f() { cat missing; echo end; }; %s | gzip >new && touch next"):format(producer)
    local seen = attempt("run", ops.shell(line))
    t.equal({ line, seen.ending, seen.has_continued }, { line, 125, false })
  end
  for _, verb in ipairs(VERBS) do
    t.truthy(attempt(verb, ops.shell "cat missing | cat && touch next", "any").has_raised)
    t.truthy(attempt(verb, ops.shell "touch $(cat missing | cat) next", "any").has_raised)
  end
end)

test("`accept` excuses the last statement and an `exit`", function()
  for _, line in ipairs { "cd .; FAIL", "cd .; exit 3; touch next", "cd .; seq 1 | FAIL # last", "cd .; true && FAIL",
    "if true; then cd .; FAIL; else touch next; fi", "die() { exit 3; }; false || die; touch next",
    "cat <(:); FAIL", "set +e; false; FAIL", "trap : EXIT; FAIL", "touch lib; . ./lib; FAIL",
    "cd .; FAIL <<END\ntext\nEND",
  } do
    for _, accept in ipairs { { 3 }, "any" } do
      local seen = attempt("run", ops.shell((line:gsub("FAIL", "sh -c 'exit 3'"))), accept)
      t.equal({ line, seen.ending, seen.has_raised, seen.stderr }, { line, 3, false, "" })
    end
  end
  local seen = attempt("read", ops.shell "cat missing | wc -l", "any")
  t.equal({ seen.ending, seen.has_raised }, { 125, false })
end)

test("the messages name the program, say how to allow the failure, and the line's own clean-up runs", function()
  local seen = attempt("run", ops.shell "trap 'echo cleaned' EXIT; PASSWORD=x /bin/sh -c 'exit 2' | cat", { 0, 2 })
  t.equal({ seen.stdout, seen.stderr }, { "cleaned\n", "opshost: sh failed with exit code 2 in a pipeline, so the line "
    .. "was ended. To allow that, write { COMMAND || true; } | ...\n" })
  t.raises("local.exit", "false; true ended with exit code 125 (accepted: {0 to 124, 126 to 137, 139 to 255}); stderr: "
    .. "opshost: false failed with exit code 1, so the line was ended. To allow that, write COMMAND || true", function()
    machine.run(ops.shell "false; true", { accept = "any" })
  end)
end)

test("a line with a syntax error is refused before any of it runs", function()
  local folder = machine.temp()
  for line, problem in pairs {
    ["touch next; echo 'a"] = ": a ' is not closed",
    ["touch next\nif true; then a | b"] = ' in its line 2: "fi" is missing',
    ["touch next; seq 1 |"] = ": a command is missing",
    ["touch next; fi"] = ': "fi" is unexpected',
    ["cat >next <<END\n  END"] = " in its line 2: the here-document has no last line END, without blanks around it",
  } do
    t.raises("usage.argument", "the shell line has a syntax error" .. problem .. "; nothing of it was run", function()
      machine.run(ops.shell(line), { cwd = folder })
    end)
  end
  t.raises("usage.argument", "the shell line traps USR1 or USR2, which opshost needs to check its pipelines; remove "
    .. "these signals from the trap", function() machine.run(ops.shell "trap : INT SIGUSR2; seq 1 | cat") end)
  t.equal(#machine.list(folder), 0)
end)

test("a plan does not take the placeholder of an unknown value for a syntax error", function()
  local folder = machine.temp()
  machine.write_file(folder .. "/stop.lua", [[
    local machine, ops = require "local", require "ops"
    machine.run(ops.shell("cd /; kill " .. machine.run({ "cat", "pid" }).stdout))]])
  local plan = machine.read(ops.shell "/proc/$PPID/exe plan stop.lua", { cwd = folder, accept = { 10 } }).stdout
  t.truthy(plan:find("cd /; kill <stdout of change 1>", 1, true), plan)
end)

test("a loop that outlives the line is not checked", function()
  for _, form in ipairs { "{ %s; }", "(%s)", "for i in 1; do %s; done", "f() { %s; }; f" } do
    local folder, loop = machine.temp(), form:format("read -r l <go; false | true; false; touch alive")
    machine.run(ops.shell("mkfifo go; " .. loop .. " >/dev/null 2>&1 &"), { cwd = folder })
    machine.run(ops.shell "echo >go", { cwd = folder })
    ops.wait_until(function() return machine.exists(folder .. "/alive") ~= nil end, { timeout = "30s", every = "10ms" })
  end
end)
