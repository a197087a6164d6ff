#!/usr/bin/env bash
# Runs of the released scripts continue with today's. Each procedure is killed once in the middle. Then the journal of a
# whole run is cut at each step: the site has its final state by then, so a resume must send no change again.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/ark/lab/site.sh"

mkdir released
if ! git -c safe.directory='*' -C "$OPSHOST_SOURCE" archive 8b391838:scripts ark shared | tar -xC released; then
  echo "skipped: this clone lacks the commit 8b391838"
  exit 77
fi
# A resume reads the run's own folder of scripts, so its content changes.
scripts_of() { rm -rf library && mkdir library && cp -r "$1"/{ark,shared} library; }
OPSHOST_SCRIPTS=$OPSHOST_SCRIPTS:$PWD/library
resume() { long resume --edited --yes --answers answers.json "$@" last; }
usual_answers
lasting_facts ark3 >before.txt

cut_at_each_step() {
  local journal line sent how
  scripts_of released
  "$@"
  exits 0 "$*: the released scripts"
  scripts_of "$OPSHOST_SOURCE/scripts"
  journal=$(cd state && find runs -name journal.jsonl | sort | tail -n 1)
  grep -n '"k":"begin"' "state/$journal" | cut -d : -f 1 >lines
  holds "it has steps" test -s lines
  local -x OPSHOST_STATE=$PWD/copy
  for line in $(<lines); do
    for how in --rollback ""; do
      rm -rf copy && cp -a state copy
      head -n "$line" "state/$journal" >"copy/$journal"
      sent=$(changes_of last | wc -l)
      resume ${how:+"$how"}
      exits 0 "$*: cut at record $line $how"
      same "its changes" "$sent" "$(changes_of last | wc -l)"
    done
  done
}
killed_at() {
  scripts_of released
  { OPSHOST_KILL_AT=$1 "${@:2}"; } 2>/dev/null
  exits 137 "${*:2}: the released scripts are killed"
  scripts_of "$OPSHOST_SOURCE/scripts"
  resume
  exits 0 "${*:2}: resumed"
}

killed_at 200 procedure run stop ark1 --writable-side outage
killed_at 150 procedure run start ark1
cut_at_each_step procedure run stop ark1 --writable-side outage
cut_at_each_step procedure run start ark1
"$LAB_COMMAND" break ark zk-process-dead >/dev/null
cut_at_each_step recover run
same "the site" "$(cat before.txt)" "$(lasting_facts ark3)"
finish
