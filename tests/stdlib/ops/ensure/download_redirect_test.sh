#!/usr/bin/env bash
# The headers and the login of a download follow a redirect only within their server.
# opshost: not portable
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"
export no_proxy='*' SHOP_KEY=summer-2031

cat >servers.py <<'END'
import http.server, threading
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        name = "first" if self.server is first else "other"
        has = [header for header in ("X-Shop-Key", "Authorization") if self.headers[header]]
        print(self.command, name, self.path, *has, file=open("requests", "a"))
        to = {"/a": "/b", "/b": f"http://127.0.0.1:{other.server_port}/c", "/c": "/d", "/loop": "/loop",
              "/file": "file:///dev/null"}.get(self.path)
        self.send_response(302 if to else 200)
        if to: self.send_header("Location", to)
        self.send_header("Content-Length", "4")
        self.end_headers()
        if self.command == "GET": self.wfile.write(b"gone" if to else b"new\n")
    do_HEAD = do_GET
    def log_message(self, *_): pass
first, other = (http.server.HTTPServer(("127.0.0.1", 0), Handler) for _ in range(2))
threading.Thread(target=other.serve_forever, daemon=True).start()
print(first.server_port, flush=True)
first.serve_forever()
END
python3 servers.py >port &
server=$!
trap 'kill $server; rm -rf "$scratch"' EXIT
wait_until test -s port

# download PATH DIRECT
download() {
  rm -rf "$dir" "$OPSHOST_STATE" requests
  mkdir "$dir"
  steps "on:download('http://127.0.0.1:$(cat port)$1', dir .. '/note', { sha256 = '$(echo new | sha256sum | cut -c-64)',
    direct = $2, headers = { ['X-Shop-Key'] = ops.secret.env 'SHOP_KEY' }, token = ops.secret.env 'SHOP_KEY' })"
  run run p.lua
}
requests='GET first /a X-Shop-Key Authorization
GET first /b X-Shop-Key Authorization
GET other /c
GET other /d'
for direct in false true; do
  download /a $direct
  exits 0 "direct = $direct"
  same "its requests" "$requests" "$(cat requests)"
  same "its file" new "$(cat "$dir/note")"
done
rm requests "$dir/note"
run plan p.lua
same "the requests of the plan" "${requests//GET/HEAD}" "$(cat requests)"
download /loop true
mentions "the URL redirects more than ten times"
download /file true
mentions "the URL redirects to another protocol"
finish
