#!/usr/bin/env bash
# local.port_answers: whether something listens, on ports of a program of this test.
# opshost: not portable
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

cat >listen.py <<'PYTHON'
import os, socket, sys
listener = socket.socket()
listener.bind(("127.0.0.1", 0))
listener.listen(5)
with open("port.new", "w") as file:
    file.write(str(listener.getsockname()[1]))
os.rename("port.new", "port")
sys.stdin.read()
PYTHON
mkfifo hold
python3 listen.py <hold &
exec 5>hold
wait_until test -s port
port=$(<port)
run eval "require('local').port_answers('127.0.0.1', $port)"
exits 0 "a port on which something listens"
prints "true
127.0.0.1 port $port answers"
run eval "require('ops').wait_until(function() return require('local').port_answers('127.0.0.1', $port) end)"
exits 0 "as a condition"
exec 5>&-
wait
run eval "require('local').port_answers('127.0.0.1', $port)"
exits 0 "a port on which nothing listens any more"
prints "false
127.0.0.1 port $port: connection refused"
run eval "require('local').port_answers('no such host', $port)"
exits 4 "a name that nobody knows is no answer"
finish
