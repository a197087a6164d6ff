#!/usr/bin/env bash
# The process ends with its own exit code while a stopped call still works in a library.
# opshost: not portable
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

# Greets like a MariaDB with TLS, so that the client loads its certificates.
cat >server.py <<'END'
import pathlib, socket
body = (b"\x0a5.5.5-10.11.6-MariaDB\0\x07\0\0\x0012345678\0\xfe\xff\x2d\x02\0\xbf\x81\x15" + bytes(10)
        + b"123456789012\0mysql_native_password\0")
listener, clients = socket.create_server(("127.0.0.1", 0)), []
pathlib.Path("port").write_text(str(listener.getsockname()[1]))
while True:
    clients.append(listener.accept()[0])
    clients[-1].sendall(bytes([len(body), 0, 0, 0]) + body)
END
python3 server.py &
trap 'kill $!' EXIT
wait_until test -s port

# OpenSSL needs seconds for this file.
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=test -keyout key.pem -out one.pem 2>/dev/null
python3 -c 'print(open("one.pem").read() * 20000)' >ca.pem
cat >stopped.lua <<END
local mysql, ops = require "mysql", require "ops"
print(require("local").temp())
pcall(ops.deadline, "200ms", function()
  ops.each({ 1, 2, 3, 4 }, {}, function()
    mysql.connect { host = "127.0.0.1", port = $(<port), user = "app", tls = { ca = "ca.pem" } }:query("SELECT 1")
  end)
end)
error("given up")
END
for attempt in 1 2 3 4 5; do
  run run stopped.lua
  exits 1 "a deadline during the TLS set-up, attempt $attempt"
  holds "the output is complete" test -s "$TMPDIR/stdout"
  holds "the temporary file is deleted" test ! -e "$(<"$TMPDIR/stdout")"
done
finish
