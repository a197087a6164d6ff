-- ops.shell: bash, with the results of /bin/sh for POSIX lines, and the check of pipelines.
local machine = require "local"
local ops = require "ops"
local t = require "testing"
local test = t.test

local function outcome(verb, command, folder)
  local result = machine[verb](command, { cwd = folder or machine.temp(), accept = "any" })
  return { result.stdout, result.exit_code or result.signal }
end

test("the lines of bash work", function()
  for line, expected in pairs {
    ["if [[ -d / ]]; then echo yes; else echo no; fi"] = "yes\n",
    ["false &>/dev/null || echo failed"] = "failed\n",
    ["mkdir {releases,shared}; ls"] = "releases\nshared\n",
    ["set -o pipefail; false | true || echo handled"] = "handled\n",
    ["false | true; echo ${PIPESTATUS[0]}"] = "1\n",
    ["cat <(echo a) | cat"] = "a\n",
    ["echo -e 'a\\tb' | cat"] = "a\tb\n",
    ["mkdir new | cat; mkdir other && cd $_ && basename $PWD"] = "other\n",
  } do
    for _, verb in ipairs { "read", "run" } do
      t.equal({ line, outcome(verb, ops.shell(line)) }, { line, { expected, 0 } })
    end
  end
end)

test("a POSIX line has the result that /bin/sh gives it", function()
  for _, line in ipairs {
    [[echo 'a\nb\tc' 'C:\Users\x64' '\101' | cat]], [[v='a\\b'; echo "$v" -n]], [[echo -n 'a\c'; echo b]], "echo",
    "set -eu; echo | cat; v=$(false; echo continued); echo $v", "set -e; false && true; echo a | cat; false; echo b",
    ". ./missing; echo continued | cat", "touch a B c; echo * [a-c]", "echo $# $0 | cat",
    "GROUPS=wheel SECONDS=soon RANDOM=word; echo $GROUPS $SECONDS $RANDOM",
    "env | grep -c -i -e opshost_start -e LC_ALL",
    "if yes | grep -q y; then echo found; else echo flipped; fi", "! echo a | grep -q b && echo negated",
    "true | false; echo $?", "echo a | (exit 3)", "false | false || echo handled", "echo a | cat; exit 4",
    "trap 'echo cleaned' EXIT; echo a | cat", "cat <<END | cat\none $((1 + 1))\nEND", "echo a | cat # comment",
    "touch .a; echo .*", "echo 'a | b &' \\| \"| &\" | cat 2>&1; sleep 0 & wait",
    "# only | a comment", "f() { echo a | cat; return 3; }; f; echo $?", "v=$(echo a | cat; exit 5); echo $v $?",
    "printf 'a\\nb\\n' | while read -r l; do echo \"<$l>\"; done", "{ echo a | cat; } & wait", "exec echo 'a|b'", "",
  } do
    local expected = outcome("read", { "/bin/sh", "-c", line })
    for _, verb in ipairs { "read", "run" } do
      local seen = outcome(verb, ops.shell(line))
      -- Shells differ in the code of an error of their own.
      if line:find("missing") then seen[2], expected[2] = seen[2] ~= 0, expected[2] ~= 0 end
      t.equal({ line, seen }, { line, expected })
    end
  end
end)

test("LANG does not change the length of a text, and reaches programs", function()
  local line = 'io.write(require("local").read(ops.shell "v=é; echo ${#v}; printf é | wc -m").stdout)'
  local expected = machine.read({ "env", "LC_ALL=C.UTF-8", "/bin/sh", "-c", "v=é; echo ${#v}; echo 1" }).stdout
  local opshost = machine.read(ops.shell "readlink /proc/$PPID/exe").stdout:gsub("\n", "")
  t.equal(machine.read({ "env", "-u", "LC_ALL", "LANG=C.UTF-8", opshost, "eval", line }).stdout, expected)
end)

test("`run` ends the line where a pipeline hides a failure", function()
  for line, ending in pairs {
    ["false | true"] = 125,
    ["false | true && touch next"] = 125,
    ["true | false | true; touch next"] = 125,
    ["for i in 1 2; do false | true; done; touch next"] = 125,
    ["f() { false | true; }; f; touch next"] = 125,
    ["if false | true; then touch next; fi"] = 125,
    ["false | true; exit 0"] = 125,
    ["trap : EXIT; false | true"] = 125,
    ["set -eu; false | true; touch next"] = 125,
    ["(false | true); touch next"] = "SIGUSR1",
    ["for i in 1; do { false | true; } & done; wait; touch next"] = "SIGUSR1",
    ["touch next$(false | true)"] = "SIGUSR1",
    ["(v=$(false | true); touch next)"] = "SIGUSR1",
  } do
    local folder = machine.temp()
    local result = machine.run(ops.shell(line), { cwd = folder, accept = "any" })
    t.equal({ line, result.exit_code or result.signal, #machine.list(folder) }, { line, ending, 0 })
    t.truthy(result.stderr:find("a command in a pipeline failed", 1, true), line .. ": " .. result.stderr)
    t.equal({ line, outcome("read", ops.shell(line))[2] }, { line, 0 })
  end
end)

test("the message says how to allow it, and the line's own clean-up runs", function()
  local failure = t.raises("local.exit", function()
    machine.run(ops.shell "trap 'echo cleaned' EXIT; (exit 2) | cat", { accept = { 0, 2 } })
  end)
  t.equal({ failure.detail.stdout, failure.detail.stderr }, { "cleaned\n", "opshost: a command in a pipeline failed "
    .. "(exit codes 2 0), so opshost ended the line. To allow that, write { COMMAND || true; } | ...\n" })
  t.equal(machine.run(ops.shell "{ grep x /dev/null || true; } | wc -l").stdout, "0\n")
end)

test("waiting for a pipeline in the background is refused, because its failures cannot be seen", function()
  local folder = machine.temp()
  for _, line in ipairs { "false | gzip >new 2>&1 & wait $! && touch next", "false |\n gzip >$(echo new) &\nwait",
    "for d in a b; do false | gzip >${d}.gz & done; wait" } do
    t.raises("usage.argument", "the line waits for a pipeline in the background, whose first commands could fail "
      .. "unnoticed; put the pipeline into braces: { A | B; } &", function()
      machine.run(ops.shell(line), { cwd = folder })
    end)
  end
  t.equal(#machine.list(folder), 0)
end)

test("a loop that outlives the line is not checked", function()
  local folder = machine.temp()
  machine.run(ops.shell "mkfifo go; { read -r l <go; false | true; touch alive; } >/dev/null 2>&1 &", { cwd = folder })
  machine.run(ops.shell "echo >go", { cwd = folder })
  ops.wait_until(function() return machine.exists(folder .. "/alive") ~= nil end, { timeout = "30s", every = "10ms" })
end)
