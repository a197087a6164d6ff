# shellcheck shell=bash
# Sourced by the tests of runbooks in the lab's shop. All that they compare comes from curl, openssl and MariaDB's client.
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/nodes.sh"
export OPSHOST_INVENTORY=$LAB_SHOP_INVENTORY
cp "$OPSHOST_SOURCE"/tests/project/lab/runbooks/*.lua .

afresh() {
  "$LAB_COMMAND" mend shop >"$TMPDIR/mend" 2>&1 || { cat "$TMPDIR/mend" && exit 1; }
  rm -rf "$OPSHOST_STATE"
}
fault() { on "$1" "touch /etc/shop-faults/$2"; }
repair() { on "$1" "rm /etc/shop-faults/$2"; }
mentions() { holds "it mentions: $1" grep -qF -- "$1" "$TMPDIR/stderr"; }

get() { curl -s --max-time 20 "$@"; }
code_of() { get -o /dev/null -w '%{http_code}\n' "$@" || true; }
sql() { mariadb --no-defaults -NB --host="$LAB_NODE1" --user=operator --password="$LAB_SHOP_PASSWORD" --execute="$1"; }

# start_client URL...: requests them in turn until stop_client, which checks that each request was answered.
start_client() {
  rm -f client.stop
  while [[ ! -e client.stop ]] && kill -0 $$; do
    for url; do echo "$url $(code_of "$url")"; done
    sleep 0.1
  done >client.log 2>/dev/null &
  client=$!
}
stop_client() {
  touch client.stop
  wait "$client"
  holds "the client has sent requests" test -s client.log
  same "its failed requests" "" "$(grep -v ' 200$' client.log | sort | uniq -c)"
}

# interrupted SIGNAL CONDITION ARGUMENT...: runs opshost, and sends it the signal once the function CONDITION succeeds.
interrupted() {
  local pid
  "${WITH_SIGINT[@]}" "$OPSHOST" "${@:3}" >"$TMPDIR/stdout" 2>"$TMPDIR/stderr" &
  pid=$!
  until "$2" || ! kill -0 "$pid" 2>/dev/null; do sleep 0.1; done
  status=0
  # shellcheck disable=SC2034  # for `exits`
  { kill "-$1" "$pid" || true; wait "$pid"; } 2>/dev/null || status=$?
}
