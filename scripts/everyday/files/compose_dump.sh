# shellcheck shell=sh
# Runs on the Docker host, and keeps the backups of a database that is in a container.
# Arguments: ACTION DATABASE FILE SERVICE, then the command `docker compose`. FILE ends with DATE-TIME-KIND.sql.gz.
# stdin defines the functions of mysql.dump_rules, and sets the texts of compose_client.sh and compose_trial.sh. For
# MySQL it also sets the server's $version, $kibibytes and $settings.
#
#   backup   writes FILE, which gets that name only if it is complete. PostgreSQL also copies the database, unless $method
#            is "dump"
#   try      writes FILE, and removes it. MySQL loads it into a throw-away container. PostgreSQL chooses the method
#   rescue   writes FILE if the MySQL database exists. It never replaces a file: a second one gets a number
#   verify   fails unless the backup is complete
#   restore  replaces the database with the backup. PostgreSQL then dumps the migrated database, and drops it
#
# For a server outside of the project, SERVICE is the image of the throw-away container. stdin also sets $schemas, and
# $copy, which is a copy of FILE on this host.
#
#   pull     gets the image, if it is missing
#   load     loads the copy into a throw-away container
#   hold     the same, but keeps that container, stopped
#   release  removes it
#
# A line "failure TEXT" on stdout says what it means if the following commands fail.
set -eu
action=$1 db=$2 dump=$3 service=$4 client_script="" trial_script="" version="" kibibytes="" settings=""
schemas="" copy="" method=""
shift 4
umask 077
eval "$(cat)"
stamp=$(printf %s "$dump" | sed 's/.*-\([0-9]*\)-\([0-9]*\)-[a-z]*\.sql\.gz$/\1_\2/')
trial=opshost-trial-$(pwd | cksum | cut -d ' ' -f 1)-$(printf %s "$db" | tr -c 'A-Za-z0-9_.-' _)
spare=$trial-$stamp migrated=${dump%release.sql.gz}migrated-rollback.sql.gz

fail() {
  printf '%s\n' "$*" >&2
  exit 1
}

# in_server ACTION ARGUMENT...
in_server() {
  server_action=$1
  shift
  docker exec -i "$container" sh -c "$client_script" client "$server_action" "$db" "$@"
}

# verify FILE: both products end a dump with a comment.
verify() {
  [ -f "$1" ] || fail "$1 is missing; put the dump back"
  { gzip -dc <"$1" || printf '\n\n\n\n\n\n\n\n'; } | LC_ALL=C awk '
    /^-- (Dump completed|PostgreSQL database dump complete)/ { end = NR }
    END { exit !end || NR - end > 6 }' || fail "$1 is incomplete or damaged"
}

# --- MySQL and MariaDB

in_trial() { docker exec -i "$trial" sh -c "$trial_script" trial client "$@"; }
has_container() { docker container inspect "$1" >/dev/null 2>&1; }
remove_container() { if has_container "$1"; then docker rm --force --volumes "$1" >/dev/null; fi; }
mysqldump() { if [ "$action" = rescue ]; then in_server rescue "$@"; else in_server dumper "$@"; fi; }
mysql() { in_server client "$@"; }

mysql_write() {
  echo "failure the dump of $db has failed"
  dump_database "$db" "$dump"
}

mysql_check() {
  echo "failure the server would refuse the dump of $db; nothing was dropped"
  restore_database "$db" "$dump" check_only
}

pull_image() {
  echo "failure cannot pull $service to try the dump of $db; nothing was dropped. Put an image of the server's product" \
    "and version on the Docker host under that name, or name one in the option trial_image of compose.upgrade"
  docker image inspect -- "$service" >/dev/null 2>&1 || docker pull --quiet -- "$service" >/dev/null
}

# time_zones FILE: SQL that defines the named zones of the dump's events. No event runs there, so any offset serves.
time_zones() {
  gzip -dc <"$1" | LC_ALL=C sed -n "s|^/\*![0-9]* SET time_zone  *= '\([A-Za-z][A-Za-z0-9_/+-]*\)' \*/.*|\1|p" | sort -u |
    sed "s|.*|INSERT INTO mysql.time_zone VALUES (NULL, 'N'); INSERT INTO mysql.time_zone_name VALUES ('&', LAST_INSERT_ID());\
      INSERT INTO mysql.time_zone_transition_type VALUES (LAST_INSERT_ID(), 0, 0, 0, 'UTC');|"
}

# Loads the dump into the container $trial. A dump names its database, and its events would run, so the live server
# cannot try it.
mysql_load_trial() {
  echo "failure cannot start a throw-away server to try the dump of $db; nothing was dropped"
  remove_container "$trial"
  image=$service
  [ -n "$copy" ] || image=$(docker container inspect --format '{{.Image}}' "$container")
  # shellcheck disable=SC2086 # one option in each line
  docker run --detach --name "$trial" --network none --user 0 --no-healthcheck --volume /opshost-trial \
    --entrypoint sh "$image" -c "$trial_script" trial serve "${copy:+$version}" "$kibibytes" $settings >/dev/null
  until in_trial --execute='SELECT 1' >/dev/null 2>&1; do
    [ "$(docker container inspect --format '{{.State.Running}}' "$trial")" = true ] ||
      fail "$(docker logs --tail 10 "$trial" 2>&1)"
    sleep 1
  done
  # What is missing after errors here fails the load below.
  { time_zones "${copy:-$dump}"; if [ -n "$copy" ]; then printf %s "$schemas"; else in_server schemas </dev/null; fi; } |
    in_trial --force --binary-mode >/dev/null 2>&1 || :
  echo "failure the dump of $db does not load into a throw-away server; nothing was dropped"
  (
    # shellcheck disable=SC2317 # restore_database calls it
    mysql() { in_trial "$@"; }
    # That server has no accounts.
    restore_database "$db" "${copy:-$dump}" drop_definers
  )
}

