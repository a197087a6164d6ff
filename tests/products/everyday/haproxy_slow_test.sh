#!/usr/bin/env bash
# everyday.haproxy with a real HAProxy, whose frontend "servers" plays the servers.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export PATH=$PATH:/usr/sbin OPSHOST_STATE=$PWD/state
for tool in haproxy socat; do
  command -v $tool >/dev/null || { echo "skipped: $tool is not installed" && exit 77; }
done

# A server is unhealthy once its link is gone.
for name in a b spare; do ln -s servers.sock $name.sock; done
cat >haproxy.cfg <<END
global
  maxconn 50
  nbthread 1
  stats socket $PWD/admin.sock level admin
  stats socket $PWD/operator.sock level operator
defaults
  timeout connect 5s
  timeout client 1m
  timeout server 1m
frontend servers
  mode http
  bind $PWD/servers.sock
  http-request return status 200
listen web
  bind $PWD/web.sock
  balance first
  default-server check inter 200ms rise 1 fall 50
  server a $PWD/a.sock
  server b $PWD/b.sock
  server down $PWD/none.sock fall 1
  server off $PWD/b.sock disabled
  server spare $PWD/spare.sock backup
backend api
  server a $PWD/a.sock check inter 200ms rise 1
  server b $PWD/b.sock track web/b
  server unchecked $PWD/b.sock
END
haproxy -db -f haproxy.cfg >haproxy.log 2>&1 &
balancer=$!
trap 'kill $balancer' EXIT

admin() { socat -t 20 stdio unix-connect:admin.sock <<<"$1"; }
# The servers that are drained or in maintenance, other than "off".
out() { admin "show servers state" | awk 'NR > 2 && $7 && $4 != "off" { print $2 "/" $4 }' | xargs; }
has_stat() { admin "show stat" 2>/dev/null | grep -q "$1"; }
wait_until has_stat '^web,down,.*,DOWN,'
for server in web,a web,b web,spare api,a; do wait_until has_stat "^$server,.*,UP,"; done

cat >p.lua <<'END'
local haproxy, machine, ops = require "everyday.haproxy", require "local", require "ops"
local procedure = require "ops.procedure"
local param = procedure.param
return procedure.define {
  summary = "Drain", uses = { ["local"] = "change" },
  params = { servers = param.string { default = "a" }, backend = param.string { optional = true },
    socket = param.string { default = "admin.sock" }, work = param.string { default = "true" } },
  run = function(ctx, p)
    ctx:rolling(require("ops.text").fields(p.servers), { serial = 2 }, function(name)
      haproxy.drained(ctx, machine, { server = name, backend = p.backend, socket = os.getenv "PWD" .. "/" .. p.socket,
        timeout = p.work:find "^rm" and "1s" or "30s", drain_timeout = "1s", may_stay_down = true }, function()
        ctx:step("work", function() machine.run(ops.shell(p.work)) end)
      end)
    end)
  end,
}
END
drain() { rm -rf state && run run p.lua "$@"; }
refuses() {
  run plan p.lua "${@:2}"
  exits 1 "the plan with ${*:2}"
  mentions "$1"
}
refuses 'HAProxy on this machine has no backend "www"; it has: web, api' --backend www
refuses 'has no server "a;help"; it has: a, b, down, off, spare' --backend web --servers 'a;help'
refuses "has the level operator; add \`level admin\` to its \`stats socket\` line" --socket operator.sock
refuses "must be an absolute path of letters, digits and" --socket admin.sock,retry=1
refuses "api/unchecked on this machine has no health check; add \`check\` to its \`server\` line" --servers unchecked

admin "set server api/a state drain" >/dev/null
drain --work 'echo "show servers state" | socat stdio unix-connect:admin.sock >during'
exits 0 "a server in two backends, of which a colleague has drained one"
same "the drained servers meanwhile" "web/a api/a" "$(awk '$7 == 8 { print $2 "/" $4 }' during | xargs)"
same "the drained servers" api/a "$(out)"
admin "set server api/a state ready" >/dev/null

drain --servers down
exits 0 "a server that was down before"
drain --servers off
exits 0 "a server in maintenance"

drain --backend web --servers "a b"
exits 5 "a batch with both healthy servers"
mentions "is in the same batch, down is DOWN, off is MAINT, spare is a backup); return another server to the pool"
same "the drained servers" "" "$(out)"

# HAProxy itself would need 50 checks to notice it.
drain --backend web --work "rm a.sock"
exits 2 "the work breaks the server"
mentions "web/a on this machine is DOWN"
same "the drained servers" web/a "$(out)"
ln -s servers.sock a.sock
wait_until has_stat '^web,a,.*,DRAIN,'
run resume last
exits 0 "the resume after its repair"

drain --backend web --work 'echo "set server web/a state ready" | socat stdio unix-connect:admin.sock'
exits 5 "the drain ends during the work"
mentions "is no longer drained"
run resume last
exits 3 "its resume asks about the work that the drain has not covered"
answers keep
exits 0 "its answer"

drain --backend web --work 'echo "set server web/a state maint" | socat stdio unix-connect:admin.sock'
exits 0 "a colleague begins a maintenance during the work"
same "the servers in maintenance" web/a "$(out)"
admin "set server web/a state ready" >/dev/null

wait_until has_stat '^web,a,.*,UP,'
socat -u unix-connect:web.sock stdout &
client=$!
wait_until has_stat '^web,a,0,0,1,'
drain --backend web --work "touch worked"
exits 2 "a session stays open"
mentions "web/a on this machine has 1 open sessions"
holds "the work has not begun" test ! -e worked
kill $client
wait_until has_stat '^web,a,0,0,0,'
run resume last
exits 0 "the resume after its end"
same "the drained servers" "" "$(out)"
finish
