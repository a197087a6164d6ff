#!/usr/bin/env bash
# The page of a plan, which a person signs: on a terminal, and anywhere with --page.
# opshost: not portable
# shellcheck disable=SC2016  # for Lua
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state NO_COLOR=1

cat >release.lua <<'END'
local machine, procedure = require "local", require "ops.procedure"
local param = procedure.param

return procedure.define {
  summary = "Release a new version of the shop", source = "Shop manual, chapter 4",
  params = {
    version = param.string { doc = "the version" },
    hosts = param.strings { default = { "web1", "web2", "web3" }, doc = "its servers" },
    grace = param.duration { default = "90s", doc = "time to exit" },
    force = param.boolean { default = false, doc = "also while it is used" },
  },
  uses = { ["local"] = "destroy" },
  run = function(ctx, p)
    ctx:confirm("window", { text = "Is the maintenance window open?\nThe shop will be slow." })
    ctx:choose("way", { text = "How is the load balancer told?", choices = { "by hand", "api" } })
    ctx:group("database", function()
      ctx:step("dump the database", { run = function() machine.run { "mysqldump", "shop" } end })
      ctx:step("raise the limit", {
        done = function() return machine.read_file("db.cnf"):find("500") ~= nil end,
        run = function() machine.edit("db.cnf", function(text) return (text:gsub("100", "500")) end) end,
        undo = function() machine.write_file("db.cnf", "max = 100\n") end })
    end)
    ctx:manual("load balancer", { text = "Take the shop out of the load balancer.", answer = "out" })
    ctx:rolling(p.hosts, { serial = 1 }, function(host)
      ctx:cleanup("unlock", function() machine.delete(host .. "/lock") end)
      ctx:step("stop", { done = function() return machine.exists(host .. "/running") == nil end,
        run = function() machine.delete(host .. "/running") end })
      ctx:step("install", { repeatable = true, undo = function() end, run = function()
        machine.mkdir(host .. "/" .. p.version)
        machine.run({ "tar", "-xf", "/srv/shop-" .. p.version .. ".tar.gz", "-C", host })
      end })
      ctx:step("start", { done = function() return machine.exists(host .. "/running") ~= nil end,
        run = function() machine.run({ "touch", host .. "/running" }) end })
    end)
    ctx:step("folder", { done = function() return machine.exists("/tmp") ~= nil end, run = function() end })
    ctx:step("other folder", { done = function() return machine.exists("/var") ~= nil end, run = function() end })
    local pid = ctx:step("start the worker", {
      run = function() return machine.run({ "worker", "--daemon" }).stdout end }).value
    ctx:step("note", { run = function() machine.run({ "touch", "pid-" .. pid }) end })
    ctx:group("watch", function()
      if pid == "1" then ctx:step("x", { run = function() machine.mkdir("x") end }) end
    end)
  end,
}
END
printf 'max = 100\nother = 1\n' >db.cnf
mkdir web1 web2 web3
touch web1/running web2/running web3/running

page='Release a new version of the shop
release.lua --no-force --grace 1m30s --hosts web1,web2,web3 --version 2.5
Source: Shop manual, chapter 4

this machine
  > dump the database   run mysqldump shop
? ~ raise the limit     write db.cnf
      - max = 100
      + max = 500
        other = 1

  ! by hand: load balancer
        Take the shop out of the load balancer.
this machine, for each {name} of web1, web2, web3 (one at a time)
? - stop               delete {name}/running
  + install            create the directory {name}/2.5
  > install            run tar -xf /srv/shop-2.5.tar.gz -C {name}
? > start              run touch {name}/running (only if needed by then)
  - clean-up: unlock   delete {name}/lock
this machine
  > start the worker   run worker --daemon (change 18)
? > note               run touch '\''pid-<stdout of change 18>'\''

  ? watch: not planned from here, because stdout of change 18 is not known before the run

Questions
  * Is the maintenance window open?
    The shop will be slow.
    The run asks; this plan assumes: yes  [window]
  * How is the load balancer told?
    The run asks  [way]

Cannot be undone
  stop: delete web1/running
  clean-up: unlock: delete web1/lock
  stop: delete web2/running
  clean-up: unlock: delete web2/lock
  stop: delete web3/running
  clean-up: unlock: delete web3/lock

