#!/usr/bin/env bash
# Writes runs.tar.gz: for each state of a run of upgrade.lua, the journal, the backups and the changed files.
# It is an archive because a backup depends on modes and empty directories, which git does not keep.
#   unshare --map-root-user --mount --uts make.sh BINARY_OF_A_RELEASE [FOLDER_OF_ITS_FILES]
set -euo pipefail
here=$(dirname "$(realpath "$0")")
binary=$(realpath "$1") output=$(realpath "${2:-$here}")
mount -t tmpfs tmpfs /mnt
hostname admin1
umask 022
cd /mnt
cp "$binary" opshost
cp "$here/upgrade.lua" .
mkdir runs
echo 2 >version
tar -cf shop.tar version

# expect CODE ARGUMENT...
expect() {
  local code=0
  env -i -C work PATH=/usr/bin:/bin HOME=/mnt OPSHOST_STATE=/mnt/state SHOP_PASSWORD=summer-2031 FAULT="$name" \
    ../opshost "${@:2}" </dev/null || code=$?
  [[ $code == "$1" ]] || { echo "$name: exit code $code, expected $1" && exit 1; }
}

for entry in done:0 failed:2 killed:137 paused:5 half_undone:0 refused:2; do
  name=${entry%:*}
  mkdir -p work/{data,releases/1} "runs/$name"
  echo old >work/data/rows
  echo 1 >work/releases/1/version
  ln -s releases/1 work/current
  install -m 600 <(echo password=winter-2030) work/login
  cat work/{current/version,login} >work/served
  [[ -e runs/before ]] || cp -a work runs/before
  expect "${entry#*:}" run ../upgrade.lua
  [[ $name != half_undone ]] || expect 2 resume --rollback last
  [[ $name != refused ]] || expect 5 resume --rollback last
  mv work state backups "runs/$name"
done
mv shop.tar runs
tar -C runs --sort=name -czf "$output/runs.tar.gz" .
