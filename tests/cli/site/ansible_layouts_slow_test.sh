#!/usr/bin/env bash
# Layouts of Ansible projects: opshost must find the hosts and variables that ansible-inventory finds.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state LC_ALL=C.UTF-8
top=$PWD
if ! command -v ansible-inventory >/dev/null; then
  echo "skipped: ansible-inventory is not installed"
  exit 77
fi

# put FILE LINE...
put() {
  mkdir -p "$(dirname "$1")"
  printf '%s\n' "${@:2}" >"$1"
}
enter() { mkdir "$top/$1" && cd "$top/$1"; }
ask_ansible() { ansible-inventory --list --playbook-dir "$1" 2>"$TMPDIR/ansible" | jq -S ._meta.hostvars >"$TMPDIR/expected"; }
# matches WHAT OPTION...
matches() {
  run eval "${@:2}" 'local all = {}
    for _, host in ipairs(require("ops.inventory").hosts()) do all[host.name] = host.vars end
    print(require("data").to_json(all))'
  exits 0 "$1"
  says_nothing
  same "$1: variables" "$(cat "$TMPDIR/expected")" "$(jq -S . "$TMPDIR/stdout")"
}

# Each pair of these files has a variable of its own, so that every relation of precedence is compared.
enter precedence
put ansible.cfg '[defaults]' 'inventory = one, two/hosts.yml' 'hash_behaviour = merge' \
  'inventory_ignore_patterns = ^draft' 'inventory_ignore_extensions = .old'
places=({one,two,.}/{group_vars/{all,outer,web},host_vars/web1}.yml)
for i in "${!places[@]}"; do
  put "${places[i]}" "tree: { shared: { from$i: $i, last: $i }, list: [$i] }"
  for j in "${!places[@]}"; do echo "pair_$((i < j ? i : j))_$((i < j ? j : i)): $i" >>"${places[i]}"; done
done
put one/hosts '[web]' 'web1 pair_0_2=inline pair_3_3=inline' '[outer:children]' web '[web:vars]' "tree={'first': 1}"
put one/draft-hosts draft1
put one/hosts.old old1
put two/hosts.yml 'web: { hosts: { web2: }, vars: { tree: { second: 2 } } }'
ask_ansible .
matches "two sources and the top, with merged dicts" -i ansible.cfg

names=$(jq -r '[.[] | keys[]] | unique | join(",")' "$TMPDIR/expected")
run bundle --program "$OPSHOST" --inventory ansible.cfg --variables "$names" . "$top/bundle"
exits 0 "a bundle of that project"
matches "the bundle keeps the precedence" -i "$top/bundle/site/ansible.cfg"

enter playbooks
put ansible.cfg '[defaults]' 'inventory = inventory'
put inventory/hosts 'web1 role=front' '[all:vars]' 'workers=1' 'zone=inline'
put inventory/constructed.yml 'plugin: constructed' 'keyed_groups: [{ key: role, prefix: role }]'
mv inventory/hosts inventory/all-hosts
put inventory/group_vars/role_front.yml 'workers: 4' 'zone: north'
put playbooks/site.yml '- hosts: all'
put playbooks/group_vars/role_front.yml 'workers: 32'
ask_ansible playbooks
run eval -i ansible.cfg 'return 1'
# shellcheck disable=SC2016  # the quotes of the message
bash -c "$(sed -n 's/.*run `\(.*\)`.*/\1/p' "$TMPDIR/stderr")" 2>"$TMPDIR/ansible"
matches "the command in the error replaces a plugin; the only directory of playbooks is found" \
  -i ansible.cfg -i inventory/.hosts.json

enter yaml
put ansible.cfg '[defaults]' 'inventory = hosts.yml'
put hosts.yml 'all:' '  children:' '    nowhere_else:' '    web: { hosts: { old1: } }' '    web: { hosts: { web1: } }'
put group_vars/all.yml 'twice: 1' 'twice: { a: 1, a: 2 }' 'quoted: "0644"' 'ports:' '- 22:22' '- 80:80' '- 1:2:3' '- 0:30' \
  'numbers: [0644, 04, -010, 08, 0, 1_000, 0b11, 0x_ff, +5, 0o17, 1e3, 1.5, 1-2, 0x]'
ask_ansible .
matches "YAML 1.1's integers, a key twice, and an empty child group" -i ansible.cfg

enter disabled_plugin
put ansible.cfg '[defaults]' 'inventory = inventory'
put inventory/hosts 'web1 role=front'
put inventory/zones.config 'plugin: constructed'
run eval -i ansible.cfg 'print(#require("ops.inventory").hosts())'
prints 1
holds "the file of a plugin that is not enabled is skipped with a warning" \
  grep -qF 'inventory/zones.config is skipped, as in Ansible: enable_plugins lacks its plugin "constructed"' "$TMPDIR/stderr"
ANSIBLE_INVENTORY_ENABLED=ini,constructed run eval -i ansible.cfg 'return 1'
exits 2 "and is an error once it is enabled"

enter paths
put ansible.cfg '[defaults]' 'inventory = one/hosts, two/hosts'
put one/hosts web1
put two/hosts web2
put group_vars/all.yml 'ansible_private_key_file: "{{ inventory_dir }}/key"' 'files: "{{ playbook_dir }}/files"'
run eval -i ansible.cfg 'for _, host in ipairs(require("ops.inventory").hosts()) do
  print(host.key, require("ops.template").render("{{ files }}", {}, { host = host.name }))
end'
exits 0 "templates know the directories of the project"
prints "$(printf '%s\t%s\n' "$PWD"/{one/key,files,two/key,files})"
put group_vars/all.yml 'python: "{{ ansible_playbook_python }}"'
put bin/ansible-playbook '#!/opt/venv/bin/python3.11'
PATH=$PWD/bin:$PATH run eval -i ansible.cfg 'print(require("ops.inventory").host("web1").vars.python)'
prints /opt/venv/bin/python3.11
put bin/ansible-playbook '#!/bin/sh'
PATH=$PWD/bin:$PATH run eval -i ansible.cfg 'print(require("ops.inventory").host("web1").vars.python)'
exits 2 "the Python behind a wrapper is not guessed"

enter vaults
put ansible.cfg '[defaults]' 'inventory = hosts' 'vault_identity_list = gone@missing, dev@dev.txt, prod@keys-client.sh'
put hosts web1
put dev.txt first-password
put prod.txt second-password
# shellcheck disable=SC2016  # for the script
put keys-client.sh '#!/bin/sh' 'cat "$2.txt"'
chmod +x keys-client.sh
put group_vars/all.yml 'user: vaulted-user' 'ansible_user: deploy'
put host_vars/web1.yml 'password: vaulted-site-password'
ansible-vault encrypt --encrypt-vault-id dev group_vars/all.yml &>"$TMPDIR/ansible"
ansible-vault encrypt --encrypt-vault-id prod host_vars/web1.yml &>"$TMPDIR/ansible"
cd "$top"
run eval -i vaults/ansible.cfg 'local host = require("ops.inventory").host("web1")
  print(host.user, host.password, host.vars.user, host.vars.password)'
exits 0 "each vault identity is tried, and the site's plain names stay secrets"
prints $'deploy\tnil\t<***>\t<***>'

finish
