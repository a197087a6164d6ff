# shellcheck shell=sh
# Runs in a throw-away container of a MySQL or MariaDB image, which has no network and none of the project's mounts.
#
#   serve KIBIBYTES OPTION...  starts an empty server with these options, if there is room for so much data
#   client ARGUMENT...         runs its client
set -eu
top=/opshost-trial action=$1
shift
if [ "$action" = client ]; then
  exec "$(command -v mariadb || command -v mysql)" --no-defaults --socket=$top/socket --user=root "$@"
fi

# The disk is probably that of the live server too. An empty server takes up to 300 MiB.
needed=$(($1 * 12 / 10 + 307200)) free=$(df -Pk $top | awk 'END { print $4 }')
shift
if [ "$free" -lt "$needed" ]; then
  echo "it needs $((needed / 1024)) MiB for Docker's volumes, which have $((free / 1024)) MiB; free some space" >&2
  exit 1
fi
PATH=$PATH:/usr/sbin:/usr/libexec
server=$(command -v mariadbd || command -v mysqld) || { echo "the image has no mariadbd or mysqld in its PATH" >&2 && exit 1; }
set -- --no-defaults --user=root --datadir=$top/data --socket=$top/socket --pid-file=$top/pid --tmpdir=$top \
  --secure-file-priv= --skip-networking --skip-log-bin --event-scheduler=OFF --performance-schema=OFF \
  --innodb-flush-log-at-trx-commit=2 "$@"
# After `docker start`, the data is there.
if [ ! -d $top/data ]; then
  case $("$server" --version) in
    *MariaDB*)
      "$(command -v mariadb-install-db || command -v mysql_install_db)" "$@" --force --auth-root-authentication-method=normal >&2
      ;;
    *) "$server" "$@" --initialize-insecure ;;
  esac
fi
exec "$server" "$@"
