#!/usr/bin/env bash
# A plan calls every function that is declared as reading. This machine and the servers are the same afterwards.
# k8s and keepalived have the same test in their own labs.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/reads.sh"
docker() { command docker -H "unix://$LAB_DOCKER_SOCKET" "$@"; }
sql() { mysql --no-defaults -uroot -S "$LAB_MYSQL_PRIMARY_SOCKET" -Ne "$1"; }
on_host() { ssh -F none -i "$LAB_SSH_KEY" -o "UserKnownHostsFile=$LAB_SSH_KNOWN_HOSTS" -p "$LAB_SSH_PORT" root@127.9.0.1 "$1"; }
mkdir -p work/home work/tmp && cd work

echo local >file
on_host 'mkdir /tmp/reads && echo remote >/tmp/reads/file'
docker run -d --name reads --health-cmd true --health-interval 1s lab/busybox:1 \
  sh -c 'mkdir /data; echo 1 >/data/file; echo up; sleep 600' >/dev/null
docker run --name reads-ended lab/busybox:1 true
# A rollback would not restore this table.
sql 'CREATE DATABASE reads_db; CREATE TABLE reads_db.t (a INT) ENGINE=MyISAM; INSERT INTO reads_db.t VALUES (1)'
job="require('ssh').connect { host = '127.9.0.1', port = $LAB_SSH_PORT, user = 'root', key = '$LAB_SSH_KEY',
  known_hosts = '$LAB_SSH_KNOWN_HOSTS' }"
"$OPSHOST" eval "($job):start_job('reads', { 'echo', 'ended' }):wait_exited()" >/dev/null
python3 - "$TMPDIR/port" 2>"$TMPDIR/requests" <<'END' &
import http.server, os, sys
class Handler(http.server.BaseHTTPRequestHandler):
    def answer(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.send_response(200)
        self.send_header("Content-Length", "2")
        self.end_headers()
        if self.command != "HEAD": self.wfile.write(b"{}")
    do_GET = do_HEAD = do_POST = answer
server = http.server.HTTPServer(("127.0.0.1", 0), Handler)
with open(sys.argv[1] + ".new", "w") as file: file.write(str(server.server_port))
os.rename(sys.argv[1] + ".new", sys.argv[1])
server.serve_forever()
END
web=$!
trap 'kill "$web"' EXIT
wait_until test -e "$TMPDIR/port"
wait_until docker exec reads test -s /data/file

picture() {
  find . -mindepth 1 ! -name tmp -printf '%p %i %s %T@\n' | sort
  on_host "find /tmp/reads -printf '%p %i %s %T@\n' | sort"
  docker ps -a --format '{{.ID}} {{.State}}'
  docker diff reads | sort
  sql 'SELECT * FROM reads_db.t; SHOW MASTER STATUS'
  exec 3<>"/dev/tcp/127.0.0.1/$LAB_ZK_PORT_1"
  echo srvr >&3
  grep '^Node count' <&3
}
before=$(picture)
status=0
WEB_PORT=$(cat "$TMPDIR/port") HOME=$PWD/home OPSHOST_STATE=$PWD/state timeout "$LIMIT" env TMPDIR="$PWD/tmp" \
  "$OPSHOST" plan --scripts "$OPSHOST_SOURCE/tests" "$OPSHOST_SOURCE/tests/cli/plan/lab/reads.lua" /tmp/reads </dev/null >"$TMPDIR/stdout" 2>"$TMPDIR/stderr" || status=$?
exits 10 "the plan"
same "this machine and the servers" "$before" "$(picture)"
same "the requests" "GET GET GET GET HEAD POST" "$(grep -o '"[A-Z]*' "$TMPDIR/requests" | tr -d '"' | sort | xargs)"
all_reads_were_called local http ssh docker mysql zk
"$OPSHOST" eval "($job):job('reads'):delete()"
finish
