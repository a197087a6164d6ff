# shellcheck shell=sh disable=SC2016 # backticks are SQL's
# Runs in the container of a MySQL, MariaDB or PostgreSQL server, and logs in with that container's variables. So no
# password leaves the container. Arguments: ACTION DATABASE, then those of the action.
#
#   product  prints mysql or postgresql
#   login    succeeds once the server accepts the login
#   started  the same, but not for the temporary server that initialises an empty volume
#   check    fails if the database could not be restored; prints "tables N", "other NAME", "copy NAME", "product NAME"
#   exists   prints 1 or 0
#
# The other actions are the functions mysql_ACTION and postgresql_ACTION.
set -eu
action=$1 database=$2
shift 2

fail() {
  printf '%s\n' "$*" >&2
  exit 1
}

# setting NAME...: the first of these variables that is set. NAME_FILE names a file with the value.
setting() {
  value="" file=""
  for name; do
    eval "value=\${$name:-} file=\${${name}_FILE:-}"
    if [ -z "$value" ] && [ -r "$file" ]; then value=$(cat "$file"); fi
    [ -z "$value" ] || break
  done
  printf %s "$value"
}

# --- MySQL and MariaDB

# A shared .env may have MYSQL_HOST for the application. "localhost" is the socket.
my() { "$client" --host=localhost --user="$user" --default-character-set=utf8mb4 --max-allowed-packet=1G "$@"; }
my_query() { my --batch --skip-column-names "$@" </dev/null; }
my_in_database() { my_query --database="$database" --execute="$1"; }

my_login_as() {
  user=$1
  export MYSQL_PWD="$2"
  answer=$(my_query --execute='SELECT 1' 2>&1) && return
  refusals="$refusals $user: $answer."
  return 1
}

mysql_login() {
  client=$(command -v mariadb || command -v mysql) || fail "the container has no client mariadb or mysql"
  my_login_as root "$(setting MARIADB_ROOT_PASSWORD MYSQL_ROOT_PASSWORD)" && return
  my_login_as root "" && return
  account=$(setting MARIADB_USER MYSQL_USER)
  [ -n "$account" ] && my_login_as "$account" "$(setting MARIADB_PASSWORD MYSQL_PASSWORD)" && return
  fail "no login works.$refusals Give the service MYSQL_ROOT_PASSWORD, or MYSQL_USER and MYSQL_PASSWORD"
}

mysql_started() { [ "$(my_query --execute='SELECT @@skip_networking')" = 0 ] || fail "the server is being initialised"; }
mysql_exists() { my_query --execute="SELECT COUNT(*) FROM information_schema.schemata WHERE schema_name = '$database'"; }

# An account sees only the objects on which it has privileges, and a restore drops the others too.
mysql_check_privileges() {
  grantee="REPLACE(grantee, '''', '') = CURRENT_USER()"
  held=$(my_in_database "SELECT privilege_type FROM information_schema.user_privileges WHERE $grantee UNION
    SELECT privilege_type FROM information_schema.schema_privileges WHERE $grantee AND DATABASE() LIKE table_schema")
  for needed in SELECT INSERT CREATE DROP ALTER 'LOCK TABLES' 'CREATE VIEW' 'SHOW VIEW' TRIGGER EVENT 'CREATE ROUTINE'; do
    printf '%s\n' "$held" | grep -qx "$needed" ||
      fail "the account $user lacks the privilege $needed on $database; grant it ALL on that database"
  done
}

mysql_others() {
  my_query --execute="SELECT CONCAT('other ', schema_name) FROM information_schema.schemata
    WHERE schema_name NOT IN ('$database', 'mysql', 'sys', 'information_schema', 'performance_schema')"
}

mysql_check() {
  mysql_check_privileges
  my_in_database "SELECT CONCAT('tables ', COUNT(*)) FROM information_schema.tables WHERE table_schema = DATABASE()"
}

# Without the timeout, an idle transaction would block DROP DATABASE for a day or more.
mysql_client() {
  for word; do
    shift
    case $word in --init-command=SET*) word="$word, lock_wait_timeout = 120" ;; esac
    set -- "$@" "$word"
  done
  my "$@"
}

