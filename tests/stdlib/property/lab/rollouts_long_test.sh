#!/usr/bin/env bash
# Random rollouts of trees, packages, containers and a site's own ready step, on two machines over ssh.
# opshost: 2 parts
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/nodes.sh"

remove_packages() {
  for host in node1 node2; do
    on "$host" 'dpkg -P --force-all rollout-app rollout-lib >/dev/null 2>&1; rm -rf /srv/rollout* /etc/apt/apt.conf.d/99rollout'
  done
}
trap remove_packages EXIT

for host in node1 node2; do
  on "$host" 'sh -e' <<'SH'
mkdir -p /srv/rollout-packages/lists/partial && cd /srv/rollout-packages && : >Packages
# package NAME VERSION FIELDS
package() {
  mkdir -p root/DEBIAN root/usr/share/rollout
  echo "$2" >"root/usr/share/rollout/$1"
  printf "Package: rollout-$1\nVersion: $2\nArchitecture: all\nMaintainer: t <t@example.test>\n$3Description: t\n" >root/DEBIAN/control
  deb=rollout-$1_$2.deb
  dpkg-deb -Znone -b root "$deb" >/dev/null
  { cat root/DEBIAN/control; printf 'Filename: ./%s\nSize: %s\nSHA256: %.64s\n\n' "$deb" "$(stat -c %s "$deb")" "$(sha256sum <"$deb")"; } >>Packages
  rm -r root
}
for version in 1 2 3 9; do
  package lib "$version" ''
  mkdir -p root/DEBIAN
  printf '#!/bin/sh\n[ %s = 1 ] || test ! -e /srv/rollout/fails-package\n' "$version" >root/DEBIAN/preinst
  chmod 755 root/DEBIAN/preinst
  package app "$version" "Depends: rollout-lib (= $version)\n"
done
echo 'deb [trusted=yes] file:/srv/rollout-packages ./' >sources.list
echo 'Dir::Etc::SourceList "/srv/rollout-packages/sources.list"; Dir::Etc::SourceParts "-";
  Dir::State::Lists "/srv/rollout-packages/lists";' >/etc/apt/apt.conf.d/99rollout
apt-get -qq update
SH
done

OPSHOST_INVENTORY=$PWD/hosts.ini "$OPSHOST" test --real --timeout 19m --scripts "$OPSHOST_SOURCE/tests" \
  "$OPSHOST_SOURCE/tests/stdlib/property/lab/on_machines.lua"
