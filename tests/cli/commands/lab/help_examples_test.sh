#!/usr/bin/env bash
# The examples of the topics of `opshost help` that need servers do what their text says. The others are in
# ../help_examples_slow_test.sh.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
enter_mount_namespace
source "$OPSHOST_SOURCE/tests/cli/commands/help_examples.sh"
source "$OPSHOST_SOURCE/tests/cli/commands/lab/help_machines.sh"
read_examples lab

# The databases and ZooKeeper of the lab have other ports than the usual ones.
for module in 'require("mysql")' m; do
  stands_for "$module.connect{host = \"db1\"" "$module.connect{host = \"127.0.0.1\", port = $LAB_MYSQL_PRIMARY_PORT"
  stands_for "$module.connect{host = \"db2\"" "$module.connect{host = \"127.0.0.1\", port = $LAB_MYSQL_REPLICA_PORT"
done
stands_for zk1:2181 "127.0.0.1:$LAB_ZK_PORT_1"
# A build for tests is not static.
stands_for 'opshost bundle' "opshost bundle --program $OPSHOST"

not_run fleets '--on k8s:' "needs Kubernetes with a node that runs pods; tests/cli/fleet/lab tests these options there"
not_run plan '(one at a time)' "it is a part of a page, not a program; tests/cli/plan tests the order of pages"

not_run one-liners ':blockers()' "needs an inventory of databases; tests/cli/repl/lab/site tests it"
not_run one-liners 'opshost sql' "needs an inventory of databases; tests/cli/repl/lab/site tests it"

one_liner() { run_line one-liners "$1"; }
# one_liner_on_web1 FRAGMENT: for an example about the services or ports of "this machine".
one_liner_on_web1() {
  take one-liners "$1"
  OPSHOST=docker run exec -e PATH=/usr/local/bin:/usr/sbin:/usr/bin web1 sh -c "$example"
  exits 0 "help one-liners, on web1: $example"
}
# systemctl_got HOST LINE: since the last call.
systemctl_got() { same "systemctl on $1" "$2" "$(on "$1" 'cat /tmp/systemctl.log; : >/tmp/systemctl.log')"; }

# --- ssh

one_liner '-- uptime'
shows web1 web2 'load average'
one_liner '-- df'
shows web1 web2 'Filesystem +Size'
one_liner '"web2"}:run{'
systemctl_got web1 "root reload nginx"
systemctl_got web2 "root reload nginx"

log_in_as admin
run_line sudo 'id -un'
shows '(^| )root$'
one_liner as_user
systemctl_got web1 "root reload nginx"
log_in_as root

logins_from_gw() { grep -c "^Accepted .* from $LAB_KEEPALIVED_C " "$LAB_DIR/log/keepalived-sshd-a.log" || true; }
before=$(logins_from_gw)
one_liner 'via ='
shows 'load average'
same "logins at db1 from gw" $((before + 1)) "$(logins_from_gw)"

printf 'port = 1\nlimit = 100\n' >app.conf
one_liner ':put('
same "the uploaded file" $'port = 1\nlimit = 100' "$(on web1 'cat /etc/app.conf')"
one_liner ':edit('
same "the edited file" $'port = 1\nlimit = 500' "$(on web1 'cat /etc/app.conf')"
one_liner ':read_file('
prints $'port = 1\nlimit = 500'

# The old target is a folder: without -n, ln would make a link inside it.
on web1 'mkdir /opt/app-2.4 /opt/app-2.5 && ln -s /opt/app-2.4 /opt/app'
one_liner '"ln"'
same "the link" /opt/app-2.5 "$(on web1 'readlink /opt/app')"
one_liner ':stat('
prints /opt/app-2.5

one_liner keepalived
shows "address = \"$LAB_KEEPALIVED_VIP\", holders = \\{\"a\"\\}"

# --- services and ports

one_liner_on_web1 '.restart(require("local")'
shows 'state = "running"'
systemctl_got web1 "root restart -- nginx"

listen_on_web1() { docker exec -d web1 socat "TCP-LISTEN:$1,fork,reuseaddr" /dev/null; }
listen_on_web1 80
wait_until listens web1 80
one_liner_on_web1 '"ss"'
shows ':80 .*"socat"'
holds "  and no other port" test "$(grep -c sshd "$TMPDIR/stdout")" = 0

