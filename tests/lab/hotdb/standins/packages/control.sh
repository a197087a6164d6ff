# Starts and stops a component, for the script that sources this file and names PID_FILE, MAIN_CLASS and Java.
# shellcheck shell=sh

HOTDB_HOME=$(cd "$(dirname "$0")/.." && pwd)
export HOTDB_HOME
PID_FILE=$HOTDB_HOME/$PID_FILE
# No source says whether the vendor's scripts change the working folder.
base=$HOTDB_HOME
if [ -e /opt/lab/faults/starts-in-folder ]; then cd "$HOTDB_HOME" && base=.; fi

# Pids are used again, so the command line decides.
running() {
  pid=$(cat "$PID_FILE" 2>/dev/null) && tr '\0' ' ' 2>/dev/null <"/proc/$pid/cmdline" | grep -q "[ /]${MAIN_CLASS}[ -]"
}

start() {
  if running; then
    echo "$MAIN_CLASS is running already, pid $pid"
    return
  fi
  # jps shows the platform by its jar, and the compute node by its class (latest/install-and-deploy.md).
  case $MAIN_CLASS in
    hotdb-management) set -- -jar "$base/$MAIN_CLASS-$(cut -d ' ' -f 1 "$HOTDB_HOME/release").jar" "$@" ;;
    *) set -- -cp "$base/lib" "$MAIN_CLASS" "$@" ;;
  esac
  # JAVA_OPTS is a list of words.
  # shellcheck disable=SC2086
  setsid "$JAVA_BIN" $JAVA_OPTS "$@" </dev/null >>"$HOTDB_HOME/logs/console.log" 2>&1 &
  echo $! >"$PID_FILE"
  echo "$MAIN_CLASS was started, pid $!"
}

stop() {
  if running; then kill "$pid"; fi
  while running; do sleep 0.1; done
  rm -f "$PID_FILE"
  echo "$MAIN_CLASS is stopped"
}

action=${1:-}
[ $# = 0 ] || shift
case $action in
  start) start "$@" ;;
  stop) stop ;;
  restart) stop && start "$@" ;;
  *)
    echo "Usage: $0 start|stop|restart" >&2
    exit 1
    ;;
esac
