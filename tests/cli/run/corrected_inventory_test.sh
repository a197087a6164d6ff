#!/usr/bin/env bash
# `resume --edited --inventory FILE` corrects how a run reaches its hosts. No connection is opened here.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/cli/site/helpers.sh"

steps "for _, host in ipairs(ops.inventory.hosts()) do
    print(('%s %s %s %s'):format(host.name, host.port, host.vars.mysql_port, host.vars.mysql_threads))
  end
  mark(ctx, 'first') mark(ctx, 'last')"
printf '%s\n' '[db]' 'db1 ansible_port=21 mysql_threads=4' 'db2 mysql_port=1' '[web]' web1 >old.ini
printf '%s\n' '[db]' 'db1 ansible_port=22 mysql_threads=8' 'db2 mysql_password=env:DB' db3 >new.ini
touch fail.last
run run p.lua --inventory old.ini --limit @db
exits 1 "the run fails"
cp state/runs/*/journal.jsonl before.jsonl

run resume last --inventory new.ini
exits 5 "another inventory without --edited"
said "To take corrected connection details, resume with --edited --inventory FILE"
run resume last --edited --inventory new.ini --limit db1
exits 5 "another limit"
echo db1 >short.ini
run resume last --edited --inventory short.ini
refusal "a missing host" "the inventory $PWD/short.ini lacks these hosts of the run: db2. A run keeps its hosts; add them again, or omit --inventory [procedure.refused]"
holds "refusals leave the journal unchanged" cmp before.jsonl state/runs/*/journal.jsonl

corrected=$'db1 22 nil 4\ndb2 nil nil nil'
cd state
run resume last --edited --inventory ../new.ini
cd ..
exits 1 "a corrected inventory"
prints "$corrected"
same "the differences" "HH:MM:SS warning: the run takes these connection details from $PWD/new.ini:
  db1: port 21 -> 22
  db2: mysql_port 1 -> unset
  db2: mysql_password unset -> \"env:DB\"" "$(seen_stderr | sed -n 1,4p)"
rm old.ini fail.last
run resume last
exits 7 "the next resume keeps the correction, and ends without the other variable"
prints "$corrected"
says <<<"opshost: the run keeps its original values of these variables, which a new run will update: mysql_threads"
sed -i s/=22/=23/ new.ini
run resume last --rollback --edited --inventory new.ini
exits 0 "a rollback takes a correction, too"
prints "${corrected/22/23}"
finish
