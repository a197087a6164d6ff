#!/usr/bin/env bash
# examples/nginx on two machines without nginx: a saved plan holds the first installation, and that rolls back.
# shellcheck disable=SC2016  # lines for the shells of the machines
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/nodes.sh"
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/web_server.sh"

serve 127.0.0.1
for release in 1 2; do
  mkdir -p site
  echo "release $release" >site/index.html
  head -c 2000000 /dev/urandom >site/video
  tar -czf "www/site-$release.tar.gz" site
done
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=site -keyout site.key -out site.crt \
  -addext "subjectAltName=IP:$LAB_NODE1,IP:$LAB_NODE2" 2>/dev/null
for name in node1 node2; do
  tar -C "$LAB_NGINX_PACKAGES" -c . | on "$name" 'mkdir -p /var/tmp/repo; cd /var/tmp/repo; tar -xo; chmod 755 .
    for file in *.deb; do
      dpkg-deb -f "$file"
      printf "Filename: ./%s\nSize: %s\nSHA256: %.64s\n\n" "$file" "$(stat -c %s "$file")" "$(sha256sum <"$file")"
    done >Packages
    echo "deb [trusted=yes] file:/var/tmp/repo ./" >/etc/apt/sources.list'
done

# deploy RELEASE ARGUMENT...
deploy() {
  long "${@:2}" --inventory hosts.ini "$OPSHOST_SOURCE/examples/nginx/deploy.lua" --hosts node1,node2 --release "$1" \
    --sha256 "$(sum_of "www/site-$1.tar.gz")" --mirror "$url" --certificate site.crt --key site.key
}
served() { for address in "$LAB_NODE1" "$LAB_NODE2"; do curl -sf --cacert site.crt "https://$address/" || echo none; done | xargs; }
picture() {
  on node1 'set +e; dpkg -l | awk "/^ii/ { print \$2 }"; pgrep -cx nginx; systemctl is-active certificate-expiry.timer
    find /srv /etc/systemd/system /etc/nginx /etc/cron.d 2>/dev/null | grep -E "site\b|certificate|tls|compression"; true'
}
before=$(picture)

deploy 1 plan --page --save first.json
exits 10 "the plan of a first installation"
cp "$TMPDIR/stdout" page
deploy 1 run --as-planned first.json
exits 0 "its run"
first=$(basename state/runs/*)
same "what the hosts serve" "release 1 release 1" "$(served)"
same "the timer and its service" active "$(on node2 'systemctl start certificate-expiry; systemctl is-active certificate-expiry.timer')"
same "the downloads for one plan and one run on two hosts" 2 "$(grep -c 'GET /site-1' requests)"
deploy 1 plan
exits 0 "nothing is left to do"

deploy 2 plan --save second.json
deploy 2 run --as-planned second.json
exits 0 "the next release"
same "what the hosts serve" "release 2 release 2" "$(served)"
long resume --rollback last
exits 0 "its rollback"
same "what the hosts serve" "release 1 release 1" "$(served)"

long plan --rollback "$first"
exits 10 "the plan of the first installation's rollback"
long resume --rollback --yes "$first"
exits 0 "that rollback"
same "what the hosts serve" "none none" "$(served)"
same "the machine" "$before" "$(picture)"
finish
