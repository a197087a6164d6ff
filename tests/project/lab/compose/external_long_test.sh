#!/usr/bin/env bash
# The Compose runbook with a MariaDB outside of the project. Its dumps are on this machine.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/project/lab/compose/app.sh"

write_project mariadb MARIADB_ROOT_PASSWORD=lab-root MYSQL_DATABASE=shop MYSQL_USER=app MYSQL_PASSWORD=lab-app
shop 'cat >compose.override.yml' <<<'services: { db: { ports: ["3307:3306"] } }'
start_project
as_root() { shop 'docker exec -i -e MYSQL_PWD=lab-root shop-db-1 mariadb -NB shop' <<<"$1"; }
as_root "CREATE USER operator IDENTIFIED BY 'lab-operator'; GRANT ALL ON *.* TO operator WITH GRANT OPTION;
  CREATE DATABASE reports; CREATE TABLE reports.sales (id INT PRIMARY KEY, FOREIGN KEY (id) REFERENCES shop.orders (id));
  CREATE FUNCTION reports.twice(n INT) RETURNS INT RETURN 2 * n; CREATE VIEW sold AS SELECT reports.twice(id) FROM reports.sales;
  CREATE TABLE prices (price INT) WITH SYSTEM VERSIONING; INSERT INTO prices VALUES (10); UPDATE prices SET price = 20"
details() { as_root 'SELECT * FROM prices FOR SYSTEM_TIME ALL ORDER BY 1; SHOW CREATE TABLE reports.sales; SHOW CREATE VIEW sold'; }
before=$(details)
sed -i "1a external ansible_host=$LAB_DK1 mysql_port=3307 mysql_user=operator mysql_password=env:OPERATOR" hosts.ini
export OPERATOR=lab-operator
mkdir backups
readonly UPGRADE=(compose.lua --host dk1 --database external --backups "$PWD/backups" --tag 2)
use_image() { sed "s|^      backups = .*|& trial_image = '$1',|" "$OPSHOST_SOURCE/examples/runbooks/compose.lua" >compose.lua; }
leftovers() { trials && on dk1 'find /var/tmp -name "opshost-trial-*"'; }

# stops_early WHAT TEXT
stops_early() {
  long run "${UPGRADE[@]}" --on-failure rollback
  mentions "$2"
  same "$1: the application and its tag" "release 1 TAG=1" "$(application) $(shop 'grep ^TAG .env')"
  same "the leftovers" "" "$(leftovers)"
}
use_image 127.0.0.1:5000/missing:1
stops_early "a missing image" "name one in the option trial_image"
use_image lab/mysql:1
stops_early "another product" "name an image of that version"
use_image lab/mariadb:1
as_root "CREATE TABLE rules (n INT CHECK (n > 0)); SET check_constraint_checks = 0; INSERT INTO rules VALUES (0)"
stops_early "a dump that does not load" "does not load into a throw-away server"
as_root 'DROP TABLE rules'

long plan --save plan.json "${UPGRADE[@]}"
exits 10 "the plan"
loads() { [[ $(trials) == running ]]; }
killed_when loads run --as-planned plan.json
long resume last
exits 0 "the release"
serves 2 "$NEW"
same "the leftovers" "" "$(leftovers)"

sql "INSERT INTO orders VALUES (4, 'late order')"
killed_when loads resume last --rollback --answer "$DISCARD"
same "the database" "$NEW 4 late order" "$(database)"

# An open transaction delays the drop, so the kill comes while the rollback holds its container.
as_root 'BEGIN; SELECT * FROM orders; SELECT SLEEP(600)' >/dev/null 2>&1 &
session() { as_root "SELECT id FROM information_schema.processlist WHERE info LIKE '$1%'"; }
sleeps() { [[ -n $(session 'SELECT SLEEP') ]]; }
drops() { [[ -n $(session 'DROP DATABASE') ]]; }
wait_until sleeps
killed_when drops resume last --rollback --answer "$DISCARD"
same "the container with the rows" exited "$(trials)"
as_root "KILL $(session 'DROP DATABASE'); KILL $(session 'SELECT SLEEP')"
wait
# As after a kill between the drop and the load.
as_root 'SET foreign_key_checks = 0; DROP DATABASE shop'
long resume last --rollback --answer "$DISCARD"
exits 0 "the rollback"
serves 1 "$OLD"
same "the history, and what refers to another database" "$before" "$(details)"
holds "a dump has the late order" zgrep -q "late order" backups/*-rollback.sql.gz
same "the leftovers" "" "$(leftovers)"
finish