A rollback does not undo
  dump the database
  by hand: load balancer
  start
  start the worker
  note
  If undoing the earlier steps would then do harm, add ctx:point_of_no_return; if not, set
    needs_no_undo = true.

? depends on an earlier change on its host, or on a value that only the run has.
The run repeats its checks after earlier changes, so it may skip, add or alter a change.
This plan is incomplete: the run may make further changes.
19 changes and 1 manual task. A rollback undoes 7 of them.'
run plan --page release.lua --version 2.5
exits 10 "the page in a pipe"
prints "$page"
on_terminal plan release.lua --version 2.5
exits 10 "the page on a terminal"
same "its text" "$(tr -s '\n ' ' ' <<<"$page")" "$(tr -s '\n ' ' ' <"$TMPDIR/stdout")"
same "lines that are wider than the terminal" "" "$(grep '.\{81\}' "$TMPDIR/stdout")"
run plan release.lua --version 2.5
cp "$TMPDIR/stdout" calls.txt
on_terminal plan release.lua --version 2.5 --details
exits 10 "the calls on a terminal"
prints "$(cat calls.txt)"

printf '{"way": "api"}' >answers.json
run plan --page release.lua --version 2.5 --answers answers.json
holds "an answer that is given" grep -qxF '    Answered by --answers: api  [way]' "$TMPDIR/stdout"

run plan --json release.lua --version 2.5
holds "the whole as JSON" python3 - "$TMPDIR/stdout" <<'END'
import json, sys
plan = json.load(open(sys.argv[1]))
assert plan["summary"] == "Release a new version of the shop", plan
assert plan["parameters"]["--hosts"] == "web1,web2,web3", plan["parameters"]
assert plan["questions"][0]["answer"] == "yes" and plan["questions"][0]["by"] == "assumed", plan["questions"]
assert "answer" not in plan["questions"][1], plan["questions"]
assert plan["changes"][0]["says"] == "run mysqldump shop", plan["changes"][0]
END

# A plain script, one that needs nothing, and one that fails.
printf '%s\n' 'assert(... == "word")' 'require("local").run { "sh", "-c", "for i in 1 2; do\n  echo $i\ndone" }' >script.lua
run plan --page script.lua word
# shellcheck disable=SC2016  # the script is text
prints 'script.lua word

this machine
  > run sh -c <3 lines>
        | for i in 1 2; do
        |   echo $i
        | done

1 change.'
cat >long.lua <<'END'
local machine = require "local"
machine.mkdir("/srv/" .. ("a-long-name/"):rep(8) .. "end")
machine.read({ "true" })
machine.read({ "true" })
machine.run({ "logger", ("数据库"):rep(15) })
END
run plan --page long.lua
exits 10 "long words, and reads in a row"
prints 'long.lua

this machine
  + create the directory
      /srv/a-long-name/a-long-name/a-long-name/a-long-name/a-long-name/a-long-name/a-long-name/
      a-long-name/end
? > run logger
      '\''数据库数据库数据库数据库数据库数据库数据库数据库数据库数据库数据库数据库数据库数据库数据库'\''

? depends on an earlier change on its host, or on a value that only the run has.
The run repeats its checks after earlier changes, so it may skip, add or alter a change.
2 changes.'
echo 'local machine = require "local" require("ops").print(machine.run { "a" }) machine.run { "b" }' >prints.lua
run plan prints.lua
holds "printing the result of a change does not end the plan" grep -qxF '2 changes; the plan is exact' "$TMPDIR/stdout"
echo 'require("local").exists("/")' >reads.lua
run plan --page reads.lua
exits 0 "nothing to do"
prints 'reads.lua

No changes.'
echo 'local machine = require "local" machine.mkdir("a") machine.read_file("missing")' >fails.lua
run plan --page fails.lua
exits 2 "a plan that ends with an error"
prints 'fails.lua

this machine
  + create the directory a

  ? not planned from here, because an error ended the plan

An error ended this plan: what would follow is missing.
1 change.'

