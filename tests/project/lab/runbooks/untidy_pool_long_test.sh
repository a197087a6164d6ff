#!/usr/bin/env bash
# A pool with sticky cookies, a host with two names, a backup server, an event stream and a TCP stats socket.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/project/lab/runbooks/patch.sh"

on dk1 'cd /etc/haproxy
  sed -i "s/^  balance.*/&\n  cookie ID insert indirect/; s/^  server \(node.\).*/& cookie \1/" haproxy.cfg
  sed -i "s/^global/&\n  stats socket 127.0.0.1:9999 level admin/" haproxy.cfg
  cat >>haproxy.cfg; systemctl restart haproxy' <<END
listen api
  bind :81
  mode tcp
  balance first
  server api1 $LAB_NODE1:80 track web/node1
  server api2 $LAB_NODE2:80 track web/node2
listen pair
  bind :82
  server active $LAB_NODE2:80 check inter 500ms
  server spare $LAB_NODE1:80 check inter 500ms backup
END
cat >p.lua <<'END'
local procedure = require "ops.procedure"
local param = procedure.param
return procedure.define { summary = "Work on node1", uses = { ssh = "change" },
  params = { socket = param.string { optional = true }, sessions = param.string { optional = true },
    work = param.string { default = "true" } },
  run = function(ctx, p)
    local balancer = require("ssh").connect { host = "dk1", as_user = "root" }
    local function work() balancer:run { "sh", "-c", p.work } end
    local options = { server = "node1", socket = p.socket, open_sessions = p.sessions, drain_timeout = "1s" }
    require("everyday.haproxy").drained(ctx, balancer, options, function()
      ctx:step("work", { run = work, undo = work })
    end)
  end }
END
admin() { on dk1 "echo '$1' | socat stdio /run/haproxy/admin.sock"; }
not_up() { admin 'show stat -1 4 -1' | awk -F, 'NR > 1 && $2 && $18 != "UP" { print $2 "=" $18 }' | xargs; }
all_up() { [[ -z $(not_up) ]]; }
answers() { on dk1 'cat /run/answers; rm /run/answers' | grep -o 'node.' | xargs; }
CLIENT=(--work 'curl -s -b ID=node1 http://127.0.0.1/ http://127.0.0.1:81/ >/run/answers')
wait_until all_up

long plan --save plan.json p.lua "${CLIENT[@]}"
long run --as-planned plan.json p.lua "${CLIENT[@]}"
exits 0 "a drain"
same "who answers the cookie, and the second name" "node2 node2" "$(answers)"
same "its warnings" "" "$(grep 'already in effect' "$TMPDIR/stderr")"
long resume last --rollback --yes
exits 0 "its rollback"
same "who answers in the rollback" "node2 node2" "$(answers)"
same "the servers that are out" "" "$(not_up)"

for state in drain maint; do
  admin "set server web/node1 state $state"
  long run p.lua "${CLIENT[@]}" --socket 127.0.0.1:9999
  exits 0 "a colleague's $state"
  same "who answers" "node2 node2" "$(answers)"
  same "the pool" "node1=${state^^} node2=UP" "$(pool)"
done
admin "set server web/node1 state ready"
wait_until all_up

exec {stream}<>"/dev/tcp/$LAB_DK1/81"
has_stream() { [[ $(admin 'show stat') == *api,api1,0,0,1,* ]]; }
wait_until has_stream
long run p.lua --sessions continue
exits 0 "an open stream, with the option"
old=$(admin 'show info' | grep ^Pid)
on dk1 'systemctl reload haproxy'
is_reloaded() { [[ $(admin 'show info' | grep ^Pid) != "$old" ]] && all_up; }
wait_until is_reloaded
long run p.lua
exits 2 "a stream in HAProxy's old process"
mentions "has 1 open sessions"
exec {stream}>&-
long resume last
exits 0 "the resume after its end"

long run "${PATCH[@]}" --no-reboot --yes
exits 5 "only a backup would be left"
mentions "last server pair/active on dk1"
get -f -H 'Content-Type: application/json' "http://$LAB_DK1:9093/api/v2/alerts" \
  -d "[{\"labels\": {\"alertname\": \"Down\", \"instance\": \"$LAB_NODE1:9100\"}}]"
is_silenced() { [[ $(get "http://$LAB_DK1:9093/api/v2/alerts") == *suppressed* && $(pool) == node1=MAINT* ]]; }
start_client "http://$LAB_DK1/" "http://$LAB_DK1:81/" "http://$LAB_DK1:82/"
interrupted KILL is_silenced run "${PATCH[@]}" --no-reboot --answer "last server pair/active on dk1=drain"
exits 137 "a kill while the alert with the address is silenced"
long resume last
exits 0 "the resume"
stop_client
is_in_service "ii 2 ii 2"
same "the servers that are out" "" "$(not_up)"
finish
