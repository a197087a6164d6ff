#!/usr/bin/env bash
# The Compose runbook with PostgreSQL: the database's own settings, another client, and a schema that cannot be restored.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/project/lab/compose/app.sh"

write_project postgres POSTGRES_DB=shop POSTGRES_USER=app POSTGRES_PASSWORD=lab-app PGHOST=db
start_project
sql "ALTER DATABASE shop SET work_mem = '7MB'; CREATE EXTENSION pg_trgm"

# A restore has an empty search_path, so it cannot inline this function.
sql "CREATE FUNCTION inner_key(i int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT i';
  CREATE FUNCTION sort_key(i int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT inner_key(i)';
  CREATE INDEX sorted ON orders (sort_key(id))"
long run "${RELEASE[@]}" --tag 2 --on-failure rollback
mentions "a dump of shop could not be restored"
serves 1 "$OLD"
same "the databases" "postgres shop" "$(sql 'SELECT datname FROM pg_database WHERE NOT datistemplate' | sort | xargs)"
sql 'DROP INDEX sorted'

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
same "the database's setting" 7MB "$(sql 'SHOW work_mem')"
finish
