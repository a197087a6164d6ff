#!/usr/bin/env bash
# A session at the prompt of a site in production, as whole screens: a broken container and a broken replica are found
# and mended. SCREENS=write makes the screens again.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/screen.sh"
export OPSHOST_STATE=$PWD/state DOCKER_HOST=unix://$LAB_DOCKER_SOCKET

# The lab's folder has its name in it. -J: a line that the terminal has wrapped is one line.
screen() { captured -J | sed -E 's|unix://[^ ]*|unix://SOCKET|'; }
# asks LINE [ANSWER]: types the line, answers its question, and waits for the next prompt.
asks() {
  local line
  for line; do enters "$line"; done
  prompts
}
clears() {
  keys C-l
  wait_until is_shown '北京>'
}
sql() { mariadb -u root -S "$1" -N -B -e "$2"; }

docker run -d --name shop-cache "$LAB_DOCKER_IMAGE" sleep 1000 >/dev/null
docker run -d --name shop-web "$LAB_DOCKER_IMAGE" \
  sh -c 'test -e /shop.conf || { echo "找不到 /shop.conf" >&2; exit 3; }; exec sleep 1000' >/dev/null
docker wait shop-web >/dev/null

has_orders() { sql "$LAB_MYSQL_REPLICA_SOCKET" 'SHOW TABLES FROM shop' 2>/dev/null | grep -qx orders; }
is_broken() { sql "$LAB_MYSQL_REPLICA_SOCKET" 'SHOW SLAVE STATUS' | grep -q 'Duplicate entry'; }
sql "$LAB_MYSQL_PRIMARY_SOCKET" 'CREATE DATABASE shop CHARSET utf8mb4; CREATE TABLE shop.orders (id INT PRIMARY KEY, item TEXT)'
wait_until has_orders
sql "$LAB_MYSQL_REPLICA_SOCKET" "SET sql_log_bin = 0; INSERT INTO shop.orders VALUES (7, 'by mistake')"
sql "$LAB_MYSQL_PRIMARY_SOCKET" "SET NAMES utf8mb4; INSERT INTO shop.orders VALUES (7, '绿茶')"
wait_until is_broken
ln -s "$LAB_MYSQL_REPLICA_SOCKET" replica
ln -s "$LAB_MYSQL_PRIMARY_SOCKET" primary

printf '%s\n' '[shop]' 'db2' '[shop:vars]' 'opshost_site=北京' 'opshost_production=true' >site.ini
chmod go-w site.ini
open_screen 80 50 repl --inventory site.ini
asks 'engine = docker.connect()'
asks 'ops.print(engine:containers(), {columns = {"name", "status", "image"}})'
asks 'web = engine:container("shop-web")'
asks 'web:status().exit_code'
asks 'web:logs()'
asks 'web:write_file("/shop.conf", "")' y
asks 'web:start()' y
asks 'web:status().status'
shows_kept session_container.80
same "the container" running "$(docker inspect -f '{{.State.Status}}' shop-web)"

clears
asks 'db = mysql.connect{socket = "replica", user = "root"}'
asks 'db:replica_status().applier'
asks 'why = db:replica_status().applier_error'
asks 'why.errno, why.table'
asks 'db:query("SELECT * FROM shop.orders")'
asks 'db:execute("DELETE FROM shop.orders WHERE id = 7").affected' y
asks 'db:start_replica()' y
asks 'primary = mysql.connect{socket = "primary", user = "root"}'
asks 'db:wait_caught_up(primary).applier'
asks 'db:query("SELECT * FROM shop.orders WHERE id = 7")'
shows_kept session_replica.80
same "the replica" 绿茶 "$(sql "$LAB_MYSQL_REPLICA_SOCKET" 'SET NAMES utf8mb4; SELECT item FROM shop.orders')"
finish
