#!/usr/bin/env bash
# make try, which a new user sees first: to the letter, without root, and nothing remains, whatever ends it.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

# In a folder that others can read: this one is ours alone.
folder=$(dirname "$TMPDIR")
chmod 755 "$folder" "$TMPDIR"
mkdir -p tree/tools tree/examples
cp "$OPSHOST_SOURCE/tools/try" tree/tools/
cp -r "$OPSHOST_SOURCE/examples/try" tree/examples/
cp "$OPSHOST" tree/opshost
chmod -R go+rX . tree
export OPSHOST=$PWD/tree/opshost

as_user=()
if ((EUID == 0)); then
  mkdir "$TMPDIR/user"
  chown 65534:65534 "$TMPDIR/user"
  as_user=(setpriv --reuid 65534 --regid 65534 --clear-groups env "TMPDIR=$TMPDIR/user" HOME=/nonexistent)
fi
status=0
# With a relative path, as in `make try OPSHOST=opshost`.
OPSHOST=opshost timeout --kill-after=5 "$LIMIT" "${as_user[@]}" tree/tools/try >out 2>&1 || status=$?
exits 0 "make try"
same "the way through" "http://127.0.0.1:PORT says: 2 workers, reloaded 0 times
$ opshost plan --page more_workers.lua
      - workers = 2
      + workers = 8
$ opshost run more_workers.lua
Killed
$ opshost resume last
$ opshost show last
http://127.0.0.1:PORT says: 8 workers, reloaded once
$ opshost resume last --rollback
http://127.0.0.1:PORT says: 2 workers, reloaded 2 times
$ opshost triage --only host.space,host.memory" \
  "$(grep -E '^\$|^ +[-+] workers|^Killed|^http://' out | sed -E 's/127\.0\.0\.1:[0-9]+/127.0.0.1:PORT/')"
same "gaps of triage" "" "$(grep '^incomplete' out || true)"
holds "no line is a message of the shell" test "$(grep -c 'tools/try' out)" = 0

for wrong in missing examples /bin/true; do
  status=0
  OPSHOST=$wrong tree/tools/try >"$TMPDIR/stdout" 2>"$TMPDIR/stderr" || status=$?
  exits 1 "OPSHOST=$wrong"
  holds "it names $wrong" grep -q "^tools/try: $wrong is not an " "$TMPDIR/stderr"
done

# Without zombies, which have ended.
nothing_remains() {
  ! pgrep --runstates DIRSTt --session "$session" >/dev/null && ! compgen -G "$TMPDIR/opshost-try.*" >/dev/null
}
for signal in INT TERM HUP KILL; do
  for moment in 'A small web service' 'Now the run' 'opshost resume'; do
    # Emptied here: the redirection below happens in the child, possibly after the text of the previous round was read.
    : >out
    "${WITH_SIGINT[@]}" setsid tree/tools/try >out 2>&1 &
    session=$!
    wait_until grep -qF "$moment" out
    if [[ $signal == INT ]]; then kill -INT -- "-$session"; else kill "-$signal" "$session"; fi
    { wait "$session" || true; } 2>/dev/null
    holds "SIG$signal at \"$moment\": nothing remains" wait_until nothing_remains
  done
done
finish
