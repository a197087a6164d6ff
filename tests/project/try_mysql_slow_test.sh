#!/usr/bin/env bash
# make try-mysql: as an ordinary user it loses no write, and nothing remains, whatever ends it.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

unpacked=$OPSHOST_SOURCE/build/mariadb
if [[ ! -d $unpacked ]] && ! PATH=$PATH:/usr/sbin command -v mariadbd >/dev/null; then
  echo "skipped: mariadb-server-core is not installed"
  exit 77
fi

# In a folder that others can read: this one is ours alone.
chmod 755 "$(dirname "$TMPDIR")" "$TMPDIR"
mkdir -p tree/tools tree/build "$TMPDIR/user"
cp "$OPSHOST_SOURCE/tools/try-mysql" tree/tools/
cp "$OPSHOST" tree/opshost
[[ ! -d $unpacked ]] || cp -r "$unpacked" tree/build/
chmod -R go+rX . tree
try=(env "OPSHOST=$PWD/tree/opshost" "TMPDIR=$TMPDIR/user" HOME=/nonexistent PATH=/usr/bin:/bin tree/tools/try-mysql)
if ((EUID == 0)); then
  chown 65534:65534 "$TMPDIR/user"
  try=(setpriv --reuid 65534 --regid 65534 --clear-groups env USER=nobody "${try[@]}")
fi

begin() {
  : >"$TMPDIR/stderr"
  "${WITH_SIGINT[@]}" setsid "${try[@]}" >"$TMPDIR/stderr" 2>&1 &
  session=$!
}
# Without zombies, which have ended.
nothing_remains() { ! pgrep --runstates DIRSTt --session "$session" >/dev/null && [[ -z $(ls -A "$TMPDIR/user") ]]; }

begin
status=0
wait "$session" || status=$?
exits 0 "make try-mysql"
# The failover may choose either replica.
same "the way through" '$ opshost run mysql_ha.status
db1  writable
Healthy.
$ opshost run mysql_ha.switchover --to db2
$ opshost run mysql_ha.status
db2  writable
Healthy.
$ opshost run mysql_ha.status
$ opshost run mysql_ha.failover --answers answers.json
$ opshost run mysql_ha.rejoin --target db2
$ opshost run mysql_ha.status
db1 or db3  writable
Healthy.
acknowledged writes: N, lost: 0; all three servers have the same rows' \
  "$(grep -E '^\$|^db[123]  writable|^Healthy|^acknowledged' "$TMPDIR/stderr" |
    sed -E 's/(writable),.*/\1/; /--target/,$ s/^db[13] /db1 or db3 /; s/writes: [0-9]{2,},/writes: N,/')"
holds "no line is a message of the shell" test "$(grep -c 'tools/try-mysql' "$TMPDIR/stderr")" = 0
holds "nothing remains" wait_until nothing_remains

for signal in INT KILL; do
  begin
  # The tour limits its own waits.
  until grep -qF 'A planned switchover' "$TMPDIR/stderr"; do
    kill -0 "$session"
    sleep 0.05
  done
  if [[ $signal == INT ]]; then kill -INT -- "-$session"; else kill -KILL "$session"; fi
  { wait "$session" || true; } 2>/dev/null
  holds "SIG$signal: nothing remains" wait_until nothing_remains
done
finish