# A step's own words, and text of a host that must stay text.
cat >words.lua <<'END'
local machine, procedure = require "local", require "ops.procedure"
return procedure.define { summary = "Move <b>it</b>", uses = { ["local"] = "change" }, run = function(ctx)
  ctx:step("s", { title = "switch to the replica", impact = "connections are lost", irreversible = "the cache is lost",
    repeatable = true, undo = function() end, run = function()
      machine.edit("foreign", function() return "new\n" end)
      machine.run { "switch" }
    end })
end }
END
printf '```\n<script>\033[2J\n-- comment\n' >foreign
run plan --markdown words.lua
exits 10 "Markdown"
prints '# ` Move <b>it</b> `

```text
words.lua
```

## this machine

````diff
  > switch to the replica
-       ```
-       <script>\x1b[2J
-       -- comment
+       new
        run switch
````

## Clients may notice

```text
  connections are lost
```

## Cannot be undone

```text
  the cache is lost
```

## Summary

- --details shows every call with all its arguments.
- 2 changes. A rollback undoes none of them.'
run plan --page words.lua
holds "no control character reaches the terminal" grep -qxF '      - <script>\x1b[2J' "$TMPDIR/stdout"

cat >kept.lua <<'END'
local machine = require "local"
machine.edit("db.cnf", function() return "workers = 9\npassword = hunter2\n" end)
machine.run { "redis-cli", "config", "set", "requirepass", "hunter2" }
END
run plan --save kept.json kept.lua
holds "a saved page has the changed lines" grep -qxF '+workers = 9' <(jq -r '.changes[].diff.lines // empty' kept.json)
same "passwords in it" 0 "$(grep -c hunter2 kept.json)"

# Plans a procedure whose body is on stdin.
page_of() {
  cat >body.lua <<END
local machine, items = require "local", { "h1", "h2", "h3", "h4", "h5", "h6", "h7", "h8" }
return require("ops.procedure").define { summary = "s", uses = { ["local"] = "destroy" }, run = function(ctx)
$(cat)
end }
END
  run plan --page body.lua
  exits 10 "$1"
}
has_line() { holds "the line: $1" grep -qxF -- "$1" "$TMPDIR/stdout"; }

page_of "a step that cannot be planned" <<'END'
local value = ctx:step("x", { run = function() return machine.run({ "true" }).stdout end, undo = function() end }).value
ctx:group("h2", function()
  ctx:step("y", { impact = "an outage", irreversible = "data is lost",
    run = function() if value == "a" then machine.delete("db.cnf") end end })
end)
END
has_line '  ? y: not planned from here, because stdout of change 1 is not known before the run   (in h2)'
has_line '  an outage'
has_line '  data is lost'
has_line '1 change. A rollback cannot undo all of them.'
sed -i 's/irreversible = "data is lost",//' body.lua
run plan --page body.lua
has_line '1 change. A rollback undoes the listed ones; it may not undo others.'

page_of "a deletion with an undo, and a task for one host" <<'END'
ctx:group("h2", function()
  ctx:manual("replace the disk", { text = "Pull it.", answer = "ok" })
  ctx:step("x", { run = function() machine.delete("db.cnf") end, undo = function() end })
end)
END
has_line '  ! by hand: replace the disk   (in h2)'
has_line '  x: delete db.cnf (unless the undo of its step restores it)'
has_line '1 change and 1 manual task. A rollback may not undo all of them.'

page_of "a fan-out with a limit" <<'END'
ctx:each(items, { parallel = 2 }, function(name)
  require("ops.ensure").on(ctx, machine):file(name .. ".conf", "a\n")
end)
END
has_line 'this machine, for each {name} of h[1:8] (2 at a time)'

page_of "secrets that contain the name of their item" <<'END'
for _, name in ipairs(items) do require("ops").secret.command { "printf", name .. "-hunter2" } end
ctx:each(items, {}, function(name)
  ctx:step("x", { title = "use " .. name .. "-hunter2", run = function() machine.run { "true" } end })
end)
END
has_line '  > use ***'

printf '[client]\nport = 1\n[server]\nport = 1\n' >two.ini
page_of "the mode of a file, and the section of a setting" <<'END'
ctx:step("write", { run = function() machine.write_file("open", "", { mode = "0666" }) end })
ctx:step("edit", { run = function() machine.edit("two.ini", function(text) return (text:gsub("1\n$", "2\n")) end) end })
END
has_line '  ~ write open (mode 0666)'
same "the diff" $'        [server]\n      - port = 1\n      + port = 2' "$(grep -A 3 two.ini "$TMPDIR/stdout" | tail -n 3)"

page_of "titles that hide their item and what they delete" <<'END'
ctx:each({ "web1", "web2" }, { parallel = 1 }, function(name)
  ctx:step("x", { title = "free space", run = function() machine.delete(name .. "/running") end })
end)
END
has_line '  - free space   (in web2)'
has_line '  free space: delete web2/running'

page_of "ready steps that are done now, after a command that names one of their files" <<'END'
local on = require("ops.ensure").on(ctx, machine)
on:directory("web3")
ctx:step("x", { run = function() machine.run { "rm", "-r", "./web1/" } end })
on:directory("web2")
on:file("web1/running", "")
END
same "only that one is listed" '? ~ web1/running   (only if needed by then)' "$(grep '^. [~+]' "$TMPDIR/stdout")"
has_line 'Unchanged now, and not listed: 2 ready steps on files.'

page_of "guards and preconditions" <<'END'
local function act(name) ctx:step(name, { run = function() machine.run { "true", name } end }) end
ctx:require("there is space", function() return true end)
ctx:guard("it protects nothing", function() return true end, function() end)
act("a")
ctx:require("a has run", function() return machine.exists("a") ~= nil end)
ctx:guard("the others are healthy", function() return true end, function()
  ctx:group("g", function()
    ctx:cleanup("tidy", function() machine.mkdir("tidy") end)
    act("b")
  end)
end)
ctx:wait("b answers", function() return machine.exists("b") ~= nil end)
act("c")
END
same "their lines" '  # requires: there is space
this machine
  > run true a

  # requires: a has run   (not true yet)
this machine
  [ guard: the others are healthy
  > run true b
  + clean-up: tidy   create the directory tidy (not guarded)
  ] end of the guard

  # waits until: b answers
this machine
  > run true c' "$(sed -n '/# requires: there/,/run true c/p' "$TMPDIR/stdout")"

page_of "errors of Lua after a change" <<'END'
ctx:step("a", { run = function() machine.run { "true" } end })
ctx:step("b", { done = function() return ("%x"):format(machine.read({ "echo", "g" }).stdout) == "" end,
  run = function() machine.mkdir("b") end })
ctx:step("c", { run = function() machine.run { machine.read({ "true" }).stdout:match("x"):upper() } end })
END
has_line '  ? not planned: c: Lua error'
has_line '        body.lua:6: attempt to index a nil value'
has_line "  body.lua:4: bad argument #1 to 'format' (number expected, got string)"

page_of "many changes after the point of no return" <<'END'
local function act() machine.run { "true" } end
ctx:step("a", { run = act, undo = act })
ctx:step("b", { run = act })
ctx:step("switch", { run = act, irreversible = "the switch" })
for _, name in ipairs(items) do ctx:step(name, { run = act }) end
END
same "their list" $'A rollback does not undo\n  b\n  all changes after "switch" on this machine' \
  "$(sed -n '/If undoing/q; /does not undo/,$p' "$TMPDIR/stdout")"

printf '%s\n' 'workers = 8' 'auth = {{ pin | b64encode }}' 'user bob none' 'user eve {{ pin }}' '{{ pin | upper }} x' >app.j2
printf '%s\n' 'workers = 4' 'auth = b2xk' 'user eve old' 'OLD x' >app.conf
PIN=new page_of "a template with a secret" <<'END'
require("ops.ensure").on(ctx, machine):template("app.j2", "app.conf", { mode = "0644",
  vars = { pin = require("ops").secret.env "PIN" } })
END
same "its diff has neither the old nor the new secret" '- workers = 4
- auth = ***
- user ***
- ***
+ workers = 8
+ auth = ***
+ user bob none
+ user ***
+ ***' "$(sed -n 's/^      //p' "$TMPDIR/stdout")"

sed -i 's/default = { "web1", "web2", "web3" }/default = {}/' release.lua
run plan --page release.lua --version 2.5
has_line 'release.lua --no-force --grace 1m30s --version 2.5'
finish
