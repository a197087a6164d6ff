#!/usr/bin/env bash
# include, lookup('file'), markup and the group ungrouped: ansible-playbook renders the same templates.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
if ! command -v ansible-playbook >/dev/null; then
  echo "skipped: ansible-playbook is not installed"
  exit 77
fi
export OPSHOST_STATE=$PWD/state

mkdir -p group_vars templates files ansible opshost roles/app/{defaults,tasks,files,templates/parts}
printf '%s\n' '[defaults]' 'inventory = hosts' 'vault_password_file = vault.txt' >ansible.cfg
printf '%s\n' lone other '[web]' web1 >hosts
echo example-vault >vault.txt
cat >group_vars/all.yml <<'END'
title: "<a href='x'>\"&"
limits: { hard: 9, soft: "<5" }
motd: "{{ lookup('file', 'motd') }}"
as_json: "{{ limits | tojson }}"
escaped: "{{ title | e }}"
switches: { on: 1 }
END
echo 'port: 80' >roles/app/defaults/main.yml
printf ' of the role {{ port }} \n\n' >roles/app/files/motd
echo 'of the project' | tee files/motd files/banner >templates/shared.j2
echo example-token >files/sealed
chmod 644 files/* roles/app/files/*
ansible-vault encrypt files/sealed </dev/null >/dev/null 2>&1
chmod 644 files/sealed
cd roles/app/templates
printf '{%% set port = 1 %%}\n  {%% if item %%}\n{{ item }}:{{ port }}\n  {%% endif %%}\n\n' >parts/item.j2
printf 'a\r\n{%% include "parts/inner.j2" %%}\n' >parts/outer.j2
echo '{{ port }}' >parts/inner.j2
cat >include.j2 <<'END'
#jinja2: lstrip_blocks: True
{% for item in ['a', 'b'] %}{% include 'parts/item.j2' %}{% endfor %}{{ port }}
{% include 'parts/' ~ 'outer.j2' with context %}
{% include ['none.j2', 'shared.j2'] %}|{% include 'none.j2' ignore missing %}|
END
cat >lookup.j2 <<'END'
<{{ lookup('file', 'motd') }}> <{{ lookup('ansible.builtin.file', 'motd', lstrip=true, rstrip=false) }}>
{{ motd }} {{ lookup('file', 'banner') }} {{ lookup('file', playbook_dir ~ '/files/motd') }} {{ lookup('file', 'sealed') }}
END
cat >markup.j2 <<'END'
{{ title | e }} {{ title | e | e }} {{ (title | e) + '<' }} {{ (title | e) ~ '<' }} {{ title | tojson | e }} {{ none | e }}
{{ limits | tojson(2) | indent(2) }} {{ [title] | map('escape') | join }} {{ as_json }} {{ escaped }}
{% for key, value in limits | items | sort %}{{ key }}={{ value }} {% endfor %}
END
echo '{{ group_names }} {{ groups.ungrouped }} {{ groups | list }} {{ hostvars.web1.group_names }}' >groups.j2
echo '{{ port }} {{ role_name }}' >../files/in_files.j2
cd ../../..
sources=(templates/{include,lookup,markup,groups}.j2 files/in_files.j2)

for source in "${sources[@]}"; do
  echo "- template: { src: '{{ role_path }}/$source', dest: '$PWD/ansible/${source#*/}' }"
done >roles/app/tasks/main.yml
echo '[{ hosts: lone, connection: local, gather_facts: false, roles: [app] }]' >site.yml
LC_ALL=C.UTF-8 ansible-playbook -e ansible_python_interpreter=/usr/bin/python3 site.yml </dev/null 2>&1 | cat >ansible.log ||
  not_ok "ansible-playbook: $(cat ansible.log)"

cat >render.lua <<'END'
local machine, ops = require "local", require "ops"
local file = "roles/app/" .. ops.args[1]
local text = ops.template.render(machine.read_file(file), {}, { host = "lone", file = file })
machine.write_file("opshost/" .. file:match("[^/]*$"), text, { mode = "0600" })
print(type(text))
END
for source in "${sources[@]}"; do
  run run -i ansible.cfg render.lua "$source"
  exits 0 "$source"
  says_nothing
  holds "  it has Ansible's text" diff "ansible/${source#*/}" "opshost/${source#*/}"
done

# render TEMPLATE
render() {
  printf %s "$1" >roles/app/templates/one.j2
  run run -i ansible.cfg render.lua templates/one.j2
}
mentions() { holds "it says: $1" grep -qF -- "$1" "$TMPDIR/stderr"; }
render "{{ lookup('file', 'banner') }}"
prints string
render "{{ lookup('file', 'sealed') }}"
prints userdata
render "{{ lookup('pipe', 'touch ran') }}"
mentions "the lookup pipe is not supported"
render "{{ lookup('file', 'none') }}"
mentions "the file none was not found"
render "{% include '../files/motd' %}"
mentions "the included template ../files/motd was not found"
render "{% include 'one.j2' %}"
mentions "includes are nested too deeply"
render "{% include 'parts/item.j2' %}"
mentions "parts/item.j2:2: the variable item is undefined"
render "{{ switches }}"
mentions "it reads a key such as on, no or 80 as a boolean or a number, as in switches"
render "{{ switches.on }}"
says_nothing

# A resume notices an edit of an included file.
cat >p.lua <<'END'
return require("ops.procedure").define { summary = "x", uses = { ["local"] = "change" }, run = function(ctx)
  require("ops.ensure").on(ctx, require "local"):template("templates/main.j2", os.getenv("HOME") .. "/out")
  ctx:step("stop", { repeatable = true, run = function() assert(os.getenv("GO")) end })
end }
END
echo "{% include 'shared.j2' %}" >templates/main.j2
run run p.lua
same "the file" "of the project" "$(cat "$HOME/out")"
echo edited >templates/shared.j2
GO=1 run resume last
holds "the resume stops" test "$status" != 0
mentions shared.j2
finish
