#!/usr/bin/env bash
# -i ansible.cfg: settings, logins, vaults, and what cannot be followed. ansible_layouts_slow_test.sh compares with Ansible.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state
top=$PWD

# put FILE LINE...
put() {
  mkdir -p "$(dirname "$1")"
  printf '%s\n' "${@:2}" >"$1"
}
enter() { mkdir "$top/$1" && cd "$top/$1"; }
# show EXPRESSIONS OPTION...: `h` is the host web1.
show() { run eval "${@:2}" "local h = require('ops.inventory').host('web1'); print($1)"; }

mentions() { holds "it says: $1" grep -qF -- "$1" "$TMPDIR/stderr"; }

enter settings
put hosts '[web]' 'web1 ansible_host=10.0.0.1 address=office user=app port=8080 via=post key=blue' \
  'web2 ansible_ssh_user=old ansible_sudo_pass=env:OWN opshost_via=web1'
put group_vars/web.yml 'known_hosts: [a, b]' 'password: site-secret' 'ssh_config: /etc/ssh/sshd_config'
put ansible.cfg '[DEFAULT]' 'remote_port = 2200' '[defaults]' '# a comment' 'inventory =' '  hosts' \
  'Remote_User: "deploy" ; the login' 'private_key_file = keys/id' '[ssh_connection]' \
  'ssh_args = -F ssh.cfg -o UserKnownHostsFile=/dev/null' '  -i keys/second' \
  '[privilege_escalation]' 'become = yes' 'become_user = first' 'become_ask_pass = True' '[sudo_become_plugin]' 'user = app'
show 'h.address, h.user, h.port, h.key, h.via, h.project, h.vars.address, h.vars.user, h.vars.port, h.vars.known_hosts[2]' \
  -i ansible.cfg
exits 0 "Ansible's names and settings decide the login; plain names are the site's"
prints "$(printf '%s\t' 10.0.0.1 deploy 2200 keys/id nil "$PWD/ansible.cfg" office app 8080)b"
says_nothing
show 'h.vars.ansible_become, h.vars.ansible_become_user, h.vars.ansible_become_password, h.password' -i ansible.cfg
exits 0 "become settings; the site's password is not that of the login"
prints $'true\tapp\tinput\tnil'
show 'type(h.vars.password)' -i ansible.cfg
exits 0 "the site's password in plain text is a secret"
prints userdata
ANSIBLE_REMOTE_USER=other run eval -i ansible.cfg 'local h = require("ops.inventory").host("web2")
  print(h.user, h.via.name, h.via.user, h.vars.ansible_become_password)'
exits 0 "the environment overrides the file, and each name of a variable overrides both"
prints $'old\tweb1\tother\tnil'
ANSIBLE_REMOTE_PORT=high show h.port -i ansible.cfg
holds "an error names the environment variable" grep -qF "\$ANSIBLE_REMOTE_PORT: ansible_port of" "$TMPDIR/stderr"

put host_vars/web1.yml 'mysql_port: 1111' 'opshost_mysql_port: 2222' 'mysql_password: of-the-app' 'opshost_mysql_password:' \
  'mysql_user: app'
show 'require("mysql").connect(h), h.vars.mysql_port' -i ansible.cfg
exits 0 "the prefix overrides a role's variable for connections, and null unsets it"
holds "the port is opshost's" grep -qE ':2222.*1111$' "$TMPDIR/stdout"

procedure 'ctx:step("one", { run = function() end })'
run run -i ansible.cfg p.lua
exits 0 "a run"
holds "its journal has no plain-text password" test -z "$(grep -rl site-secret "$OPSHOST_STATE")"

cd "$top"
show 'h.key, h.vars.opshost_ssh_config, table.concat(h.vars.opshost_ssh_options, " "), h.vars.ssh_config' -i settings/ansible.cfg
exits 0 "relative paths start at the project"
prints $'settings/keys/id\tsettings/ssh.cfg\tIdentityFile=settings/keys/second\t/etc/ssh/sshd_config'

