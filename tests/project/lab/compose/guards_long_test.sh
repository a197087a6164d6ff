#!/usr/bin/env bash
# The Compose runbook refuses before its first change, and its rollback keeps the database until it has a good dump.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/project/lab/compose/app.sh"

write_project mariadb MARIADB_ROOT_PASSWORD=lab-root MYSQL_DATABASE=shop MYSQL_USER=app MYSQL_PASSWORD=lab-app
start_project
as_root() { shop 'docker exec -i -e MYSQL_PWD=lab-root shop-db-1 mariadb -NB shop' <<<"$1"; }
edited() { sed "$1" "$OPSHOST_SOURCE/examples/runbooks/compose.lua" >compose.lua; }

refused "an image in place of a tag" '"shop:2" is not a tag' --tag shop:2
refused "a URL without an address" "the URL cannot be checked from this machine" --tag 2 --url http://nosuch.lab.test/
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=other.lab.test -keyout tls.pem -out tls.pem
openssl s_server -www -accept 127.0.0.1:0 -cert tls.pem >tls.log &
tls_server=$!
wait_until grep -q ^ACCEPT tls.log
refused "a URL with a wrong certificate" "certificate it trusts" --tag 2 --url "https://$(sed -n 's/^ACCEPT //p' tls.log)/"
kill "$tls_server"
edited 's/"db", { "shop" }/"db", { "shpo" }/'
refused "a misspelt database" "has no tables in a database shpo" --tag 2
edited 's/"db", { "shop" }/"web", { "shop" }/'
refused "the application as the database" "a newer database could not go back" --tag 2
edited ''

shop 'sed -i s/mariadb:1/mysql:1/ compose.yml'
refused "another image for the database" "would be recreated with another image" --tag 2
shop 'sed -i s/mysql:1/mariadb:1/ compose.yml'
compose 'stop db'
refused "a stopped database" "is not running" --tag 2
compose 'start db'
await_database

as_root "REVOKE TRIGGER ON shop.* FROM app; ALTER USER root@localhost IDENTIFIED BY 'changed'"
refused "an account that does not see everything" "lacks the privilege TRIGGER" --tag 2
shop 'docker exec -i shop-db-1 mariadb -pchanged' <<<"ALTER USER root@localhost IDENTIFIED BY 'lab-root'"

# For Compose, a variable of its own environment overrides .env.
on dk1 'cat >/usr/local/bin/docker; chmod +x /usr/local/bin/docker' <<'END'
#!/bin/sh
TAG=1 exec /usr/bin/docker "$@"
END
long run "${RELEASE[@]}" --tag 2
exits 5 "an overridden tag"
mentions "Check which file or variable overrides it"
long resume last --rollback --yes
exits 0 "its rollback"
on dk1 'rm /usr/local/bin/docker'
same "the application and its tag" "release 1 TAG=1" "$(application) $(shop 'grep ^TAG .env')"

as_root "CREATE TABLE places (latitude FLOAT); INSERT INTO places VALUES (116.40739)"
refused "a value that a dump rounds" "FLOAT values of shop.places are rounded" --tag 2
edited 's/url = p.url,/& allow_inexact = true,/'
long plan "${RELEASE[@]}" --tag 2
exits 10 "the same with allow_inexact"
edited ''
as_root 'DROP TABLE places'
as_root "CREATE TABLE old (n INT); INSERT INTO old VALUES (0);
  SET check_constraint_checks = OFF; ALTER TABLE old ADD CHECK (n > 0)"
fails_early "a row that a restore would refuse" "does not load into a throw-away server"
as_root 'DROP TABLE old'
shop 'docker exec -i shop-db-1 sh -c "cat >/usr/local/bin/mariadb-dump; chmod +x /usr/local/bin/mariadb-dump"' <<'END'
#!/bin/sh
/usr/bin/mariadb-dump "$@" | head -n 30
END
fails_early "a dump that ends early with exit code 0" "is incomplete"
shop 'docker exec shop-db-1 rm /usr/local/bin/mariadb-dump'

as_root "CREATE DATABASE reports; CREATE TABLE reports.sales (id INT REFERENCES shop.orders (id));
  INSERT INTO reports.sales VALUES (1); CREATE VIEW sales AS SELECT * FROM reports.sales;
  CREATE SEQUENCE numbers; CREATE TABLE bills (n INT DEFAULT NEXTVAL(numbers), scan LONGBLOB);
  INSERT INTO bills (scan) VALUES (REPEAT(CHAR(0), 9000000));
  CREATE TABLE prices (price INT) WITH SYSTEM VERSIONING; INSERT INTO prices VALUES (10); UPDATE prices SET price = 20"
details() { as_root 'SELECT *, ROW_START, ROW_END FROM prices FOR SYSTEM_TIME ALL; SELECT n, MD5(scan) FROM bills; SELECT * FROM sales'; }
before=$(details)
long run "${RELEASE[@]}" --tag 2
exits 0 "the release"
shows "also has reports, which a rollback does not restore"
backup=$(on dk1 'cp /var/backups/shop/*-release.sql.gz /root/good.gz; ls /var/backups/shop/*-release.sql.gz')
on dk1 "truncate -s -4 $backup"
long resume last --rollback --answer "$DISCARD"
exits 2 "a rollback with a damaged backup"
mentions "is incomplete or damaged"
serves 2 "$NEW"

on dk1 "zcat /root/good.gz | sed 's/^INSERT INTO .orders./INSERT INTO nosuch/' | gzip >$backup"
long resume last --rollback --answer "$DISCARD"
exits 2 "a restore stops at an SQL error"
mentions nosuch
same "the application and the database" "down $NEW" "$(application) $(database)"
on dk1 "mv /root/good.gz $backup"

shop 'docker exec -i shop-db-1 sh -c "cat >/usr/local/bin/mariadb; chmod +x /usr/local/bin/mariadb"' <<'END'
#!/bin/sh
case $* in *--init-command=*) sed '/^USE /q' | /usr/bin/mariadb "$@"; exit 1 ;; esac
exec /usr/bin/mariadb "$@"
END
long resume last --rollback --answer "$DISCARD"
exits 2 "a restore that breaks off after the drop"
spare=$(grep -om1 'opshost-trial-[^ ]*' "$TMPDIR/stderr")
on dk1 "docker start $spare"
in_spare() { on dk1 "docker exec $spare mariadb -NB -S /opshost-trial/socket -e 'SELECT item FROM shop.orders'"; }
wait_until in_spare
same "the rows in the spare container" "kettle lamp" "$(in_spare | head -n 2 | xargs)"
shop 'docker exec shop-db-1 rm /usr/local/bin/mariadb'
long resume last --rollback --answer "$DISCARD"
exits 0 "the rollback with the good backup"
same "the history, the large row and the view" "$before" "$(details)"
serves 1 "$OLD"
same "the throw-away containers" "" "$(trials)"
holds "the first dump of the rollback is kept" on dk1 'zcat /var/backups/shop/*-rollback.sql.gz | grep -q KETTLE'
finish
