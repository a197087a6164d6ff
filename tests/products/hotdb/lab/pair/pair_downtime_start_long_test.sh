#!/usr/bin/env bash
# A pair whose primary goes offline without its virtual address is upgraded with downtime, by a login whose sudo asks for a
# password. At first the new version does not start: a rollback restores the old version and its config database.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"

config_state() { on hotdb1 'mariadb-dump --skip-comments --databases hotdb_config' | sha256sum; }
upgrade=(--nodes "hotdb1,hotdb2" --package "$(package 2.5.4)" --sql "$(sql_file 2.5.4)" --downtime)
sed '/^    user:/a\    ssh_as_user_password: env:LAB_HOTDB_SUDO_PASSWORD' "$LAB_HOTDB_INVENTORY" >reference.yml
sed "/^    user:/a\\    ansible_become_password: env:LAB_HOTDB_SUDO_PASSWORD" "$LAB_HOTDB_INVENTORY" >ansible.yml
config_state >before.txt
switch_on quick-start new-version-fails sudo-password

procedure run upgrade.pair "${upgrade[@]}"
exits 5 "without the password"
holds "it names the variable" grep -qF 'change user or ssh_as_user_password in the inventory' "$TMPDIR/stderr"

LAB_HOTDB_INVENTORY=$PWD/ansible.yml procedure run upgrade.pair "${upgrade[@]}"
exits 2 "an upgrade whose new version does not start"
holds "it says why" grep -qF 'the data directory of the node is damaged' "$TMPDIR/stderr"
holds "and what to do" grep -qF "No node serves clients. Remove the cause and resume" "$TMPDIR/stderr"
holds "it offers the rollback" grep -qe --rollback "$TMPDIR/stderr"
long resume last --rollback
exits 0 "its rollback"
for fault in new-version-fails sudo-password; do "$LAB_COMMAND" mend hotdb "$fault" >/dev/null; done
same "the pair after it" "hotdb1 MASTER ON 2.5.3 BACKUP OFF 2.5.3" "$(holder) $(node hotdb1) $(node hotdb2)"
same "the config database after it" "$(cat before.txt)" "$(config_state)"

switch_on sudo-password
"$LAB_COMMAND" break hotdb start-fails hotdb2 >/dev/null
LAB_HOTDB_INVENTORY=$PWD/reference.yml procedure run upgrade.pair "${upgrade[@]}"
exits 2 "an upgrade whose backup does not start"
same "offers of the rollback, which is refused" "" "$({ cat "$TMPDIR/stderr" && "$OPSHOST" show last; } | grep -e --rollback)"
"$LAB_COMMAND" mend hotdb start-fails >/dev/null
long resume last
exits 0 "a resume starts the node again, without a question"
same "the pair" "MASTER ON 2.5.4 BACKUP OFF 2.5.4" "$(node hotdb1) $(node hotdb2)"
same "files of the runs with the password" "" "$(grep -rlF "$LAB_HOTDB_SUDO_PASSWORD" state)"
finish
