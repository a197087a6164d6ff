#!/usr/bin/env bash
# Hosts of an inventory over ssh: by their names, with a password that is asked for, and nobody else's while a run works
# on them.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

cat >site.ini <<INI
[all:vars]
port=$LAB_SSH_PORT
known_hosts=$LAB_SSH_KNOWN_HOSTS
[web]
web1 address=127.9.0.1 user=$LAB_SSH_KEY_USER key=$LAB_SSH_KEY
web2 address=127.9.0.2 user=$LAB_SSH_KEY_USER key=$LAB_SSH_KEY
INI

run eval --inventory site.ini 'return require("ssh").connect({ host = "web2" }):read({ "echo", "reached" }).stdout'
exits 0 "a name of the chosen inventory"
prints reached

run eval --inventory site.ini 'require("ssh").hosts({ "web1", "web2" }):read({ "false" })'
exits 2 "hosts that fail, in a script that does not look"
same "stderr's first line" 'opshost: eval:1: 2 items failed, and the script did not check them:' "$(seen_stderr | head -n 1)"

procedure 'local ssh = require "ssh"
ctx:each(ops.inventory.hosts(), {}, function(host)
  ctx:step("work", { run = function()
    ssh.connect(host):run({ "true" })
    machine.write_file(host.name, "")
    ops.wait_until(function() return machine.exists("go") ~= nil end)
  end, repeatable = true })
end)' 'uses = { ["local"] = "destroy", ssh = "change" },'
run plan --inventory site.ini --limit web1 p.lua
exits 10 "a plan"
holds "it calls the host by the inventory's name" grep -qF "Host:run({\"true\"}) on host 127.9.0.1 (web1)  (p.lua:7)" "$TMPDIR/stdout"

"$OPSHOST" run --inventory site.ini --limit web1 p.lua >first.out 2>&1 &
first=$!
wait_until test -e web1
run run --inventory site.ini p.lua
exits 5 "a host that another run works on"
holds "it says which" grep -qF 'opshost: p.lua:5: web1 is in use by the run' "$TMPDIR/stderr"
holds "no other was touched" test ! -e web2
touch go
holds "the first run ends in peace" wait "$first"
run run --inventory site.ini p.lua
exits 0 "then it is the next one's turn"

cat >outside.lua <<'LUA'
local host = require("ssh").connect((...))
print(host:read({ "printenv", "SSH_CONNECTION" }).stdout:match("^%S+ %d+ (%S+)"))
host:run { "true" }
LUA
run run -i site.ini --limit web1 outside.lua web2
exits 5 "a host outside of --limit can be read, but not changed"
prints 127.9.0.2
procedure 'ctx:step("drain", function() require("ssh").connect("web2"):run { "true" } end)' \
  'uses = { ssh = "change" }, params = { balancer = require("ops.procedure").param.host() },'
run run -i site.ini --limit web1 p.lua --balancer web2
exits 0 "unless a parameter names it"
same "its changes" "Host:run host 127.9.0.2 (web2)" "$(changes_of last)"

printf 'a[1-3] address=127.9.0.1 port=%s user=lab known_hosts=%s password=input\n' "$LAB_SSH_PORT" "$LAB_SSH_KNOWN_HOSTS" >asks.ini
cat >who.lua <<'LUA'
local ssh, ops = require "ssh", require "ops"
for _, result in ipairs(ssh.hosts(ops.inventory.hosts()):read({ "id", "-un" })) do print(result.value.stdout) end
LUA
mkfifo keys
: >screen
script -qfec "$OPSHOST run --inventory asks.ini who.lua" screen <keys >"$TMPDIR/stdout" &
asking=$!
exec 3>keys
wait_until grep -q 'asks.ini:1:[0-9]*: password: ' screen
echo "$LAB_SSH_PASSWORD" >&3
holds "a password that the inventory asks for is asked for once" wait "$asking"
exec 3>&-
holds "each host is logged in to" test "$(tr -d '\r' <screen | grep -cx lab)" = 3

# As Ansible has it: names alone in the inventory, the login in group_vars, the way in the arguments of ssh.
mkdir -p site/group_vars/db site/host_vars
printf '[db]\ndb1\n[other]\nlocalhost ansible_connection=local\n' >site/hosts
cat >site/group_vars/db/vars.yml <<YAML
ansible_user: $LAB_SSH_KEY_USER
ansible_port: "$LAB_SSH_PORT"
ansible_ssh_private_key_file: $LAB_SSH_KEY
ansible_ssh_common_args: >-
  -o UserKnownHostsFile=$LAB_SSH_KNOWN_HOSTS
YAML
echo 'ansible_host: 127.9.0.1' >site/host_vars/db1.yml
log_in='return require("ssh").connect({ host = "db1" }):read({ "id", "-un" }).stdout'
run eval --inventory site/hosts "$log_in"
exits 0 "a host whose address, login and trust stand beside the inventory"
prints "$LAB_SSH_KEY_USER"
echo "  -o ProxyJump=$LAB_SSH_KEY_USER@127.9.0.2:1" >>site/group_vars/db/vars.yml
run eval --inventory site/hosts "$log_in"
exits 4 "through a gateway that does not answer"
holds "it went that way" grep -qF '127.9.0.2:1' "$TMPDIR/stderr"
run eval --inventory site/hosts 'print(require("ssh").connect({ host = "db1" }):alive())'
exits 4 "a sign of life through it"
holds "it says that the way is cut" grep -q "$LAB_SSH_KEY_USER@127.9.0.2:1: connect: .*on the way to" "$TMPDIR/stderr"

finish