cd settings
put staging 'web1 ansible_host=10.9.9.9'
put opshost.toml 'inventory = ["ansible.cfg", "staging"]'
show 'h.address, h.user, #require("ops.inventory").hosts()'
exits 0 "opshost.toml names the project, and a further source replaces its inventory"
prints $'10.9.9.9\tdeploy\t1'
rm opshost.toml

chmod o+w .
show h.user -i ansible.cfg
holds "a world-writable directory is refused" grep -q 'inventory.not_trusted' "$TMPDIR/stderr"
chmod o-w .

# refused WHAT MESSAGE LINE...: of an ansible.cfg.
refused() {
  put ansible.cfg "${@:3}"
  show h.user -i ansible.cfg
  holds "$1" grep -qF -- "$2" "$TMPDIR/stderr"
}
refused "a repeated setting" "ansible.cfg:3: forks is already set in line 2; remove one of the two" '[defaults]' forks=1 forks=2
refused "no section" "ansible.cfg:1: this line comes before the first section; put [defaults] above it" 'inventory = hosts'
refused "a missing inventory" "inventory (ansible.cfg:2) names gone, which does not exist; add the one that you give to \
ansible-playbook: -i ansible.cfg -i INVENTORY" '[defaults]' 'inventory = gone'
put cloud/aws_ec2.yml 'plugin: amazon.aws.aws_ec2'
refused "an inventory plugin" "cloud/aws_ec2.yml needs Ansible's inventory plugin \"amazon.aws.aws_ec2\", which opshost \
cannot run; run \`ANSIBLE_VARS_ENABLED= ansible-inventory --list --export >cloud/.hosts.json\`, then use -i ansible.cfg \
-i cloud/.hosts.json" '[defaults]' 'inventory = cloud'

put hosts.cfg '[defaults]' 'web1 user=released'
rm ansible.cfg
show h.user -i hosts.cfg
exits 0 "an inventory may still end in .cfg"
prints released

enter relative
put hosts 'web1' "web2 ansible_ssh_common_args='-F first.cfg -F second.cfg'"
put ansible.cfg '[defaults]' 'inventory = hosts' '[ssh_connection]' 'ssh_args = -F ssh.cfg -i keys/id'
put ssh.cfg '# IdentityFile keys/old' 'IdentityFile ~/.ssh/id # not keys/id' 'ProxyCommand ssh -W %h:%p hosts'
mkdir below
# A handle logs in only at its first command.
handle() { run eval "$@" 'require("ssh").connect "web1"'; }
run eval -i ansible.cfg 'print(require("ops.inventory").host("web2").vars.opshost_ssh_config)'
exits 0 "as in ssh, the last -F wins"
prints second.cfg
cd below
handle -i ../ansible.cfg
exits 0 "ssh settings without relative paths work in any directory"
for line in 'IdentityFile keys/%h' 'ProxyCommand ssh -F ssh.cfg -W %h:%p gw' 'Match exec "./hosts %h"'; do
  put ../ssh.cfg 'Host other' "  $line"
  handle -i ../ansible.cfg
  holds "refused elsewhere: $line" grep -qF "${line%% *} of ../ssh.cfg has the relative path" "$TMPDIR/stderr"
done
ANSIBLE_SSH_ARGS='-o ProxyCommand="ssh -Fssh.cfg -W %h:%p gw"' handle -i ../ansible.cfg
holds "also in ssh arguments" grep -qF 'ProxyCommand of the host "web1" has the relative path ssh.cfg, which ssh looks up in the working directory; run opshost in ../, or write an absolute path' "$TMPDIR/stderr"
cd ..
ANSIBLE_SSH_ARGS='-o ProxyCommand="ssh -Fssh.cfg -W %h:%p gw"' handle -i ansible.cfg
exits 0 "in the project's directory they work"

