#!/usr/bin/env bash
# A take-back restores the columns that no later write has changed, and keeps those of a key or a check together.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/backups/traps.sh"

new_cluster
sql db1 "CREATE TABLE app.product (id INT PRIMARY KEY, name VARCHAR(9), stock INT, low INT, high INT, cap INT, shelf INT,
    box INT, label INT AS (box * 2) STORED, UNIQUE (name), UNIQUE (shelf, label), CHECK (low <= high), CHECK (high <= cap));
  INSERT INTO app.product (id, name, stock, low, high, cap, shelf, box) VALUES (1, 'a', 9, 5, 6, 7, 1, 1),
    (2, 'b', 9, 5, 6, 7, 2, 2), (3, 'c', 9, 5, 6, 7, 3, 3), (4, 'd', 9, 5, 6, 7, 4, 4), (5, 'e', 9, 5, 6, 7, 5, 5)"
succeeds backup
products() { sql db1 "SELECT CONCAT_WS(',', name, stock, low, high, cap, shelf, box) FROM app.product ORDER BY id" | xargs; }
listed() {
  sql db1 "SELECT CONCAT(CONCAT_WS(': ', reason, contested_columns), ';') FROM take_back_1.left_rows ORDER BY row_id" | xargs
}

wrong=$(commit db1 "UPDATE app.product SET name = CONCAT('x', id), stock = 100, low = 0, high = 0, cap = 0, shelf = 0")
sql db1 "UPDATE app.product SET stock = 99 WHERE id = 1; UPDATE app.product SET cap = 1 WHERE id = 2;
  UPDATE app.product SET box = 8 WHERE id = 3"
ha recover --target db3 --into /var/lib --take-back "$wrong"
exits 2 "a run with contested columns"
mentions "app.product  0 to insert, 2 to update, 0 to delete, 0 as before, 3 left (partly restored: 3)"
command=$(cat "$TMPDIR/stdout" "$TMPDIR/stderr" | sed -n 's/^.*  on db1: //p')

# The row 4 keeps its new name. So it does not need its old one, and the row 5 cannot get its own back.
sql db1 "UPDATE app.product SET name = 'e' WHERE id = 4; INSERT INTO app.product (id, name) VALUES (6, 'd')"
for attempt in first second; do
  holds "the $attempt call reports the further row" \
    grep -q "committed, but further rows are only partly restored" <(on db1 sh -c "$command" 2>&1 && echo passed)
  same "the rows" "a,99,5,6,7,1,1 b,9,0,0,1,2,2 c,9,5,6,7,0,8 e,9,5,6,7,4,4 x5,100,0,0,0,0,5 d" "$(products)"
  same "the list" "partly restored: stock; partly restored: cap, high, low; partly restored: box, label, shelf;\
 partly restored: name; unique key;" "$(listed)"
done
finish
