#!/usr/bin/env bash
# A single compute node of the lab's HotDB site is upgraded: planned first, then run, and run again without a change. An
# upgrade whose new version does not start brings the old one back, with its config database as before.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"

server_xml=/usr/local/hotdb/hotdb-server/conf/server.xml
switch_on quick-start
make_single hotdb1 hotdb2
# The site has changed two settings, one of them like the new version. The lab's Java 8 is at another path.
on hotdb1 "sed -i 's/\"processors\">16/\"processors\">24/; s/\"heartbeatPeriod\">2/\"heartbeatPeriod\">7/' $server_xml"
use_java_of_lab
echo '{ "conf/server.xml: heartbeatPeriod on hotdb1": "live" }' >answers.json

config_state() { on hotdb1 'mariadb-dump --skip-comments --databases hotdb_config' | sha256sum; }
folders() { on hotdb1 'ls /usr/local/hotdb' | paste -sd ' '; }

# --- a new version that does not start --------------------------------------------------------------------------------

switch_on new-version-fails
config_state >before.txt
procedure run upgrade.node --target hotdb1 --package "$(package 2.5.6)" --sql "$(sql_file 2.5.4),$(sql_file 2.5.6)"
exits 2 "an upgrade whose new version does not start"
holds "it says why" grep -qF 'the data directory of the node is damaged' "$TMPDIR/stderr"
same "the node after it" "MASTER ON 2.5.3" "$(node hotdb1)"
same "its environment after it" "$LOGIN_ENVIRONMENT" "$(environment_of hotdb1)"
holds "the run names the site's files that stay behind" grep -qF \
  "will lack the site's bin/check_hotdb_process.sh, conf/site.jks, lib/, logs" "$TMPDIR/stdout"
same "the config database after it" "$(cat before.txt)" "$(config_state)"
same "the folders after it" "hotdb-server hotdb-server_failed" "$(folders)"
"$LAB_COMMAND" mend hotdb new-version-fails >/dev/null

# --- an upgrade --------------------------------------------------------------------------------------------------------

echo 'return { settings = { hotdb = { keep = { "conf/*.jks", "bin/check_*", "logs" } } } }' >scripts/site.lua
upgrade=(--target hotdb1 --package "$(package 2.5.4)" --sql "$(sql_file 2.5.4)")
procedure plan upgrade.node "${upgrade[@]}"
exits 10 "a plan"
same "the page to sign" "$(cat "$OPSHOST_SOURCE/tests/products/hotdb/lab/node_page.txt")" "$(page_of "$TMPDIR/stdout")"
same "the node after the plan" "MASTER ON 2.5.3" "$(node hotdb1)"

mv answers.json later.json
procedure run upgrade.node "${upgrade[@]}"
exits 3 "a setting that the site and the new version have changed, and nobody decides"
mv later.json answers.json
procedure run upgrade.node "${upgrade[@]}"
exits 0 "the upgrade"
same "the node" "MASTER ON 2.5.4" "$(node hotdb1)"
holds "the closing check names what it has left out" grep -q '^not checked: compute node on hotdb2, hotdb3;' "$TMPDIR/stdout"
same "its environment" "$LOGIN_ENVIRONMENT" "$(environment_of hotdb1)"
same "the site's files" "root:hotdb 640 /var/log/hotdb-server # Edited by the site." "$(on hotdb1 'cd /usr/local/hotdb/hotdb-server
  stat -c "%U:%G %a" conf/site.jks; readlink logs; tail -n 1 bin/check_hotdb_process.sh; ls lib 2>/dev/null' | paste -sd ' ')"
same "the site's own settings" 2 "$(on hotdb1 "grep -c -e 'processors\">24' -e 'heartbeatPeriod\">7' $server_xml")"
same "its NDB SQL" ndbsql/ndbsql "$(on hotdb1 'readlink /usr/local/hotdb/hotdb-server/ndbsql_bin')"
same "files of another owner" site.jks "$(on hotdb1 'find /usr/local/hotdb/hotdb-server ! -user hotdb -printf %f')"
same "the schema on the other config database" 2.5.4 "$(config_sql hotdb2 'SELECT MAX(version) FROM hotdb_schema_version')"

procedure run upgrade.node "${upgrade[@]}"
exits 0 "the upgrade once more"
prints "hotdb1 has version 2.5.4-20200320 already"
same "its changes" "" "$(changes_of last)"

# --- a version with a licence of its own ---------------------------------------------------------------------------

"$LAB_COMMAND" break hotdb licence hotdb1 >/dev/null
procedure run upgrade.node --target hotdb1 --package "$(package 2.5.6)" --sql "$(sql_file 2.5.6)"
exits 5 "more data nodes than the trial licence allows"
holds "it counts them" grep -qF 'the site has 22 data nodes and 1 logical databases' "$TMPDIR/stderr"
printf 'nodes=64\ndatabases=20\ndays=0\n' >licence
procedure run upgrade.node --target hotdb1 --package "$(package 2.5.6)" --sql "$(sql_file 2.5.6)" --licence licence
exits 0 "an upgrade with a bought licence"
same "the node with it" "MASTER ON 2.5.6" "$(node hotdb1)"

# --- a new build of that version, and a start script that the site has edited ----------------------------------------------

tar -xf "$(package 2.5.6)"
echo '2.5.6 20201201' >hotdb-server/release
tar -czf hotdb-server-2.5.6-20201201.tar.gz hotdb-server
on hotdb1 "sed -i '2i umask 027' /usr/local/hotdb/hotdb-server/bin/hotdb_server"
new_build=(--target hotdb1 --package hotdb-server-2.5.6-20201201.tar.gz --old-package "$(package 2.5.6)")
procedure run upgrade.node "${new_build[@]}"
holds "an unattended run is asked about the manual edit" grep -qF '"settings by hand on hotdb1" needs an answer' "$TMPDIR/stderr"
same "its changes" "" "$(changes_of last)"
echo '{ "settings by hand on hotdb1": "new" }' >answers.json
long plan --inventory "$LAB_HOTDB_INVENTORY" --answers answers.json hotdb.upgrade.node "${new_build[@]}"
holds "the edit can be declined" grep -qF 'by hand (NOT carried over)' "$TMPDIR/stdout"
same "manual steps" 0 "$(grep -c 'edit the settings' "$TMPDIR/stdout")"
echo '{ "settings by hand on hotdb1": "wait" }' >answers.json
long run --inventory "$LAB_HOTDB_INVENTORY" --yes --answers answers.json --on-failure stop hotdb.upgrade.node "${new_build[@]}"
exits 3 "the run waits for the manual edit"
holds "it shows the line" grep -qF '+umask 027' "$TMPDIR/stderr"
echo '{ "hotdb1/edit the settings of the compute node on hotdb1": "done" }' >answers.json
long resume --yes --answers answers.json last
exits 0 "the upgrade to the new build"
same "the build" "2.5.6 20201201" "$(on hotdb1 cat /usr/local/hotdb/hotdb-server/release)"
same "data nodes of the licence in use" 64 "$(manager hotdb1 'show @@usbkey' | cut -f 4)"
finish
