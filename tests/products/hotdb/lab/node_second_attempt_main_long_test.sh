#!/usr/bin/env bash
# A new version needs a jar of the site, and its start script says so without the word "error". The run is resumed with
# the setting `keep`. The start is then slow, and a data source fails meanwhile: the closing check reports that.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"

switch_on quick-start
make_single hotdb1 hotdb2
on hotdb1 'cd /usr/local/hotdb/hotdb-server && cp -aT keys /var/log/hotdb-server/keys && rm -r keys && ln -s /var/log/hotdb-server/keys'
tar -xf "$(package 2.5.4)"
# shellcheck disable=SC2016  # for the start script
sed -i '2i [ -e ../lib/site-driver.jar ] || [ "$1" != start ] || { echo "no driver in lib"; exit; }' hotdb-server/bin/hotdb_server
tar -czf hotdb-server-2.5.4-20200320.tar.gz hotdb-server
upgrade=(--target hotdb1 --package hotdb-server-2.5.4-20200320.tar.gz --old-package "$(package 2.5.3)" --sql "$(sql_file 2.5.4)")
mkdir scripts
export OPSHOST_SCRIPTS=$PWD/scripts
settings() { echo "return { settings = { hotdb = { $1 } } }" >scripts/site.lua; }

settings 'keep = { "/etc/site.jks" }'
procedure plan upgrade.node "${upgrade[@]}"
holds "an absolute path is refused" grep -qF \
  'the setting keep has "/etc/site.jks"; write it relative to /usr/local/hotdb/hotdb-server, without ".."' "$TMPDIR/stderr"

settings ''
long run --inventory "$LAB_HOTDB_INVENTORY" --yes --on-failure stop hotdb.upgrade.node "${upgrade[@]}"
exits 2 "a start without the jar"
holds "it says why" grep -qF 'the logs name no error; the start script printed: no driver in lib' "$TMPDIR/stderr"

settings 'keep = { "lib/*.jar" }, times = { switch = "2s" }'
switch_on slow-start
on hotdb3 systemctl stop mariadb
long resume --yes --edited last
exits 2 "the resume with the jar, and without a data source"
holds "the closing check names it" grep -qF "all changes were made, but the closing health check fails for the data \
sources: hotdb1 cannot use $LAB_HOTDB3:3306/" "$TMPDIR/stderr"
same "the node" "MASTER ON 2.5.4" "$(node hotdb1)"
same "its environment" "$LOGIN_ENVIRONMENT" "$(environment_of hotdb1)"
same "its link to the licences" /var/log/hotdb-server/keys "$(on hotdb1 readlink /usr/local/hotdb/hotdb-server/keys)"
finish
