#!/usr/bin/env bash
# An Ansible project against real servers: its login, ssh arguments and host keys, a saved plan, and a resume.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

mkdir -p shop/{inventory,group_vars,keys} ~/.ssh
install -m 600 "$LAB_SSH_KEY" shop/keys/id
cat >shop/ansible.cfg <<INI
[defaults]
inventory = inventory
remote_user = $LAB_SSH_KEY_USER
private_key_file = keys/id
host_key_checking = False
[ssh_connection]
ssh_args = -F ssh.cfg -o ControlMaster=auto -o ControlPersist=60s -o UserKnownHostsFile=/dev/null
INI
echo "Port $LAB_SSH_PORT" >shop/ssh.cfg
printf '%s\n' '[web]' 'web1 ansible_host=127.9.0.1 address=127.9.0.2' 'web2 ansible_host=127.9.0.2 opshost_via=web1' \
  >shop/inventory/hosts
printf '%s\n' 'workers: 32' 'user: nobody' 'port: 8080' 'password: of-the-shop' 'ssh_options: { X11Forwarding: no }' \
  >shop/group_vars/web.yml

on_web1() {
  ssh -F shop/ssh.cfg -i shop/keys/id -o "UserKnownHostsFile=$LAB_SSH_KNOWN_HOSTS" "$LAB_SSH_KEY_USER@127.9.0.1" "$@"
}

run hosts read -i shop/ansible.cfg web1 -- true
holds "an unknown host key is refused, with the reason" grep -qF "opshost verifies host keys despite StrictHostKeyChecking=no \
and Ansible's host_key_checking; \`opshost hosts scan -i INVENTORY --store\` stores those of all hosts" "$TMPDIR"/std{out,err}
for host in web1 web2; do
  run hosts scan -i shop/ansible.cfg --store --limit "$host"
  exits 0 "the key of $host is stored"
done

# shellcheck disable=SC2016  # for the server
run eval -i shop/ansible.cfg 'for _, name in ipairs { "web1", "web2" } do
  io.write(require("ssh").connect(name):read({ "sh", "-c", "set -- $SSH_CONNECTION; echo $(id -un) $3" }).stdout) end'
exits 0 "the project's login, from another directory"
prints "$LAB_SSH_KEY_USER 127.9.0.1
$LAB_SSH_KEY_USER 127.9.0.2"
says_nothing

cd shop
echo '{{ workers | default(2) }} {{ user }}:{{ port }} {{ ansible_user }}' >app.j2
procedure 'local host = require("ssh").connect { host = "web1" }
require("ops.ensure").on(ctx, host):template("app.j2", "/tmp/project-app.conf")
ctx:step("gate", { run = function() host:run { "test", "-e", "/tmp/project-app.open" } end })
ctx:step("last", { run = function() host:run { "cp", "/tmp/project-app.conf", "/tmp/project-app.last" } end })' \
  'uses = { ssh = "change", ["local"] = "observe" },'
run plan -i ansible.cfg --save plan.json p.lua
exits 10 "a saved plan"
run run --as-planned plan.json
exits 2 "its run stops at the gate"
cd ..
on_web1 touch /tmp/project-app.open
run resume last --in-doubt retry
exits 0 "a resume from another directory"
same "the file on the server" "32 nobody:8080 $LAB_SSH_KEY_USER" \
  "$(on_web1 'cat /tmp/project-app.last; rm /tmp/project-app.*')"

finish
