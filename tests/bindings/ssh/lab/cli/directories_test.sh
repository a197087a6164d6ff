#!/usr/bin/env bash
# Copies of directories in a procedure: plan, saved plan and resume.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state OPSHOST_INVENTORY=$PWD/hosts.ini

echo "web1 address=127.9.0.1 port=$LAB_SSH_PORT known_hosts=$LAB_SSH_KNOWN_HOSTS user=$LAB_SSH_KEY_USER key=$LAB_SSH_KEY" >hosts.ini
there=$LAB_SSH_DISK/site
mkdir -p site/empty
echo one >site/a
echo two >site/b
ln -s a site/link
procedure "local host = require('ssh').connect 'web1'
ctx:step('copy', { run = function() host:put('site', '$there', { recursive = true }) end })" 'uses = { ssh = "change" },'

run plan --save plan.json p.lua
exits 10 "a plan"
holds "has each entry" grep -qxF "5 changes; the plan is exact" "$TMPDIR/stdout"
holds "it copies nothing" test ! -e "$there"

touch site/added
run run --as-planned plan.json p.lua
exits 5 "a file that the plan lacks"
holds "is not sent" test ! -e "$there/added"
rm -rf site/added "$there" state
run run --as-planned plan.json p.lua
exits 0 "what was planned runs"
holds "and copies everything" diff -r --no-dereference site "$there"

rm -r "$there" state
OPSHOST_KILL_LOG=$PWD/points run run p.lua
after_first_file=$(grep -n '^change.answered' points | sed -n '2s/:.*//p')
rm -r "$there" state
{ OPSHOST_KILL_AT=$after_first_file run run p.lua; } 2>/dev/null
exits 137 "a run that is killed"
holds "has copied a part" test -d "$there" -a ! -L "$there/link"
run resume "$(ls state/runs)"
exits 0 "is resumed without a question"
holds "and copies the rest" diff -r --no-dereference site "$there"

procedure "local host = require('ssh').connect 'web1'
ctx:step('fetch', { run = function() host:get('$there', 'back', { recursive = true }) end })
ctx:step('use', { run = function() host:write_file('$there.copy', machine.read_file 'back/a') end })" \
  'uses = { ssh = "change", ["local"] = "observe" },'
run plan p.lua
exits 10 "a plan of a download"
holds "lists it" grep -qF "download the directory $there from web1 to back" "$TMPDIR/stdout"
holds "and writes nothing" test ! -e back
run run p.lua
exits 0 "the run"
holds "downloads everything" diff -r --no-dereference site back

for n in 2 3; do sed -n "s/^web1 address=127.9.0.1/web$n address=127.9.0.$n/p" hosts.ini >>hosts.ini.more; done
cat hosts.ini.more >>hosts.ini
procedure "local hosts = require('ssh').hosts 'web1,web2,web3'
ctx:step('fetch', { run = function()
  for _, result in ipairs(hosts:get('$there/a', 'logs/today')) do
    assert(machine.read_file(result.value.path) == 'one\\n')
  end
  assert(not hosts:get('$there/', 'trees/', { recursive = true }).failed[1])
end })" 'uses = { ssh = "observe", ["local"] = "observe" },'
run plan p.lua
exits 10 "a plan of downloads from several hosts"
holds "lists each" grep -qF "download $there/a from web3 to logs/today/web3$there/a" "$TMPDIR/stdout"
holds "and creates no directory" test ! -e logs -a ! -e trees
run run p.lua
exits 0 "the run"
for name in web1 web2 web3; do
  holds "has the file of $name" cmp site/a "logs/today/$name$there/a"
  holds "and its directory" diff -r --no-dereference site "trees/$name$there"
done
rm -r "$there" "$there.copy"
finish
