#!/usr/bin/env bash
# The special cases of --take-back. accidents_long_test.sh has the generated ones.
# shellcheck disable=SC2317  # run_cases calls the functions
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/backups/accidents.sh"

SCHEMA=take_back_1
client() { /usr/bin/mariadb --no-defaults --skip-ssl -uroot -S "$LAB_HA_DIR/db1/run/mysqld/mysqld.sock" "$@"; }
script() { follow db1 'binary-mode <'; }
is_refused() { ! script 2>refusal && { grep -q "$1" refusal || ! cat refusal; }; }
take_back() { ha recover --target db3 --into /var/lib --take-back "$@"; }
values() { sql db1 "USE app; $1" | paste -sd ' '; }

# Later rows refer to what the accident has added, and a column is gone.
later_children() {
  local wrong
  succeeds backup
  sql db1 "USE app; CREATE TABLE tree (id INT PRIMARY KEY, up INT, FOREIGN KEY (up) REFERENCES tree (id) ON DELETE CASCADE);
    CREATE TABLE leaf (id INT PRIMARY KEY, tree INT, FOREIGN KEY (tree) REFERENCES tree (id) ON DELETE CASCADE);
    CREATE TABLE wide (id INT PRIMARY KEY, a INT, b INT); INSERT INTO wide VALUES (1, 1, 1), (2, 2, 2), (3, 3, 3)"
  wrong=$(commit db1 "USE app; BEGIN; INSERT INTO tree VALUES (1, NULL), (2, 1), (3, 2), (4, 1), (5, NULL);
    UPDATE wide SET a = 0 WHERE id < 3; DELETE FROM wide WHERE id = 3; COMMIT")
  sql db1 "USE app; INSERT INTO leaf VALUES (1, 3); ALTER TABLE wide DROP b; UPDATE wide SET a = 9 WHERE id = 2"
  succeeds archive_logs
  long plan --save plan.json mysql_ha.recover --target db3 --into /var/lib --take-back "$wrong"
  exits 10 "the plan"
  mentions "TAKE BACK"
  long run --as-planned plan.json
  exits 2 "the run"
  mentions "app.tree  0 to insert, 0 to update, 2 to delete, 0 as before, 3 left (has children: 3)"
  mentions "app.wide  1 to insert, 1 to update, 0 to delete, 0 as before, 1 left (changed since: 1)"
  script
  same "the rows" "1,2,3 3 1,9,3" "$(sql db1 "USE app; SELECT GROUP_CONCAT(id ORDER BY id) FROM tree; SELECT tree FROM leaf;
    SELECT GROUP_CONCAT(a ORDER BY id) FROM wide" | paste -sd ' ')"
}

interrupted() {
  local wrong step
  succeeds backup
  sql db1 "CREATE VIEW app.shown AS SELECT * FROM app.item; CREATE TABLE app.tag (id INT PRIMARY KEY, name TEXT, UNIQUE (name(2)));
    INSERT INTO app.tag VALUES (1, 'one'), (2, 'two')"
  wrong=$(commit db1 "SET binlog_format = MIXED; BEGIN; UPDATE app.shown SET text = CONCAT(text, '+'); DELETE FROM app.tag; COMMIT")
  sql db1 "INSERT INTO app.tag VALUES (3, 'only')"
  for step in 1 2 3 4 5 6; do
    add db1 "kept$step" >/dev/null
    wrong+=,$(add db1 wrong)
  done
  killed_in "write the script" run mysql_ha.recover --target db3 --into /var/lib --take-back "$wrong"
  long resume last --rollback --yes
  same "what a rollback leaves" "" "$(sql db1 "SHOW DATABASES LIKE 'take_back%'")$(leftovers db3)"
  killed_in "copy the accident" run mysql_ha.recover --target db3 --into /var/lib --take-back "$wrong"
  for step in "find the changed rows" "load the tables" "write the script"; do
    start resume last
    meanwhile grep -rqs --include=journal.jsonl "\"k\":\"intent\".*\"step\":\"$step\"" state
    [[ $step != find* ]] || meanwhile test -e "$LAB_HA_DIR/db3/var/lib/mysql.private-1/step"
    kill_started
  done
  long resume last
  exits 2 "the last resume"
  mentions "app.tag  1 to insert, 0 to update, 0 to delete, 0 as before, 1 left (unique key: 1)"
  sql db1 "CREATE TRIGGER app.late BEFORE UPDATE ON app.item FOR EACH ROW SET NEW.text = 'fired'"
  holds "a new trigger" is_refused "a new trigger"
  sql db1 "DROP TRIGGER app.late; CREATE TABLE app.note (id INT PRIMARY KEY, item INT, FOREIGN KEY (item) REFERENCES item (id))"
  holds "a new foreign key" is_refused "definition of a table has changed"
  sql db1 "DROP TABLE app.note; SET GLOBAL read_only = ON"
  holds "a server that is no longer the primary" is_refused "read-only"
  sql db1 "SET GLOBAL read_only = OFF"
  script
  same "the rows" "a,b,kept1,kept2,kept3,kept4,kept5,kept6 two,only" "$(items db1) $(sql db1 'SELECT GROUP_CONCAT(name ORDER BY id) FROM app.tag')"
  sql db1 "DELETE FROM app.tag WHERE id = 2"
  script
  same "a row is restored only once" only "$(sql db1 'SELECT name FROM app.tag')"
  replica_follows
}

is_running() { [[ -n $(sql db1 "SELECT id FROM information_schema.processlist WHERE info LIKE '$1'") ]]; }
# beside_writer STATEMENT PATTERN [UNRELATED]: commits the statement once the script is in one like the pattern. The
# unrelated statements run before that, and must not wait.
beside_writer() {
  local writer waiting
  rm -f statements written && mkfifo statements
  client -nN <statements >written &
  writer=$!
  exec 7>statements
  echo "BEGIN; $1; SELECT 'written';" >&7
  wait_until test -s written
  script 7>&- &
  waiting=$!
  wait_until is_running "$2"
  holds "unrelated writes" sql db1 "SET innodb_lock_wait_timeout = 1; ${3:-DO 0}"
  echo "COMMIT;" >&7
  exec 7>&-
  wait $writer $waiting
}

# The script waits for a writer, and then sees what that one has committed.
concurrent() {
  succeeds backup
  succeeds recover --target db1 --into /var/lib --take-back "$(commit db1 "UPDATE app.item SET text = 'wrong'")"
  beside_writer "UPDATE app.item SET text = 'later' WHERE id = 2" 'SELECT COUNT(*) INTO%STRAIGHT_JOIN%FOR UPDATE'
  same "the rows" a,later "$(items db1)"
  same "the list" "changed since b wrong later" "$(sql db1 "SELECT CONCAT_WS(' ', reason, JSON_VALUE(row_before, '\$.text'),
    JSON_VALUE(row_after, '\$.text'), JSON_VALUE(row_now, '\$.text')) FROM $SCHEMA.left_rows")"
  sql db1 "CREATE TABLE app.note (id INT PRIMARY KEY AUTO_INCREMENT, item INT, code INT UNIQUE, FOREIGN KEY (item) REFERENCES item (id));
    INSERT INTO app.note VALUES (10, 1, 10), (20, 2, 20)"
  succeeds recover --target db1 --into /var/lib --take-back "$(commit db1 'DELETE FROM app.note')"
  # The check of the foreign key would lock a gap, and the script would wait before its proof.
  beside_writer "SET foreign_key_checks = 0; DELETE FROM app.item WHERE id = 2" 'SELECT COALESCE(SUM(%parent%' \
    "INSERT INTO app.note VALUES (NULL, 1, 30), (15, NULL, 15); INSERT INTO app.item (text) VALUES ('new')"
  same "the notes, of which one has lost its parent" 10,15,30 "$(values 'SELECT GROUP_CONCAT(code ORDER BY code) FROM note')"
  succeeds recover --target db1 --into /var/lib --take-back "$(commit db1 'DELETE FROM app.note WHERE id < 20')"
  beside_writer "INSERT INTO app.note VALUES (16, NULL, 15)" 'INSERT INTO _app_._note_%'
  same "a value that is taken meanwhile" "10 16 unique key" \
    "$(values 'SELECT id FROM note WHERE code < 30 ORDER BY id; SELECT reason FROM take_back_3.left_rows')"
}

# While a trigger of the script waits, other clients write the tables that it writes.
concurrent_triggers() {
  succeeds backup
  sql db1 "USE app; CREATE TABLE audit (id INT PRIMARY KEY AUTO_INCREMENT, text CHAR(9));
    CREATE TABLE total (id INT PRIMARY KEY, items INT); INSERT INTO total VALUES (1, 2);
    CREATE TRIGGER counted BEFORE INSERT ON item FOR EACH ROW UPDATE total SET items = items + 1 WHERE id = 1;
    CREATE TRIGGER noted AFTER INSERT ON item FOR EACH ROW INSERT INTO audit (text) VALUES (NEW.text)"
  succeeds recover --target db1 --into /var/lib --take-back "$(commit db1 'DELETE FROM app.item')"
  beside_writer "UPDATE app.total SET items = 10 WHERE id = 1" 'UPDATE total%' "INSERT INTO app.audit (text) VALUES ('other')"
  same "the rows" "a,b 10 other" "$(items db1) $(values 'SELECT items FROM total; SELECT text FROM audit')"
}

# A backfill has one session. Other sessions write another table, and another column of the same rows.
range() {
  local id gtids range
  sql db1 "USE app; CREATE TABLE plan (id INT PRIMARY KEY, state CHAR(9), visits INT);
    INSERT INTO plan VALUES (1, 'active', 0), (2, 'active', 0), (3, 'active', 0)"
  succeeds backup
  cat >other <<SCRIPT
"$LAB_HA_SQL" db1 "INSERT INTO app.item (text) VALUES ('order'); UPDATE app.plan SET visits = visits + 1"
SCRIPT
  gtids=$(add db1 c)
  for id in 1 2 3; do
    echo "UPDATE app.plan SET state = 'cancelled' WHERE id = $id;"
    ((id == 3)) || echo "system sh other"
  done | client
  id=${gtids##*[-:]}
  range=${gtids%"$id"}$((id + 1))..${gtids%"$id"}$((id + 7))
  take_back "$range" --yes
  exits 3 "a range with other sessions"
  mentions "Which of these 7 transactions"
  mentions "app.item"
  long resume last --rollback --yes
  take_back "$range" --table app.plan
  exits 3 "the other sessions on the named table"
  mentions "Which of these 5 transactions"
  rm -rf state
  refuses "no transaction in the range names app.nothing" --into /var/lib --take-back "$range" --table app.nothing
  echo '{"the transactions": "the first kind"}' >kind.json
  take_back "$range" --answers kind.json
  exits 0 "the first kind"
  mentions "app.plan  0 to insert, 3 to update, 0 to delete, 0 as before, 0 left"
  script
  same "the rows" "a,b,c,order,order 3 6" "$(items db1) $(values "SELECT SUM(state = 'active') FROM plan; SELECT SUM(visits) FROM plan")"
}

# The backup is of db2, whose row differs in a column that the accident does not set.
drift() {
  sql db1 "USE app; CREATE TABLE user (id INT PRIMARY KEY, plan CHAR(9), email CHAR(9)); INSERT INTO user VALUES (1, 'paid', 'right')"
  replica_follows
  locally db2 "UPDATE app.user SET email = 'stale'"
  succeeds backup --from db2
  take_back "$(commit db1 "SET binlog_format = MIXED; UPDATE app.user SET plan = 'free'")"
  exits 0 "a logged statement"
  script
  same "the row" "paid right" "$(values 'SELECT plan FROM user; SELECT email FROM user')"
  sql db1 "INSERT INTO app.user VALUES (2, 'paid', 'right')"
  replica_follows
  locally db2 "UPDATE app.user SET email = 'stale'"
  succeeds backup --from db2
  take_back "$(commit db1 "SET binlog_format = ROW; UPDATE app.user SET plan = 'free' WHERE id = 2")"
  exits 2 "logged rows"
  mentions "the backup disagrees with the log about rows of app.user (1)"
  same "the schemas" take_back_1 "$(sql db1 "SHOW DATABASES LIKE 'take_back%'")"
}

triggers() {
  succeeds backup
  sql db1 "USE app; CREATE TABLE rental (id INT PRIMARY KEY, day DATE); INSERT INTO rental VALUES (1, '2020-01-01'), (2, '2020-01-02');
    CREATE TABLE total (id INT PRIMARY KEY, rentals INT); INSERT INTO total VALUES (1, 2), (2, 7);
    CREATE TABLE film (id INT PRIMARY KEY); INSERT INTO film VALUES (1); CREATE TABLE search (id INT) ENGINE = MyISAM;
    CREATE TRIGGER today BEFORE INSERT ON rental FOR EACH ROW SET NEW.day = CURDATE();
    CREATE TRIGGER counted AFTER INSERT ON rental FOR EACH ROW UPDATE total SET rentals = rentals + 1 WHERE id = 1;
    CREATE TRIGGER indexed AFTER INSERT ON film FOR EACH ROW INSERT INTO search VALUES (NEW.id);
    CREATE TRIGGER again BEFORE UPDATE ON rental FOR EACH ROW SET NEW.day = CURDATE()"
  take_back "$(commit db1 'BEGIN; DELETE FROM app.rental; DELETE FROM app.film; COMMIT')"
  exits 2 "a trigger that writes without transactions"
  mentions "app.film  0 to insert, 0 to update, 0 to delete, 0 as before, 1 left (trigger: 1)"
  mentions "Triggers write app.total."
  holds "no second file" test ! -e "$LAB_HA_DIR/db1/var/lib/opshost-$SCHEMA/review.sql"
  holds "triggers that allow no old value" is_refused "a trigger changes the rows of app.rental"
  same "it has rolled back" "0 9" "$(values 'SELECT COUNT(*) FROM rental; SELECT SUM(rentals) FROM total')"
  sql db1 "DROP TRIGGER app.again; DROP TRIGGER app.indexed"
  script
  same "the rows" "2020-01-01 2020-01-02 2 7 1" \
    "$(values 'SELECT day FROM rental ORDER BY id; SELECT rentals FROM total ORDER BY id; SELECT id FROM film')"
}

keys() {
  local wrong long_key=', UNIQUE (a, b)'
  is_mariadb || long_key=
  sql db1 "USE app; CREATE TABLE member (team INT, id INT, role CHAR(9), PRIMARY KEY (team, id));
    INSERT INTO member VALUES (1, 1, 'x'), (1, 2, 'x');
    CREATE TABLE span (id INT PRIMARY KEY, low INT, high INT, CHECK (low < high)); INSERT INTO span VALUES (1, 5, 9);
    CREATE TABLE link (id INT PRIMARY KEY, a VARCHAR(700), b VARCHAR(700) $long_key) CHARSET utf8mb4; INSERT INTO link VALUES (1, 'a', 'b');
    CREATE TABLE part (id INT PRIMARY KEY, link INT, FOREIGN KEY (link) REFERENCES link (id) ON DELETE CASCADE);
    INSERT INTO part VALUES (1, 1)"
  succeeds backup
  wrong=$(commit db1 "USE app; BEGIN; UPDATE member SET team = 2; UPDATE span SET low = 0; DELETE FROM link; COMMIT")
  sql db1 "USE app; UPDATE member SET role = 'y' WHERE id = 2; UPDATE span SET high = 3; INSERT INTO link VALUES (2, 'c', 'd')"
  succeeds backups --table app.part
  holds "the search finds the cascade" grep -q " $wrong " "$TMPDIR/stdout"
  mentions "updates and deletes of app.link"
  take_back "$wrong"
  exits 2 "the run"
  mentions "app.member  1 to insert, 0 to update, 1 to delete, 0 as before, 2 left (changed key: 1, changed since: 1)"
  mentions "app.span  0 to insert, 0 to update, 0 to delete, 0 as before, 1 left (changed since: 1)"
  script
  same "the rows" "11x 22y 1" "$(values 'SELECT CONCAT(team, id, role) FROM member ORDER BY id; SELECT link FROM part')"
}

bad_input() {
  local first drop
  succeeds backup
  first=$(add db1 c)
  drop=$(commit db1 'DROP TABLE app.item')
  succeeds archive_logs
  refuses "add --into" --take-back "$first"
  refuses "leave out --before" --into /var/lib --take-back "$first" --before "$first"
  refuses "takes GTIDs and ranges" --into /var/lib --take-back "$first,yesterday"
  refuses "leave out --table" --into /var/lib --take-back "$first" --table app.item
  refuses "earlier transaction first" --into /var/lib --take-back "$drop..$first"
  refuses "no usable log" --into /var/lib --take-back "$first..${drop}99"
  ha recover --target db3 --into /var/lib --take-back "$drop"
  exits 2 "a dropped table"
  mentions "have dropped or altered app.item"
  ha recover --target db3 --into /var/lib --take-back "$first" --test
  exits 0 "a test"
  same "what both have left" "" "$(sql db1 "SHOW DATABASES LIKE 'take_back%'")$(leftovers db3)"
  ha recover --target db3 --into /var/lib --take-back "$first"
  exits 2 "a table that was dropped later"
  mentions "1 left (changed definition: 1)"
  sql db1 'CREATE TABLE app.old (id INT PRIMARY KEY)'
  first=$(commit db1 'INSERT INTO app.old VALUES (1)')
  sql db1 'CREATE TABLE app.new (id INT PRIMARY KEY)'
  take_back "$first,$(commit db1 'INSERT INTO app.new VALUES (1)')" --test
  exits 2 "a table that a kept transaction creates"
  mentions "the rows of app.new are not taken back"
  is_mysql8 || return 0
  sql db1 "CREATE TABLE app.typed (id INT PRIMARY KEY, j JSON); INSERT INTO app.typed VALUES (1, JSON_ARRAY(1.50)), (2, '[1.5]')"
  ha recover --target db3 --into /var/lib --take-back "$(commit db1 'DELETE FROM app.typed')"
  exits 2 "a value that SQL cannot carry"
  mentions "1 to insert, 0 to update, 0 to delete, 0 as before, 1 left (not exact: 1)"
}

run_cases later_children interrupted concurrent concurrent_triggers range drift triggers keys bad_input
