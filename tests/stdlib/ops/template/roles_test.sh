#!/usr/bin/env bash
# What a template sees in an Ansible project: its role, ansible_managed, secrets, and values that are unknown.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

mkdir -p group_vars roles/app/{defaults,vars/main,meta,templates} roles/base/defaults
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
echo 'dependencies: [{ role: base }]' >roles/app/meta/main.yml
printf '%s\n' 'zone: UTC' 'login: base' >roles/base/defaults/main.yml
cat >render.lua <<'END'
local data, machine, ops = require "data", require "local", require "ops"
local file = "roles/app/templates/app.j2"
local text = ops.template.render(machine.read_file(file), data.from_yaml(ops.args[1]), { host = "web1", file = file })
machine.write_file("out", text)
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

renders '{{ workers }} {{ threads }} {{ fixed }} {{ url }} {{ zone }} {{ login }} {{ php }} {{ role_name }}' \
  '32 64 role http://example.org UTC app 8.0 app'
says_nothing
renders '{{ ordered | join }} {{ limits }} {{ hostvars.web1.fixed }} {{ store_password }} {{ database.port }}' \
  "za {'soft': 5} inventory file:/run/store 3306"
prints string
ANSIBLE_HASH_BEHAVIOUR=merge renders '{{ limits }}' "{'soft': 5, 'hard': 9}"
renders '{{ threads }} {{ fixed }}' '6 passed' 'workers: 3, fixed: passed'
says_nothing
renders '{{ workers }}' 2 'workers: 2'
mentions "vars has the role's default of workers, which overrides the inventory's value"

renders '{{ ansible_processor_vcpus | default(1) }} {{ hostvars.web1.ansible_eth0 is defined }} {{ package | d(0) }}' '1 False 0'
mentions 'ansible_processor_vcpus is a fact'
mentions 'ansible_eth0 is a fact'
mentions 'package is set in vars/RedHat.yml'

render '{{ db_root | default("changeme") }}'
exits 2 "a vault value of another id"
mentions 'cannot decrypt db_root'
ANSIBLE_VAULT_IDENTITY_LIST=dba@dev.txt renders '{{ login }}' app
mentions 'A step that uses this value will fail'
ANSIBLE_VAULT_PASSWORD_FILE=dba.txt renders '{{ dsn }}' app:Vault-Example-1
prints userdata
renders '{{ database.password }}' Plain-Example-1
prints userdata
SHOP_TOKEN=Token-Example-1 renders '{{ api_token }}' Token-Example-1
mentions 'api_token begins with "env:"'

echo 'ansible_managed = {file} on {host} for {{{{ inventory_hostname }}}}, 100%%' >>ansible.cfg
renders '{{ ansible_managed }}' "app.j2 on $(uname -n) for web1, 100%"

printf %s '{{ login }} {{ ansible_managed }}' >roles/app/templates/app.j2
cat >deploy.lua <<'END'
local ensure, ssh = require "ops.ensure", require "ssh"
return require("ops.procedure").define { summary = "Configure", api = 2, uses = { ssh = "change" }, run = function(ctx)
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
renders '{{ phrase | default("changeme") }} {{ login }}' 'changeme app'
mentions 'phrase may be in a locked vault'
mentions 'defaults of its role, which a locked vault may override'

echo 'broken: [' >>roles/app/defaults/main.yml
render '{{ login }}'
mentions roles/app/defaults/main.yml:
finish