mysql_dumper() { client=$dumper && my "$@"; }
mysql_query() { my --batch --execute="$1" </dev/null; }

# Prints the tables and views of all databases without their rows, because they may refer to each other.
mysql_schemas() {
  { mysql_others && echo "other $database"; } | while read -r _ name; do
    # A broken view of another database must not stop the trial, which fails if it lacks something.
    (mysql_dumper --no-data --routines --skip-triggers --skip-lock-tables --no-tablespaces --force --databases -- "$name") \
      </dev/null 2>/dev/null || :
  done
}

# Prints the dump of a rollback, without the views that a failed migration has broken.
mysql_rescue() {
  broken=$(my_in_database "SELECT table_name FROM information_schema.tables
    WHERE table_schema = DATABASE() AND table_type = 'VIEW'" | while IFS= read -r view; do
    quoted=$(printf %s "$view" | sed 's/`/``/g')
    my_in_database "SELECT * FROM \`$quoted\` LIMIT 0" >/dev/null 2>&1 || printf '%s\n' "$view"
  done)
  while IFS= read -r view; do
    [ -z "$view" ] || set -- --ignore-table="$database.$view" "$@"
  done <<END
$broken
END
  mysql_dumper "$@"
}

# --- PostgreSQL

pg() { psql --no-psqlrc --no-password --quiet --tuples-only --no-align --set=ON_ERROR_STOP=1 "$@"; }
pg_in_database() { pg --dbname="$database" --command="$1" </dev/null; }
pg_query() { pg --command="$1" </dev/null; }

