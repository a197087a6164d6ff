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
nothing:
sudoers: [{ nopasswd: "yes" }]
option: "--cache={{ flag | default('unset') }}"
twice: "{{ size * 2 }} {{ 'pair' in group_names }}"
own: "{{ hostvars[inventory_hostname].size }}"
END

# renders TEMPLATE EXPECTED [OPTIONS]
renders() {
  TEXT=$1 run eval --inventory hosts.ini "print(require('ops.template').render(os.getenv('TEXT'), {}, { host = 'a', ${3:-} }))"
  prints "$2"
}
renders '{{ groups.pair | join }} {{ groups.site | join }} {{ groups.all | join(",") }}' 'ba bace d,alone,b,a,c,e'
renders '{{ primary }} {{ newest }} {{ inner_keys }} {{ hostvars.b.newest }} {{ sizes }}' 'b 2.3 ba zyx 3 2.3 2,1'
says_nothing
renders '{{ releases | first }}' 2.3 'dict_order = "written"'
says_nothing
renders '{{ releases | first }}' 1.7
renders '{{ nothing is defined }}<{{ nothing | default("D") }}>{{ hostvars.b.nothing is none }}' 'True<>True'
renders '{{ flag }} {{ option }} {{ flag | bool }}' 'false --cache=false False'
says_nothing
renders '{{ "on" if flag else "off" }}' off
says <<'END'
HH:MM:SS warning: a template: Ansible renders another text, because it reads true and false in an INI inventory as strings. Write True and False there, or use the filter bool
END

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
return require("ops.procedure").define { summary = "x", api = 1, uses = {}, run = function(ctx)
  ctx:step("stop", { repeatable = true, run = function() assert(os.getenv("GO")) end })
  print(require("ops.template").render("{{ newest }} {{ flag }} {{ nothing is none }} {{ sudoers[0].nopasswd }}", {},
    { host = "a" }))
end }
END
run run --inventory hosts.ini p.lua
GO=1 run resume last
prints '2.3 false True yes'
finish
