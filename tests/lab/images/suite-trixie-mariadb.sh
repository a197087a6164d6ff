# MariaDB 11.8 from Debian 13: the server, its plugins and all of its clients.

# shellcheck source=../lib/suite.sh
source "$LAB_SOURCE/lib/suite.sh"
inputs() { suite_inputs; }

# The plugins are in mariadb-server, whose other programs and dependencies no test needs.
make_it() {
  local apt=$1/apt
  unpack_suite "$1" trixie mariadb-server-core mariadb-client || return
  suite_apt "$apt" trixie update || return
  (cd "$apt" && suite_apt "$apt" trixie download mariadb-server) || return
  dpkg-deb --fsys-tarfile "$apt"/mariadb-server_*.deb | tar -xC "$1" ./usr/lib/mysql/plugin || return
  rm -rf "$apt"
}
