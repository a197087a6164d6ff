#!/usr/bin/env bash
# everyday.mysql_account, judged by the server's own client.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state SOCKET=$LAB_MYSQL_PRIMARY_SOCKET PASSWORD="first'secret\\ of more than 32 characters"

client() { MYSQL_TEST_LOGIN_FILE=/dev/null mysql --no-defaults --socket "$LAB_MYSQL_PRIMARY_SOCKET" -NB "$@"; }
sql() { client --user root --execute "$1"; }
login() { MYSQL_PWD=$1 client --user "o'neil" --execute "SELECT 'works'" 2>/dev/null || echo denied; }
granted() { sql "SHOW GRANTS FOR 'o''neil'" | sed -E 's/^GRANT (.*) TO .*/\1/; s/`//g' | grep -v ^USAGE | sort | paste -sd ';'; }
# account FUNCTION OPTIONS
account() {
  cat >p.lua <<END
local accounts, password = require "everyday.mysql_account", require("ops.secret").env "PASSWORD"
return require("ops.procedure").define { summary = "Account", uses = { mysql = "change" }, run = function(ctx)
  accounts.$1(ctx, require("mysql").connect { user = "root", socket = os.getenv "SOCKET" }, "o'neil", { $2 })
end }
END
}
applies() {
  run plan --save plan.json p.lua
  exits 10 "$1: the plan"
  run run --as-planned plan.json
  exits 0 "$1"
  run plan p.lua
  exits 0 "$1: the second plan"
}
rolls_back() {
  run resume last --rollback --yes
  exits 0 "$1"
}
refused() {
  run run p.lua
  holds "refused: $1" grep -qF -- "$1" "$TMPDIR/stderr"
}
trap 'sql "DROP USER IF EXISTS \"o'\''neil\"; DROP DATABASE IF EXISTS billing"' EXIT
sql 'CREATE DATABASE billing; CREATE TABLE billing.passwords (id INT)'

account present 'password = password,
  grants = { ["billing.*"] = "insert,  select", ["billing.passwords"] = "update", ["*.*"] = "replication client" }'
applies "a new account"
rolls_back "its rollback"
same "the login" denied "$(login "$PASSWORD")"
applies "a new account again"
same "the login" works "$(login "$PASSWORD")"
before=$(granted)

account present 'grants = { ["billing.*"] = "all, grant option" }'
applies "other grants"
same "the grants" "ALL PRIVILEGES ON billing.*" "$(granted)"
rolls_back "their rollback"
same "the grants" "$before" "$(granted)"

account present 'locked = true'
applies "a lock"
same "the login" denied "$(login "$PASSWORD")"
account present 'password = password'
run plan p.lua
exits 0 "without the option, the lock stays"
account present 'locked = true'
rolls_back "its rollback"
same "the login and the grants" "works $before" "$(login "$PASSWORD") $(granted)"

old=$PASSWORD PASSWORD=second-secret
account present 'password = password'
run plan --page p.lua
holds "the plan names what stays" grep -qF "the old password of o'neil@%" <(tr -s ' \n' ' ' <"$TMPDIR/stdout")
applies "a new password"
same "the logins" "denied works" "$(login "$old") $(login "$PASSWORD")"
same "files with a password or a hash" "" "$(grep -rlE 'second-secret|32 characters|\*[0-9A-F]{40}|[$]A[$]0' state plan.json)"

restrictions() {
  run eval "print(require('everyday.mysql_account').read(require('mysql').connect { user = 'root', socket = '$SOCKET' },
    [[o'neil]]).restrictions)"
  prints "$1"
}
restrictions nil
sql "ALTER USER 'o''neil' REQUIRE SSL WITH MAX_USER_CONNECTIONS 5"
restrictions "ssl_type ANY, max_user_connections 5"
sql "ALTER USER 'o''neil' REQUIRE NONE"

account present 'grants = { ["billing.*"] = "SELECT ON *.* TO x; --" }'
refused "is not in SHOW PRIVILEGES"
sql "GRANT SELECT (id) ON billing.passwords TO 'o''neil'"
account present 'grants = {}'
refused "has a grant that is not on databases or tables"
account absent ""
SOCKET=$LAB_MYSQL_REPLICA_SOCKET refused "connect to the primary"
applies "no account"
same "the login" denied "$(login "$PASSWORD")"
finish
