#!/usr/bin/env bash
# Triage and :logs on a real journal and real containers, while a talkative unit floods the journal.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export TERM=dumb OPSHOST_STATE=$PWD/state OPSHOST_INVENTORY=$PWD/hosts.ini
shows() { holds "it shows: $1" grep -qE -- "$1" "$TMPDIR/stdout"; }
lacks() { holds "it lacks: $1" test "$(grep -cE -- "$1" "$TMPDIR/stdout")" = 0; }
echo "dk1 address=$LAB_DK1 user=root key=$LAB_NODES_SSH_KEY known_hosts=$LAB_NODES_KNOWN_HOSTS" >hosts.ini
echo 'return { settings = { triage = { timeout = "90s", logs = { ignore = { "*known noise*" } } } } }' >site.lua
on_host() { ssh -q -F none -i "$LAB_NODES_SSH_KEY" -o "UserKnownHostsFile=$LAB_NODES_KNOWN_HOSTS" "root@$LAB_DK1" sh -e; }
trap 'on_host <<<"systemctl stop \"logs-$$-*\"; docker rm -f mailer; rm -rf /srv/logs" >/dev/null' EXIT

on_host <<END
start() { systemd-run -q -u "logs-$$-\$1" sh -c "\$2; exec sleep 600"; }
has() { until journalctl -q -n 1 -u "logs-$$-\$1" | grep -q "\$2"; do sleep 0.1; done; }
mkdir /srv/logs
start shop 'seq -f "ERROR job %g: mysql://shop:hunter2@10.9.9.9:3306 timed out" 12; echo finished'
start noisy 'seq -f "ERROR known noise %g timed out" 12; echo finished'
start writer 'exec >>/srv/logs/out; seq -f "\$(date "+%F %T") FATAL row %g is lost" 12'
has shop finished
has noisy finished
start talker 'seq -f "served %g" 4000'
has talker 'served 4000'
docker run -d --name mailer lab/busybox:1 sh -c 'echo first; for n in \$(seq 12); do
  echo "Error: connect ECONNREFUSED 10.9.9.9:25 \$n"; echo "    at send"; done; seq 100; exec sleep 600' >/dev/null
until docker logs --tail 1 mailer | grep -qx 100; do sleep 0.1; done
END

run run --scripts . triage.site --only logs --json
exits 2 "triage finds problems"
shows "logs-$$-shop.service keeps logging an error, 12 times"
shows "logs-$$-writer.service keeps logging an error in /srv/logs/out, 12 times"
shows 'container mailer keeps logging an error, 12 times'
shows '"address:10.9.9.9:3306"'
# The starts of the harmless units may be among the nearest changes.
lacks 'hunter2|(noisy|talker)[^ ]* (keeps logging|logs |logged|has logged)'

on_terminal repl <<END
:logs dk1 logs-$$-talker mailer --grep 'served 7|FIRST' --since 1h -n 2
:logs dk1 logs-$$-shop --grep 'dk1|absent'
:logs dk1 logs-$$-writer --since 1h
END
shows "talker +sh\[[0-9]+\]: served 799"
shows 'served 798'
lacks 'served 797'
shows 'mailer +first'
shows '/srv/logs/out .*row 12 is lost'
shows 'no lines with "dk1\|absent"'
finish