enter libraries
put hosts '[mysql]' 'db1 ansible_host=127.0.0.1'
put ansible.cfg '[defaults]' 'inventory = hosts'
put group_vars/all.yml 'mysql_port: 1111' 'opshost_mysql_port: 2222' 'mysql_via: role' 'opshost_mysql_via:'
run eval -i ansible.cfg 'local server = require("mysql_ha.lib.group").open({ "db1" }).servers[1]
  print(server.port, server.own_port, server.route)'
exits 0 "a library sees the variables of the connection"
prints $'2222\t2222\tnil'

procedure 'ctx:step("gate", { run = function() machine.run { "test", "-e", "open" } end })'
run run -i ansible.cfg p.lua
run resume last --in-doubt retry
holds "a resume is quiet about an unchanged project" test -z "$(grep 'has changed since' "$TMPDIR/stderr")"
echo db2 >>hosts
touch open
run resume last --in-doubt retry
exits 0 "a resume after a change of the hosts file"
holds "warns of it" grep -qF "the inventory $PWD/hosts has changed since the run began" "$TMPDIR/stderr"

enter locked
put hosts web1 web2
put host_vars/web1/main.yml 'size: 2'
put host_vars/web1/vault.yml "\$ANSIBLE_VAULT;1.1;AES256" 6162
show 'h.vars.size, rawget(h.vars, "bind"), require("ops.inventory").host("web2").vars.bind' -i hosts
prints $'2\tnil\tnil'
put scripts/own.lua 'print(require("ops.inventory").host("web1").vars.bind or "0.0.0.0")'
run run -i hosts scripts/own.lua
exits 2 "a variable that a locked vault may have"
mentions 'bind of "web1" may be in the locked vault host_vars/web1/vault.yml'

