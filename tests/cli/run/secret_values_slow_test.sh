#!/usr/bin/env bash
# Secrets reach files and programs as their values, and no placeholder or template is sent in place of a value. Passwords
# in the usual forms of commands stay out of plans, journals and reports.
# shellcheck disable=SC2016  # for shells of the runs
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state WORD=hunter2-x SHORT=ab%s
HEAD='local machine, ops = require "local", require "ops" local word, short = ops.secret.env "WORD", ops.secret.env "SHORT"'
script() { printf '%s\n' "$HEAD" "$1" >s.lua; }
nowhere() { ! grep -rF -- "$1" state "$TMPDIR/stdout" "$TMPDIR/stderr"; }

script 'machine.write_file("alone", word)
  local text = ops.secret.format("user=%s port=%d password=%s,%s 100%%\n", "shop", 80, word, short)
  machine.write_file("formatted", text)
  machine.edit("formatted", function(old) return ops.secret.format("%sagain=%s\n", old, short) end)
  machine.run({ "sh", "-c", [[cat >input; printf %s "$V" >variable]] }, { stdin = word, env = { V = ops.secret.format("<%s>", short) } })
  print(text)'
run run s.lua
exits 0 "secrets in files, stdin and variables"
prints '<***>'
same "their values arrive" 'hunter2-x|user=shop port=80 password=hunter2-x,ab%s 100%
again=ab%s|hunter2-x|<ab%s>' "$(cat alone)|$(cat formatted)|$(cat input)|$(cat variable)"
holds "and are not recorded" nowhere hunter2
holds "nor is a short one" nowhere 'ab%s'
script 'ops.secret.format("%d", word)'
run run s.lua
exits 1 "a format that does not match its values"
holds "does not show them" nowhere hunter2

for call in 'machine.write_file("f", ("password=%s\n"):format(word))' 'machine.run { "touch", "f", tostring(word) }' \
  'machine.run({ "touch", "f" }, { env = { V = "x" .. tostring(short) } })' \
  'require("http").post("http://127.0.0.1:9/", { json = { a = { tostring(word) } }, proxy = "none" })'; do
  script "$call"
  for command in plan run; do
    run "$command" s.lua
    holds "$command refuses the placeholder in $call" grep -qF 'use ops.secret.format [secret.placeholder]' "$TMPDIR/stderr"
  done
  holds "nothing was sent" test ! -e f
done

# Passwords that are plain text -------------------------------------------------------------------------------------------
WORD=other-value
while IFS= read -r command; do
  rm -rf state
  script "machine.run($command, { accept = 'any' }) machine.run(ops.shell 'false')"
  run plan --details s.lua
  holds "plan: $command" test "$(grep -c Zq7 "$TMPDIR/stdout")" = 0
  run plan --json s.lua
  holds "  as JSON" test "$(grep -c Zq7 "$TMPDIR/stdout")" = 0
  run run s.lua
  run report --output "$PWD/state/report.html" last
  run show last
  holds "  journal, show and report" nowhere Zq7
done <<'END'
{ "true", "mysql", "-uroot", "-pZq7" }
{ "true", "/usr/bin/mysqldump", "-pab;'Zq7" }
{ "sh", "-c", "true sudo mariadb -u root -p'a Zq7' -e 'SELECT 1'" }
{ "true", "--password", "Zq7" }
{ "true", "--password=ab;Zq7" }
{ "sh", "-c", "true --api-token Zq7 --verbose" }
{ "true", "curl", "-u", "admin:Zq7", "http://web1/" }
{ "sh", "-c", "true curl --user admin:Zq7 http://web1/" }
{ "true", "-H", "Authorization: Bearer Zq7" }
{ "true", "ALTER USER a IDENTIFIED BY 'new' REPLACE 'Zq7'" }
END
rm -rf state
script 'local db = require("mysql").connect { socket = "missing", user = "root" }
  db:execute("ALTER USER ? IDENTIFIED BY ?", { "who", "Zq7" })'
run plan --details s.lua
holds "a plain text that is bound as a password" grep -qF '{"who", <***>}' "$TMPDIR/stdout"
run run s.lua
holds "  is not in the journal" nowhere Zq7
script 'machine.run { "true", "mkdir", "-p", "/a" } machine.run { "true", "find", "/var/lib/mysql", "-print" }
  machine.run { "true", "mysql", "-p", "shop" } machine.run { "true", "docker", "-p3306:3306", "-u", "a:b" }'
run plan s.lua
holds "other options stay readable" test "$(grep -cF '***' "$TMPDIR/stdout")" = 0
printf '[client]\npassword = Zq7\nport = 1\n' >my.cnf
script 'machine.edit("my.cnf", function(text) return (text:gsub("port = 1", "port = 2")) end)'
run plan s.lua
holds "a password beside a changed line" grep -qx ' *password = \*\*\*' "$TMPDIR/stdout"

rm -rf state
procedure 'assert(ctx:fact("probe", function() return "mysql -pZq7" end) == "mysql -pZq7")'
run run p.lua
exits 0 "a fact keeps such a command, as in earlier versions"

rm -rf state
echo Zq7-from-a-file >private
procedure 'ctx:each({ "x" }, {}, function() ctx:step("private", { sensitive = true,
  run = function() machine.run { "sh", "-c", "cat private; cat private >&2; exit 3" } end }) end)'
run run p.lua
exits 2 "a sensitive step fails"
holds "the operator sees its output" grep -qF Zq7-from-a-file "$TMPDIR/stderr"
holds "and its step" grep -q '^Step: x/private' "$TMPDIR/stderr"
run show last
holds "the journal does not keep it" nowhere Zq7

# Templates of an inventory -----------------------------------------------------------------------------------------------
cat >hosts.yml <<'YAML'
all:
  hosts:
    web1:
      root: "/srv/{{ ansible_hostname }}"
      nested: { list: ["{% if x %}a{% endif %}"] }
      format: "{{.Name}} {{ json .Config }}"
      literal: !unsafe "{{ stays }}"
YAML
sends() {
  rm -rf state f
  procedure "local inventory = require 'ops.inventory' local vars = inventory.hosts()[1].vars
    ctx:step('first', { run = function() machine.write_file('first', '') end })
    ctx:step('write', { run = function() machine.stat('open') machine.write_file('f', $1) end })"
  run run --inventory hosts.yml p.lua
}
touch open
for text in 'vars.root .. "/current"' 'vars.nested.list[1]'; do
  sends "$text"
  holds "a change with $text is refused" grep -qE 'of web1 \(.+; write .+\), a template that only Ansible fills in; nothing was sent' "$TMPDIR/stderr"
  holds "and not sent" test ! -e f
  run plan --inventory hosts.yml p.lua
  holds "in a plan, too" grep -qF '[inventory.template]' "$TMPDIR/stderr"
done
sends 'vars.format .. vars.literal .. inventory.raw(vars.root) .. "{{ own }}"'
exits 0 "Go templates, !unsafe, inventory.raw and the script's own text"
same "are sent as they are" '{{.Name}} {{ json .Config }}{{ stays }}/srv/{{ ansible_hostname }}{{ own }}' "$(cat f)"
rm open
sends vars.literal
touch open
run resume last
exits 0 "a resume knows !unsafe from the journal"
finish
