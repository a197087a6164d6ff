#!/usr/bin/env bash
# transfer_long_test.sh [CASE...]: the stream between a database host and the repository, with faults.
# shellcheck disable=SC2016,SC2119,SC2120  # expanded on the hosts
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/backups/support.sh"

backup() { ha backup --from db1; }
manifests() { if [[ -d $REPOSITORY ]]; then find "$REPOSITORY" -name manifest.json | wc -l; else echo 0; fi; }
leftovers() {
  local host
  for host in db1 db2 db3; do
    on $host sh -c 'pgrep -l "^(socat|dd|mariadb-backup|mbstream|tar)$"; ls -d /run/opshost-* /tmp/tmp.* /var/lib/mysql.backup-*' 2>/dev/null || true
  done
  find "$TMPDIR" -maxdepth 1 -name 'tmp.*'
}
is_clean() { [[ -z $(leftovers) ]]; }
leaves_nothing() {
  wait_until is_clean || true
  same "what is left" "" "$(leftovers)"
  same "files with the key" "" "$(grep -rlE 'PRIVATE KEY|MIGHAgEAMBMG' state "$TMPDIR"/std{out,err})"
}
firewall() { on "$1" iptables --wait "${@:2}"; }

# interrupted HOST FAULT COMMAND...: the fault comes when 1 MB has passed that database host.
interrupted() {
  local files=$LAB_HA_DIR/$1 pid
  install /dev/stdin "$files/usr/local/bin/dd" <<'END'
#!/bin/bash
{
  if (($(head -c 1000000 | tee >(cat >&3) | wc -c) == 1000000)); then
    touch /root/held
    while [[ -e /root/held ]]; do sleep 0.05; done
  fi
  cat
} 3>&1 | /usr/bin/dd "$@"
END
  ("${@:3}" && exit "$status") &
  pid=$!
  until [[ -e $files/root/held ]] || ! kill -0 $pid; do sleep 0.05; done
  eval "$2"
  rm "$files/root/held" "$files/usr/local/bin/dd"
  status=0
  wait $pid || status=$?
  firewall "$1" --flush
}
kill_socat() { on "$1" sh -c 'kill -"$0" $(ss -Htnp "( sport = 4444 or dport = 4444 )" | grep -oP "pid=\K\d+")' "$2"; }

cut_backups() {
  local fault before
  before=$(manifests)
  for fault in "kill_socat db1 KILL" "kill_socat db1 TERM" "kill_socat db2 KILL"; do
    interrupted db1 "$fault" backup
    exits 2 "a backup with $fault"
    mentions "the transfer "
    same "the backups that count" "$before" "$(manifests)"
    leaves_nothing
  done
}

cut_recoveries() {
  local fault
  backup
  for fault in "kill_socat db2 KILL" "kill_socat db3 KILL"; do
    interrupted db3 "$fault" recover --until latest --test
    exits 2 "a recovery with $fault"
    mentions "the transfer "
    leaves_nothing
    long resume last
    exits 0 "its resume"
  done
}

# The repository sees the stream end, and db1 gets no answers.
cut_network() {
  interrupted db1 "firewall db1 -A INPUT -p tcp --dport 4444 -j REJECT --reject-with tcp-reset" backup
  exits 2 "a backup whose connection is cut"
  mentions "the transfer "
  leaves_nothing
}

full_disk() {
  local before
  before=$(manifests)
  interrupted db1 '"$LAB_COMMAND" fill db2' backup
  "$LAB_COMMAND" empty db2
  exits 2 "a disk that gets full"
  mentions "No space left on device"
  mentions "Free space there"
  same "the backups that count" "$before" "$(manifests)"
  leaves_nothing
  long resume last
  exits 0 "its resume"
}

closed_port() {
  local target
  for target in DROP REJECT; do
    firewall db1 -A INPUT -i eth0 -p tcp --dport 4444 -j $target
    backup
    exits 2 "a firewall with $target"
    mentions "has not reached the port 4444 of db1 within 15 s. Open that port"
    leaves_nothing
    firewall db1 --flush
  done
  firewall db1 -A INPUT -i eth0 -p tcp --dport 4444 -j DROP
  firewall db3 -A INPUT -i eth0 -p tcp --dport 4444 -j DROP
  use_repository
  backup
  exits 0 "a backup to this machine through ssh"
  recover --until latest --test
  exits 0 "a recovery from this machine through ssh"
  leaves_nothing
  firewall db1 --flush
  firewall db3 --flush
}

used_port() {
  on db1 sh -c 'echo $$ >/root/listener; exec socat -u TCP-LISTEN:4444,reuseaddr,fork /dev/null' >/dev/null &
  wait_until on db1 sh -c 'ss -Hltn sport = 4444 | grep -q .'
  backup
  on db1 sh -c 'kill $(cat /root/listener)'
  exits 2 "a port that is in use"
  mentions "the port 4444 of db1 is in use"
  mentions "settings.mysql_ha.backup_port"
}

sudo_login() {
  local host
  for host in db1 db2 db3; do
    on $host sh -ec 'id dba >/dev/null 2>&1 || useradd -m -p "*" dba; cp -r /root/.ssh /home/dba; chown -R dba /home/dba
      echo "dba ALL=(ALL) NOPASSWD: ALL" >>/etc/sudoers'
  done
  on db2 sh -c 'rm -rf /srv/backups; install -d -o dba /srv/backups'
  sed -i 's/^user=root/user=dba/' hosts.ini
  backup
  exits 0 "a backup with sudo"
  add db1 c >/dev/null
  recover --until latest
  exits 0 "a recovery with sudo"
  same "the recovered rows" "$(items db1)" "$(items db3)"
  leaves_nothing
  sed -i 's/^user=dba/user=root/' hosts.ini
}

long_route() {
  cat >route.lua <<'END'
local transfer = require "mysql_ha.lib.backups.transfer"
return require("ops.procedure").define { summary = "Send a long input", uses = { ssh = "destroy", mysql = "observe" },
  run = function(ctx)
    local server = require("mysql_ha.lib.group").open({ "db3" }).servers[1]
    local lines = {}
    for i = 1, 4000 do lines[i] = ("logs/1-bin.%06d-4294967295 3e11fa47-71ca-11e1-9e33-c80aa9429562 %d %d\n"):format(i, i, i) end
    ctx:step("send", { repeatable = true, run = function()
      transfer.run(ctx, server, require("mysql_ha.lib.backups.repository").open(), { name = "route", to_server = true,
        on_server = { "receive of=/root/route" }, in_repository = { "input | send" }, input = table.concat(lines) })
    end })
  end }
END
  long run route.lua
  exits 0 "a route of 4,000 logs"
  same "the route on the spare" "$(seq 4000 | sed 's/.*/& & &/' | xargs printf 'logs/1-bin.%06d-4294967295 3e11fa47-71ca-11e1-9e33-c80aa9429562 %d %d\n' | cksum)" \
    "$(on db3 sh -c 'cksum </root/route')"
  leaves_nothing
}

new_cluster
before_each_case() { use_repository "host = 'db2'"; }
run_cases cut_backups cut_recoveries cut_network full_disk closed_port used_port long_route sudo_login
