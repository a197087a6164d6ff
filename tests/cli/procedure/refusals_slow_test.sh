#!/usr/bin/env bash
# Refusals that must not go further than their reason: points of no return, edited files, and the file of --answers.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/incident.sh"

POINT="ctx:point_of_no_return('convert', 'the old release cannot read the data')"

scenario "deploy('a') $POINT on:file('b/conf', 'new', { validate = { 'sh', '-c', 'test -e repaired', '%s' } }) need('more')"
run run p.lua
run resume last
run plan --rollback last
exits 10 "a file that validate has rejected, also twice, does not pass the point"
touch repaired
run resume last
run resume last --rollback
exits 5 "the installed file does"
scenario "deploy('a') $POINT on:file('b/conf', 'new', { validate = { 'false', '%s' } })"
run run --on-failure rollback p.lua
shown .state rolled_back
serves "old old old"

scenario "on:file('shared/common', '') ctx:rolling(p.hosts, { serial = 1 }, function(host)
  ctx:step('stop', { run = function() machine.write_file(host .. '/stopped', '') end,
    undo = function() machine.stat('repaired') machine.delete(host .. '/stopped') end })
  need(host .. '/ready') $POINT deploy(host) end)"
touch a/ready b/ready
run run p.lua
run resume last --rollback
exits 5 "each host has its own point, and two have passed it"
run resume last --rollback --skip-host a
exits 5 "it is not enough to skip one of them"
run resume last --rollback --skip-host a,b
exits 2 "without both, the rollback begins"
touch repaired
run resume last --rollback --skip-host a,b --json
exits 7 "and restores the third host"
holds "which runs again" test ! -e c/stopped
same "what remains" '["rolled_back",[],["a/conf","a/restart","a/stop","b/conf","b/restart","b/stop","file shared/common"]]' \
  "$(jq -c '[.state, .pending, .not_undone]' "$TMPDIR/stdout")"
serves "new new old"

scenario "ctx:rolling(p.hosts, { serial = 1 }, function(host)
  ctx:step('one', { run = function() machine.mkdir(host .. '/one') end, undo = function() machine.stat 'repaired' end })
  on:file(host .. '/two', '') need(host .. '/ready') $POINT deploy(host) end)"
touch a/ready
run run p.lua
run resume last --rollback --skip-host a
touch repaired
run resume last
exits 5 "a rollback that has begun without a host does not continue with it"
serves "new old old"

scenario "deploy('a') need('repaired')"
run run p.lua
cp p.lua original
sed -i "s/deploy('a')/deploy = deploy/" p.lua
run resume last --rollback --edited
exits 5 "the edited script does not reach a step"
cp original p.lua
run resume last --rollback
exits 0 "the restored script does not count as edited"

scenario "ctx:input('name', { text = 'Which?' })"
echo '{"name": null}' >answers.json
run run --answers answers.json p.lua
exits 3 "null is no answer"
printf '{\n"name": 1,,}' >answers.json
run run --answers answers.json p.lua
exits 1 "a syntax error"
said "the file:2:11: a name in quotes is expected here"
finish
