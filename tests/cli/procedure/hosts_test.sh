#!/usr/bin/env bash
# The hosts that parameters name are looked up before anything begins: a run with a misspelt one could never end.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

# working_on USES: a procedure that changes something for each of --hosts.
working_on() {
  cat >p.lua <<LUA
local machine, procedure = require "local", require "ops.procedure"
return procedure.define { summary = "x", uses = { ["local"] = "change", $1 },
  params = { hosts = procedure.param.hosts { doc = "x" } },
  run = function(ctx, p)
    ctx:rolling(p.hosts, {}, function(name) ctx:step("work", { run = function() machine.mkdir(name) end }) end)
  end }
LUA
}

# No name server knows names below `invalid` (RFC 6761), and where there is none it cannot be asked.
working_on 'ssh = "change"'
for verb in "run" "plan"; do
  run "$verb" p.lua --hosts localhost,wbe2.invalid,127.0.0.1
  exits 4 "$verb: a misspelt name among others"
  holds "it is named" grep -q '^opshost: --hosts: .*"wbe2.invalid"' "$TMPDIR/stderr"
  holds "so is why nothing began" grep -qxF 'Nothing was started: a run keeps its hosts, so it could never finish [procedure.unreachable]' "$TMPDIR/stderr"
  holds "nothing did" test ! -e state/runs -a ! -e localhost
done
run run p.lua --hosts localhost,127.0.0.1
exits 0 "names that lead somewhere"
holds "all are worked on" test -d localhost -a -d 127.0.0.1

# Elsewhere a host may be called as its site likes.
working_on ''
run run p.lua --hosts wbe2.invalid
exits 0 "a procedure that goes to no host by its name"

# There a misspelt name shows only in the middle of the run.
cat >late.lua <<'LUA'
local machine, procedure = require "local", require "ops.procedure"
return procedure.define { summary = "x", uses = { ["local"] = "change", http = "observe" },
  params = { host = procedure.param.host { doc = "x" }, asks = procedure.param.string { doc = "x" } },
  run = function(ctx, p)
    ctx:step("work", { run = function() machine.mkdir(p.host) end })
    ctx:step("ask", { run = function() require("http").get("http://" .. p.asks) end })
  end }
LUA
run run late.lua --host wbe3.invalid --asks wbe3.invalid
exits 4 "a misspelt host, after a change"
hide_ids
same "the way out" 'The run RUN on wbe3.invalid is not finished. To continue: opshost resume RUN
A resume keeps the hosts. If "wbe3.invalid" is misspelt, abandon the run: opshost abandon RUN --reason TEXT' "$(tail -n 2 "$TMPDIR/stderr")"
run run late.lua --host web4 --asks wbe3.invalid
exits 4 "a misspelt name that is no host of the run"
hide_ids
same "the way out" 'The run RUN on web4 is not finished. To continue: opshost resume RUN' "$(tail -n 1 "$TMPDIR/stderr")"

# Of an inventory they are selected as --limit has it.
printf '[web]\nweb[1-3]\n[db]\ndb1\n' >hosts.ini
chosen() {
  holds "$1" test "$(sed -n 's|^\(.*\)/work:$|\1|p' "$TMPDIR/stdout" | xargs)" = "$2"
}
run plan --inventory hosts.ini p.lua --hosts @web
exits 10 "a group"
chosen "its hosts" "web1 web2 web3"
run plan --inventory hosts.ini p.lua --hosts 'db*,web[1-2],!web1'
exits 10 "patterns"
chosen "what they fit, in the order of the inventory" "web2 db1"
run plan --inventory hosts.ini p.lua --hosts 'web[1:2]'
chosen "a range as Ansible writes it" "web1 web2"
run plan --inventory hosts.ini p.lua --hosts 'web[1:3:2]'
chosen "a range with a step" "web1 web3"
run plan --inventory hosts.ini p.lua --hosts '[::1],[fe80::1]:22'
chosen "addresses are no ranges" "[::1] [fe80::1]:22"
run plan --inventory hosts.ini --limit '!web2' p.lua --hosts @web
chosen "those that the limit leaves" "web1 web3"
run plan --inventory hosts.ini --limit @db p.lua --hosts @web
exits 1 "none is left"
first_line 'opshost: --hosts: "@web" selects none of the hosts of hosts.ini that --limit "@db" leaves [usage.parameter]'
run plan p.lua --hosts @web
exits 10 "without an inventory, for a procedure that may look the group up itself"
working_on 'ssh = "change"'
run plan p.lua --hosts @web
exits 1 "a group of nothing"
first_line 'opshost: --hosts: "@web" selects hosts of an inventory; give it with --inventory FILE [usage.parameter]'
working_on ''
rm -rf web* db1 state
run run --inventory hosts.ini p.lua --hosts @web
exits 0 "a run"
holds "works on each, and has their names in its journal" grep -q '"hosts":\["web1","web2","web3"\]' state/runs/*/journal.jsonl
finish