enter warnings
put inventory/hosts 'web1 via=gw' 'gw ansible_ssh_executable=tsh'
put inventory/old.ini old1
put ansible.cfg '[defaults]' 'inventory = inventory' '[ssh_connection]' 'ssh_executable = tsh'
put site.yml '- hosts: all'
put playbooks/db.yml '- name: db' '  hosts: all'
put playbooks/group_vars/all.yml 'workers: 8'
put vars_plugins/cmdb.py ''
put vars_plugins/version.py 'def get_vars():' '  return {}'
show h.vars.threads -i ansible.cfg
exits 2 "a script does not take a variable of a plugin for nil"
mentions 'threads of "web1" may be set by a plugin'
show h.vars.via -i ansible.cfg
exits 0 "one warning has all that a project has and opshost does not follow"
prints gw
says <<END
HH:MM:SS warning: in the project of ansible.cfg:
    ssh_executable (ansible.cfg:4) is not followed; put what that program adds into ssh_args or ~/.ssh/config
    the vars plugin vars_plugins/cmdb.py is not run; run \`ansible-inventory --list --playbook-dir . >.hosts.json\` (it writes vault files as plain text), then use -i ansible.cfg -i .hosts.json
    inventory/old.ini is skipped, as before Ansible 2.19; inventory_ignore_extensions in ansible.cfg decides this for all versions
    via of web1 (inventory/hosts:1) belongs to the site here, and does not change the login; for that, name it opshost_via
    ansible_ssh_executable of gw (inventory/hosts:2) is not followed; put what that program adds into ssh_args or ~/.ssh/config
END
show h.vars.workers -i ansible.cfg
mentions "workers is set in playbooks/group_vars/all.yml, which is not read; choose the directory of your playbook with playbook_dir"
run eval -i ansible.cfg 'require("ops.template").render("{{ threads | default(1) }}", {}, { host = "web1" })'
mentions "threads may be set by a plugin"
ANSIBLE_PRECEDENCE=all_inventory show h.name -i ansible.cfg
exits 2 "another precedence is refused"

enter outside
put inventories/prod/hosts '[web]' 'web1 own=host' '[db]' db1 '[far]' far1 '[all:vars]' db_host=localhost same=1
put inventories/prod/group_vars/all.yml 'dsn: "{{ db_host }}/shop"' 'pool: "{{ workers | default(1) }}"' 'sizes: { a: 1 }'
put inventories/prod/group_vars/web.yml 'sizes: { b: 2 }'
put group_vars/web.yml 'workers: 32' 'db_host: db1' 'same: 1' 'own: group'
put group_vars/db.yml 'ansible_user: dba'
put host_vars/far1.yml 'ansible_host: 192.0.2.1'
put ansible.cfg '[defaults]' 'inventory = inventories/prod' 'forks = 50'
outside() { run eval -i inventories/prod --limit '!far1' "local inventory, ssh = require 'ops.inventory', require 'ssh'; $1"; }
outside 'local web, db = inventory.host("web1").vars, inventory.host("db1").vars
  print(web.own, web.same, web.other, db.dsn, db.pool, ssh.connect "web1" ~= nil, ssh.connect { host = "db1", user = "x" } ~= nil)'
exits 0 "variables that a skipped file does not change"
prints $'host\t1\tnil\tlocalhost/shop\t1\ttrue\ttrue'
says_nothing
for use in 'print(inventory.host("web1").vars.'{db_host,workers,dsn,pool}')' 'print(inventory.load("inventories/prod"):group("web").vars.workers)' \
  'require("ops.template").render("{{ hostvars.web1.workers | default(1) }}", {}, { host = "db1" })' 'ssh.connect "db1"'; do
  outside "$use"
  exits 2 "refused: $use"
  mentions "is not read; use -i ansible.cfg"
done
mentions "ansible_user is set in group_vars/db.yml, which is not read; use -i ansible.cfg"
run eval -i inventories/prod 'require("ops.inventory").host("far1")'
mentions "far1: ansible_host is set in host_vars/far1.yml"
put ansible.cfg '[defaults]' 'inventory = inventories/prod' 'remote_port = 2200' 'hash_behaviour = merge'
outside 'ssh.connect "web1"'
mentions "ansible_port is set in ansible.cfg, which is not read"
outside 'print(inventory.host("web1").vars.sizes)'
mentions "sizes is set in ansible.cfg (hash_behaviour)"

enter become
put hosts 'web1 ansible_become=true ansible_host=127.0.0.1 ansible_port=1' 'web2 ansible_user=deploy user=app'
run eval -i hosts 'require("ssh").connect "web2"'
mentions "ansible_user contradicts the variable user; keep one of the two, or create an empty ansible.cfg and use -i ansible.cfg -i hosts"
put change.lua 'local ssh = require "ssh"' \
  'local function try(host, method, options) print(select(2, pcall(host[method], host, { "true" }, options)).code) end' \
  'try(ssh.connect "web1", "run")' 'try(ssh.connect "web1", "read")' 'try(ssh.connect "web1", "run", { as_user = false })' \
  'try(ssh.connect "web1", "run", { as_user = "root" })' 'try(ssh.connect { host = "web1", as_user = false }, "run")' \
  'try(ssh.connect { host = "web1", user = "root" }, "run")'
run run -i hosts change.lua
same "ansible_become refuses only a change for which nobody has named the user" "inventory.refused 5" \
  "$(head -n 1 "$TMPDIR/stdout") $(grep -c '^ssh\.' "$TMPDIR/stdout")"

enter harmless
put inventory/hosts '[web]' 'web1 ansible_user=own address=10.0.0.1 ansible_host=10.0.0.1' '[all:vars]' 'user=admin'
put group_vars/other.yml 'workers: 32'
put ansible.cfg '[defaults]' 'forks = 50' '[ssh_connection]' 'ssh_args = -C -o ControlMaster=auto -o ControlPersist=60s'
show h.user -i inventory/hosts
exits 0 "no refusal where Ansible does the same"
says_nothing

enter neighbour
put hosts web1
put clone/site.yml '- hosts: all'
put clone/group_vars/all.yml 'workers: 32'
mkdir clone/.git
show h.vars.workers -i hosts
exits 0 "no refusal for another repository below the working directory"
says_nothing

finish
