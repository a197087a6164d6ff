#!/usr/bin/env bash
# What a template sees of the inventory and of the environment.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

cat >hosts.yml <<'END'
web:
  hosts:
    web2.example: { ansible_host: 192.0.2.2, listen: 82 }
    web1.example: { ansible_host: 192.0.2.1, listen: 81 }
  vars:
    url: "{{ ansible_host }}:{{ listen }}"
    php: 8.0
    limits: { soft: [1, 2.0], hard: 3 }
    literal: !unsafe "{{ kept }}"
    docker_format: "{{.Name}}"
    mysql_password: env:SHOP_PASSWORD
END
cat >render.lua <<'END'
local machine, ops = require "local", require "ops"
local host = ops.inventory.hosts()[1]
local text = ops.template.render(ops.args[1], host.vars, { host = host.name })
machine.write_file("out", text, { mode = "0600" })
print(type(text))
END
export SHOP_PASSWORD=hunter2-example SHOP_SITE=east

# renders TEMPLATE EXPECTED TYPE
renders() {
  run run --inventory hosts.yml --limit web1.example render.lua "$1"
  exits 0 "$1"
  same "  its text" "$2" "$(cat out)"
  prints "$3"
}

renders '{{ inventory_hostname }} {{ inventory_hostname_short }} {{ group_names }}' "web1.example web1 ['web']" string
renders '{% for name in groups.web %}{{ hostvars[name].url }};{% endfor %}' '192.0.2.2:82;192.0.2.1:81;' string
renders '{{ groups.all | length }} {{ literal }} {{ docker_format }}' '2 {{ kept }} {{.Name}}' string
renders '{{ mysql_password }}' hunter2-example userdata
renders '{{ lookup("env", "SHOP_SITE") }}{{ lookup("env", "SHOP_UNSET") }}' east string
renders '{{ lookup("env", "SHOP_PASSWORD") }}' hunter2-example userdata
renders '{{ php }} {{ limits | dictsort }} {{ hostvars["web2.example"].php }}' "8.0 [('hard', 3), ('soft', [1, 2.0])] 8.0" string
says_nothing
renders '{{ limits | join(" ") }}' 'soft hard' string
says_nothing
run eval --inventory hosts.yml 'local limits = require("ops.inventory").hosts()[1].vars.limits
  return require("ops.template").render("{{ passed | join }} {{ own | join }}", { passed = limits, own = { z = 1, a = 2 } })'
prints 'softhard az'

run eval --inventory hosts.yml 'return require("ops.template").render("php{{ php }}", { php = 7 }, { host = "web1.example" })'
prints php7

run eval 'return require("ops.template").render("{{ groups is defined }}", nil, { host = "web1" })'
prints False

# Only the hosts that a script uses are rendered. That of `broken` would raise.
printf '%s\n' '[web]' 'good number=2' "broken number=none" '[web:vars]' "ansible_port='{{ number }}2'" opshost_site=shop >two.ini
echo 'local inventory = require "ops.inventory"
print(inventory.host("good").port, inventory.hosts("@web,!broken")[1] == inventory.host("good"))' >one.lua
run run --inventory two.ini one.lua
exits 0 "a host beside one that cannot be rendered"
prints $'22\ttrue'
run eval --inventory two.ini "$(<one.lua)"
exits 0 "the same in eval"
says_nothing
run eval --inventory two.ini 'require("ops.inventory").hosts()'
exits 2 "all hosts"

finish
