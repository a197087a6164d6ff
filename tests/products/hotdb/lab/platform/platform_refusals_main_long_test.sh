#!/usr/bin/env bash
# What an upgrade of the platform refuses before its first change, with the whole message.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/site.sh"
source "$OPSHOST_SOURCE/tests/products/hotdb/lab/programs.sh"

package=$(package 2.5.4 hotdb-management)
name=${package##*/}
upgrade=(--target hotdb4 --package "$package")
work_folder=/var/tmp/hotdb-upgrade
processes hotdb4 >processes.txt

# --- packages ----------------------------------------------------------------------------------------------------------

mkdir -p two/documents cut
tar -xf "$package" -C two
tar -C two -czf "two/$name" documents hotdb-management
head -c -500 "$package" >"cut/$name"
procedure run upgrade.platform --target hotdb4 --package "two/$name"
refusal "a package with two top folders" "the package cannot be used; seen: \"$name: it has hotdb-management beside documents at its top; get the package again\" [procedure.refused]"
procedure run upgrade.platform --target hotdb4 --package "cut/$name"
exits 5 "a package that was cut off"
holds "it says so" grep -qE "seen: \"cut/$name cannot be read to its end \(.*\); get the package again\"" "$TMPDIR/stderr"
procedure run upgrade.platform --target hotdb4 --package "$(package 2.5.4)"
refusal "a package of another program" "$(basename "$(package 2.5.4)") is a package of the compute node [procedure.refused]"
old=$(package 2.5.1 hotdb-management)
procedure run upgrade.platform --target hotdb4 --package "$old" --from 2.5.3
refusal "an older version" "$(not_held "${old##*/} is newer than the version on hotdb4" "2.5.1-20190601-linux is older than 2.5.3, which runs")"
mkdir alone && cp "$package" alone
procedure run upgrade.platform --target hotdb4 --package "alone/$name"
refusal "nothing tells the version" \
  "<*>version of the management platform on hotdb4<*>$name<*>--from VERSION [procedure.refused]"
procedure run upgrade.platform "${upgrade[@]}" --sql "$LAB_HOTDB_SQL/hotdb_cloud_config_2.5.1.sql"
refusal "SQL for a version that needs none" "version 2.5.4-20200320-linux of the platform changes its database itself; leave --sql out [procedure.refused]"

# --- the host ----------------------------------------------------------------------------------------------------------

on hotdb4 mkdir /usr/local/hotdb/hotdb-management_2.5.3
procedure run upgrade.platform "${upgrade[@]}"
refusal "a folder is in the way" "$(not_held "no folder is in the way on hotdb4" "/usr/local/hotdb/hotdb-management_2.5.3 exists, and the old version is to be moved there; rename or delete it")"
on hotdb4 rmdir /usr/local/hotdb/hotdb-management_2.5.3

on hotdb4 "mkdir $work_folder"
procedure run upgrade.platform "${upgrade[@]}"
refusal "the work folder of another user" "$(not_held "the login can write to the work folder on hotdb4" "$work_folder belongs to another user; delete it, or log in as that user")"
on hotdb4 "mount -t tmpfs -o size=4k,uid=$LAB_HOTDB_SSH_USER,mode=0700 none $work_folder && head -c 4k /dev/zero >$work_folder/full"
procedure run upgrade.platform "${upgrade[@]}"
refusal "no room" "$(not_held "hotdb4 has room for the new management platform" "hotdb4 has 0B free for $work_folder; $(stat -c %s "$package")B are needed")"
on hotdb4 "umount $work_folder && rmdir $work_folder"

procedure run upgrade.platform --target hotdb4 --package "$(package 2.5.6 hotdb-management)"
refusal "no Java 8" "$(not_held "hotdb4 has Java 8" "/usr/local/jdk8/jdk8u252-b09/bin/java -version says: /bin/sh: 1: exec: /usr/local/jdk8/jdk8u252-b09/bin/java: not found; install it with hotdb.install_java, or set java_8 in hotdb.site")"

# --- backup tasks ------------------------------------------------------------------------------------------------------

"$LAB_COMMAND" break hotdb task-running hotdb3 >/dev/null
procedure run upgrade.platform "${upgrade[@]}"
pid=$(on hotdb3 pgrep -x mysqldump)
refusal "a backup runs" "$(not_held "no backup runs" "a backup runs: mysqldump (process $pid) on hotdb3; wait for its end")"
"$LAB_COMMAND" mend hotdb task-running >/dev/null
wait_until no_backup hotdb3

rm answers.json
procedure run upgrade.platform "${upgrade[@]}"
exits 3 "nobody has looked at the backup tasks"
holds "it says where the answer goes" grep -qF -e "--answer 'backup tasks=" "$TMPDIR/stderr"

mkdir own
echo 'return { hooks = { ["hotdb.backup.idle"] = function(args) return args.host ~= "hotdb4" end } }' >own/site.lua
OPSHOST_SCRIPTS=$PWD/own${OPSHOST_SCRIPTS:+:$OPSHOST_SCRIPTS} procedure run upgrade.platform "${upgrade[@]}"
refusal "the site's function says that a task is unfinished" "$(not_held "no backup task is unfinished" "the answer of the site's function hotdb.backup.idle")"

same "what runs until then" "$(cat processes.txt)" "$(processes hotdb4)"

# --- the port ----------------------------------------------------------------------------------------------------------

on hotdb4 /opt/lab/hotdb/component hotdb-management stop >/dev/null
procedure run upgrade.platform "${upgrade[@]}"
refusal "the platform is stopped" "$(not_met "the management platform on hotdb4 runs" "it is stopped; start it first")"
"$LAB_COMMAND" break hotdb port-taken >/dev/null
wait_until on hotdb4 nc -z 127.0.0.1 3324
procedure run upgrade.platform "${upgrade[@]}"
refusal "another program has its port" "$(not_met "the management platform on hotdb4 runs" \
  "<*>platform port 3324 answers<*>")"
"$LAB_COMMAND" mend hotdb port-taken >/dev/null

same "its folders" hotdb-management "$(folders hotdb4 hotdb-management)"
finish
