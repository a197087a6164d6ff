#!/usr/bin/env bash
# opshost: one version
# mysql_ha.upgrade by an archive, while a client writes. The lab has one MariaDB, so the archive has the same programs
# with a higher patch number. mysql/upgrade_long_test.sh upgrades between two releases.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/maintenance/support.sh"

new_data
old=$(sql db1 "SELECT SUBSTRING_INDEX(VERSION(), '-', 1)")
# The number keeps its length, so nothing moves within a program.
patch=${old##*.}
new=${old%.*}.${patch//?/9}
mkdir -p release/bin
for program in /usr/sbin/mariadbd /usr/bin/mariadb-upgrade; do
  LC_ALL=C sed "s/${old//./\\.}/$new/g" "$program" >"release/bin/${program##*/}"
done
chmod 755 release release/bin release/bin/*
ln -s mariadbd release/bin/mysqld
ln -s /usr/bin/mariadb /usr/bin/mariadb-check release/bin
tar -cf release.tar release
UPGRADE=(--yes mysql_ha.upgrade --version "$new" --archive release.tar --to db2)

run run "${UPGRADE[@]}" --only db1
exits 5 "the primary alone"
start_client
long run "${UPGRADE[@]}"
exits 0 "an upgrade"
stop_client db2
same "the versions" "$new $new $new" "$(versions)"
is_healthy "after the upgrade" db2
run plan "${UPGRADE[@]}"
exits 0 "nothing is left to do"
finish
