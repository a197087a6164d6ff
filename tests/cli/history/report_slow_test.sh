#!/usr/bin/env bash
# A run as one HTML file: what is in it, for journals of each format, and that no text of a server becomes markup.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state

# shows TEXT: the page has that text, between its tags.
shows() { holds "the page shows: $1" grep -qF -- "$1" page.txt; }
# page RUN: the report, in page.html, and its text in page.txt. Refuses what a report never has.
page() {
  run report "$1" -
  exits 0 "a report of $1"
  says_nothing
  cp "$TMPDIR/stdout" page.html
  holds "only markup of its own" python3 "$OPSHOST_SOURCE/tests/support/read_report" page.html page.txt
}

cat >app.cnf <<<'limit = 100'
cat >change.lua <<'LUA'
local machine, procedure = require "local", require "ops.procedure"
return procedure.define {
  summary = "Raise a limit", source = "handbook 3.2", uses = { ["local"] = "change" },
  params = { hosts = procedure.param.hosts { doc = "the hosts" } },
  run = function(ctx, p)
    ctx:confirm("window", { text = "Is the <b>window</b> open?" })
    ctx:fact("limit before", function() return machine.read_file("app.cnf") end)
    ctx:each(p.hosts, {}, function(host)
      ctx:step("raise", { run = function()
        if host == "web1" then
          machine.edit("app.cnf", function(text) return (text:gsub("100", "<500>")) end, { repeatable = true })
        end
      end })
    end)
    ctx:step("reload", { repeatable = true, run = function()
      machine.run({ "sh", "-c", "echo '<i>old</i>' >&2; test -e fine" })
    end })
  end,
}
LUA
run run change.lua --hosts web1,web2 --yes
exits 2 "a run that fails"
id=$(ls state/runs)
page last
shows "change.lua on web1, web2"
shows "What failed"
shows "<i>old</i>"
shows "opshost resume $id"
shows "-limit = 100"
shows "+limit = <500>"
shows "Is the <b>window</b> open?"
shows "by --yes of "
shows "handbook 3.2"
touch fine
run resume last
exits 0 "it goes on"
page last
shows "Resumed, then done"
same "only the step that failed has waited for the resume" 1 "$(grep -c "including the wait for a resume" page.txt)"
run show last
holds "\`show\` says so too" grep -qE '^ *reload: done, [0-9.a-z ]+ including the wait for a resume, 2 attempts$' "$TMPDIR/stdout"
holds "nothing has failed" test -z "$(grep -F "What failed" page.txt)"

run report last
exits 0 "into a file"
prints "wrote opshost-$id.html"
same "the file" "600" "$(stat -c %a "opshost-$id.html")"
holds "it is the same" cmp page.html "opshost-$id.html"
run report last "opshost-$id.html"
exits 0 "a report is written anew"
run report last app.cnf
exits 1 "no other file is"
says <<'END'
opshost: app.cnf already exists and is not a report; name another file
`opshost report --help` shows the usage.
END
same "it stays" "limit = <500>" "$(cat app.cnf)"

cat >each.lua <<'LUA'
return require("ops.procedure").define {
  summary = "Fail on each host", uses = { ["local"] = "change" }, params = {},
  run = function(ctx)
    ctx:each({ "web1", "web2" }, {}, function()
      ctx:step("fail", { run = function() require("local").run { "false" } end })
    end)
  end,
}
LUA
run run each.lua
exits 2 "a run that fails on hosts"
page last
shows "What to do: look up the exit code in the program's manual"

cat >overlooks.lua <<'LUA'
local ops, machine = require "ops", require "local"
machine.write_file("out.txt", "x")
ops.each({ "web1" }, { on_error = "collect" }, function() machine.read_file("missing") end)
LUA
run run overlooks.lua
code=$(sed -n 's/.*"k":"result".*"exit_code":\([0-9]*\).*/\1/p' "$(find state/runs -name journal.jsonl | sort | tail -n 1)")
holds "it ends with another code than 0" test "$code" -gt 0
page last
shows "done with exit code $code"
shows "It continued after failed calls"
shows "[group.overlooked]"
holds "it is not green" grep -qF 'class="badge bad"' page.html

# Passwords, and the lines of private files, stay out of journals and reports.
{
  printf 'limit = 100\n#\n#\n#\nkey = verysecret1\n'
  printf '%s\n' '<property name="password" value="verysecret2" />' 'other = 1' 'x: root:verysecret3@tcp(db1)'
} >server.cnf
cp server.cnf private.cnf
cp server.cnf passwords.txt
chmod 0640 private.cnf
chmod 0644 server.cnf passwords.txt
cat >edits.lua <<'LUA'
local machine = require "local"
local function edit(path, from, to, options)
  machine.edit(path, function(text) return (text:gsub(from, to)) end, options)
end
edit("server.cnf", "100", "500")
edit("server.cnf", "other = 1", "other = 2")
edit("server.cnf", "verysecret", "Verysecret")
edit("server.cnf", "Verysecret", "verysecret", { sensitive = true })
edit("private.cnf", "100", "600")
edit("passwords.txt", "100", "700")
machine.write_file("long.cnf", ("limit = 800\n"):rep(20000))
edit("long.cnf", "800", "900")
LUA
run run edits.lua
exits 0 "files with secrets are edited"
page last
shows "+limit = 500"
shows "+other = 2"
shows "server.cnf: only secrets differ"
shows "private.cnf: 2 lines changed"
shows "passwords.txt: 2 lines changed"
shows "long.cnf: 40000 lines changed"
holds "no secret is kept" test -z "$(grep -rliE 'verysecret|limit = [6-9]' state page.html)"

run eval 'require("local").write_file("x", "")'
run run - <<<'require("local").write_file("x", "")'
page last
shows 'local.write_file("x", <0 bytes>)'

# Runs of an older opshost, in each state.
for name in finished killed in_doubt failed; do
  export OPSHOST_STATE=$PWD/$name
  cp -r "$OPSHOST_SOURCE/tests/cli/history/journals_of_format_1/$name/state" "$OPSHOST_STATE"
  page last
  shows "move_database.lua on db1"
done
shows "clean-up: maintenance"
export OPSHOST_STATE=$PWD/killed
run abandon last --reason "moved by hand"
exits 0 "given up"
page last
shows "Its process was killed"
shows "Abandoned: moved by hand"
run report 20261221
exits 0 "one whose file with a value is gone"

# Any text of a server, in each place.
for number in 1 2 0; do
  export OPSHOST_STATE=$PWD/hostile$number
  mkdir -p "$OPSHOST_STATE/runs/20270101-000000-000"
  python3 "$OPSHOST_SOURCE/tests/support/hostile_journal" "$number" state/runs/"$id"/journal.jsonl \
    >"$OPSHOST_STATE/runs/20270101-000000-000/journal.jsonl"
  page last
done
shows '<script>'

finish
