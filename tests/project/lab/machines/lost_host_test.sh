#!/usr/bin/env bash
# examples/procedures/deploy_release.lua in an incident: the release crashes, and a host that has got it loses power.
# shellcheck disable=SC2016  # lines for the shells of the machines
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/nodes.sh"

cp -r "$OPSHOST_SOURCE"/examples/procedures/{deploy_release.lua,templates} .
for version in 1 2; do
  mkdir "$version"
  echo "$version" >"$version/health"
  # Release 2 crashes on a host with traffic. The server keeps the directory that the link had when it started.
  [[ $version == 1 ]] || echo '[ ! -e /run/traffic ] || exit 1' >"$version/start"
  echo 'exec busybox httpd -p 8080 -h /opt/shop/current' >>"$version/start"
  tar -C "$version" -czf "shop-$version.tar.gz" .
done
clean() {
  "$LAB_COMMAND" mend nodes
  for name in node1 node2 dk1; do
    on "$name" 'set +e; systemctl disable --now shop; systemctl reset-failed shop; userdel shop
      rm -rf /opt/shop /etc/shop.conf /etc/default/shop /etc/systemd/system/shop.service /run/traffic'
  done
} >/dev/null 2>&1
trap clean EXIT
for name in node1 node2 dk1; do
  on "$name" 'cat >/etc/systemd/system/shop.service; systemctl -q enable shop' <<'END'
[Unit]
StartLimitIntervalSec=1h
[Service]
Type=forking
User=shop
ExecStart=/bin/sh /opt/shop/current/start
Restart=always
[Install]
WantedBy=multi-user.target
END
done

served() { for address; do curl -sf "http://$address:8080/health" || echo none; done | xargs; }
serve() { same "what the hosts serve" "$1" "$(served "$LAB_NODE1" "$LAB_NODE2" "$LAB_DK1")"; }
# json EXPRESSION: of `out`, the last output.
json() { python3 -c "import json, sys; out = json.load(sys.stdin); print($1)" <"$TMPDIR/stdout"; }
# offered ACTION: runs the first such command of the last output.
offered() {
  local line
  line=$(json "next(entry['command'] for entry in out['commands'] if entry['action'] == '$1')")
  echo "$line"
  eval "long ${line#opshost } --json"
}
deploy=(run --json --inventory hosts.ini deploy_release.lua)

long "${deploy[@]}" --hosts @site --release 1
exits 0 "release 1"
on dk1 'touch /run/traffic'
long "${deploy[@]}" --hosts @site --release 2
exits 2 "release 2 crashes on the last host"
incident=$(json 'out["run"]')
on node1 'touch /run/traffic; systemctl kill shop'
for name in node1 dk1; do wait_until on "$name" 'systemctl -q is-failed shop'; done
serve "none 2 none"
engine kill node2 >/dev/null

long resume "$incident" --rollback --json
exits 4 "a rollback stops at the lost host"
holds "it offers to skip that host" grep -qF -- "--skip-host node2" "$TMPDIR/stdout"
offered skip
exits 7 "that command"
same "what the other hosts serve" "1 1" "$(served "$LAB_NODE1" "$LAB_DK1")"
same "the pending hosts" node2 "$(json '*{entry["host"] for entry in out["pending"]}')"

long "${deploy[@]}" --hosts node1,dk1 --release 1
exits 0 "the restored hosts are not locked"
same "its changes" 0 "$(grep -c '"k":"intent"' "state/runs/$(json 'out["run"]')/journal.jsonl")"
long "${deploy[@]}" --hosts node2 --release 1
exits 5 "the pending host is locked"
holds "by the incident" grep -qF "$incident" "$TMPDIR/stdout" "$TMPDIR/stderr"

"$LAB_COMMAND" mend nodes >/dev/null
wait_until on node2 'systemctl -q is-active shop'
serve "1 2 1"
starts() { for name in node1 dk1; do on "$name" 'systemctl show -p InvocationID shop'; done; }
before=$(starts)
run show --json "$incident"
same "the state" partial "$(json 'out["state"]')"
long resume "$incident" --json
exits 0 "a resume finishes the rollback"
serve "1 1 1"
same "the processes on the other hosts" "$before" "$(starts)"
run show --json "$incident"
same "the state" rolled_back "$(json 'out["state"]')"

# deploy_then_touch HOST: a successful run on node2, then a one-liner.
deploy_then_touch() {
  on node2 'systemctl reset-failed shop'
  long "${deploy[@]}" --hosts node2 --release 2
  exits 0 "release 2 on a host without traffic"
  run hosts run --inventory hosts.ini "$1" -- true
  exits 0 "a one-liner on $1"
}
deploy_then_touch node1
long resume last --rollback --yes
exits 0 "it does not block the rollback"
serve "1 1 1"
deploy_then_touch node2
long resume last --rollback --yes
exits 0 "nor does a command on a changed host, because ready steps have their obstacles"
serve "1 1 1"
finish
