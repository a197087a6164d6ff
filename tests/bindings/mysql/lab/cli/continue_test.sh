#!/usr/bin/env bash
# Statements in a step: what a session has lost is never taken for done, and what is committed is never sent again.
# opshost: any version
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"

sql() { MYSQL_TEST_LOGIN_FILE=/dev/null mysql --no-defaults --loose-skip-ssl --socket "$LAB_MYSQL_PRIMARY_SOCKET" --user root --batch --skip-column-names --execute "$1"; }
rows() { same "the rows" "$1" "$(sql 'SELECT n FROM continued.t ORDER BY n' | xargs)"; }

# fails BODY: a run of a step with that function, whose insert(…, 2) fails once.
fails() {
  sql 'DROP DATABASE IF EXISTS continued; CREATE DATABASE continued;
    CREATE TABLE continued.t (n INT) ENGINE = InnoDB; CREATE TABLE continued.gate (n INT PRIMARY KEY) ENGINE = InnoDB;
    INSERT INTO continued.gate VALUES (2)'
  procedure_2 'local db = require("mysql").connect { user = "root", socket = os.getenv "LAB_MYSQL_PRIMARY_SOCKET" }
local function insert(on, n)
  if n == 2 then on:execute "INSERT INTO continued.gate VALUES (2)" end
  return on:execute("INSERT INTO continued.t VALUES (?)", { n })
end
ctx:step("rows", function() '"$1"' end)'
  sed -i 's/uses = {/& mysql = "change",/' p.lua
  run run p.lua
  exits 2 "the run fails"
  sql 'DELETE FROM continued.gate'
}

fails 'local first = insert(db, 1); insert(db, 2); insert(db, 10 + first.affected)'
run resume last
exits 0 "a statement that the server has refused is sent again without a question"
rows "1 2 11"

fails 'db:transaction(function(transaction) insert(transaction, 1) end); insert(db, 2)'
run resume last
exits 0 "a committed transaction is finished"
rows "1 2"

fails 'insert(db, 0); db:transaction(function(transaction) insert(transaction, 1); insert(transaction, 2) end)'
run resume last
exits 0 "a transaction that was rolled back runs again"
rows "0 1 2"

fails 'insert(db, 0); db:session(function(session)
  session:execute "BEGIN"; insert(session, 1); insert(session, 2); session:execute "COMMIT" end)'
run resume last
exits 0 "the statements of an uncommitted transaction count as not sent"
rows "0 1 2"

fails 'db:session(function(session) session:execute "SET foreign_key_checks = 0"; insert(session, 1); insert(session, 2) end)'
run resume last --in-doubt retry
exits 3 "a setting of the session is gone"
mentions "a finished change was part of a session"
rows "1"

fails 'require("mysql").dump(db, "dump.sql", { databases = { "continued" } }); insert(db, 1); insert(db, 2)'
sed -i 's/\["local"\] = "destroy"//; /^local function sh/,/^end/d' p.lua
run abandon last --reason "the script has changed"
run run p.lua
exits 0 "a dump needs only mysql in uses"

sql 'DROP DATABASE continued'
finish
