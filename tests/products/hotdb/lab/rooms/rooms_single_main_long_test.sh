#!/usr/bin/env bash
# A site with a single node in the center and a pair in the recovery room. Its upgrade fails in the recovery room, while the
# center serves with the new version: a rollback is refused before its first undo, because the old config database
# lacks what clients have defined since. A resume finishes the recovery room.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"
"$LAB_HOTDB_FORM" rooms-single >form.log 2>&1 || { cat form.log && exit 1; }

site() { for host in hotdb1 hotdb2 hotdb3; do echo "$host $(node "$host")"; done; }
holder_of_recovery_room() { for host in hotdb2 hotdb3; do ! on "$host" "ip -o addr show to $LAB_HOTDB_VIP" | grep -q . || echo "$host"; done; }
upgrade=(--package "$(package 2.5.4)" --sql "$(sql_file 2.5.4)")
before="hotdb1 MASTER ON 2.5.3
hotdb2 MASTER OFF 2.5.3
hotdb3 BACKUP OFF 2.5.3"

procedure plan upgrade.rooms "${upgrade[@]}"
exits 10 "a plan"
same "the site after it" "$before" "$(site)"

"$LAB_COMMAND" break hotdb start-fails hotdb3 >/dev/null
procedure run upgrade.rooms "${upgrade[@]}"
exits 2 "an upgrade that fails in the recovery room"
same "offers of the rollback, which is refused" "" "$(grep -h -e --rollback "$TMPDIR/stdout" "$TMPDIR/stderr")"
same "the center" "MASTER ON 2.5.4" "$(node hotdb1)"
"$LAB_COMMAND" mend hotdb start-fails >/dev/null

config_sql hotdb1 'CREATE TABLE defined_since (a INT)'
long resume last --rollback
exits 5 "its rollback"
holds "it says why" grep -qF 'the center serves clients with version 2.5.4-20200320-linux, and the recovery room needs the same version' "$TMPDIR/stderr"
same "the recovery room after it" "MASTER OFF 2.5.4" "$(node hotdb2)"
same "what clients have defined since" defined_since "$(config_sql hotdb1 'SHOW TABLES LIKE "defined%"')"

long resume --yes last
exits 0 "a resume"
same "the site" "hotdb1 MASTER ON 2.5.4
hotdb2 MASTER OFF 2.5.4
hotdb3 BACKUP OFF 2.5.4" "$(site)"
same "starts of the center's new version" 1 "$(starts hotdb1)"
same "the virtual address of the recovery room" hotdb2 "$(holder_of_recovery_room)"
procedure run upgrade.rooms "${upgrade[@]}"
exits 0 "the upgrade once more"
same "its changes" "" "$(changes_of last)"
finish
