# shellcheck shell=bash
# Sourced by the tests that work on the lab's HotDB site, after tests/support/cli.sh.
export OPSHOST_STATE=$PWD/state
source "$OPSHOST_SOURCE/tests/support/killed_runs.sh"

address() {
  local variable=LAB_${1^^}
  echo "${!variable}"
}
# procedure VERB NAME WORDS...: a procedure of scripts/hotdb. A run gets the answer yes to confirmations, and those in
# answers.json, if there is such a file.
procedure() {
  local verb=$1 name=$2 options=()
  shift 2
  [[ $verb != run ]] || options=(--yes)
  [[ $verb != run || ! -e answers.json ]] || options+=(--answers answers.json)
  long "$verb" --inventory "$LAB_HOTDB_INVENTORY" "${options[@]}" "hotdb.$name" "$@"
}

# package VERSION [PROGRAM]: the path of a package; PROGRAM is hotdb-server or the name of another one.
package() { echo "$LAB_HOTDB_PACKAGES/${2:-hotdb-server}-$1"-*.tar.gz; }
sql_file() { echo "$LAB_HOTDB_SQL/hotdb_config_$1.sql"; }

# on HOST COMMAND...: runs a shell line there as root. Calls share a connection, because a login costs more than most
# commands. /run belongs to the lab.
on() {
  local host=$1
  shift
  ssh -q -i "$LAB_HOTDB_SSH_KEY" -o UserKnownHostsFile="$LAB_HOTDB_KNOWN_HOSTS" -o IdentitiesOnly=yes \
    -o ControlMaster=auto -o ControlPath=/run/hotdb-test-%h -o ControlPersist=yes \
    "$LAB_HOTDB_SSH_USER@$(address "$host")" "sudo sh -c $(printf '%q' "$*")" </dev/null
}
# manager HOST STATEMENT
manager() {
  MYSQL_PWD=$LAB_HOTDB_MANAGER_PASSWORD mariadb --no-defaults --connect-timeout=3 -h "$(address "$1")" -P 3325 \
    -u "$LAB_HOTDB_MANAGER_USER" -N -B -e "$2"
}
# node HOST: role, status and version of a compute node.
node() { manager "$1" 'show @@server' | cut -f 10,11,13 | tr '\t' ' '; }
# config_sql HOST STATEMENT: in the config database there.
config_sql() { on "$1" "mariadb -N -B hotdb_config -e '$2'"; }
holder() { for host in hotdb1 hotdb2; do ! on "$host" "ip -o addr show to $LAB_HOTDB_VIP" | grep -q . || echo "$host"; done; }

# not_met CONDITION SEEN: the message about a condition that has to hold before anything is recorded.
not_met() { echo "the precondition \"$1\" does not hold, and nothing was begun; seen: \"$2\" [procedure.refused]"; }

# make_single HOST OTHER: ends the other node of the pair, and keepalived on both.
make_single() {
  on "$2" /opt/lab/hotdb/end-components
  on "$1" systemctl stop keepalived
  on "$1" "sed -i 's/\"VIP\">[^<]*/\"VIP\">/' /usr/local/hotdb/hotdb-server/conf/server.xml"
  # It has gone offline without the virtual address, and reads its file only at a start.
  on "$1" '/opt/lab/hotdb/component hotdb-server restart' >/dev/null
  wait_until is_online "$1"
}
is_online() { [[ $(node "$1" 2>/dev/null) == *" ON "* ]]; }
# switch_on FAULT...: faults and other behaviours of the stand-ins, on their usual machines.
switch_on() { for fault; do "$LAB_COMMAND" break hotdb "$fault" >/dev/null; done; }
# use_java_of_lab: a site's own settings for the procedures, with the path of the lab's Java 8.
use_java_of_lab() {
  mkdir -p scripts/hotdb
  sed 's|/usr/local/jdk8/jdk8u252-b09/|/usr/local/jdk8/|' "$OPSHOST_SOURCE/scripts/hotdb/site.lua" >scripts/hotdb/site.lua
  export OPSHOST_SCRIPTS=$PWD/scripts${OPSHOST_SCRIPTS:+:$OPSHOST_SCRIPTS}
}
# page_of PLAN: what a person signs.
page_of() { sed -n 's/^begin: question (confirm): //; /^Upgrade of /,/^Begin?/p' "$1"; }

# begin_writer: a client that writes through the virtual address. end_writer: ends it; `losses`, `longest` (seconds) and
# `confirmed` say what it noticed.
begin_writer() {
  rm -rf writer && mkdir writer
  "$OPSHOST" run "$OPSHOST_SOURCE/tests/products/hotdb/lab/writer.lua" "$LAB_HOTDB_VIP" "$LAB_HOTDB_APP_USER" \
    "$LAB_HOTDB_APP_SCHEMA" "$PWD/writer" >writer/result 2>writer/errors &
  writer=$!
  wait_until test -e writer/began
}
end_writer() {
  touch writer/stop
  wait "$writer" || cat writer/errors
  # shellcheck disable=SC2034  # for the tests
  read -r losses longest confirmed <writer/result
}
# written: how many of the first rows are there, without a gap. The data of clients is on the first data source.
written() {
  on hotdb4 "mariadb -N -B $LAB_HOTDB_APP_SCHEMA -e 'SELECT COUNT(*) FROM written WHERE n <= $confirmed'"
}

# starts HOST: how often the installed version of its compute node was started.
starts() { on "$1" 'grep -c "manager port .* is open" /usr/local/hotdb/hotdb-server/logs/hotdb.log'; }

# environment_of HOST: what the compute node has of the login's variables, and its soft limit of open files.
environment_of() {
  # shellcheck disable=SC2016  # for the host's shell
  on "$1" 'cd /proc/$(cat /usr/local/hotdb/hotdb-server/run/hotdb-server.pid) &&
    grep -zE "^(LANG|JAVA_HOME)=" environ | sort -z | tr "\0" " " && awk "/open files/ { print \$4 }" limits'
}
# shellcheck disable=SC2034  # for the tests
LOGIN_ENVIRONMENT="JAVA_HOME=/usr/local/jdk7 LANG=C.UTF-8 4000"

# can_switch: whether hotdb2 could take over. keepalived's checks pass only some seconds after a start.
can_switch() { [[ $("$OPSHOST" run --inventory "$LAB_HOTDB_INVENTORY" hotdb.facts) == *"hotdb2 can take over"* ]]; }
