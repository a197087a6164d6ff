#!/usr/bin/env bash
# Runs that opshost cf2f6ff left behind, in journals of format 1, are shown and abandoned, but not continued; a
# journal of a format yet to come is refused, and left as it is.
#
# journals_of_format_1/ has the folders of four runs of move_database.lua by that version, as they were: `finished`; `killed`
# after the step "move"; `in_doubt`, killed while "announce" ran; `failed`, begun without the file "ready", and so owing
# its clean-up. All of them were made in /mnt, which their journals name; here it is a folder of this test's own.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

enter_mount_namespace
mount -t tmpfs tmpfs /mnt
export OPSHOST_STATE=/mnt/state

journals=$OPSHOST_SOURCE/tests/cli/history/journals_of_format_1

# left NAME: the run as it was left.
left() {
  cd /
  find /mnt -mindepth 1 -delete
  cp -r "$journals/$1/work" "$journals/$1/state" "$journals/move_database.lua" /mnt
  run_folder=$(printf '%s\n' /mnt/state/runs/*)
  # The same in all four of them, and so kept once.
  install -D -m 600 "$journals/clients.json" "$run_folder/values/1.json"
  touch "$run_folder/lock"
  sed 's/ api = 1,//' /mnt/move_database.lua >/mnt/new.lua
  cd /mnt/work
}
# world "address mode told mail": what is in the files, and how many mails were sent.
world() { same files "$1" "$(cat address) $(cat mode) $(cat told 2>/dev/null || echo -) $(grep -c . mail || true)"; }
state_is() {
  run runs
  exits 0 "listed"
  holds "as $1" grep -q " $1 " "$TMPDIR/stdout"
  run show last
  exits 0 "shown"
  holds "as $1" grep -q "^state      $1" "$TMPDIR/stdout"
}

left finished
state_is "done"
run resume last
exits 5 "nothing is left of one that is done"
run run ../new.lua --host db1 --to db-newer --answers <(echo '{"window": "yes"}')
exits 0 "its database is free"

# is_refused WORDS...: the command leaves the files and the journal as they are.
is_refused() {
  local before
  before=$(cat ./* "$run_folder/journal.jsonl")
  run "$@"
  exits 5 "$*"
  holds "the way out" grep -qiE 'finish (it|the run) with opshost 0.7.0, or abandon it' "$TMPDIR/stderr"
  same "the files and the journal" "$before" "$(cat ./* "$run_folder/journal.jsonl")"
}

for name in killed in_doubt failed; do
  left "$name"
  id=$(basename "$run_folder")
  state_is "$([[ $name == failed ]] && echo failed || echo "killed while running")"
  holds "show names the way out" grep -qF "Finish it with opshost 0.7.0, or abandon it." "$TMPDIR/stdout"
  cp ../new.lua ../move_database.lua
  is_refused resume last --edited --in-doubt retry
  is_refused plan --resume last
  is_refused run ../move_database.lua --host db1 --to db-newer --if-locked "replace:$id"
  is_refused cleanup last --edited
done
says <<SAYS
opshost: the run $id began with opshost 0.1.0, whose rules this opshost does not have; nothing was changed. Finish the run with opshost 0.7.0, or abandon it: \`opshost abandon $id --reason TEXT\` [procedure.refused]
The run $id is not finished.
SAYS

left killed
run run ../new.lua --host db1 --to db-newer
exits 5 "its database is not free"
run abandon last --reason "moved by hand"
exits 0 "abandoned"
run run ../new.lua --host db1 --to db-newer --answers <(echo '{"window": "yes"}')
exits 0 "now it is"

left in_doubt
rm ../move_database.lua
run resume --rollback last
exits 5 "only the script knows the undos of its own steps"
holds "they are obstacles" grep -qF 'the changes of the step "maintenance/move": the run began under older rules' "$TMPDIR/stderr"
run resume --rollback last --obstacles keep
exits 6 "they are kept, and the clean-up stays pending"
holds "the way out" grep -qF "Do that by hand, then free its hosts: opshost abandon" "$TMPDIR/stderr"
world "db-new maintenance - 1"

left killed
# Record 15 announces the run's second change, a write of the file "address".
sed -i '16,$d' "$run_folder/journal.jsonl"
temporary=.address.opshost-$(basename "$run_folder").2
echo "half of" >"$temporary"
run resume --rollback last --obstacles keep
holds "the temporary file that the old version has left is deleted" test ! -e "$temporary"

# A later opshost's journal.
left killed
journal=$run_folder/journal.jsonl
python3 - "$journal" <<'PYTHON'
import re, sys

def crc32c(data):
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    return crc ^ 0xFFFFFFFF

first, rest = open(sys.argv[1], "rb").read().split(b"\n", 1)
body = first[:first.rindex(b',"crc":')].replace(b'"version":"0.1.0"', b'"format":1000,"version":"12.0.0"')
assert b'"format":1000' in body
open(sys.argv[1], "wb").write(body + b',"crc":"%08x"}\n' % crc32c(body) + rest)
PYTHON
cp -a /mnt "$TMPDIR/before"
id=$(basename "$run_folder")
refusal="the journal of the run $id has format 1000, written by opshost 12.0.0, and this is opshost VERSION, which reads formats up to N; nothing was changed. Resume it with opshost 12.0.0 or newer"
# refused CODE TEXT WORDS...
refused() {
  run "${@:3}"
  exits "$1" "a newer opshost's run: ${*:3}"
  sed -i "s/this is opshost [^ ,]*/this is opshost VERSION/; s/formats up to [0-9]*/formats up to N/" "$TMPDIR/stderr"
  same stderr "$2" "$(seen_stderr)"
}
refused 1 "opshost: $refusal" show last
refused 1 "opshost: $refusal" abandon last --reason x
refused 1 "opshost: $refusal" report last page.html
for words in "resume last" "resume --rollback last" "cleanup last" "run ../new.lua --host db1 --to db-newer"; do
  # shellcheck disable=SC2086  # several words
  refused 5 "opshost: $refusal [journal.newer]
What to do: resume the run with that version of opshost, or a newer one." $words
done
run runs
exits 0 "the runs are listed"
holds "the one that cannot be read is named" grep -q "the run $id has format 1000" "$TMPDIR/stderr"
refused 0 "HH:MM:SS warning: $refusal" runs --prune 2200-01-01 --yes
prints "no runs to delete"
holds "all is as it was" diff -r "$TMPDIR/before" /mnt

finish
