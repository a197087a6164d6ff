#!/usr/bin/env bash
# The Compose runbook with a PostgreSQL database whose backup is the dump alone, and with a standby.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/project/lab/compose/app.sh"

write_project postgres POSTGRES_DB=shop POSTGRES_USER=app POSTGRES_PASSWORD=lab-app
# With the application's .env, each tag would recreate the container, and so end the standby in it.
shop "cp .env db.env; sed -i '/lab.postgres/,\$ s/\.env/db.env/' compose.yml"
start_project
copies() { sql "SELECT datname FROM pg_database WHERE datname ~ '^opshost_'" 2>/dev/null; }
role() {
  sql "SELECT to_jsonb(a) - 'oid' FROM pg_authid a WHERE rolname = 'o''ld';
    SELECT rolconfig, pg_has_role(oid, 'pg_monitor', 'MEMBER'), has_table_privilege(oid, 'orders', 'SELECT')
      FROM pg_roles WHERE rolname = 'o''ld'"
}
rolls_back() {
  long resume last --rollback --answer "$DISCARD"
  exits 0 "the rollback $1"
  serves 1 "$OLD"
  same "the databases that are left" "" "$(copies)"
}

sql "CREATE ROLE \"o'ld\" LOGIN NOINHERIT PASSWORD 'lab-old' CONNECTION LIMIT 3 VALID UNTIL '2040-01-01' IN ROLE pg_monitor;
  ALTER ROLE \"o'ld\" SET search_path = 'a, b', public; GRANT SELECT ON orders TO \"o'ld\""
before=$(role)
long run "${RELEASE[@]}" --tag 2
exits 0 "an upgrade with a further role"
holds "the role can be dropped" sql "DROP OWNED BY \"o'ld\"; DROP ROLE \"o'ld\""
sql "INSERT INTO orders VALUES (4, 'late order')"
rolls_back "without the role"
same "the role" "$before" "$(role)"
holds "a dump has the late order" on dk1 'zcat /var/backups/shop/*-rollback.sql.gz | grep -q "late order"'
sql "DROP OWNED BY \"o'ld\""

in_db() { shop "docker exec -i -u postgres shop-db-1 $1"; }
# The image has no pg_basebackup, and nothing writes meanwhile.
sql CHECKPOINT
in_db 'sh -e' <<'END'
cp -r /var/lib/postgresql/data /tmp/standby
chmod 700 /tmp/standby
rm /tmp/standby/postmaster.pid
touch /tmp/standby/standby.signal
echo "primary_conninfo = 'host=127.0.0.1 user=app'" >>/tmp/standby/postgresql.conf
pg_ctl start -D /tmp/standby -l /tmp/standby/log -o "-p 5544 -c unix_socket_directories=''"
END
on_standby() { in_db "psql -qtA -h 127.0.0.1 -p 5544 -U app postgres" <<<"$1"; }
has_sessions() { [[ $(on_standby "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'pooler'") == "$1" ]]; }
long run "${RELEASE[@]}" --tag 2
exits 0 "an upgrade with a copy"
holds "it has a copy" test -n "$(copies)"
shop "docker exec -d shop-db-1 sh -c 'sleep 600 | PGAPPNAME=pooler psql -h 127.0.0.1 -p 5544 -U app shop'"
wait_until has_sessions 1
rolls_back "beside a standby"
holds "the session on the standby has ended" wait_until has_sessions 0
in_db 'pg_ctl stop -m immediate -D /tmp/standby' </dev/null

shop 'docker exec -i shop-db-1 sh -c "cd /usr/lib/postgresql/15/bin; mv psql real; cat >psql; chmod +x psql"' <<'END'
#!/bin/sh
case $* in *datacl*) echo "the copy has failed halfway" >&2 && exit 1 ;; esac
exec real "$@"
END
long run "${RELEASE[@]}" --tag 2
exits 0 "a copy that fails in the downtime"
same "the half of a copy" "" "$(copies)"
rolls_back "after it"

# The image has no locales of the C library, so ICU has the other version.
shop 'docker exec -i shop-db-1 psql -q -v ON_ERROR_STOP=1 -U app template1' <<'END'
DROP DATABASE shop;
DROP DATABASE postgres;
CREATE DATABASE shop TEMPLATE template0 LOCALE_PROVIDER icu ICU_LOCALE 'en-US';
CREATE DATABASE postgres TEMPLATE shop;
UPDATE pg_database SET datcollversion = '153.14' WHERE datname IN ('shop', 'postgres');
END
start_project
sql "CREATE TABLE offers (until timestamptz CHECK (until > now())); INSERT INTO offers VALUES (now() + '1 ms')"
long run "${RELEASE[@]}" --tag 2
exits 2 "neither a copy nor a dump that loads"
mentions "collation version mismatch"
same "the application and the copies" "release 1" "$(application)$(copies)"
sql "DROP TABLE offers"
long resume last
exits 0 "a collation version mismatch"
rolls_back "of it"
finish