mysql_try() {
  mysql_write
  mysql_check
  mysql_load_trial
}

mysql_backup() {
  mysql_write
  mysql_check
}

# MySQL cannot rename a database. So a stopped container has the rows from before the drop until the end of the load.
mysql_hold() {
  if has_container "$spare"; then return; fi
  mysql_load_trial
  docker stop "$trial" >/dev/null
  docker rename "$trial" "$spare"
}

mysql_restore() {
  mysql_check
  mysql_hold
  echo "failure the restore of $db has failed, so it may be incomplete. The stopped container $spare has its rows"
  restore_database "$db" "$dump"
  remove_container "$spare"
}

# --- PostgreSQL

# postgresql_write FILE ACTION...: sh has no pipefail, but a dump that has failed lacks its last line.
postgresql_write() {
  target=$1
  shift
  in_server "$@" </dev/null | gzip >"$dump.part"
  verify "$dump.part"
  sync "$dump.part"
  mv "$dump.part" "$target"
  sync "$(dirname "$target")"
}

# A dump empties the search_path, without which a function in a CHECK or an index may not find another one.
with_each_edit() { "$@" '' || "$@" "1,/^COPY /s/^SELECT pg_catalog.set_config('search_path', '', false);\$//"; }

dump_loads() {
  loads=0
  with_each_edit in_server trial </dev/null || loads=1
  in_server end_trial </dev/null || exit
  return $loads
}

# Prints "method dump" if the backup is to be the dump alone.
postgresql_try() {
  echo "failure the dump of $db has failed"
  postgresql_write "$dump" dump
  in_server end_trial
  echo "failure no copy of $db can serve as its backup, and its dump does not load; nothing was stopped"
  if [ "$method" = dump ] || ! in_server can_copy; then
    dump_loads
  elif [ "$method" = copy ] || ! in_server pins_roles || ! dump_loads; then
    return 0
  fi
  echo "method dump"
}

postgresql_backup() {
  echo "failure the dump of $db has failed"
  postgresql_write "$dump" dump
  echo "failure cannot copy the database $db, and its dump does not load"
  if [ "$method" != dump ] && in_server copy "$stamp"; then return; fi
  in_server delete_copy "$stamp"
  [ "$method" = dump ] || dump_loads
}

# postgresql_load EDIT: loads the dump after that edit by sed. If the load fails, the database is as before.
postgresql_load() {
  if { gzip -dc <"$dump" || : >"$dump.part"; } | LC_ALL=C sed "$1" | in_server load "$stamp" && [ ! -e "$dump.part" ]; then
    in_server accept "$stamp" || exit
  else
    in_server unload "$stamp" || exit
    return 1
  fi
}

# Once the migrated database is dropped, only its dump records that the restore is done.
postgresql_restore() {
  echo "failure cannot restore $db; nothing was dropped"
  state=$(in_server state "$stamp")
  if [ "$state" = copy ]; then
    in_server swap "$stamp"
  elif [ "$state" = dump ] && [ ! -e "$migrated" ]; then
    verify "$dump"
    rm -f "$dump.part"
    with_each_edit postgresql_load ||
      fail "The server has no copy, and $dump does not load. Correct that statement in the dump, and resume"
  fi
  echo "failure $db is restored, but the migrated database opshost_after_${stamp}_* was not dumped and dropped"
  state=$(in_server state "$stamp")
  [ "$state" != restored ] || postgresql_write "$migrated" dump_migrated "$stamp"
  # This also completes a drop that was interrupted.
  in_server drop_migrated "$stamp"
}

# --- Actions

trap 'exit 1' HUP INT TERM PIPE
case $action in pull | load | hold | release)
  # The command of a killed run may still be working.
  exec 9<.
  if command -v flock >/dev/null; then flock 9; fi
  trap 'rm -f "$copy"; remove_container "$trial"' EXIT
  case $action in
    pull) pull_image ;;
    load) mysql_load_trial ;;
    hold) mysql_hold ;;
    release) remove_container "$spare" ;;
  esac
  exit
esac
container=$("$@" ps --quiet -- "$service" | head -n 1)
if [ "$action" = verify ]; then
  # A rollback starts a stopped server only later.
  case $(in_server state "$stamp" 2>/dev/null) in copy | restored) ;; *) [ -e "$migrated" ] || verify "$dump" ;; esac
  exit
fi
[ -n "$container" ] || fail "the service $service is not running; start it"
product=$(in_server product)
mkdir -p "$(dirname "$dump")"
# The command of a killed run may still be working.
exec 9<"$(dirname "$dump")"
if command -v flock >/dev/null; then flock 9; fi
trap 'rm -f "$dump.part"; [ "$action" != try ] || rm -f "$dump"; remove_container "$trial"' EXIT
if [ "$action" = rescue ]; then
  [ "$product" = mysql ] || exit 0
  exists=$(in_server exists)
  [ "$exists" = 1 ] || exit 0
  stem=${dump%.sql.gz} number=1
  while [ -e "$dump" ]; do
    number=$((number + 1))
    dump=$stem.$number.sql.gz
  done
  mysql_write
else
  "${product}_$action"
fi
sync "$(dirname "$dump")"
