#!/usr/bin/env bash
# Tab at the prompt knows the nodes of ZooKeeper and the tables of a database.
# opshost: one version
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/screen.sh"
export OPSHOST_STATE=$PWD/state

open_screen 100 24 repl
enters 'z = zk.connect{hosts = os.getenv "LAB_ZK_CONNECT"} z:ensure_path("/shop/orders") z:ensure_path("/shop/order-lock")'
prompts
keys C-l
types 'z:get("/shop/or'
completes 'z:get("/shop/order'
completes 'order-lock  orders'
keys C-u
enters 'db = mysql.connect{host = os.getenv "LAB_MYSQL_HOST", port = tonumber(os.getenv "LAB_MYSQL_PRIMARY_PORT"),'
enters 'user = os.getenv "LAB_MYSQL_USER", password = os.getenv "LAB_MYSQL_PASSWORD"}'
prompts
types 'db:query("SELECT * FROM information_schema.CHAR'
completes 'information_schema.CHARACTER_SETS'
finish
