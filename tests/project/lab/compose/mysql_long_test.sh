#!/usr/bin/env bash
# The Compose runbook with MySQL 8.4, GTIDs, a trigger, and a root password in a file.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/project/lab/compose/app.sh"

write_project mysql MYSQL_ROOT_PASSWORD_FILE=/run/secrets/root MYSQL_DATABASE=shop MYSQL_USER=app MYSQL_PASSWORD=lab-app
shop 'echo lab-root >root.txt; cat >compose.override.yml' <<'END'
services:
  db: { secrets: [root], command: [--gtid-mode=ON, --enforce-gtid-consistency=ON] }
secrets: { root: { file: root.txt } }
END
start_project
as_root() { shop 'docker exec -i -e MYSQL_PWD=lab-root shop-db-1 mysql -NB shop' <<<"$1"; }
as_root 'CREATE TRIGGER trimmed BEFORE INSERT ON orders FOR EACH ROW SET NEW.id = ABS(NEW.id)'

shop 'echo outdated >root.txt'
fails_early "an account that could not restore the trigger" "which this account may not create"
shop 'echo lab-root >root.txt'

as_root "CREATE TABLE carts (cart JSON); INSERT INTO carts VALUES (JSON_OBJECT('price', 19.90))"
refused "a decimal number in JSON" "JSON values of shop.carts become doubles" --tag 2
as_root "UPDATE carts SET cart = '{\"price\": 19.90, \"name\": \"茶\", \"size\": 1e2}';
  SET restrict_fk_on_non_standard_key = OFF; CREATE TABLE kinds (kind INT, KEY (kind)); INSERT INTO kinds VALUES (1);
  CREATE TABLE goods (kind INT, FOREIGN KEY (kind) REFERENCES kinds (kind)); INSERT INTO goods VALUES (1);
  CREATE DATABASE reports; CREATE TABLE reports.sales (id INT, FOREIGN KEY (id) REFERENCES shop.orders (id));
  INSERT INTO mysql.time_zone VALUES (9999, 'N'); INSERT INTO mysql.time_zone_name VALUES ('Lab/East', 9999);
  INSERT INTO mysql.time_zone_transition_type VALUES (9999, 0, 3600, 0, 'LAB'); SET time_zone = 'Lab/East';
  CREATE TABLE ticks (n INT); CREATE EVENT tick ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01' DO INSERT INTO ticks VALUES (1)"
details() { as_root 'CHECKSUM TABLE carts, kinds, goods; SHOW CREATE TABLE goods; SHOW CREATE TABLE reports.sales; SHOW EVENTS'; }
before=$(details)

release_and_roll_back
same "the foreign keys, the JSON and the event" "$before" "$(details)"
same "the trigger" trimmed "$(as_root 'SHOW TRIGGERS' | cut -f1)"
finish
