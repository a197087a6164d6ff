#!/usr/bin/env bash
# opshost is killed at every point of a step that writes a file of a host, and each run is taken on: nothing is left
# beside the file.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/bindings/ssh/lab/cli/tracked_world.sh"
procedure=$OPSHOST_SOURCE/tests/bindings/ssh/lab/cli/procedures/one_file.lua
echo new >new

left() { find "$world" -name '.*.opshost-*'; }

# killed ARGUMENTS...: whether it got to a point that the file "known" lacks. Counting points could skip one: the journal's
# thread passes its points beside the others.
killed() {
  local code=0
  { OPSHOST_KILL_NEW=$PWD/known "$OPSHOST" run "$procedure" "$@" >"$TMPDIR/stdout" 2>"$TMPDIR/stderr"; } 2>/dev/null || code=$?
  [[ $code == 137 ]]
}

every_point() {
  local name=$1 number=0 found=0
  shift
  rm -f known
  while :; do
    number=$((number + 1))
    fresh
    mkdir "$world/real"
    echo old >"$world/real/file"
    ln -s real/file "$world/link"
    chown -R "$owner:" "$world/real"
    chmod 700 "$world/real"
    killed "$@" || break
    if [[ -n $(left) ]]; then found=$((found + 1)); fi
    run resume last
    if [[ -n $(left) ]]; then
      what="$name, killed at point $number"
      not_ok "exit code $status, left there: $(left); $(cat "$TMPDIR/stderr")"
    fi
  done
  holds "$name: $((number - 1)) points, $found of them leave something" test "$found" -gt 0
  holds "$name: the file is written" grep -qx new "$world/real/file"
}
owner=root
every_point "a file of root" --path "$world/real/file" --as-user root
owner=$LAB_SSH_KEY_USER
every_point "a file" --path "$world/real/file"
every_point "a new file behind a link" --path "$world/link"
every_point "a copy" --path "$world/real/file" --put

# leaves_something ARGUMENTS...: kills a run where the new content is beside the file.
leaves_something() {
  rm -f known
  while fresh && killed "$@"; do
    [[ -z $(left) ]] || return 0
  done
  return 1
}

# Nobody logs in for it alone: who takes the run on may have no need of the host.
holds "something is left" leaves_something --path "$world/file" --enough "$PWD/enough"
touch enough
run resume last
exits 0 "resumed without the host"
says <<END
HH:MM:SS warning: host 127.9.0.1 (port $LAB_SSH_PORT): a process of this run that was killed may have left $(left) there: the run used no files of the host; if the file itself is missing, rename it, else delete it
END

# The second resume has no need of the host, and nothing to warn of.
holds "something is left again" leaves_something --path "$world/file" --needs "$PWD/needed"
run resume last
exits 1 "resumed, and failed after the file"
holds "nothing is left" test -z "$(left)"
touch needed
run resume last
exits 0 "resumed once more"
says_nothing
finish
