#!/usr/bin/env bash
# The runbook patch with a daemon that does not survive the reboot, and with a HAProxy on the rebooted server.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/project/lab/runbooks/patch.sh"
trap 'on node1 "systemctl disable --now worker manual haproxy; rm -f /etc/systemd/system/worker.service \
  /etc/systemd/system/manual.service /etc/systemd/system/haproxy.service" 2>/dev/null' EXIT
sed -i 's/{ reboot = p.reboot/&, timeout = "20s"/' patch.lua
reports() { holds "it reports: $1" grep -qF -- "$1" "$TMPDIR/stdout" "$TMPDIR/stderr"; }

# The lab has the package only on dk1.
# shellcheck disable=SC2016  # for the host's shell
on dk1 'tar -chP /usr/sbin/haproxy /usr/bin/socat $(ldd /usr/sbin/haproxy /usr/bin/socat | grep -o "/lib/.* " | sort -u)' |
  on node1 'tar -xP --skip-old-files --keep-directory-symlink'
on node1 'mkdir -p /etc/haproxy; cat >/etc/haproxy/haproxy.cfg' <<END
global
  stats socket /run/haproxy/admin.sock level admin
  maxconn 100
listen web
  bind :8085
  default-server check inter 500ms rise 1
  server node1 $LAB_NODE1:80
  server node2 $LAB_NODE2:80
END
# unit NAME SETTINGS
unit() { on node1 "cat >/etc/systemd/system/$1.service" <<<"[Service]"$'\n'"$2"$'\n[Install]\nWantedBy=multi-user.target'; }
unit haproxy $'RuntimeDirectory=haproxy\nExecStart=/usr/sbin/haproxy -db -f /etc/haproxy/haproxy.cfg'
unit worker $'ExecStartPre=/bin/test -e /run/worker.conf\nExecStart=/bin/sleep infinity'
unit manual 'ExecStart=/bin/sleep infinity'
on node1 'touch /run/worker.conf; systemctl daemon-reload; systemctl enable --now haproxy worker 2>&1; systemctl start manual'

start_client "http://$LAB_DK1/"
long run "${PATCH[@]}" --balancer node1
exits 2 "a daemon does not return"
mentions "worker.service is failed"
mentions "manual.service is inactive"
reports "will not run after a reboot: manual.service"
reports "node1 runs HAProxy too"
same "the pool" "node1=DRAIN node2=UP" "$(pool)"
on node1 'touch /run/worker.conf; systemctl start worker manual'
long resume last
exits 0 "the resume asks nothing"
is_in_service "ii 2 ii 2"
same "the events of node1" "$UPGRADE,$BOOT" "$(events node1)"
stop_client
finish
