#!/usr/bin/env bash
# tools/install-packages removes no package and leaves no service. It runs with real apt, on a package database of its own.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/apt.sh"

# The script writes /usr/sbin/policy-rc.d, and removes links in /etc/systemd.
mkdir sbin
cp /usr/sbin/{ldconfig,start-stop-daemon} sbin/
mount --bind sbin /usr/sbin
mount -t tmpfs none /etc/systemd
wants=/etc/systemd/system/multi-user.target.wants
mkdir -p $wants
ln -s /lib/systemd/system/mysql.service $wants/

printf '%s\n' '[try-mysql]' mariadb-server-core mariadb-client-core '[build]' compiler rival '[lab]' proxy >list
machine_with() {
  empty_machine
  rm -rf build/mariadb
  deb mysql-server 8 "Provides: virtual-mysql-server-core" bin/mysqld
  deb mariadb-server-core 10 "Conflicts: virtual-mysql-server-core" "Depends: libaio1" bin/mariadbd
  deb mariadb-client-core 10 bin/mariadb
  deb libaio1 1 libaio
  deb compiler 1 compiler
  deb rival 1 "Conflicts: mysql-server" rival
  deb proxy 1 lib/systemd/system/proxy.service \
    "postinst=ln -s $dir/lib/systemd/system/proxy.service $wants/; if /usr/sbin/policy-rc.d proxy start; then touch $dir/started; fi"
  offer mysql-server_8 mariadb-{server,client}-core_10 {libaio1,compiler,rival,proxy}_1
  (($# == 0)) || has "$@"
}
# installs SECTION [COMMAND...]: COMMAND starts the script.
installs() {
  status=0
  "${@:2}" "$OPSHOST_SOURCE/tools/install-packages" "list:$1" >"$TMPDIR/stdout" 2>"$TMPDIR/stderr" || status=$?
}
as_user=(unshare --map-user=1000)
unpacked() { cat "build/mariadb$dir"/bin/{mariadbd,mariadb} | xargs; }

machine_with
installs try-mysql
exits 0 "without a conflict"
are "ii libaio1=1 ii mariadb-client-core=10 ii mariadb-server-core=10"
holds "nothing is unpacked" test ! -e build/mariadb

installs lab
exits 0 "a package with a service"
holds "the service has not started" test ! -e "$dir/started"
same "the enabled services" mysql.service "$(ls $wants)"
holds "other services may start again" test ! -e /usr/sbin/policy-rc.d

for user in "" "${as_user[*]}"; do
  machine_with mysql-server
  # shellcheck disable=SC2086  # several words, or none
  installs build $user
  exits 1 "a conflict${user:+, without root}"
  says <<'END'
opshost: nothing was installed, because apt would remove these packages of this machine: mysql-server
They conflict with: rival
Use another machine or a container. For make try, try-mysql and test, add CONTAINER=yes.
END
  are "ii mysql-server=8"
done

for hold in unhold hold; do
  machine_with mysql-server
  apt-mark $hold mysql-server >/dev/null
  rm /var/lib/apt/lists/_*
  installs try-mysql
  exits 0 "beside MySQL, without package lists, after apt-mark $hold"
  same "the packages" "libaio1=1 mysql-server=8" "$(packages | sed 's/[ih]i //g')"
  same "the unpacked programs" "mariadb-server-core 10 mariadb-client-core 10" "$(unpacked)"
done
installs try-mysql
exits 0 "a second call"
prints ""

machine_with mysql-server
for call in first second; do
  installs try-mysql "${as_user[@]}"
  exits 1 "beside MySQL, without root: the $call call"
  says <<'END'
opshost: 1 Debian packages are missing. Install them, then run make again:
  sudo apt-get install --no-remove --no-install-recommends libaio1
END
done
has libaio1
installs try-mysql "${as_user[@]}"
exits 0 "with that library"
same "the unpacked programs" "mariadb-server-core 10 mariadb-client-core 10" "$(unpacked)"

mkdir toolchain
for versions in 16.2.0:4.4.4:0 17.0.1:4.10.0:0 9.4.0:4.4.4:1 16.2.0:3.25.1:1 :4.4.4:1; do
  IFS=: read -r gcc cmake expected <<<"$versions"
  printf '#!/bin/sh\necho %s\n' "$gcc" >toolchain/g++
  printf '#!/bin/sh\necho cmake version %s\n' "$cmake" >toolchain/cmake
  chmod +x toolchain/*
  status=0
  PATH=$PWD/toolchain:$PATH "$OPSHOST_SOURCE/tools/install-toolchain" --check >"$TMPDIR/stdout" 2>"$TMPDIR/stderr" || status=$?
  exits "$expected" "g++ $gcc and cmake $cmake"
done
holds "the refusal names what it has found" grep -qF "g++ is missing, cmake 4.4.4" "$TMPDIR/stderr"
finish
