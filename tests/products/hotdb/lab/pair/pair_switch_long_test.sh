#!/usr/bin/env bash
# A switch that fails ends where it began: the old primary serves again. A client notices it once. With the cause repaired,
# a resume switches the pair.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"

# keepalived notices the restart of hotdb1's node late, so its priority is still below that of hotdb2 when it serves again.
home=/usr/local/hotdb/hotdb-server
on hotdb1 "touch -d '1 minute ago' $home/run/hotdb-server.pid
  sed -i.saved 's|process) runs|& \&\& find $home/run/hotdb-server.pid ! -newermt \"15 seconds ago\" \| grep -q .|' \
    $home/bin/check_hotdb_process.sh"
"$LAB_COMMAND" break hotdb online-fails hotdb2 >/dev/null
begin_writer
procedure run pair.switch --nodes "hotdb1,hotdb2"
end_writer
exits 2 "a switch to a node that does not open its port"
holds "it says what to do" grep -qF 'hotdb2 did not take over, and hotdb1 serves again; remove the cause and resume' "$TMPDIR/stderr"
same "the pair after it" "hotdb1 MASTER ON 2.5.3 BACKUP OFF 2.5.3" "$(holder) $(node hotdb1) $(node hotdb2)"
same "confirmed rows of a client" "$confirmed" "$(written)"

holds "the address stays on hotdb1" wait_until can_switch
on hotdb1 "mv $home/bin/check_hotdb_process.sh.saved $home/bin/check_hotdb_process.sh"
"$LAB_COMMAND" mend hotdb online-fails >/dev/null
long resume last
exits 3 "a resume asks before it tries again"
# Each resume is killed at its next point, until one has sent the stop.
: >points
until grep -q '^change.answered.*attempt 2/stop the compute node' points; do
  { OPSHOST_KILL_NEW=$PWD/points long resume --yes last; } 2>/dev/null
  ((status == 137)) || break
done
exits 137 "killed during the switch"
has_moved() { [[ $(holder) == hotdb2 ]]; }
wait_until has_moved
same "offers of the rollback, which is refused" "" "$("$OPSHOST" show last | grep -e --rollback)"
long resume last
exits 0 "a resume does not ask about a switch that is over"
same "the pair" "hotdb2 BACKUP OFF 2.5.3 MASTER ON 2.5.3" "$(holder) $(node hotdb1) $(node hotdb2)"
finish
