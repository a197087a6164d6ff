#!/usr/bin/env bash
# mysql_ha.discover writes a project that works. In it, status names a replica that the inventory lacks, and verify a row.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/roles/group.sh"
fresh
rm site.lua
ADMIN=(--user admin --password env:LAB_HA_ADMIN_PASSWORD)

run run mysql_ha.discover 10.93.0.13 "${ADMIN[@]}" --ssh-user root --ssh-key "$LAB_HA_DIR/key" \
  --known-hosts "$LAB_HA_DIR/known_hosts" --replication-password env:LAB_HA_REPLICATION_PASSWORD --write .
exits 0 "from a replica, with ssh"
same "the inventory" "[mysql]
db1 address=10.93.0.11 mysql_service=mysql
db2 address=10.93.0.12 mysql_service=mysql
db3 address=10.93.0.13 mysql_service=mysql

[mysql:vars]
key=$LAB_HA_DIR/key
known_hosts=$LAB_HA_DIR/known_hosts
mysql_password=env:LAB_HA_ADMIN_PASSWORD
mysql_user=admin
user=root" "$(cat hosts.ini)"
same "the settings" 'return {
  settings = { mysql_ha = {
    replication = { user = "repl", password = "env:LAB_HA_REPLICATION_PASSWORD" },
    lossless = true,
  } },
}' "$(cat site.lua)"
# shellcheck disable=SC2016 # the backticks are text
same "the next command" 'Next: `opshost run mysql_ha.doctor`' "$(tail -n 1 "$TMPDIR/stdout")"

sed -i '/^db3/d' hosts.ini
run run mysql_ha.status
exits 0 "status in that project, without db3"
mentions "└─ 10.93.0.13:3306 (server_id 3)  not listed"
mentions "Not listed: 10.93.0.13:3306 (server_id 3) replicates from db1. No procedure checks or moves it; add it to the servers of the inventory."

# db2 has another name in the inventory, db1 has another login there, and db3 is not in it.
q db1 "CREATE USER other IDENTIFIED BY 'lab-other'; GRANT ALL ON *.* TO other"
sed 's/^db2 /second /; /^db1 /s/$/ mysql_user=other mysql_password=env:OTHER/' hosts.ini >known.ini
export OTHER=lab-other
run run -i known.ini mysql_ha.discover second --ssh
exits 0 "with the logins of an inventory"
mentions "db1 address=10.93.0.11 mysql_password=env:OTHER mysql_service=mysql mysql_user=other"
mentions "db3 address=10.93.0.13 mysql_password=env:LAB_HA_ADMIN_PASSWORD mysql_service=mysql mysql_user=admin"
mentions "known.ini mysql_ha.discover second --ssh --write mysql-cluster"
run run -i known.ini mysql_ha.discover second --ssh --write known
run run --project known/opshost.toml mysql_ha.status
exits 0 "status in the new project"
OTHER=not-this run run -i known.ini mysql_ha.discover db1 "${ADMIN[@]}"
exits 0 "options replace those logins"

mkdir ansible
printf '%s\n' '[defaults]' 'inventory = hosts' 'remote_user = root' "private_key_file = $LAB_HA_DIR/key" >ansible/ansible.cfg
printf '%s\n' 'second ansible_host=10.93.0.12' '[all:vars]' user=app mysql_user=app mysql_password=of-the-app \
  opshost_mysql_user=admin opshost_mysql_password=env:LAB_HA_ADMIN_PASSWORD \
  "opshost_known_hosts=$LAB_HA_DIR/known_hosts" >ansible/hosts
run run -i ansible/ansible.cfg mysql_ha.discover second --ssh --write of-ansible
exits 0 "with the logins of an Ansible project, and not those of its roles"
same "they get the plain names" "mysql_password=env:LAB_HA_ADMIN_PASSWORD mysql_user=admin user=root" \
  "$(grep -E '^(mysql_|user)' of-ansible/hosts.ini | xargs)"

on_replica db2 'SET sql_log_bin = 0; INSERT INTO app.t VALUES (2)'
run run mysql_ha.verify
exits 2 "verify in that project"
# shellcheck disable=SC2016 # the backticks are text
mentions '- app.t: the row `id` = 2 is not on db1'

finish
