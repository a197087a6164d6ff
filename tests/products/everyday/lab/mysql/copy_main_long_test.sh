#!/usr/bin/env bash
# everyday.mysql_account copies and locks a user that has grown for years, judged by the server's own client.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state PASSWORD="first'secret"

client() { MYSQL_TEST_LOGIN_FILE=/dev/null mysql --no-defaults --socket "${SOCKET-$LAB_MYSQL_PRIMARY_SOCKET}" -NB "$@"; }
sql() { client --user root --execute "$1"; }
login() { SOCKET=$LAB_MYSQL_REPLICA_SOCKET MYSQL_PWD=$2 client --user "$1" --execute "SELECT COUNT(*) FROM blog.passwords" 2>/dev/null || echo denied; }
# Without the name, the hash and the lock. MariaDB lists columns in the order of their grants.
described() {
  for host in localhost '10.94.%'; do sql "SHOW CREATE USER $1@'$host'; SHOW GRANTS FOR $1@'$host'"; done |
    LC_ALL=C sed -E "s/$1/NAME/; s/ AS '.*' (DEFAULT ROLE|REQUIRE)/ \1/; s/'\*[0-9A-F]{40}'//; s/ ACCOUNT (UN)?LOCK//
      s/ MAX_[A-Z_]+ 0//g; s/ ATTRIBUTE '\{\}'//; s/(.id.), (.a, b.)/\2, \1/" | sort
}
cat >p.lua <<END
local accounts, procedure = require "everyday.mysql_account", require "ops.procedure"
local function connect(socket) return require("mysql").connect { user = "root", socket = socket } end
return procedure.define { summary = "Copy", uses = { mysql = "change" },
  params = { from = procedure.param.string {}, to = procedure.param.string {} },
  run = function(ctx, p)
    local db, replicas = connect "$LAB_MYSQL_PRIMARY_SOCKET", { connect "$LAB_MYSQL_REPLICA_SOCKET" }
    accounts.copy(ctx, db, p.to, { from = p.from, password = require("ops.secret").env "PASSWORD", replicas = replicas })
    accounts.lock(ctx, db, p.from, { replicas = replicas })
  end }
END
copies() {
  run plan --save plan.json p.lua --from "$1" --to "$2"
  exits 10 "the plan for $2"
  run run --as-planned plan.json
  exits 0 "the copy to $2"
  same "the accounts" "$(described "$1")" "$(described "$2")"
  same "the login on the replica" 0 "$(login "$2" "$PASSWORD")"
}
rolls_back() {
  run resume last --rollback --yes
  exits 0 "the rollback"
}
clean_up() {
  sql "DROP DATABASE blog; DROP ROLE reader;
    DROP USER IF EXISTS blog1@localhost, blog1@'10.94.%', blog2@localhost, blog2@'10.94.%', blog1@elsewhere"
}
trap clean_up EXIT
sql "CREATE DATABASE blog; CREATE TABLE blog.passwords (id INT, \`a, b\` INT); CREATE PROCEDURE blog.\`why?\`() SELECT 1;
  CREATE ROLE reader; GRANT SELECT ON blog.* TO reader;
  CREATE USER blog1@localhost IDENTIFIED BY 'old-secret' PASSWORD EXPIRE NEVER;
  CREATE USER blog1@'10.94.%' IDENTIFIED BY 'old-secret' REQUIRE SUBJECT '/CN=blog TO x' AND ISSUER '/CN=ca'
    WITH MAX_USER_CONNECTIONS 5 MAX_QUERIES_PER_HOUR 9 PASSWORD EXPIRE INTERVAL 90 DAY;
  GRANT reader TO blog1@localhost; GRANT reader TO blog1@'10.94.%' WITH ADMIN OPTION;
  GRANT UPDATE (id, \`a, b\`), INSERT ON blog.passwords TO blog1@'10.94.%' WITH GRANT OPTION;
  GRANT ALL ON \`blog\\_%\`.* TO blog1@'10.94.%'; GRANT PROCESS ON *.* TO blog1@'10.94.%';
  GRANT EXECUTE ON PROCEDURE blog.\`why?\` TO blog1@'10.94.%'"
if [[ $(sql "SELECT VERSION()") == *MariaDB* ]]; then
  sql "SET DEFAULT ROLE reader FOR blog1@localhost; ALTER USER blog1@localhost WITH MAX_STATEMENT_TIME 2.5"
  drift=""
else
  sql "SET DEFAULT ROLE reader TO blog1@localhost; GRANT BACKUP_ADMIN, ROLE_ADMIN ON *.* TO blog1@localhost;
    ALTER USER blog1@'10.94.%' IDENTIFIED WITH sha256_password BY 'old-secret' PASSWORD HISTORY 3
      PASSWORD REUSE INTERVAL 9 DAY PASSWORD REQUIRE CURRENT FAILED_LOGIN_ATTEMPTS 4 PASSWORD_LOCK_TIME 2 COMMENT 'the team''s blog'"
  drift="FAILED_LOGIN_ATTEMPTS 0 ATTRIBUTE '{\"comment\": null, \"team\": \"web\"}'"
fi

copies blog1 blog2
same "the old login" denied "$(login blog1 old-secret)"
rolls_back
same "the logins" "0 denied" "$(login blog1 old-secret) $(login blog2 "$PASSWORD")"
copies blog1 blog2

sql "ALTER USER blog2@'10.94.%' REQUIRE NONE WITH MAX_USER_CONNECTIONS 0 $drift;
  ALTER USER blog2@'10.94.%' PASSWORD EXPIRE DEFAULT;
  REVOKE reader FROM blog2@'10.94.%'; REVOKE DROP ON \`blog\\_%\`.* FROM blog2@'10.94.%';
  REVOKE GRANT OPTION ON blog.passwords FROM blog2@'10.94.%'; GRANT UPDATE ON blog.passwords TO blog2@'10.94.%'"
before=$(described blog1) PASSWORD=second-secret
copies blog2 blog1
rolls_back
same "the spare account" "$before" "$(described blog1)"
same "files with a password or a hash" "" "$(grep -rlE 'second-secret|\*[0-9A-F]{40}|[$]A[$]0' state plan.json)"

sql "CREATE USER blog1@elsewhere"
run run p.lua --from blog2 --to blog1
exits 5 "a host part that only the spare user has"
finish
