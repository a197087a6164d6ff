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

# fails_early WHAT TEXT
fails_early() {
  long run "${RELEASE[@]}" --tag 2
  exits 2 "$1"
  mentions "$2"
  same "the application and its tag" "release 1 TAG=1" "$(application) $(shop 'grep ^TAG .env')"
  same "the dumps" "" "$(on dk1 'ls /var/backups/shop')"
  long resume last --rollback --yes
  exits 0 "its rollback"
}
as_root "CREATE TABLE files (content LONGBLOB); INSERT INTO files VALUES (REPEAT(CHAR(0), 9000000))"
fails_early "a row that is too long for a restore" "raise its max_allowed_packet"
as_root 'DROP TABLE files'
shop 'docker exec -i shop-db-1 sh -c "cat >/usr/local/bin/mariadb-dump; chmod +x /usr/local/bin/mariadb-dump"' <<'END'
#!/bin/sh
/usr/bin/mariadb-dump "$@" | head -n 30
END
fails_early "a dump that ends early with exit code 0" "is incomplete or damaged"
shop 'docker exec shop-db-1 rm /usr/local/bin/mariadb-dump'

as_root 'CREATE DATABASE reports'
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
same "the application" down "$(application)"
on dk1 "mv /root/good.gz $backup"
long resume last --rollback --answer "$DISCARD"
exits 0 "the rollback with the good backup"
serves 1 "$OLD"
holds "the first dump of the rollback is kept" on dk1 'zcat /var/backups/shop/*-rollback.sql.gz | grep -q KETTLE'
finish
