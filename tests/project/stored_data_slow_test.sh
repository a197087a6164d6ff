#!/usr/bin/env bash
# What the releases have stored still opens. Each file in stored/ was written by the code of the commit in its name, or
# in the script that has made it. Never write such a file again: add one for a new format.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
enter_mount_namespace
stored=$OPSHOST_SOURCE/tests/project/stored
# shellcheck source=tests/project/stored/sandbox.sh
source "$stored/sandbox.sh"
ln -s "$OPSHOST" /mnt/bin/opshost

mkdir /mnt/stored
for archive in "$stored"/*.tar.gz; do tar -C /mnt/stored --no-same-owner -xpf "$archive"; done
for release in 2aae08a1 f468e618; do
  mkdir /mnt/stored/$release
  tar -C /mnt/stored/$release -xpf "$OPSHOST_SOURCE/tests/cli/history/runs_of_$release/runs.tar.gz"
done
cp -r "$OPSHOST_SOURCE/tests/cli/history/journals_of_format_1" /mnt/stored/cf2f6ff
install -D /mnt/stored/cf2f6ff/clients.json "$(echo /mnt/stored/cf2f6ff/failed/state/runs/*)/values/1.json"

# restore NAME: /mnt/case is as the release has left it.
restore() {
  cd /
  rm -rf /mnt/case
  cp -a "/mnt/stored/$1" /mnt/case
  mkdir -p /mnt/case/work
  cd /mnt/case/work
}
shown() { "$OPSHOST" show --json last | jq -r "$1"; }
printed() { holds "$1 has: $2" grep -qF -- "$2" "$TMPDIR/stdout"; }
said() { holds "it says: $1" grep -qF -- "$1" "$TMPDIR/stderr"; }
logged() { same "the commands" "$1" "$(xargs <log)"; }

# Journals ---------------------------------------------------------------------------------------------------------------

# opens NAME FORMAT STATE STEP BACKUPS
opens() {
  restore "$1"
  same "$1: its format" "$2" "$(jq -s 'map(.format // 1) | max' ../state/runs/*/journal.jsonl)"
  same "$1: the list of runs" "$3" "$("$OPSHOST" runs --json | jq -r '.[].state')"
  same "$1: its backups" "$5" "$(shown '.backups | length')"
  run show last
  exits 0 "$1: shown"
  printed "show" "$4: done"
  run report last report.html
  holds "$1: the report has the step" grep -qF "$4" report.html
}
opens cf2f6ff/failed 1 failed "announce" 0
opens 2aae08a1/failed 2 failed "end maintenance" 4
opens 2aae08a1/done 2 "done" "line login ^password=" 6
opens f468e618/done 2 "done" "line login ^password=" 6
opens api_1 2 failed "migrate" 2
opens copied 3 failed "migrate" 2
opens fleet 4 "done" "mark" 0
opens skipped 5 partial "undo: file token" 2
opens api_changed 6 "done" "link current" 6
opens failed 7 failed "reload" 2
opens take_back 7 "done" "write the script" 0
same "the rows of the take-back" 3 "$(shown '.records[-1].value.take_back.restored')"

restore unknown_field
touch ready
run resume last
exits 1 "a run of 0.8.0 that reads an unknown field does not continue"
said 'mark.lua:3: a FileInfo has no field "mood"'
run resume last --rollback
exits 0 "it rolls back"
said "It reads as nil, because an older opshost began this run."
logged "body:nil undo:nil"

restore copied
same "the copy of a journal" "Release the shop" "$(OPSHOST_STATE=/mnt/case/ops1 shown '.records[0].summary')"

# Backups, locks, generated secrets, incidents and the records on hosts --------------------------------------------------

