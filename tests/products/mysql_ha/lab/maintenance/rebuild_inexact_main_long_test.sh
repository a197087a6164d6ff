#!/usr/bin/env bash
# A rebuild by dump that changes values says so, also if a resume ends it.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/maintenance/support.sh"
source "$OPSHOST_SOURCE/tests/products/mysql_ha/lab/maintenance/rebuild.sh"

diverge
sql db1 "CREATE TABLE app.place (id INT PRIMARY KEY, east FLOAT, text LONGTEXT);
  INSERT INTO app.place VALUES (1, 116.40739, REPEAT(CHAR(39), 200000))"
has_place() { [[ $(sql "$1" 'SELECT COUNT(*) FROM app.place' 2>&1) == 1 ]]; }
wait_until has_place db2
wait_until has_place db3
packet=$(sql db3 'SELECT @@GLOBAL.max_allowed_packet')
sql db3 'SET GLOBAL max_allowed_packet = 262144'
long plan mysql_ha.rebuild --target db3 --method dump
exits 10 "the plan"
long run --yes mysql_ha.rebuild --target db3 --method dump
exits 2 "a dump that the target would refuse"
mentions "FLOAT values of app.place are rounded to 6 digits"
holds "the warning comes while the data is untouched" has_old_data

sql db3 "SET GLOBAL max_allowed_packet = $packet"
long resume last --yes
exits 2 "a copy that is not exact"
mentions "db3 is not an exact copy of db2: in the dump, FLOAT values of app.place are rounded to 6 digits"
is_rebuilt "after the rebuild"
finish
