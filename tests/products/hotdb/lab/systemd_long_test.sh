#!/usr/bin/env bash
# Settings alone let a compute node run under systemd, also in a rollback after a crash loop of the new version.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/guide_example.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"

home=/usr/local/hotdb/hotdb-server unit=/run/systemd/system/hotdb-server.service
switch_on quick-start
make_single hotdb1 hotdb2
trap 'on hotdb1 "systemctl stop hotdb-server; rm $unit; systemctl daemon-reload"' EXIT
on hotdb1 "/opt/lab/hotdb/component hotdb-server stop
  printf '%s\n' [Unit] StartLimitIntervalSec=1h StartLimitBurst=3 [Service] Type=forking User=hotdb Restart=always \
    Environment=SITE=unit PIDFile=$home/run/hotdb-server.pid 'ExecStart=/bin/sh $home/bin/hotdb_server start' >$unit
  systemctl daemon-reload && systemctl start hotdb-server"
wait_until is_online hotdb1
use_java_of_lab
guide_example node_start >scripts/site.lua
serves() {
  same "$1" "MASTER ON $2" "$(node hotdb1)"
  same "its unit and user" "hotdb-server.service hotdb" \
    "$(on hotdb1 "ps -o unit=,user= -p \$(cat $home/run/hotdb-server.pid)" | xargs)"
}
config_state() { on hotdb1 'mariadb-dump --skip-comments --databases hotdb_config' | sha256sum; }

# --- a crash loop, and a start script whose other lines differ only in comments ---------------------------------------

on hotdb1 "sed -i 's/^JAVA_OPTS/#&/; t; s/^#JAVA_OPTS/JAVA_OPTS/' $home/bin/hotdb_server"
switch_on new-version-fails
before=$(config_state)
procedure run upgrade.node --target hotdb1 --package "$(package 2.5.6)" --sql "$(sql_file 2.5.4),$(sql_file 2.5.6)"
exits 2 "a new version that does not start"
holds "it says why" grep -qF 'the data directory of the node is damaged' "$TMPDIR/stderr"
serves "the node after the rollback" 2.5.3
same "the config database" "$before" "$(config_state)"
same "dumps with the option" 2 "$(on hotdb1 "grep -l '^INSERT INTO [^ ]* (' /var/tmp/hotdb-upgrade/hotdb_config-*" | wc -l)"
"$LAB_COMMAND" mend hotdb new-version-fails >/dev/null

# --- an upgrade whose questions are answered without a terminal -------------------------------------------------------

on hotdb1 "sed -i '2i umask 027' $home/bin/hotdb_server"
upgrade=(--target hotdb1 --package "$(package 2.5.4)" --sql "$(sql_file 2.5.4)")
procedure plan upgrade.node "${upgrade[@]}"
same "the settings in the plan" "node_stop dump_options node_start" \
  "$(sed -n 's/^ *uses settings.hotdb.commands.//p' "$TMPDIR/stdout" | xargs)"
procedure run upgrade.node "${upgrade[@]}"
exits 3 "a question before the first change"
holds "it prints the answer" grep -q 'resume .*--answer .*settings by hand on hotdb1=' "$TMPDIR/stderr"
long resume --yes last --answer "settings by hand on hotdb1=wait"
exits 3 "the run waits for the edit"
long resume --yes last --answer "hotdb1/edit the settings of the compute node on hotdb1=done"
exits 0 "the upgrade"
serves "the upgraded node" 2.5.4
holds "it has the site's collector" on hotdb1 "grep -q UseG1GC /proc/\$(cat $home/run/hotdb-server.pid)/cmdline"
finish