restore 2aae08a1/done
backup=$(shown '.backups[] | select(.step == "line login ^password=").path')
same "a backup whose fact has a masked name" password=winter-2030 "$(cat "/mnt/case${backup#/mnt}/old")"

restore over_ssh
run show last
printed "a run over ssh" "  file /etc/zookeeper/motd on zoo1: zoo1:/var/lib/opshost-backups/$(shown .run)/"
record=$(echo ../.opshost/runs/*)
mv "$record" "${record/zoo1/$(uname -n)}"
HOME=/mnt/case run test --real --scripts "$OPSHOST_SOURCE/tests" "$stored/host_record.lua"
exits 0 "the record on its host"

restore failed
same "a backup on this machine" "admin1 workers = 4" "$(shown '.backups[1].host') $(cat "$(shown '.backups[1].path')/old")"
run run release.lua
exits 5 "the run has locked its host"
said "$(basename ../state/runs/*)"
run incident outage
printed "the incident" "the port was taken by a test server"
printed "the incident" "$ opshost run --incident outage release.lua"

restore shell_session
same "the events of a shell" "start read change omitted read end" \
  "$(jq -r 'select(.event).event' ../state/incidents/outage/*.jsonl | xargs)"
run incident outage
for text in "the shell of root on web1 began" "$ cat shop.ini" "$ touch mended" "(the same line again, or a private one)"; do
  printed "the shell session" "$text"
done
run incident outage outage.html
holds "its report has the change" grep -qF "touch mended" outage.html

# Unfinished runs of 0.7.0 -----------------------------------------------------------------------------------------------

restore failed
run resume last
exits 0 "a failed run resumes"
logged "drain migrate undrain prepare start"
holds "with its generated secret" cmp token "token copy"

restore failed
run resume last --rollback
exits 0 "it rolls back"
logged "drain migrate undrain prepare stop drain unmigrate undrain"
same "its files" "workers = 4 workers = 4" "$(cat shop.ini served | xargs)"

restore everyday
run resume last
exits 3 "a killed run with a step of everyday needs a confirmation"
said "The built-in library everyday has changed since the run began with opshost 0.7.0."
said "opshost resume last --edited"
run resume last --edited
exits 0 "and resumes"
logged "drain migrate undrain prepare start"
same "its keys" 1 "$(grep -c deploy home/.ssh/authorized_keys)"

restore everyday
run resume last --rollback --edited
exits 0 "it rolls back"
logged "drain migrate undrain prepare stop drain unmigrate undrain"
same "its keys" "" "$(cat home/.ssh/authorized_keys)"

restore api_1
run resume last
exits 5 "a run with api = 1 does not resume"
holds "and stays as it is" diff -r /mnt/stored/api_1 /mnt/case
run resume last --rollback --obstacles keep
exits 7 "it rolls back from its journal"
logged "migrate"
same "its files" "workers = 4" "$(cat shop.ini token 2>/dev/null)"

restore built_in
cp -r /mnt/stored/zookeeper/backup ..
run resume last --edited
exits 0 "a run of a built-in procedure resumes, and reads a ZooKeeper backup"
holds "with the nodes of the stored export" cmp app.export /mnt/stored/zookeeper/app.export
run eval 'local node = require("zookeeper.lib.tree.file").read("/mnt/stored/zookeeper/app.export")[3]
  return node.path .. " " .. node.data:sub(1, 1)'
prints "/app/workers 8"

restore package
use_packages
run resume last --rollback --yes
exits 0 "the upgrade of a package rolls back"
same "its version, from the backup" "1 1" "$(cat version) $(dpkg-query -W -f '${Version}' shop)"
umount /var/lib/dpkg

# Saved plans ------------------------------------------------------------------------------------------------------------

# old_plan COMMIT FORMAT TEXT
old_plan() {
  run show "$stored/plans/$1.json"
  printed "the plan of $1" "$3"
  run run --as-planned "$stored/plans/$1.json" release.lua
  exits 5 "it does not run"
  said "the plan $1.json has the format $2, which this opshost can show, but not run."
}
restore planned
old_plan 8b391838 1 'this machine: local.run({"printf", "c"})'
old_plan 2aae08a1 1 "Configure the shop"
old_plan e636c3bc 2 "+ workers = 8"
old_plan f468e618 2 "site.crt"
run run --as-planned "$stored/plans/e636c3bc.json"
exits 5 "nor without the procedure"
for words in "" "release.lua --key"; do
  # shellcheck disable=SC2086  # several words
  run run --as-planned ../key.json $words
  exits 5 "a plan with another built-in library"
  said "  the built-in library everyday has changed since the plan"
done
logged ""
run show ../new.json
printed "format 3" "+ workers = 8"
run run --as-planned ../new.json
exits 0 "it runs"
logged "drain migrate undrain prepare start"

restore failed
run show ../rest.json
printed "format 4" "Finished earlier, and not listed: 4 steps."
run resume last --as-planned ../rest.json
exits 0 "it runs"
logged "drain migrate undrain prepare start"

# Recordings -------------------------------------------------------------------------------------------------------------

restore recorded
cp "$stored"/recordings/* /mnt/case/work/greet.* /mnt
cp "$stored/recordings/replay.lua" /mnt/replay_test.lua
gunzip /mnt/fb0c1a88.rec.gz
run test /mnt/replay_test.lua
printed "the replay" "6 passed, 0 failed"

# MySQL repositories, and exported modules -------------------------------------------------------------------------------

# lists_backups COMMIT [OPTION...]
lists_backups() {
  echo "return { settings = { mysql_ha = { backup = { directory = '/mnt/stored/repository_$1/repository' } } } }" >site.lua
  run run --scripts . "${@:2}" mysql_ha.backups --json
  exits 0 "the repository of $1 ${*:2}"
  same "its backup and its log" "dump db2 0-1-18 0-1-20,0-2-10,0-3-8" \
    "$(jq -r '"\(.backups[] | "\(.method) \(.server) \(.gtids)") \(.windows[].gtids)"' "$TMPDIR/stdout")"
}
restore exports
mv copies ..
lists_backups 5ade8a1e
lists_backups 31f611a7

lists_backups 31f611a7 --scripts ../copies
run check ../copies
exits 0 "the exports pass the check"
sed -i 's/summary = "/&Our copy: /' ../copies/mysql_ha/switchover.lua
run describe --scripts ../copies mysql_ha.switchover
printed "an exported procedure" "Our copy: "
run run --scripts ../copies zookeeper.export --from /mnt/stored/zookeeper/backup --path /app --to app.export
exits 0 "one runs"
holds "with the same result" cmp app.export /mnt/stored/zookeeper/app.export
cp -r /mnt/stored/planned/work/* .
mkdir -p home
run run --scripts ../copies release.lua --key
exits 0 "a procedure uses an exported module"
same "its keys" 1 "$(grep -c deploy home/.ssh/authorized_keys)"

run scripts migrate ../copies
exits 1 "the exports migrate, with a conflict: the line below the edit has changed"
same "without their private modules" "" "$(find ../copies/* -name 'copy_*')"
holds "the edit is kept" grep -q '^+  summary = "Our copy: ' ../copies/mysql_ha/switchover.lua
sed -i '/^<<<<<<</,/^>>>>>>>/d' ../copies/mysql_ha/switchover.lua
run check ../copies
exits 0 "the migrated exports pass the check"
lists_backups 31f611a7 --scripts ../copies
says_nothing
finish
