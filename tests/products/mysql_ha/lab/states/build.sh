# shellcheck shell=bash
# Builds a state of ../../states/space.lua on the real servers, in the order of its story.
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/roles/group.sh"

declare -A condition source_of
waits() { is "$1" "SELECT COUNT(*) > 0 FROM information_schema.PROCESSLIST WHERE STATE LIKE '$2'" 1; }
signal() { "$LAB_HA_ON" "$1" pkill "-$2" --pidfile /run/mysqld/child; }
option() { printf '[mysqld]\n%s\n' "$2" >>"$LAB_HA_DIR/$1/etc/mysql/conf.d/state.cnf"; }
restart() {
  crash "$1"
  "$LAB_HA_ON" "$1" flock --shared /run/mysqld/lock true
  "$LAB_HA_ON" "$1" service mysql start
}

# The files silent.HOST, full.HOST and locked.HOST say what the test has done to a host.
is_silent() { [[ -e silent.$1 ]]; }
freeze() { signal "$1" STOP && echo frozen >"silent.$1"; }
kill_server() { crash "$1" && echo dead >"silent.$1"; }
power_off() { "$LAB_COMMAND" kill "$1" && echo off >"silent.$1"; }
fill() { "$LAB_COMMAND" fill "$1" && touch "full.$1"; }

is_fetching() { ! is_silent "$1" && [[ ! -e full.$1 && $(replica_status "$1" '(Slave|Replica)_IO_Running') =~ Yes|Conn|Prep ]]; }
has_applied() {
  case ${condition[$1]} in delayed | locked) return ;; esac
  [[ $(replica_status "$1" '(Slave|Replica)_SQL_Running') == No ||
    $(replica_status "$1" '(Read|Exec)_(Master|Source)_Log_Pos' | uniq | wc -l) == 1 ]]
}
is_current() { ! is_deaf "$1" && has_received "$1" "${source_of[$1]}" && has_applied "$1"; }
# Waits until replication has nothing left to do.
settle() {
  local host hosts=(db2 db3)
  [[ ${source_of[db2]} == db1 ]] || hosts=(db3 db2)
  for host in "${hosts[@]}"; do
    is_fetching "$host" || continue
    if is_silent "${source_of[$host]}"; then
      wait_until is_deaf "$host"
    elif [[ ! -e full.${source_of[$host]} ]]; then
      wait_until is_current "$host"
    fi
  done
}

# A row is larger than a block, so that it does not fit on a full disk.
add_row() { q "$1" "INSERT INTO app.t VALUES ($2, REPEAT('x', 20000))"; }
can_acknowledge() { [[ ${source_of[$1]} == db1 ]] && is_fetching "$1"; }
# write ID [alone]: a client writes on db1, unless it still waits for its last commit.
write() {
  [[ ! -e waiting ]] || return 0
  if [[ -n $ASYNC ]] || { [[ -z ${2:-} ]] && { can_acknowledge db2 || can_acknowledge db3; }; }; then
    add_row db1 "$1"
    echo "$1" >>acknowledged
  else
    { add_row db1 "$1" 2>/dev/null && echo "$1" >>acknowledged; } &
    wait_until waits db1 'Waiting for semi-sync ACK%'
    touch waiting
  fi
}
write_alone() {
  "$LAB_HA_ON" db1 iptables -A OUTPUT -p tcp --sport 3306 ! -d 10.93.0.1 -j DROP
  write 4 alone
}

