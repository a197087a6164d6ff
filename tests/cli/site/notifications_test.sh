#!/usr/bin/env bash
# `on_start` and `on_finish` of site.lua hear of every outcome, and change none.
# opshost: not portable
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/cli/site/helpers.sh"

steps 'mark(ctx, "a")' 'params = { target = require("ops.procedure").param.host { default = "web1" } },'
cat >site.lua <<'END'
local function add(...) require("local").run({ "sh", "-c", 'echo "$*" >>trace', "sh", ... }) end
return {
  on_start = function(run) run.kept = run.hosts[1] add("start", run.mode) end,
  on_finish = function(run) add(run.state, tostring(run.exit_code), run.error_code or run.kept) end,
}
END
run plan --save plan.json p.lua
run run p.lua --as-planned plan.json
exits 0 "a saved plan does not refuse them"
run resume last --rollback
traced "start run +a done 0 web1 start rollback -a rolled_back 0 web1"

fresh
touch fail.a
run run p.lua
traced "start run failed 1 script.error"
run runs --json
printed '"unfinished":false'

fresh
touch hold.a
begin run p.lua
wait_until test -e in.a
run run p.lua
exits 5 "the host is locked"
kill -TERM "$background"
await
exits 143 "an interruption"
traced "start run refused 5 procedure.target_busy interrupted 143 interrupted"

fresh
cp p.lua original.lua
sed -i 's/mark(ctx, "a")/& error("typo")/' p.lua
run run p.lua
sed -i 's/error("typo")/mark(ctx, "b")/' p.lua
run resume last --edited
exits 0 "a resume after an edit"
traced "start run +a failed 1 script.error start resume +b done 0 web1"
mv original.lua p.lua

fresh
site 'on_start = function() error("no chat") end, on_finish = function() os.exit(9) end'
run run p.lua
exits 0 "both fail"
said "on_start of ./site.lua failed, which does not affect the run: ./site.lua:2: no chat"
traced +a

cat >server.py <<'END'
import http.server, os
class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        with open("requests", "a") as log:
            print(self.command, self.path, self.rfile.read(int(self.headers["Content-Length"] or 0)).decode(), file=log)
        self.wfile.write(b'HTTP/1.0 200 OK\r\nContent-Type: application/json\r\nContent-Length: 18\r\n\r\n{"silenceID":"s1"}')
    do_DELETE = do_POST
server = http.server.HTTPServer(("127.0.0.1", 0), Handler)
os.symlink(str(server.server_port), "port")
server.serve_forever()
END
python3 server.py &
server=$!
trap 'kill "$server"' EXIT
wait_until test -L port
url=http://127.0.0.1:$(readlink port)
rm site.lua
for example in chat silence; do
  fresh
  CHAT_WEBHOOK=$url/t0ken-of-chat ALERTMANAGER=$url run run --scripts "$OPSHOST_SOURCE/examples/site/$example" p.lua
  exits 0 "the example $example"
  says_nothing
  same "the URL in the journal" "" "$(grep -r t0ken state)"
done
same "the requests" "POST /t0ken-of-chat POST /api/v2/silences DELETE /api/v2/silence/s1" "$(cut -d ' ' -f 1,2 requests | xargs)"
holds "the message" grep -q 'p.lua by .*: done' requests

cat >chat_test.lua <<END
local t = require "ops.test"
local CHAT = { scripts = "$OPSHOST_SOURCE/examples/site/chat", env = { CHAT_WEBHOOK = "https://chat.invalid/t0ken" } }
t.failure_test("without a stub they are left out", function(site)
  site:host "local"
  local result = site:run("write.lua", CHAT)
  t.equal(result.output:find("on_finish"), nil)
  for _, change in ipairs(result.changes) do t.equal(change.on, "local") end
end)
t.test("a stub gets them", function(site)
  site:host "local"
  site:at("http"):once("post", t.any, { status = 200 })
  site:run("write.lua", CHAT)
end)
END
procedure 'ctx:step("write", { run = function() machine.write_file("x", "") end })'
mv p.lua write.lua
run test chat_test.lua
exits 0 "a site's notifications in an offline test"
finish
