#!/usr/bin/env bash
# Order, nulls and spellings of an inventory. The expected texts are those of ansible-core 2.14.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state

cat >hosts.ini <<'END'
c
alone
a flag=false
[site:children]
late
pair
[all]
d
[pair]
b size=2
a
[late:children]
inner
[late]
c
[inner]
e
END
mkdir group_vars
cat >group_vars/all.yml <<'END'
base: &base { z: 1, y: 2 }
releases: { "2.3": new, "1.7": old }
merged: { x: 0, y: 3, <<: *base }
nested: [{ b: "{{ 1 }}", a: 2 }]
newest: "{{ releases | first }}"
inner_keys: "{{ nested[0] | join }} {{ merged | join }} {{ merged.y }}"
primary: "{{ groups.pair[0] }}"
sizes: "{{ groups.pair | map('extract', hostvars, 'size') | join(',') }}"
size: 1
scheme: "{{ 'https' if flag | default(0) else 'http' }}"
quoted: { "on": 1, "80": 2 }
ports: { 443: tls, 80: plain }
nothing:
sudoers: [{ nopasswd: "yes" }]
option: "--cache={{ flag | default('unset') }}"
twice: "{{ size * 2 }} {{ 'pair' in group_names }}"
own: "{{ hostvars[inventory_hostname].size }}"
END

render() {
  TEXT=$1 run eval --inventory hosts.ini "print(require('ops.template').render(os.getenv('TEXT'), {}, { host = 'a' }))"
}
# renders TEMPLATE EXPECTED
renders() {
  render "$1"
  prints "$2"
}
mentions() { holds "it says: $1" grep -qF -- "$1" "$TMPDIR/stderr"; }
renders '{{ groups.pair | join }} {{ groups.site | join }} {{ groups.all | join(",") }}' 'ba bace d,alone,b,a,c,e'
renders '{{ primary }} {{ newest }} {{ inner_keys }} {{ hostvars.b.newest }} {{ sizes }}' 'b 2.3 ba zyx 3 2.3 2,1'
says_nothing
renders '{{ releases | first }}' 2.3
says_nothing
in_order() {
  run eval --inventory hosts.ini \
    "print(require('ops.template').render('{{ releases | first }}', {}, { host = 'a', dict_order = '$1' }))"
}
in_order written
prints 2.3
in_order sorted
mentions 'dict_order'
prints ""
renders '{{ nothing is defined }}<{{ nothing | default("D") }}>{{ hostvars.b.nothing is none }}' 'True<>True'
renders '{{ flag }} {{ option }} {{ flag | bool }}' 'false --cache=false False'
says_nothing
render '{{ "on" if flag else "off" }}'
mentions 'a template: Ansible gets another result, because true and false in an INI inventory are texts for it, as in flag; write True or False there, or use the filter bool'
run eval --inventory hosts.ini 'print(require("ops.inventory").host("a").vars.scheme)'
mentions 'scheme of "a" cannot be evaluated: Ansible gets another result'
renders '{{ quoted }} {{ ports | join(",") }}' "{'on': 1, '80': 2} 443,80"
render '{{ ports | dictsort | first | first }}'
mentions 'because it reads a key such as on, no or 80 as a boolean or a number, as in ports; put these keys in quotes'

# Hosts share a result only if they have the same definitions of what it reads.
run eval --inventory hosts.ini 'for _, host in ipairs(require("ops.inventory").hosts("@pair,c")) do
  local vars = host.vars
  print(host.name, vars.newest, vars.twice, vars.own, vars.option, vars.flag, vars.nothing)
end'
prints $'c\t2.3\t2 False\t1\t--cache=unset\tnil\tnil\na\t2.3\t2 True\t1\t--cache=false\tfalse\tnil\nb\t2.3\t4 True\t2\t--cache=unset\tnil\tnil'
run eval 'local group = require("ops.inventory").load("hosts.ini"):group("pair")
  print(table.concat(group.hosts), table.concat(group.ordered_hosts))'
prints $'ab\tba'

# A resume has the host from the journal.
cat >p.lua <<'END'
return require("ops.procedure").define { summary = "x", uses = {}, run = function(ctx)
  ctx:step("stop", { repeatable = true, run = function() assert(os.getenv("GO")) end })
  print(require("ops.template").render("{{ newest }} {{ flag }} {{ nothing is none }} {{ sudoers[0].nopasswd }}", {},
    { host = "a" }))
end }
END
run run --inventory hosts.ini p.lua
GO=1 run resume last
prints '2.3 false True yes'

# A rollback runs the script again, and must get past a template that a run refuses.
cat >undone.lua <<'END'
return require("ops.procedure").define { summary = "x", uses = {}, run = function(ctx)
  local text = require("ops.template").render(os.getenv("TEXT"), {}, { host = "a" })
  ctx:step("one", { run = function() end, undo = function() print("undone", text) end })
end }
END
TEXT=plain run run --inventory hosts.ini undone.lua
TEXT='{{ ansible_fqdn | default("none") }}' run resume --rollback last
exits 0 "the rollback"
mentions "may differ from Ansible's text: ansible_fqdn is a fact"
finish
