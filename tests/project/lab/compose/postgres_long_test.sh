#!/usr/bin/env bash
# The Compose runbook with PostgreSQL: the database's own settings, another client, and rows that no dump restores.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/project/lab/compose/app.sh"

write_project postgres POSTGRES_DB=shop POSTGRES_USER=app POSTGRES_PASSWORD=lab-app PGHOST=db
start_project
sql "ALTER DATABASE shop SET work_mem = '7MB'; CREATE EXTENSION pg_trgm"

# A dump has an empty search_path, with which it cannot call this function.
sql "CREATE FUNCTION inner_key(i int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN i; END';
  CREATE FUNCTION sort_key(i int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN inner_key(i); END';
  CREATE TABLE keys (i int CHECK (sort_key(i) > 0), k int GENERATED ALWAYS AS (sort_key(i)) STORED);
  INSERT INTO keys VALUES (1);
  CREATE TABLE offers (until timestamptz CHECK (until > now())); INSERT INTO offers VALUES (now() + '1 ms');
  CREATE ROLE keeper; CREATE ROLE reader; ALTER DATABASE shop OWNER TO keeper; COMMENT ON DATABASE shop IS 'the shop';
  REVOKE ALL ON DATABASE shop FROM PUBLIC; GRANT CONNECT ON DATABASE shop TO reader; GRANT SELECT ON orders TO reader;
  ALTER DATABASE shop CONNECTION LIMIT 50; ALTER ROLE reader IN DATABASE shop SET search_path = 'a, b', public"
details() {
  sql "SELECT datdba::regrole, datacl, datconnlimit, shobj_description(oid, 'pg_database') FROM pg_database WHERE datname = 'shop';
    SELECT setrole::regrole, setconfig FROM pg_db_role_setting JOIN pg_database d ON d.oid = setdatabase
      WHERE datname = 'shop' ORDER BY 1;
    SELECT * FROM keys; SELECT * FROM offers"
}
copies() { sql "SELECT split_part(datname, '_', 2) FROM pg_database WHERE datname ~ '^opshost_' ORDER BY 1" | xargs; }
before=$(details)

# A sparse file counts as data.
sparse=/var/lib/postgresql/data/base/$(sql "SELECT oid FROM pg_database WHERE datname = 'shop'")/sparse
shop "docker exec shop-db-1 truncate -s 1000G $sparse"
refused "a disk without room for the copy" "a copy of shop needs" --tag 2
shop "docker exec shop-db-1 rm $sparse"

sql "CREATE SUBSCRIPTION copy CONNECTION 'host=db' PUBLICATION orders WITH (connect = false, slot_name = NONE)"
refused "a database that cannot be dropped" "which has the subscription copy" --tag 2
sql 'DROP SUBSCRIPTION copy'
sql "ALTER SYSTEM SET wal_level = logical"
compose 'restart db'
await_database
sql "SELECT pg_create_logical_replication_slot('feed', 'pgoutput')"
refused "a database with a slot" "which has the replication slot feed" --tag 2
sql "SELECT pg_drop_replication_slot('feed')"
# The check reads only the catalogue, so another extension stands in under that name.
for extension in timescaledb citus; do
  sql "UPDATE pg_extension SET extname = '$extension' WHERE extname = 'pg_trgm'"
  refused "a database with $extension" "which has the extension $extension" --tag 2
  sql "UPDATE pg_extension SET extname = 'pg_trgm' WHERE extname = '$extension'"
done

shop 'cat >compose.override.yml' <<'END'
services:
  exporter:
    image: lab/app:1
    env_file: .env
    command: [sh, -c, 'while :; do /app/sql "SELECT pg_sleep(600)"; sleep 1; done']
END
compose 'up --detach'
release_and_roll_back
same "the owner, grants, settings and rows" "$before" "$(details)"
same "the copies after an upgrade" before "$(copies)"

sql 'ALTER ROLE reader RENAME TO guest'
sql 'ALTER TABLE orders RENAME COLUMN product TO item; DROP TABLE invoices; UPDATE orders SET item = lower(item)'
shop 'sed -i s/^TAG=2/TAG=1/ .env'
compose 'up --detach'
await_database
long run "${RELEASE[@]}" --tag 2
exits 0 "an upgrade whose copy gets lost"
sql "DROP DATABASE $(sql "SELECT datname FROM pg_database WHERE datname ~ '^opshost_'")"
long resume last --rollback --answer "$DISCARD"
exits 2 "a rollback with a dump that does not load"
mentions "nothing was dropped"
same "the database" "$NEW" "$(database)"
# shellcheck disable=SC2016  # for the host
on dk1 'dump=$(ls /var/backups/shop/*-release.sql.gz | tail -n 1); zcat $dump | sed "s/until > now()/true/" | gzip >/root/good.gz
  mv /root/good.gz $dump'

# This psql kills the container's shells after the statement that changes a database, once for each different one.
shop 'docker exec -i shop-db-1 sh -c "cd /usr/lib/postgresql/15/bin; mv psql real; cat >psql; chmod +x psql"' <<'END'
#!/bin/sh
real "$@" || exit
case $* in *"DROP DATABASE"* | *"RENAME TO"* | *ANALYZE*)
  mkdir "/tmp/seen-$(echo "$*" | md5sum)" 2>/dev/null || exit 0
  kill -KILL $(grep -ls 'Runs in the containe[r]' /proc/[0-9]*/cmdline | cut -d / -f 3)
esac
END
databases_with_orders() {
  shop 'docker exec -i shop-db-1 sh' <<'END'
for name in $(real -h 127.0.0.1 -qtA -U app postgres -c 'SELECT datname FROM pg_database WHERE NOT datistemplate'); do
  real -h 127.0.0.1 -qtA -U app "$name" -c 'SELECT 1 FROM orders WHERE id = 1' 2>/dev/null || :
done
END
}
for attempt in 1 2 3 4 5 6 7 8; do
  long resume last --rollback --answer "$DISCARD"
  ((status != 0)) || break
  holds "a database has the orders after attempt $attempt" test -n "$(databases_with_orders)"
done
exits 0 "the rollback that was killed at each step"
holds "it was killed" test "$attempt" -gt 2
serves 1 "$OLD"
same "the copies after a rollback" "" "$(copies)"

# Bitnami's image has this variable for the superuser's password, and asks for it on the socket too.
sql "CREATE ROLE postgres SUPERUSER LOGIN PASSWORD 'lab-root'"
sql "ALTER SYSTEM SET port = 5433"
shop 'docker exec shop-db-1 sed -i s/trust/scram-sha-256/ /var/lib/postgresql/data/pg_hba.conf
  sed -i /^POSTGRES_PASSWORD=/d .env; echo POSTGRES_POSTGRES_PASSWORD=lab-root >>.env'
compose 'up --detach'
wait_until shop 'docker exec shop-db-1 pg_isready -h 127.0.0.1 -p 5433'
long plan "${RELEASE[@]}" --tag 2
exits 10 "a plan with another port and Bitnami's password"
finish
