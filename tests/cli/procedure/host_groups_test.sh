#!/usr/bin/env bash
# Hosts of the inventory by name and by group, also in a resume after the inventory has changed.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

printf '%s\n' lonely '[web]' 'web2 rack=82' web1 '[db]' db1 '[site:children]' web db >hosts.ini
procedure 'local inventory = require "ops.inventory"
  print(inventory.host("web2").vars.rack, #inventory.hosts("@site,!web1"), inventory.hosts("lon*")[1].name)
  ctx:rolling({ "@web" }, {}, function(name)
    ctx:step("mark", { run = function() machine.write_file(name .. "/mark", "") end })
  end)' 'params = { db = require("ops.procedure").param.host {} },'
run eval --inventory hosts.ini 'print(require("ssh").hosts { "@site", "!web1" })'
prints "<hosts web2, db1>"
run eval --inventory hosts.ini 'require("ops.inventory").host("lonly")'
holds "a misspelt host" grep -qF 'the inventory has no host "lonly"; did you mean "lonely"?' "$TMPDIR/stderr"
run run --inventory hosts.ini p.lua --db @web
first_line "opshost: --db takes one host, but @web has 2; name one of them [usage.parameter]"
mkdir web2
run run --inventory hosts.ini p.lua --db @db
exits 2 "the second host fails"
echo other >hosts.ini
mkdir web1
run resume last
exits 3 "the hosts have left the inventory"
mentions "resume with --edited"
run resume last --edited
exits 0 "resumed"
prints $'82\t2\tlonely'
holds "with the recorded group" test -e web1/mark
finish