has_failed() { [[ -n $(replica_status "$1" Last_SQL_Error) ]]; }
# happen MOMENT HOST
happen() {
  local host=$2 other=db$((5 - ${2#db}))
  case "$1 ${condition[$host]}" in
    "first delayed") delay "$host" 3600 ;;
    "first locked") hold "$host" 'FLUSH TABLES WITH READ LOCK' && touch "locked.$host" ;;
    "first errant earlier" | "third errant") on_replica "$host" "CREATE DATABASE scratch_$host" ;;
    "first chained")
      q "$host" "STOP SLAVE; CHANGE MASTER TO MASTER_HOST = '10.93.0.1${other#db}'; START SLAVE"
      source_of[$host]=$other ;;
    "first alias")
      grep -q writer "$LAB_HA_DIR/$host/etc/hosts" || echo "$LAB_HA_DB1 writer" >>"$LAB_HA_DIR/$host/etc/hosts"
      q "$host" "STOP SLAVE; CHANGE MASTER TO MASTER_HOST = 'writer'; START SLAVE" ;;
    "first restarted with a backlog" | "first relay log deleted") q "$host" 'STOP SLAVE SQL_THREAD' ;;
    "second behind" | "second writable and behind") q "$host" 'STOP SLAVE IO_THREAD' ;;
    "second "*"full disk") fill "$host" ;;
    "second lock wait timeout")
      q "$host" "STOP SLAVE SQL_THREAD; SET GLOBAL innodb_lock_wait_timeout = 1, GLOBAL SLAVE_transaction_retries = 0;
        START SLAVE SQL_THREAD"
      hold "$host" 'BEGIN; SELECT id FROM app.t LOCK IN SHARE MODE' ;;
    "third lock wait timeout") wait_until has_failed "$host" && release "$host" ;;
    "second duplicate key") on_replica "$host" "SET sql_log_bin = 0; INSERT INTO app.t VALUES (3, 'drift')" ;;
    "second threads stopped") q "$host" 'STOP SLAVE' ;;
    "second detached") q "$host" 'STOP SLAVE; RESET SLAVE ALL' ;;
    "second off") power_off "$host" ;;
    "third locked") wait_until waits "$host" 'Waiting for % lock' ;;
    "third emptied")
      on_replica "$host" 'STOP SLAVE; RESET SLAVE ALL; SET sql_log_bin = 0; CREATE DATABASE opshost_rebuilding; DROP DATABASE app' ;;
    "third writable" | "third writable and behind") q "$host" 'SET GLOBAL read_only = OFF' ;;
    "third writable and errant") q "$host" "SET GLOBAL read_only = OFF; CREATE DATABASE scratch_$host" ;;
    "third purged") purge "$host" ;;
    "third dead") kill_server "$host" ;;
    "third frozen") freeze "$host" ;;
    "last behind" | "last writable and behind") q "$host" 'START SLAVE IO_THREAD' ;;
    "last restarted with a backlog")
      option "$host" relay_log_recovery=ON
      restart "$host" ;;
    "last relay log deleted") q "$host" 'STOP SLAVE; RESET SLAVE; START SLAVE' ;;
  esac
}

meet_fate() {
  case $1 in
    up) ;;
    dead) kill_server db1 ;;
    "dead with an unsent write") write_alone && kill_server db1 ;;
    "dead with purged logs") write_alone && purge db1 && kill_server db1 ;;
    off) power_off db1 ;;
    frozen) freeze db1 ;;
    "hidden from opshost") "$LAB_HA_ON" db1 iptables -A INPUT -s 10.93.0.1 -p tcp --dport 3306 -j REJECT ;;
    "full disk") fill db1 ;;
    restarted) restart db1 ;;
    *) echo "cannot build the fate: $1" && return 1 ;;
  esac
}

is_stalled() { is db1 "SELECT MAX(TIME) > 5 FROM information_schema.PROCESSLIST WHERE STATE LIKE '%semi-sync ACK%'" 1; }
# build NAME
build() {
  local place history fate host moment settings=$LOGIN
  IFS='|' read -r place history fate 'condition[db2]' 'condition[db3]' < <(sed -E 's/ \| (db[123]: )?/|/g' <<<"$1")
  [[ $history == plain ]] || { echo "cannot build the history: $history" && return 1; }
  source_of=([db2]=db1 [db3]=db1) ASYNC=yes
  [[ $place != *lossless* ]] || ASYNC='' settings+=', lossless = true'
  [[ $place == *'no ssh' ]] || settings+=", service = 'mysql'"
  fresh
  site "$settings"
  for host in db1 db2 db3; do
    [[ $place == MariaDB* ]] || continue
    option $host gtid_strict_mode=OFF
    q $host 'SET GLOBAL gtid_strict_mode = OFF'
  done
  q db1 'ALTER TABLE app.t ADD padding TEXT'
  echo 1 >acknowledged
  settle
  for moment in first second third last; do
    happen $moment db2
    happen $moment db3
    settle
    case $moment in
      first) write 2 ;;
      second) write 3 ;;
      third) meet_fate "$fate" ;;
      last) break ;;
    esac
    settle
  done
  # Only now: the kernel would still deliver an unsent write to a replica that has not given up its connection.
  [[ $fate == off ]] || "$LAB_HA_ON" db1 iptables -F OUTPUT
  [[ ! -e waiting || $fate != @(up|hidden*) ]] || wait_until is_stalled
}

# Undoes what $LAB_HA_RESET does not.
clean_up() {
  local host
  for host in db1 db2 db3; do
    rm -f "$LAB_HA_DIR/$host/etc/mysql/conf.d/state.cnf"
    ! grep -qs frozen "silent.$host" || signal $host KILL || true
    [[ ! -e full.$host ]] || "$LAB_COMMAND" empty $host
    [[ ! -e locked.$host ]] || is_down $host || release $host
    nsenter --net=/run/netns/$host iptables --wait --flush
  done
  # A write that a full disk has cut short may leave a server unable to go on.
  ! compgen -G 'full.*' >/dev/null || "$LAB_COMMAND" mend
  rm -f silent.* full.* locked.* waiting
}
