#!/usr/bin/env bash
# The management platform of the lab's HotDB site is upgraded: planned first, then run, and run again without a change. An
# upgrade whose new version fails amid the changes to its database brings the old one back, with the database as before.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/programs.sh"

switch_on quick-start
upgrade=(--target hotdb4 --package "$(package 2.5.4 hotdb-management)")
properties=/usr/local/hotdb/hotdb-management/conf/application.properties
# A setting with a new default that the site has changed, too: a person decides.
on hotdb4 "sed -i 's/^server.session.timeout=.*/server.session.timeout=900/' $properties"
echo '{ "backup tasks": "none", "conf/application.properties: server.session.timeout on hotdb4": "live" }' >answers.json

platform_database >database.before
procedure plan upgrade.platform "${upgrade[@]}"
exits 10 "a plan"
holds "it knows everything" grep -q " 0 unknowns" "$TMPDIR/stdout"
same "the page to sign" "$(cat "$OPSHOST_SOURCE/tests/products/hotdb/lab/platform/platform_page.txt")" "$(page_of "$TMPDIR/stdout")"
same "the platform after the plan" "HotDB Management V2.5.3 hotdb-management" "$(page) $(folders hotdb4 hotdb-management)"

# --- a new version that does not start --------------------------------------------------------------------------------

"$LAB_COMMAND" break hotdb migration-fails >/dev/null
procedure run upgrade.platform "${upgrade[@]}"
exits 2 "an upgrade whose new version fails amid its changes to the database"
holds "it says why" grep -qF 'the connection was lost between two changes' "$TMPDIR/stderr"
"$LAB_COMMAND" mend hotdb migration-fails >/dev/null
same "the platform after it" "HotDB Management V2.5.3 hotdb-management hotdb-management_failed" \
  "$(page) $(folders hotdb4 hotdb-management)"
same "its database after it" "$(cat database.before)" "$(platform_database)"

# --- an upgrade --------------------------------------------------------------------------------------------------------

procedure run upgrade.platform "${upgrade[@]}"
exits 0 "the upgrade"
same "the platform" "HotDB Management V2.5.4" "$(page)"
same "the site's own setting" server.session.timeout=900 "$(on hotdb4 "grep ^server.session $properties" | tr -d '\r')"
wait_until all_backup_programs

processes hotdb4 >processes.txt
procedure run upgrade.platform "${upgrade[@]}"
exits 0 "the upgrade once more"
prints "hotdb4 has version 2.5.4-20200320-linux already"
same "its changes" "" "$(changes_of last)"
same "what runs after it" "$(cat processes.txt)" "$(processes hotdb4)"
finish
