# The group `ha` with MariaDB 11.8.

# shellcheck source=ha.sh
source "$LAB_SOURCE/groups/ha.sh"
# shellcheck source=../lib/suite.sh
source "$LAB_SOURCE/lib/suite.sh"

HA_VERSION=11.8 HA_DATADIR=mariadb11-datadir
group_artefacts() { echo suite-trixie-mariadb "$HA_DATADIR" ssh-keys; }
group_obstacle() { suite_obstacle suite-trixie-mariadb; }

install_version() {
  local program
  mkdir "$1"/{bin,suite}
  mount_version "$(artefact suite-trixie-mariadb)" "$1/suite"
  ln -s suite/usr/{share,lib} "$1"
  for program in "$1"/suite/run/mariadb*; do ln -s "../suite/run/${program##*/}" "$1/bin"; done
  ln -s mariadbd "$1/bin/mysqld"
}

# With TLS, each start would first generate a key, which takes seconds.
version_options() {
  mariadb_options
  printf '%s\n' skip_ssl basedir=/opt/mysql/current lc_messages_dir=/opt/mysql/current/share/mariadb \
    character_sets_dir=/opt/mysql/current/share/mariadb/charsets plugin_dir=/opt/mysql/current/lib/mysql/plugin
}
