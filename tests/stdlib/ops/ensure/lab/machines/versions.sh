# shellcheck shell=bash disable=SC2016,SC2034,SC2154  # the variables of tests/support/ready_steps.sh
# node1 with version 1 of the packages pv-app and pv-lib. pv-app is held, runs a service, and has an edited
# configuration file and a diverted one. The files of all versions are in debs, here and in /tmp/pv there.
there() { on node1 "$1"; }
place="require('ssh').connect { host = '$LAB_NODE1', user = '$LAB_NODES_SSH_USER', key = '$LAB_NODES_SSH_KEY',
  known_hosts = '$LAB_NODES_KNOWN_HOSTS', as_user = 'root' }"
clean() {
  there 'set +e; systemctl stop pv-app; dpkg --purge --force-all $(dpkg-query -W -f "\${Package} " "pv-*")
    dpkg-divert --no-rename --remove /opt/pv/diverted; rm -rf /tmp/pv /opt/pv /etc/pv /etc/apt/apt.conf.d/99pv' >/dev/null 2>&1
  rm -rf "$scratch"
}
trap clean EXIT

# build NAME VERSION [FIELD]
build() {
  local root=build/$1_$2 epoch=
  mkdir -p debs "$root/DEBIAN" "$root/opt/pv"
  echo "$2" >"$root/opt/pv/$1 $2"
  if [[ $1 == app ]]; then
    epoch=1:
    mkdir -p "$root/etc/pv" "$root/lib/systemd/system"
    echo "$2" | tee "$root"/etc/pv/{edited,plain} >"$root/opt/pv/diverted"
    ln -s "app $2" "$root/opt/pv/current"
    printf '/etc/pv/%s\n' edited plain >"$root/DEBIAN/conffiles"
    printf '[Unit]\nStartLimitIntervalSec=0\n[Service]\nExecStart=sleep 999%s\n' "$2" >"$root/lib/systemd/system/pv-app.service"
    printf '#!/bin/sh\nset -e\n[ %s != 3 ]; systemctl daemon-reload; deb-systemd-invoke start pv-app; systemctl restart pv-app\n' \
      "$2" >"$root/DEBIAN/postinst"
    chmod 755 "$root/DEBIAN/postinst"
  fi
  printf 'Package: pv-%s\nVersion: %s\nArchitecture: all\nMaintainer: lab\n%bDescription: test\n' "$1" "$epoch$2" "${3:+$3\n}" \
    >"$root/DEBIAN/control"
  dpkg-deb --root-owner-group -Zgzip -b "$root" "debs/$1_$2.deb" >/dev/null
}
build app 1 "Depends: pv-lib (= 1)"
build app 2 "Depends: pv-lib (= 2), pv-extra"
build app 3 "Depends: pv-lib (= 2)"  # its postinst fails
build lib 1
build lib 2
build extra 1 "Depends: pv-lib (>= 2)"
build rival 1 "Conflicts: pv-app"
tar -C debs -c . | there 'mkdir -p /tmp/pv/lists/partial; tar -C /tmp/pv -xo'

# offer FILE...: the repository has only these.
offer() {
  there "cd /tmp/pv; for file in $*; do dpkg-deb -f \$file.deb"'
      printf "Filename: ./$file.deb\nSize: $(stat -c %s $file.deb)\nSHA256: $(sha256sum <$file.deb | cut -c-64)\n\n"
    done >Packages; rm -f lists/_*; apt-get -qq update'
}
there 'cd /tmp/pv; echo "deb [trusted=yes] file:/tmp/pv ./" >sources.list
  echo "Dir::Etc::SourceList \"/tmp/pv/sources.list\"; Dir::Etc::SourceParts \"-\"; Dir::State::Lists \"/tmp/pv/lists\";" \
    >/etc/apt/apt.conf.d/99pv
  dpkg-divert --no-rename --local --divert /opt/pv/moved --add /opt/pv/diverted
  dpkg -i lib_1.deb app_1.deb; apt-mark hold pv-app; apt-mark auto pv-lib
  echo mine >/etc/pv/edited; echo mine >/opt/pv/diverted' >/dev/null

reset() { :; }
service_pid() { there 'systemctl show -p MainPID pv-app'; }
picture() {
  there 'dpkg -l "pv-*" | awk "/^.[a-zA-Z][a-zA-Z]? +pv/ { print \$1, \$2, \$3 }"; apt-mark showauto pv-app pv-lib
    cd /opt/pv; grep "" * /etc/pv/edited /etc/pv/plain; dpkg -V pv-app pv-lib' | xargs
}
is_upgraded() {
  same "the upgraded machine" "hi pv-app 1:2 ii pv-extra 1 ii pv-lib 2 ${automatic-pv-lib }app 2:2 current:2 \
diverted:mine extra 1:1 lib 2:2 moved:2 /etc/pv/edited:mine /etc/pv/plain:2 ??5?????? c /etc/pv/edited" "$after"
}
