#!/usr/bin/env bash
# A run with --journal-copy is killed at every point, and so is the machine with the copy. Whichever journal is resumed
# first, and although the other one is resumed after it, a tracked command is sent exactly once.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/bindings/ssh/lab/cli/tracked_world.sh"
source "$OPSHOST_SOURCE/tests/bindings/ssh/lab/cli/standby.sh"

words=(run --journal-copy "$copy" "$procedure" --line "echo x >>$world/log")
has_begun() { grep -qs '"k":"start".*"crc"' "$1"/runs/*/journal.jsonl; }
ends_well() { [[ $status == 0 ]] || grep -q 'is done, there is nothing to resume' "$TMPDIR/stderr"; }

# resume_both FIRST SECOND: `run` for this machine, `there` for the standby.
resume_both() {
  wait_until copy_is_free
  rm -f "$standby"/{down,dies_at}
  if ! has_begun "$standby/state"; then
    effects 0 || not_ok "a change was sent that the copy does not know"
    return
  fi
  checks=$((checks + 1))
  "$1" resume --take-over last
  ends_well || not_ok "the first resume ended with $status: $(cat "$TMPDIR/stderr")"
  "$2" resume --take-over last
  [[ $status == 5 ]] || not_ok "the second resume ended with $status: $(cat "$TMPDIR/stderr")"
  effects 1 || not_ok "$(count) effects"
}

# first_is_killed FIRST SECOND
first_is_killed() {
  local number=0
  while :; do
    number=$((number + 1))
    what="killed at point $number, resumed by $1"
    fresh_machines
    { OPSHOST_KILL_AT=$number run "${words[@]}"; } 2>/dev/null
    [[ $status == 137 ]] || break
    # Killed behind its last record, this journal has nothing to resume, and the copy has to be ended there.
    if [[ $1 == run ]] && grep -qs '"k":"result"' state/runs/*/journal.jsonl; then continue; fi
    resume_both "$@"
  done
  exits 0 "killed at $((number - 1)) points, resumed by $1"
  holds "at all of them" test "$number" -gt 20
}
first_is_killed there run
first_is_killed run there

number=0
while :; do
  number=$((number + 1))
  what="the standby dies at point $number"
  fresh_machines
  echo "$number" >"$standby/dies_at"
  run "${words[@]}"
  [[ -e $standby/down ]] || break
  resume_both there run
done
exits 0 "the standby died at $((number - 1)) points"
holds "at all of them" test "$number" -gt 10

# No kill, but silence: the receiver is stopped while the command waits for a line.
fresh_machines
mkfifo -m 666 "$world/gate"
"$OPSHOST" run --journal-copy "$copy" "$procedure" --timeout 10m --line "cat $world/gate; echo x >>$world/log" \
  >"$TMPDIR/stdout" 2>"$TMPDIR/stderr" &
first=$!
exec 7>"$world/gate"
receiver() { pgrep -f "^$standby/program journal-copy"; }
old=$(receiver)
# With the OpenSSH transport, the run has a further ssh process for its host.
kill -KILL "$(pgrep -P "$first" -f ' journal-copy ')"
has_new_receiver() { [[ -n $(receiver) && $(receiver) != *"$old"* ]]; }
holds "a run that only waits makes its broken connection anew" wait_until has_new_receiver
is_locked() { ! flock -n "$standby/state/runs/$(run_id)/lock" true; }
wait_until is_locked
stopped=$(receiver)
kill -STOP "$stopped"
exec 7>&-
status=0
wait "$first" || status=$?
kill -KILL "$stopped"
exits 0 "a run ends although its copy hangs"
says <<END
HH:MM:SS warning: the copy is missing the last records of the run $(run_id); \`opshost runs\` sends them when that machine answers: the copy of the journal on $copy is locked by another process there, such as a resume or an earlier connection
END
resume_both there run

finish
