#!/usr/bin/env bash
# What a template sees in an Ansible project: its role, ansible_managed, secrets, and values that are unknown.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

mkdir -p group_vars roles/app/{defaults,vars/main,meta,tasks,templates} roles/base/defaults
printf '%s\n' '[defaults]' 'inventory = hosts' 'vault_identity_list = dev@dev.txt' >ansible.cfg
echo mine >dev.txt
echo other >dba.txt
echo web1 >hosts
cat >group_vars/all.yml <<'END'
workers: 32
fixed: inventory
url: "http://{{ domain | default('none') }}"
dsn: "{{ login }}:{{ db_root }}"
limits: { soft: 5 }
bind: "{{ hostvars[inventory_hostname].ansible_lo.address | default(0) }}"
opshost_api_token: env:SHOP_TOKEN
database: { port: 3306, password: Plain-Example-1 }
api_token: env:SHOP_TOKEN
db_root: !vault |
  $ANSIBLE_VAULT;1.2;AES256;dba
  39623131633037323838663666303839623933653366386466663932323961343966346136656438
  3637353261383663383034623934656362303236633432380a383965333031383436646662363766
  34373964643037323939336464383736353761306365313861346534366435616137396331323364
  6335616564616133340a663161353533383736656439353737363064383730303164393236376164
  3230
END
cat >roles/app/defaults/main.yml <<'END'
workers: 2
threads: "{{ workers * 2 }}"
domain: example.org
login: app
php: 8.0
limits: { soft: 1, hard: 9 }
ordered: { z: 1, a: 2 }
db_root: changeme
store_password: "file:/run/store"
unused: "{{ lookup('pipe', 'false') }}"
END
echo 'fixed: role' >roles/app/vars/main/one.yml
echo 'package: httpd' >roles/app/vars/RedHat.yml
printf '%s\n' '- set_fact:' '    cache: { size: 1 }' '  when: zone' '- command: id' '  register: account' >roles/app/tasks/main.yml
echo 'dependencies: [{ role: base }]' >roles/app/meta/main.yml
printf '%s\n' 'zone: UTC' 'login: base' >roles/base/defaults/main.yml
cat >render.lua <<'END'
local data, machine, ops = require "data", require "local", require "ops"
local file = "roles/app/templates/app.j2"
local text = ops.template.render(machine.read_file(file), data.from_yaml(ops.args[1]), { host = "web1", file = file })
machine.write_file("out", text, { mode = "0600" })
print(type(text))
END

# render TEMPLATE [VARS]
render() {
  printf %s "$1" >roles/app/templates/app.j2
  run run -i ansible.cfg render.lua "{${2:-}}"
}
# renders TEMPLATE EXPECTED [VARS]
renders() {
  render "$1" "${3:-}"
  exits 0 "$1"
  same "  its text" "$2" "$(cat out)"
}
mentions() { holds "it says: $1" grep -qF -- "$1" "$TMPDIR/stderr"; }
# refuses TEMPLATE MESSAGE [VARS]
refuses() {
  render "$1" "${3:-}"
  exits 2 "$1"
  mentions "$2"
}

renders '{{ workers }} {{ threads }} {{ fixed }} {{ url }} {{ zone }} {{ login }} {{ php }} {{ role_name }}' \
  '32 64 role http://example.org UTC app 8.0 app'
says_nothing
renders '{{ ordered | join }} {{ limits }} {{ hostvars.web1.fixed }} {{ store_password }} {{ database.port }}' \
  "za {'soft': 5} inventory file:/run/store 3306"
prints string
ANSIBLE_HASH_BEHAVIOUR=merge renders '{{ limits }}' "{'soft': 5, 'hard': 9}"
renders '{{ threads }} {{ fixed }}' '6 passed' 'workers: 3, fixed: passed'
says_nothing
refuses '{{ threads == 64 }}' 'a computed number or none is a text for it, as in threads'
renders '{{ threads | int == 64 }} {{ threads + 1 }}' 'True 65'
ANSIBLE_JINJA2_NATIVE=true renders '{{ threads == 64 }}' True
renders '{{ workers }}' 2 'workers: 2'
refuses '{{ workers }}' "vars has the role's default of workers, which would override the inventory's value" \
  "workers: 2, $(printf '%s: 1, ' threads domain login php limits ordered db_root store_password unused zone)"

refuses '{{ ansible_processor_vcpus | default(1) }}' \
  'app.j2:1: ansible_processor_vcpus is a fact or a variable of a running Ansible, which opshost does not have; pass its value in vars'
refuses '{{ hostvars.web1.ansible_eth0 is defined }}' 'ansible_eth0 is a fact'
refuses '{{ [ansible_eth0.mtu] | select("defined") | list }}' 'ansible_eth0 is a fact'
refuses '{{ bind | default("*") }}' 'ansible_lo is a fact'
refuses '{{ package | d(0) }}' 'package is set in vars/RedHat.yml of the role app, and opshost runs no tasks; pass its value in vars'
refuses '{{ cache is defined }}' 'cache is set in tasks/main.yml'
refuses '{{ account is defined }}' 'account is set in tasks/main.yml'
renders '{{ zone | default(ansible_date_time.tz) }} {{ package }} {{ size is defined }} {{ when is defined }}' \
  'UTC apache2 False False' 'package: apache2'

render '{{ db_root | default("changeme") }}'
exits 2 "a vault value of another id"
mentions 'cannot decrypt db_root'
ANSIBLE_VAULT_IDENTITY_LIST=dba@dev.txt renders '{{ login }}' app
mentions 'A step that uses this value will fail'
ANSIBLE_VAULT_PASSWORD_FILE=dba.txt renders '{{ dsn }}' app:Vault-Example-1
prints userdata
renders '{{ database.password }}' Plain-Example-1
prints userdata
SHOP_TOKEN=Token-Example-1 renders '{{ opshost_api_token }}' Token-Example-1
refuses '{{ api_token }}' 'api_token begins with "env:"'

echo 'ansible_managed = {file} on {host} for {{{{ inventory_hostname }}}}, 100%%' >>ansible.cfg
renders '{{ ansible_managed }}' "app.j2 on $(uname -n) for web1, 100%"

printf %s '{{ login }} {{ ansible_managed }}' >roles/app/templates/app.j2
cat >deploy.lua <<'END'
local ensure, ssh = require "ops.ensure", require "ssh"
return require("ops.procedure").define { summary = "Configure", uses = { ssh = "change" }, run = function(ctx)
  ensure.on(ctx, ssh.connect "web1"):template("roles/app/templates/app.j2", "/etc/app.conf")
end }
END
cat >deploy_test.lua <<END
local t = require "ops.test"
t.test("renders", function(site)
  local web = site:host("web1")
  web.directories["/etc"] = true
  site:run({ "deploy.lua" }, { inventory = "ansible.cfg" })
  t.equal(web.files["/etc/app.conf"], "app app.j2 on $(uname -n) for web1, 100%")
end)
END
run test deploy_test.lua
exits 0 "an offline test needs no stub for the role and ansible_managed"

sed -i /vault_identity_list/d ansible.cfg
mkdir -p host_vars/web1
echo 'rack: 1' >host_vars/web1/plain.yml
sed -n 's/^  //p' group_vars/all.yml >host_vars/web1/vault.yml
refuses '{{ phrase | default("changeme") }}' 'phrase may be in a locked vault'
refuses '{{ login }}' 'login may be in a locked vault'

echo 'broken: [' >>roles/app/defaults/main.yml
render '{{ login }}'
mentions roles/app/defaults/main.yml:
finish