port_check="eval 'require(\"local\").port_answers"
one_liner "$port_check"
shows '^false'
# The port opens when web1 has refused a connection of the example, so the example must have waited.
resets() { on web1 'cat /proc/net/snmp' | awk '/^Tcp: [0-9]/ { print $15 }'; }
has_refused() { (($(resets) > before)); }
before=$(resets)
{ wait_until has_refused && listen_on_web1 8080; } &
one_liner wait_until
holds "  the port was opened meanwhile" wait $!
prints "web1 port 8080 answers"
one_liner "$port_check"
prints $'true\nweb1 port 8080 answers'

# --- docker

docker run -d --init --label help-examples --name web --network none "$LAB_DOCKER_IMAGE" \
  sh -c 'trap "exit 3" TERM; seq 30; sleep 1000 & wait' >/dev/null
has_logged() { [[ $(docker logs --tail 1 web) == 30 ]]; }
wait_until has_logged
one_liner ':logs{'
prints "$(seq 11 30)"

if [[ $LAB_MISSING_CONTROLLERS == *memory* ]]; then
  not_run one-liners ':stats()' "the cgroups of this machine have no memory controller"
else
  one_liner ':stats()'
  shows '^[1-9][0-9]{4,}$'
fi

docker stop web >/dev/null
one_liner ':containers()'
shows 'name = "web1", names = [^ ]* ports = \{\}, status = "running"' \
  'name = "web", names = [^ ]* ports = \{\}, status = "exited"'
one_liner '("web"):status()'
shows 'exit_code\W+3\b' 'oom\w*\W+false'
one_liner 'web:restart()'
same "the container runs" true "$(docker inspect -f '{{.State.Running}}' web)"

take prompt docker.connect
on_terminal repl <<<"$example"$'\n\004'
exits 0 "help prompt"
shows 'load average' 'web1 .*running'

# --- mysql

on_replica() { mariadb --no-defaults --socket "$LAB_MYSQL_REPLICA_SOCKET" -e "$1"; }
one_liner PROCESSLIST
shows 'Binlog Dump' 'SHOW PROCESSLIST'
one_liner topology
shows 'replicates_from = "a"' 'problems = \{\}, writable = \{"a"\}'
on_replica 'STOP SLAVE SQL_THREAD'
one_liner "replica_status()'"
shows 'applier = "stopped"' 'io = "running"'
one_liner start_replica
holds "  the replica applies changes" grep -q 'Slave_SQL_Running: Yes' <(on_replica 'SHOW SLAVE STATUS\G')
one_liner .lag
shows '^[0-9]+$'

# --- zk

run eval "require('zk').connect { hosts = '$LAB_ZK_CONNECT' }:create('/app', 'data of app')"
exits 0 "a node to read"
one_liner '"zk"'
shows 'data of app'

# --- an inventory

take inventory '[db]'
echo "$example" >../hosts.ini
take inventory ops.inventory.hosts
echo "$example" >../hosts.lua
DB_LOGIN=password-of-db run run --inventory ../hosts.ini ../hosts.lua
exits 0 "help inventory"
prints "$(printf '<host %s>\n' db1 db2 db3 '10.0.0.9 (web1)' gw)"

# --- other machines

cat >deploy.lua <<'LUA'
local machine, procedure = require "local", require "ops.procedure"
return procedure.define {
  summary = "Print the file /etc/may-deploy, which only web2 has", uses = { ["local"] = "observe" },
  run = function(ctx)
    ctx:step("deploy", { run = function() print(machine.read_file("/etc/may-deploy")) end })
  end,
}
LUA
on web2 'echo deployed on web2 >/etc/may-deploy'
EXIT=2 run_line teams 'opshost run --'
run_line teams 'opshost runs'
not_run teams 'opshost resume RUN' "needs a colleague's checkout; tests/stdlib/teams/lab/takeover_test.sh tests it"
confirms_take_over() { wait_until grep -qF '[y/N]' "$TMPDIR/stdout" >&2 && echo y; }
take teams 'opshost resume last'
OPSHOST=bash with_person confirms_take_over -c "$example"
exits 0 "help teams: $example"
shows 'deployed on web2'

printf 'all:\n  hosts:\n    north1:\n' >hosts.yml
cat >deploy.lua <<'LUA'
print(require("ops.inventory").hosts()[1].name .. " from " .. require("local").read_file("/etc/hostname"))
LUA
run_line bundles 'opshost bundle'
run_line bundles scp
run_line_on_terminal bundles north/opshost
shows 'north1 from web2'

finish_examples
