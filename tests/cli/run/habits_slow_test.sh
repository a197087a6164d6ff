#!/usr/bin/env bash
# What operators type from habit: -i, groups, the bare name of a host, Ansible's names. Nothing here connects.
# shellcheck disable=SC2016  # `names` inside of quotes
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state
said() { holds "it says: $1" grep -qF -- "$1" "$TMPDIR/stderr"; }

cat >hosts.ini <<'END'
[web]
web1 address=127.0.0.11 user=ops port=1
web2 address=127.0.0.12 user=ops port=1
[db]
db2 address=127.0.0.22 user=dba port=1 mysql_port=2 mysql_user=app zk_port=3 docker_endpoint=tcp://127.0.0.22:2375
END

# -i and groups in parameters -------------------------------------------------------------------------------------------
cat >p.lua <<'LUA'
local procedure = require "ops.procedure"
return procedure.define { summary = "x", uses = { ["local"] = "change" },
  params = { hosts = procedure.param.hosts { default = "@web" }, flag = procedure.param.string { default = "" } },
  run = function(ctx, p)
    print(table.concat(p.hosts, " ") .. p.flag)
    ctx:step("mark", { run = function() require("local").write_file("mark", "") end })
  end }
LUA
for words in "-i hosts.ini p.lua" "p.lua -i hosts.ini" "-ihosts.ini p.lua"; do
  # shellcheck disable=SC2086  # several words
  run run $words
  exits 0 "run $words"
  prints "web1 web2"
done
run run p.lua --flag -i -i hosts.ini --hosts @db
exits 0 "-i as the value of a parameter"
prints "db2-i"
same "runs --host with a group" 1 "$("$OPSHOST" runs --host @db --json | jq length)"
echo 'print(...)' >plain.lua
run run plain.lua -i x
prints $'-i\tx'
run eval -i
said "--inventory needs a value"
cp p.lua callee.lua
procedure 'ctx:call("callee", { hosts = "@db" })'
run run -i hosts.ini p.lua
exits 0 "a group in ctx:call"
prints db2
procedure 'print(#ops.inventory.hosts("@web"))'
sed -i '1a require("ssh").connect "unlisted"' p.lua
run run -i hosts.ini p.lua --limit web1
exits 0 "a later --limit also applies if the file has used the inventory while it loaded"
prints 1
run plan -i hosts.ini callee.lua --hosts web
exits 1 "a group without its @"
said '--hosts: the inventory has no host web; it is a group: @web'

# connect "NAME" --------------------------------------------------------------------------------------------------------
# same_handle SHORT LONG: both calls give the same target.
same_handle() {
  run eval -i hosts.ini "local inventory = require 'ops.inventory' print(tostring($1) == tostring($2) or $1)"
  exits 0 "$1"
  prints true
  says_nothing
}
for module in ssh mysql zk docker; do
  same_handle "require('$module').connect 'db2'" "require('$module').connect(inventory.host 'db2')"
  same_handle "require('$module').connect '@db'" "require('$module').connect(inventory.host 'db2')"
done
same_handle "require('ssh').connect 'me@other:2222'" "require('ssh').connect { host = 'other', user = 'me', port = 2222 }"
same_handle "require('mysql').connect 'me@[::1]:3307'" "require('mysql').connect { host = '::1', user = 'me', port = 3307 }"
same_handle "require('docker').connect 'other'" \
  "require('docker').connect('unix:///var/run/docker.sock', { via = require('ssh').connect { host = 'other' } })"
for short in "'@web'" "'web1,web2'" "{ hosts = { '@web' } }" "{ hosts = '@web' }"; do
  same_handle "require('zk').connect $short" "require('zk').connect { hosts = inventory.hosts '@web' }"
done
same_handle "require('ssh').hosts 'web*,!web1'" "require('ssh').hosts { 'web2' }"
same_handle "require('docker').cluster '@db'" "require('docker').cluster { db2 = require('docker').connect 'db2' }"
cat >kubeconfig <<'END'
clusters: [{ name: c, cluster: { server: "https://127.0.0.1:1" } }]
users: [{ name: u, user: {} }]
contexts: [{ name: north, context: { cluster: c, user: u } }]
END
KUBECONFIG=kubeconfig same_handle "require('k8s').connect 'north'" "require('k8s').connect { context = 'north' }"
run eval -i hosts.ini 'require("ssh").connect "@web"'
said '@web has 2 hosts, but one is needed here; name it, or loop over ops.inventory.hosts("@web")'
run eval --verbose -i hosts.ini 'require("ssh").connect "web"'
exits 0 "a host may have the name of a group"
said "it is a group: @web"
run eval 'require("mysql").connect "mysql://app:hunter2hunter2@db2/shop"'
exits 1 "a URL is not a host"
holds "and its password stays hidden" test -z "$(grep hunter2 "$TMPDIR/stderr")"

# The errors of `hosts` name no line of its script ----------------------------------------------------------------------
run hosts read -i hosts.ini web -- true
exits 2 "a group without its @"
says <<'END'
opshost: there is no host "web"; it is a group: @web [inventory.unknown_host]
What to do: check the spelling.
END
run hosts read -i hosts.ini @web --parallel 0 -- true
says <<<'opshost: --parallel takes a number from 1 to 9999, got 0'
run hosts scan -i hosts.ini '@web,!web1' --known-hosts known
exits 4 "a scan of a group"
same "only of its hosts" 127.0.0.12 "$(grep -o '127\.0\.0\.[0-9]*' "$TMPDIR/stderr" | sort -u)"
echo 'inventory = ["hosts.ini"]' >opshost.toml
run hosts scan web1 --known-hosts known
same "a name in the project's inventory" 127.0.0.11 "$(grep -o '127\.0\.0\.[0-9]*' "$TMPDIR/stderr" | sort -u)"
run hosts read --project none @web -- true
said "[inventory.not_chosen]"
rm opshost.toml

# An error appears once, also in a pipe ---------------------------------------------------------------------------------
procedure 'ctx:each({ "a" }, {}, function()
  ctx:step("fail", { run = function() machine.run { "sh", "-c", "echo reason-$((1 + 1)) >&2; exit 3" } end })
end)'
run run p.lua
same "once" 1 "$(grep -c reason-2 "$TMPDIR/stderr")"
run run --verbose p.lua
said "  failed: local.run("

# A plan continues after a printed result, as in the scripts of :save ---------------------------------------------------
cat >saved.lua <<'LUA'
local machine, ops = require "local", require "ops"
ops.print((machine.run { "true" }))
ops.print { first = machine.run({ "true" }).stdout }
ops.print(ops.each({ 1, 2 }, {}, function() return machine.run { "true" } end))
machine.mkdir("last")
LUA
run plan saved.lua
exits 10 "a plan of printed changes"
holds "reaches the end" grep -qF 'local.mkdir("last")' "$TMPDIR/stdout"

# Ansible's names -------------------------------------------------------------------------------------------------------
# finds NAME TEXT
finds() {
  run help "$1"
  exits 0 "help $1"
  holds "has $2" grep -qF -- "$2" "$TMPDIR/stdout"
}
finds lineinfile Ensure:line
finds ansible.builtin.apt Ensure:package
finds shell Host:run
finds get_url download
finds daemon-reload '"daemon-reload"'
finds ansible "blockinfile"
finish
