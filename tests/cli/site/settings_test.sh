#!/usr/bin/env bash
# Settings of site.lua and of copies are merged and validated; copies know their base; `check` follows modules.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/cli/site/helpers.sh"

export OPSHOST_SCRIPTS=.
steps 'require "hotdb.site" mark(ctx, "a")'
mkdir ark hotdb
echo 'return { parallel = 2, times = { grace = "1s" } }' >ark/site.lua
site 'settings = { ark = { times = { grace = "45s" }, drds_ports = { 1 }, zookeeper_port = 7, recovery = { attempts = 9 } } },
  own = require "ark.recovery.settings"'
run eval 'local r, s = require "ark.recovery.settings", require "ark.site"
  print(s.times.grace, s.times.broker_grace, #s.drds_ports, s.parallel, r.attempts, r.commands.zookeeper_state[6], r == require("site").own)'
exits 0 "settings apply, also to a module that site.lua requires"
prints $'45s\t60s\t1\t2\t9\t7\ttrue'
run scripts settings ark
same "their origins" 'parallel ./ark/site.lua 2
swarm_port default 4000
times.grace ./site.lua "45s"' "$(grep -E '^(parallel|swarm_port|times.grace) ' "$TMPDIR/stdout" | tr -s ' ')"
site 'settings = { ark = { recovery = {}, deployment = {} }, hotdb = {}, tianqing = {} }'
run check .
exits 0 "all defaults have their declared types"

while IFS='|' read -r settings message; do
  site "settings = { $settings }"
  run run p.lua
  exits 1 "$settings"
  said "$message"
done <<'END'
hotdb = { times = { swich = "3m" } }|in settings.hotdb, the setting "times.swich" is unknown, so the library does not read it; did you mean "switch"?
hotdb = { times = { node_start = "20 minutes" } }|"times.node_start" must be a duration such as "90s" or "20m", got "20 minutes"
ark = { database_stop_order = { "ark_metadb" } }|has "ark_metadb", which is not in databases; did you mean "ark-metadb"?
ark = { database_stop_order = { "ark-metadb" } }|"database_stop_order" lacks "hitsdb-mysql_dbpaas" of databases
ark = { drds_ports = 3306 }|"drds_ports" must be a list of number, got 3306
ark = { recovery = { recoveries = { { procedure = "brokr" } } } }|has "brokr", which is not in ark.recovery; did you mean "broker"?
hotbd = {}|settings has the unknown library "hotbd"; did you mean "hotdb"?
END
site 'setings = {}'
run check site.lua
exits 1 "a misspelt key"
said 'opshost does not read the key "setings"; did you mean "settings"?'
rm site.lua
echo 'return { times = { node_start = "20 minutes" } }' >hotdb/site.lua
run run hotdb.upgrade.pair
said './hotdb/site.lua: the setting "times.node_start" must be a duration'
echo 'return { times = { swich = "3m" } }' >hotdb/site.lua
OPSHOST_SCRIPTS='' run check hotdb/site.lua
exits 1 "an unknown setting in a copy"
traced ""
rm -r ark hotdb

run scripts export . ark.lib.pairs
sed -i '1s/.*/-- as it was/' ark/lib/pairs.lua ark/lib/.pairs.lua.base
echo '-- ours' >>ark/lib/pairs.lua
sed -i 's/$/\r/' ark/lib/pairs.lua
run eval 'require "ark.lib.pairs" return 1'
says <<'END'
HH:MM:SS warning: the built-in ark.lib.pairs has changed since ./ark/lib/pairs.lua was copied from it; `opshost scripts diff ark.lib.pairs` shows how
END
run scripts diff
same "two diffs" "--- built in, when it was copied
+++ ./ark/lib/pairs.lua
+-- ours
--- built in, when it was copied
+++ built in, now
--- as it was" "$(grep '^[-+]' "$TMPDIR/stdout" | head -n -1)"
run scripts merged ark.lib.pairs
run eval 'require "ark.lib.pairs" return 1'
exits 0 "after the merge"
says_nothing

mkdir -p own/lib
printf '%s\n' 'local M = {}' 'function M.deploy(host) host:mkdirs("x") prnt(1) end' 'return M' >own/lib/tools.lua
printf '%s\n' 'local tools = require "lib.tools"' 'tools.deplyo()' 'tools.deploy()' >own/main.lua
for argument in own own/main.lua; do
  run check "$argument"
  exits 1 "check $argument"
  said 'own/main.lua:2:7: own/lib/tools.lua has no function "deplyo"; did you mean "deploy"?'
  said 'own/lib/tools.lua:2:30: perhaps a mistake: no object of opshost has a method "mkdirs"; did you mean "mkdir"?'
  same "each finding once" 1 "$(grep -c prnt "$TMPDIR/stderr")"
done
finish