# The server's port and socket may be set in its command line or its files, of which psql knows nothing.
pg_find_server() {
  socket_directory=""
  recorded=$(sed -n '4h; 5{G; s|\n|/.s.PGSQL.|p;}' "${PGDATA:-}/postmaster.pid" 2>/dev/null) || :
  for socket in $recorded $(sed -n 's|.* \(/.*/\.s\.PGSQL\.[0-9]*\)$|\1|p' /proc/net/unix); do
    [ "$socket" = "$recorded" ] || [ -S "$socket" ] || continue
    export PGPORT="${socket##*.}"
    socket_directory=${socket%/*}
    break
  done
}

pg_login_as() {
  export PGUSER="$1" PGPASSWORD="$2"
  # The socket may have peer authentication.
  for address in "$socket_directory" 127.0.0.1; do
    export PGHOST="$address"
    # A login that succeeds may print warnings too.
    answer=$(pg_query '' 2>&1) || continue
    [ "$(pg_query 'SHOW is_superuser' 2>/dev/null)" != on ] || return 0
    answer="it is no superuser"
    break
  done
  refusals="$refusals $1: $answer."
  return 1
}

postgresql_login() {
  unset PGHOSTADDR PGSERVICE PGOPTIONS PGSSLMODE PGCLIENTENCODING
  pg_find_server
  # A session cannot rename its own database.
  export PGDATABASE=postgres
  [ "$database" != postgres ] || PGDATABASE=template1
  account=$(setting POSTGRES_USER POSTGRESQL_USERNAME POSTGRESQL_USER POSTGRES_USERNAME)
  [ -n "$account" ] && pg_login_as "$account" "$(setting POSTGRES_PASSWORD POSTGRESQL_PASSWORD)" && return
  pg_login_as postgres "$(setting POSTGRESQL_POSTGRES_PASSWORD POSTGRES_POSTGRES_PASSWORD POSTGRES_PASSWORD \
    POSTGRESQL_PASSWORD)" && return
  fail "no superuser can log in.$refusals If the server runs, give the service POSTGRES_USER and POSTGRES_PASSWORD of one"
}

postgresql_started() { [ -n "$(pg_query 'SHOW listen_addresses')" ] || fail "the server is being initialised"; }
# An interrupted DROP DATABASE leaves the limit -2, and no data.
pg_count() { pg_query "SELECT count(*) FROM pg_database WHERE datname = '$1' AND datconnlimit <> -2"; }
postgresql_exists() { pg_count "$database"; }

# pg_has NAME: a failed query must not count as "no".
pg_has() {
  count=$(pg_count "$1") || exit
  [ "$count" = 1 ]
}

# pg_name_copies TIME: sets the names of the database's copies, which may have 63 bytes.
#   $before  the backup
#   $after   the migrated database, from when a rollback has replaced it until its dump is complete
#   $held    the same while a dump is loaded, so the database with the real name is incomplete
#   $trial   tries a dump
pg_name_copies() {
  suffix=$database
  [ ${#suffix} -le 32 ] || suffix=$(printf %.21s_ "$database")$(printf %s "$database" | md5sum | cut -c 1-10)
  before=opshost_before_$1_$suffix after=opshost_after_$1_$suffix held=opshost_held_$1_$suffix trial=opshost_trial_$suffix
}

# pg_alone NAMES SQL: ends the sessions of these databases while the statement waits for that. Its lock keeps new
# sessions out, so no setting is changed that a crash could leave behind.
pg_alone() {
  pg_query "$2" &
  while kill -0 $! 2>/dev/null; do
    pg_query "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = ANY ('{$1}')" >/dev/null 2>&1 || :
    sleep 1
  done
  wait $!
}
pg_drop() { pg_alone "$1" "DROP DATABASE IF EXISTS \"$1\""; }
pg_rename() { pg_alone "$1" "ALTER DATABASE \"$1\" RENAME TO \"$2\""; }

pg_copies() {
  pg_name_copies TIME
  pg_query "SELECT datname FROM pg_database
    WHERE substring(datname FROM '^opshost_(?:before|after)_[0-9]{8}_[0-9]{6}_(.*)') = '$suffix' ORDER BY 1"
}

postgresql_others() {
  pg_query "SELECT 'other ' || datname FROM pg_database
    WHERE NOT datistemplate AND datname NOT IN ('$database', 'postgres') AND datname !~ '^opshost_'"
}

pg_check_copy() {
  blocked=$(pg_in_database "SELECT 'the replication slot ' || slot_name FROM pg_replication_slots
      WHERE database = current_database()
    UNION SELECT 'the subscription ' || subname FROM pg_subscription JOIN pg_database d ON d.oid = subdbid
      WHERE datname = current_database()
    UNION SELECT 'the extension ' || extname FROM pg_extension WHERE extname IN ('timescaledb', 'citus') LIMIT 1")
  [ -z "$blocked" ] || fail "a copy cannot replace $database, which has $blocked; use compose.up with your own backup"
  # A server stops if its disk is full.
  needed=$(pg_query "SELECT pg_database_size('$database') / 1024 * 11 / 10 + 65536")
  directory=$(pg_query 'SHOW data_directory')
  free=$(df -Pk "$directory" | awk 'END { print $4 }')
  [ "$free" -lt "$needed" ] || return 0
  earlier=$(pg_copies | xargs)
  fail "a copy of $database needs $((needed / 1024)) MiB in $directory, which has $((free / 1024)) MiB. Free some" \
    "space${earlier:+, or drop these databases of earlier upgrades: $earlier}"
}

postgresql_check() {
  pg_check_copy
  pg_copies | sed 's/^/copy /'
  pg_in_database "SELECT 'tables ' || count(*) FROM pg_tables WHERE schemaname NOT IN ('pg_catalog', 'information_schema')"
}

# Prints a statement that recreates the roles that a migration has dropped, with their memberships and settings.
pg_roles() {
  pg_query "WITH own AS (SELECT * FROM pg_authid WHERE rolname !~ '^pg_')
    SELECT 'DO ' || quote_literal(format('DECLARE lost name[] := ARRAY(SELECT unnest(%L::name[]) EXCEPT SELECT rolname
      FROM pg_roles); BEGIN %s END', ARRAY(SELECT rolname FROM own),
      string_agg(format('IF %L::name[] && lost THEN %s; END IF;', roles, command), E'\n' ORDER BY rank))) || ';'
    FROM (SELECT 1 AS rank, ARRAY[rolname] AS roles, format('CREATE ROLE %I %sSUPERUSER %sINHERIT %sCREATEROLE %sCREATEDB
        %sLOGIN %sREPLICATION %sBYPASSRLS', VARIADIC rolname::text || ARRAY(SELECT CASE WHEN NOT has THEN 'NO' END FROM
          unnest(ARRAY[rolsuper, rolinherit, rolcreaterole, rolcreatedb, rolcanlogin, rolreplication, rolbypassrls]) has))
        || format(' CONNECTION LIMIT %s PASSWORD %L', rolconnlimit, rolpassword)
        || COALESCE(' VALID UNTIL ' || quote_literal(rolvaliduntil), '') AS command FROM own
      UNION ALL SELECT 2, ARRAY[pg_get_userbyid(roleid), pg_get_userbyid(member)], format('GRANT %s TO %s %s',
        roleid::regrole, member::regrole, CASE WHEN admin_option THEN 'WITH ADMIN OPTION' END) FROM pg_auth_members
      UNION ALL SELECT 3, ARRAY[rolname], format('INSERT INTO pg_db_role_setting VALUES (0, %L::regrole, %L)',
        setrole::regrole, setconfig) FROM pg_db_role_setting JOIN own ON own.oid = setrole WHERE setdatabase = 0) commands"
}

postgresql_dump() { pg_roles && pg_dump --no-password --create --dbname="$database"; }

# Succeeds if a copy would keep a migration from dropping a role. The first role of a server cannot be dropped.
postgresql_pins_roles() {
  count=$(pg_query "SELECT count(*) FROM pg_shdepend s JOIN pg_database d ON d.oid IN (s.dbid, s.objid)
    WHERE datname = '$database' AND refclassid = 'pg_authid'::regclass AND refobjid NOT IN (10, datdba)")
  [ "$count" != 0 ]
}

# Fails where CREATE DATABASE would refuse the template. That itself cannot be tried beside the application's sessions.
postgresql_can_copy() {
  [ "$(pg_query 'SHOW server_version_num')" -ge 150000 ] || return 0
  [ "$(pg_query "SELECT datcollversion <> pg_database_collation_actual_version(oid) FROM pg_database
    WHERE datname = '$database'")" != t ] || fail "$database has a collation version mismatch, so it cannot be copied."
}

# trial EDIT: loads a dump, after that edit by sed, into a new database with the same locale and settings.
postgresql_trial() {
  pg_check_copy
  pg_name_copies TIME
  postgresql_end_trial
  locale=$(pg_dump --no-password --create --schema-only --dbname="$database" | sed -n 's/^CREATE DATABASE [^ ]* //p' | head -n 1)
  pg_query "CREATE DATABASE \"$trial\" ${locale:?pg_dump has failed}"
  pg_query "INSERT INTO pg_db_role_setting SELECT target.oid, setrole, setconfig FROM pg_database target, pg_db_role_setting
    JOIN pg_database source ON source.oid = setdatabase WHERE source.datname = '$database' AND target.datname = '$trial'"
  { pg_dump --no-password --dbname="$database" || echo 'pg_dump has failed;'; } | LC_ALL=C sed "$1" |
    pg --dbname="$trial" >/dev/null
}
postgresql_end_trial() { pg_name_copies TIME && pg_drop "$trial" 2>/dev/null; }

# copy TIME. TEMPLATE copies only what is inside the database. Commands would have to quote each setting by its type,
# and to grant as each grantor, so these are copied in the catalogue. The GRANT records that the roles are in use.
postgresql_copy() {
  pg_check_copy
  pg_name_copies "$1"
  postgresql_delete_copy "$1"
  # The default of PostgreSQL 15 writes the whole database to the WAL too.
  strategy=$(pg_query "SELECT 'STRATEGY FILE_COPY' WHERE current_setting('server_version_num')::int >= 150000")
  pg_alone "$database" "CREATE DATABASE \"$before\" TEMPLATE \"$database\" $strategy"
  pg_query "DO \$\$ DECLARE source record; target oid; role oid; BEGIN
    SELECT oid AS id, datdba, datacl, datconnlimit INTO STRICT source FROM pg_database WHERE datname = '$database';
    SELECT oid INTO STRICT target FROM pg_database WHERE datname = '$before';
    EXECUTE format('ALTER DATABASE %I OWNER TO %s', '$before', source.datdba::regrole);
    EXECUTE format('COMMENT ON DATABASE %I IS %L', '$before', shobj_description(source.id, 'pg_database'));
    FOR role IN SELECT grantee FROM aclexplode(source.datacl) WHERE grantee <> 0 LOOP
      EXECUTE format('GRANT CONNECT ON DATABASE %I TO %s', '$before', role::regrole);
    END LOOP;
    UPDATE pg_database SET datacl = source.datacl, datconnlimit = source.datconnlimit WHERE oid = target;
    INSERT INTO pg_db_role_setting SELECT target, setrole, setconfig FROM pg_db_role_setting WHERE setdatabase = source.id;
  END \$\$"
}

postgresql_delete_copy() { pg_name_copies "$1" && pg_drop "$before" 2>/dev/null; }
postgresql_delete() { for name; do pg_drop "$name"; done; }

# state TIME: prints how a rollback gets the backup: from the "copy", from the "dump", or it is "restored".
postgresql_state() {
  pg_name_copies "$1"
  if pg_has "$before"; then echo copy; elif pg_has "$after"; then echo restored; else echo dump; fi
}

# The database under its other name records that a rollback has replaced it. So a missing one is created.
pg_require_database() {
  if pg_has "$database"; then return; fi
  pg_drop "$database"
  pg_query "CREATE DATABASE \"$database\" TEMPLATE template0"
}

# swap TIME: both renames are one transaction.
postgresql_swap() {
  pg_name_copies "$1"
  pg_require_database
  pg_alone "$database,$before" "ALTER DATABASE \"$database\" RENAME TO \"$after\";
    ALTER DATABASE \"$before\" RENAME TO \"$database\""
}

# unload TIME: undoes a `load`.
postgresql_unload() {
  pg_name_copies "$1"
  pg_has "$held" || return 0
  pg_drop "$database"
  pg_rename "$held" "$database"
}

# load TIME: runs the dump on stdin, which has the database's name in it. Only the sender knows whether the input was
# complete, and then calls `accept`.
postgresql_load() {
  postgresql_unload "$1"
  pg_require_database
  pg_rename "$database" "$held"
  pg >/dev/null
  pg_in_database ANALYZE
}

postgresql_accept() {
  pg_name_copies "$1"
  pg_rename "$held" "$after"
}

# dump_migrated TIME: no client knows that name, so the dump has every write.
postgresql_dump_migrated() { pg_name_copies "$1" && pg_dump --no-password --create --dbname="$after"; }

# drop_migrated TIME: unlike a rename, this also ends the sessions on a standby.
postgresql_drop_migrated() { pg_name_copies "$1" && pg_drop "$after"; }

# The name appears in SQL.
case $database in "" | -* | *[!A-Za-z0-9_.-]*) fail "the name of a database may have only letters, digits, _, . and -" ;; esac
if command -v pg_dump >/dev/null; then
  product=postgresql
else
  product=mysql
  dumper=$(command -v mariadb-dump || command -v mysqldump) ||
    fail "the container has no pg_dump, mariadb-dump or mysqldump; name the service of the database"
fi
if [ "$action" = product ]; then echo "$product" && exit; fi
refusals=
"${product}_login"
if [ "$action" = check ]; then
  echo "product $product"
  "${product}_others"
  [ "$("${product}_exists")" = 1 ] || exit 0
fi
[ "$action" = login ] || "${product}_$action" "$@"
