# shellcheck shell=sh
# Runs in a throw-away container of a MySQL or MariaDB image, which has no network and none of the project's mounts.
#
#   serve VERSION KIBIBYTES OPTION...  starts an empty server with these options, if the image has that product and
#                                      release series, and there is room for so much data. An empty VERSION is any
#   client ARGUMENT...                 runs its client
set -eu
top=/opshost-trial action=$1
shift
if [ "$action" = client ]; then
  exec "$(command -v mariadb || command -v mysql)" --no-defaults --socket=$top/socket --user=root "$@"
fi

# The disk is probably that of the live server too. An empty server takes up to 300 MiB.
version=$1 needed=$(($2 * 12 / 10 + 307200)) free=$(df -Pk $top | awk 'END { print $4 }')
shift 2
if [ "$free" -lt "$needed" ]; then
  echo "it needs $((needed / 1024)) MiB for Docker's volumes, which have $((free / 1024)) MiB; free some space" >&2
  exit 1
fi
PATH=$PATH:/usr/sbin:/usr/libexec
server=$(command -v mariadbd || command -v mysqld) || { echo "the image has no mariadbd or mysqld in its PATH" >&2 && exit 1; }
series() { printf '%s\n' "$1" | grep -oE '^[0-9]+\.[0-9]+|MariaDB'; }
own=$("$server" --version | sed 's/.* Ver \([^ ]*\).*/\1/')
if [ -n "$version" ] && [ "$(series "$own")" != "$(series "$version")" ]; then
  echo "the image has the version $own, but the server has $version; name an image of that version in trial_image" >&2
  exit 1
fi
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
