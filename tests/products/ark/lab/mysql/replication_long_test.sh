#!/usr/bin/env bash
# The health check and the repair of a business database on MySQL 5.7, which has parallel workers, GTIDs and server UUIDs.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state

primary() { mysql --no-defaults -uroot -S "$LAB_MYSQL_PRIMARY_SOCKET" -N -B -e "$1"; }
replica() { mysql --no-defaults -uroot -S "$LAB_MYSQL_REPLICA_SOCKET" -N -B -e "$1"; }
has_all() { [[ $(replica "SELECT GTID_SUBSET('$(primary 'SELECT @@GLOBAL.gtid_executed')', @@GLOBAL.gtid_executed)") == 1 ]]; }
has_conflict() { replica 'SHOW SLAVE STATUS' | grep -qP '\t1062\t'; }
trap 'replica "STOP SLAVE; SET GLOBAL slave_parallel_workers = 0; START SLAVE"; primary "DROP USER dbadmin"' EXIT
primary "CREATE USER dbadmin IDENTIFIED BY '$LAB_MYSQL_PASSWORD'; GRANT ALL ON *.* TO dbadmin"

# The platform lists the servers under another name than the replica uses for its source, so only the UUID matches.
cat >servers.lua <<'LUA'
local instances = require "ark.lib.recovery.instances"
local vars = { dbnode_user = "dbadmin", dbnode_password = "env:LAB_MYSQL_PASSWORD" }
local world = { machines = { { name = "db", address = "db.lab.test", host = { vars = vars } } } }
return function(role)
  return instances.server(world, { host = "db", address = "db.lab.test",
    port = tonumber(os.getenv("LAB_MYSQL_" .. role .. "_PORT")) })
end
LUA
cat >repair.lua <<'LUA'
local replication, server = require "ark.steps.replication", require "servers"
return require("ops.procedure").define { summary = "Repair", uses = { mysql = "change" },
  run = function(ctx) replication.restore(ctx, server "REPLICA", server "PRIMARY") end }
LUA
cat >problem.lua <<'LUA'
local server = require "servers"
local servers = { server "REPLICA", server(require("ops").args[1]) }
local sides = { servers[1].look(), servers[2].look() }
require("ark.lib.pair_evidence").complete(sides, servers)
print(require("ark.lib.pairs").side_problem(sides[1], sides[2]) or "none")
LUA

primary 'CREATE DATABASE shop; USE shop; CREATE TABLE item (id INT PRIMARY KEY, text CHAR(9));
  CREATE TABLE tag (id INT PRIMARY KEY, text CHAR(9)); CREATE TABLE other (id INT PRIMARY KEY);
  CREATE TABLE child (item INT, FOREIGN KEY (item) REFERENCES item (id) ON DELETE CASCADE)'
wait_until has_all
run run problem.lua PRIMARY
exits 0 "the check of a healthy replica"
prints none
run run problem.lua REPLICA
holds "another source is noticed" grep -q "^replicates from 127.0.0.1:$LAB_MYSQL_PRIMARY_PORT, not from" "$TMPDIR/stdout"

replica "STOP SLAVE; SET GLOBAL slave_parallel_workers = 4; START SLAVE; SET sql_log_bin = 0; USE shop;
  INSERT INTO item VALUES (1, 'shown'); INSERT INTO tag VALUES (1, 'not shown'); INSERT INTO child VALUES (1)"
primary "FLUSH LOGS; USE shop; BEGIN; INSERT INTO item VALUES (1, 'new'); INSERT INTO tag VALUES (1, 'new'); COMMIT;
  INSERT INTO other VALUES (1)"
wait_until has_conflict
echo "{ \"replication of db:$LAB_MYSQL_REPLICA_PORT, 1/the refused row\": \"replace\" }" >answers.json
run run --answers answers.json repair.lua
exits 0 "a transaction with conflicts in two tables"
holds "the replica is in sync" has_all
same "its rows" $'new\tnew' "$(replica 'SELECT item.text, tag.text FROM shop.item, shop.tag')"
same "the copies" "1_shop_child 1_shop_item 1_shop_tag" "$(replica 'SHOW TABLES IN opshost_saved' | paste -sd ' ')"
same "their rows" $'shown\tnot shown\t1' "$(replica 'USE opshost_saved; SELECT a.text, b.text, c.item FROM 1_shop_item a, 1_shop_tag b, 1_shop_child c')"
same "its own transactions" "" "$(replica "SELECT GTID_SUBTRACT(@@GLOBAL.gtid_executed, '$(primary 'SELECT @@GLOBAL.gtid_executed')')")"
same "its settings" $'4\tSTRICT' "$(replica 'SELECT @@slave_parallel_workers, @@slave_exec_mode')"
finish
