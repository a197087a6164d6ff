# The programs that the Ark site's stand-ins call, as wrappers of MySQL 5.7.

inputs() { echo "file ark/mysql57"; }

make_it() {
  install -D -m 0755 "$LAB_SOURCE/ark/mysql57" "$1/sbin/mariadbd"
  ln -s mariadbd "$1/sbin/mariadb"
  ln -s mariadbd "$1/sbin/mariadb-admin"
}
