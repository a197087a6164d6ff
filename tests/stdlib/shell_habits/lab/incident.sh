# shellcheck shell=bash
# Faults and an operator for the incidents on real servers.
# HABITS_PROCEDURES is the absolute path of another folder with redis.lua, pg.lua and dockerdir.lua.
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/nodes.sh"
habits=$OPSHOST_SOURCE/tests/stdlib/shell_habits

install_on_nodes() {
  local name
  for name in node1 node2; do
    tar -C "$LAB_DATASTORE_PACKAGES" -c "$1" | on "$name" "cd /tmp; tar -xo
      DEBIAN_FRONTEND=noninteractive dpkg --skip-same-version -i $1/*.deb >log 2>&1 || { cat log; exit 1; }; rm -r $1"
  done
}

eventually() {
  local deadline=$((SECONDS + 60))
  until "$@"; do
    ((SECONDS < deadline)) || { echo "timeout: $*" && exit 1; }
    sleep 0.2
  done
}

# fail_once MACHINE PROGRAM PATTERN: the next call with matching arguments fails, and has no effect.
fail_once() {
  on "$1" "cat >/usr/local/bin/$2; chmod 755 /usr/local/bin/$2; rm -f /tmp/$2.failed" <<END
#!/bin/sh
case "\$*" in $3) [ -e /tmp/$2.failed ] || { : >/tmp/$2.failed; echo 'out of memory' >&2; exit 1; } ;; esac
exec /usr/bin/$2 "\$@"
END
}

operate() {
  echo "\$ opshost $*"
  long "$@"
  cat "$TMPDIR/stdout" "$TMPDIR/stderr" | tee last_output
  if grep -q 'has more commands' last_output; then "$OPSHOST" show last | tee -a last_output; fi
}

# failing_run FILE ARGUMENT...: has its own state, because an earlier incident may still lock the hosts.
failing_run() {
  OPSHOST_STATE=$(mktemp -d)
  operate run --yes --inventory hosts.ini "${HABITS_PROCEDURES:-$habits/lab/procedures}/$1" "${@:2}"
  exits 2 "the run fails"
}

printed() { python3 -B "$habits/printed.py" "$@" <last_output; }
offers() { printed "$@" >/dev/null; }

# follow ACTION WORD...: runs printed commands that have no other answers, until none is left.
follow() {
  local arguments
  for _ in 1 2 3; do
    offers "$@" || return 0
    mapfile -t arguments < <(printed "$@")
    operate "${arguments[@]}"
    # A failed check prints a plain resume, which would only wait for the same timeout again.
    if [[ " $* " != *" continue "* ]] && is_asking continue; then return 0; fi
  done
}

is_asking() { grep -qE "opshost resume .*[ =]$1('| |\$)" last_output; }
asks() { same "the offered answer" "$1" "$(is_asking "$1" && echo "$1")"; }
