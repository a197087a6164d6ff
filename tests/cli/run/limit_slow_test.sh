#!/usr/bin/env bash
# --limit: names resolve in the whole inventory, and a change to a host outside of the limit is refused.
# shellcheck disable=SC2016 # backticks in expected messages
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state

umask 022
cat >hosts.ini <<'INI'
[web]
web1 address=127.0.0.11
web2 address=127.0.0.12
[lb]
lb1 address=127.0.0.13
[db]
db1 address=127.0.0.14 mysql_via=lb1
db2 address="{{ own }}" own=127.0.0.15 mysql_via=ssh docker_endpoint=tcp://127.0.0.16:2375
INI
# The proxy only notes where a connection would go.
mkdir -p ~/.ssh
printf 'Host short\n  HostName 127.0.0.12\nHost *\n  ProxyCommand sh -c "echo %%h >>%s/contacted"\n' "$PWD" >~/.ssh/config
contacted() {
  same "the contacted hosts" "$1" "$(touch contacted && sort -u contacted | xargs)"
  rm contacted
}

# plans LIMIT CODE: the plan of a plain script.
plans() {
  echo 'local ssh, mysql, docker = require "ssh", require "mysql", require "docker" '"$2" >s.lua
  run plan -i hosts.ini --limit "$1" s.lua
}
refused() {
  plans "$@"
  exits 5 "refused: $2"
}
allowed() {
  plans "$@"
  exits 10 "allowed: $2"
}

run eval -i hosts.ini --limit web1 'require("ssh").connect("web2"):run { "true" }'
refusal "a change outside of the limit" 'eval:1: web2 is outside of --limit web1, so the change was not sent; add it to --limit, or give its name in a host parameter of the procedure [inventory.refused]'
contacted ""
run eval -i hosts.ini --limit web1 'require("ssh").connect("web2"):read { "true" }'
contacted 127.0.0.12
run eval -i hosts.ini --limit web1 'local inventory = require "ops.inventory"
  return inventory.host("lb1").address, #inventory.hosts(), #inventory.hosts("@web,!web2"), #inventory.hosts("web*,lb1")'
prints $'127.0.0.13\n1\n1\n2'

allowed web1 'ssh.connect("web1"):run { "true" } ssh.connect("127.0.0.11"):run { "true" }'
allowed web1 'ssh.connect("unlisted"):run { "true" } ssh.connect("127.0.0.12:2222"):run { "true" }'
allowed web1 'ssh.connect { host = "web1", via = ssh.connect "lb1" }:run { "true" }'
refused web1 'ssh.connect("root@web2"):mkdir "d"'
refused web1 'ssh.connect("127.0.0.12"):run { "true" }'
refused web1 'ssh.connect("127.0.0.15"):run { "true" }'
refused web1 'ssh.connect("short"):run { "true" }'
refused web1 'ssh.hosts("web1,web2"):run { "true" }'
refused web1 'ssh.connect(require("ops.inventory").load("hosts.ini"):host("web2")):run { "true" }'
allowed db1 'mysql.connect("db1"):execute "DELETE FROM t"'
refused lb1 'mysql.connect("db1"):execute "DELETE FROM t"'
refused db1 'mysql.connect("db2"):execute "DELETE FROM t"'
refused db1 'mysql.connect("127.0.0.12"):execute "DELETE FROM t"'
refused db1 'mysql.connect { socket = "/run/s", via = ssh.connect "web2" }:execute "DELETE FROM t"'
allowed db2 'docker.connect("db2"):delete_volume "v"'
for engine in '"web2"' '"db2"' '"short"' '"ssh://web2"' '"tcp://127.0.0.12:2375"' '"tcp://localhost:2375", { via = ssh.connect "web2" }'; do
  refused web1 "docker.connect($engine):delete_volume 'v'"
done
refused all 'ssh.connect("web"):run { "true" }'
holds "a group without its @" grep -qF 'the inventory has no host "web", so the change was not sent; it is a group: @web' "$TMPDIR/stderr"
contacted ""

cat >p.lua <<'LUA'
local procedure, ssh, machine = require "ops.procedure", require "ssh", require "local"
local early = os.getenv "EARLY" and ssh.connect "lb1"
local function change(host) return function() ssh.connect(host):run { "true" } end end
return procedure.define { summary = "x", uses = { ssh = "change", ["local"] = "change" },
  params = { balancer = procedure.param.host { optional = true }, what = procedure.param.string() },
  run = function(ctx, p)
    ctx:step("first", { run = function() machine.write_file("first", "") end, undo = change "web2" })
    if p.what == "clean-up" then return ctx:cleanup("tidy", function()
      ssh.connect("web2"):run({ "true" }, { repeatable = true })
    end) end
    ctx:require("may go on", function() return machine.exists "stop" == nil end)
    ctx:step("change", p.what == "early" and function() early:run { "true" } end or change(p.what))
  end }
LUA
procedure() {
  rm -rf state
  run "$1" -i hosts.ini p.lua --limit "$2" --what "${@:3}"
}
procedure plan web1 lb1 --balancer lb1
exits 10 "a parameter gives the host by name"
procedure plan web1 web2 --balancer lb1
exits 5 "but no other host"
EARLY=yes procedure plan web1 early
exits 5 "a handle from before the limit was known"
for limit in '!lb1' 'web1, !@lb'; do
  procedure plan "$limit" lb1 --balancer lb1
  exits 5 "$limit wins over a parameter"
done
holds "the message" grep -qF -- "--limit 'web1, !@lb' excludes lb1, so the change was not sent; to change that host, remove its \`!\` term" "$TMPDIR/stderr"

procedure run '!web2' web2
exits 5 "a run"
run resume last
exits 5 "its resume"
contacted ""
run resume last --rollback
contacted 127.0.0.12
procedure run '!web2' clean-up
contacted 127.0.0.12

procedure run web1 web2
run resume last --limit web2
exits 5 "a resume cannot narrow the limit"
contacted ""
run resume last --limit web1,web2
contacted 127.0.0.12

touch stop
procedure run web1 lb1 --balancer lb1
mv hosts.ini moved.ini
rm -f stop contacted
run resume last
contacted 127.0.0.13
mv moved.ini hosts.ini
touch stop
procedure run web1 web2
rm hosts.ini stop
run resume last
exits 2 "a resume without the inventory does not look for the name elsewhere"
contacted ""
finish
