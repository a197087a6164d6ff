#!/usr/bin/env bash
# The page of a plan, which a person signs: on a terminal, and anywhere with --page.
# shellcheck disable=SC2016  # for Lua
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state NO_COLOR=1

cat >release.lua <<'END'
local machine, procedure = require "local", require "ops.procedure"
local param = procedure.param

return procedure.define {
  summary = "Release a new version of the shop", source = "Shop manual, chapter 4", api = 1,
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
The run may differ where a question mark stands: it looks again there, and may
leave a change out or make it with other values.
All of this runs on this machine.

Questions
  window: Is the maintenance window open? The shop will be slow.
      yes  (assumed; the run asks)
  way: How is the load balancer told?
      ? only the run will know the answer

database:
   1  dump the database: run mysqldump shop
   2? raise the limit: write db.cnf
      - max = 100
      + max = 500
 >  by hand: Take the shop out of the load balancer.
web1, web2, web3 (3), one after the other:
   3? stop: delete {name}/running (cannot be undone)
  install:
     4  create the directory {name}/2.5
     5  run tar -xf /srv/shop-2.5.tar.gz -C {name}
   6? start: run touch {name}/running
   7  clean-up: unlock: delete {name}/lock (cannot be undone)
  ? folder, other folder: already done; checked again
18  start the worker: run worker --daemon
19  note: run touch '\''pid-<stdout of change 18>'\''
  ? watch: unknown from here, because stdout of change 18 is not known before
    the run

Cannot be undone: changes 3, 7
No plan can tell whether commands, SQL and requests can be undone.
A rollback does not take back changes 1, 3, 6, 18, 19
19 changes; the plan is not exact: 1 unknown, 10 reads a change may alter'
run plan --page release.lua --version 2.5
exits 10 "the page in a pipe"
prints "$page"
on_terminal plan release.lua --version 2.5
exits 10 "the page on a terminal"
prints "$page"
run plan release.lua --version 2.5
cp "$TMPDIR/stdout" calls.txt
on_terminal plan release.lua --version 2.5 --details
exits 10 "the calls on a terminal"
prints "$(cat calls.txt)"

printf '{"way": "api"}' >answers.json
run plan --page release.lua --version 2.5 --answers answers.json
holds "an answer that is given" grep -qx '      api  (from --answers)' "$TMPDIR/stdout"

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
printf '%s\n' 'require("local").run { "sh", "-c", "for i in 1 2; do\n  echo $i\ndone" }' >script.lua
run plan --page script.lua word
prints 'script.lua word
All of this runs on this machine.

 1  run sh -c '\''for i in 1 2; do … (3 lines)

No plan can tell whether commands, SQL and requests can be undone.
Not shown in full here, but by --details: change 1
1 change; the plan is exact'
cat >long.lua <<'END'
local machine = require "local"
machine.mkdir("/srv/" .. ("a-long-name/"):rep(8) .. "end")
machine.read({ "true" })
machine.read({ "true" })
machine.run({ "logger", ("数据库"):rep(15) })
END
run plan --page long.lua
exits 10 "long words, and reads in a row"
prints "long.lua
The run may differ where a question mark stands: it looks again there, and may
leave a change out or make it with other values.
All of this runs on this machine.

 1  create the directory /srv/a-long-name/a-long-name/a-long-name/a-long-name/
    a-long-name/a-long-name/a-long-name/a-long-name/end
  ? what follows goes by what is true now
 2  run logger
    '数据库数据库数据库数据库数据库数据库数据库数据库数据库数据库数据库数据库数
    据库数据库数据库'

No plan can tell whether commands, SQL and requests can be undone.
2 changes; the plan is not exact: 0 unknowns, 2 reads a change may alter"
echo 'require("local").exists("/")' >reads.lua
run plan --page reads.lua
exits 0 "nothing to do"
prints 'reads.lua

no changes; the plan is exact'
echo 'local machine = require "local" machine.mkdir("a") machine.read_file("missing")' >fails.lua
run plan --page fails.lua
exits 2 "a plan that ends with an error"
prints 'fails.lua
An error ended this plan: what would follow is missing.
All of this runs on this machine.

 1  create the directory a
  ? unknown from here, because an error ended the plan

1 change; the plan is not exact: 1 unknown, 0 reads a change may alter'
finish
