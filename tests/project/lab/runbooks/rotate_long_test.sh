#!/usr/bin/env bash
# rotate.lua with nginx and MariaDB. A resume gives the second host the password of the first, and no request fails.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/project/lab/runbooks/shop.sh"

for name in new other; do
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=$name.shop.test -keyout $name.key \
    -out $name.crt 2>/dev/null
done
# Each web server's certificate, and the account with which its API has just logged in.
in_use() {
  for address in "$LAB_NODE1" "$LAB_NODE2"; do
    openssl s_client -connect "$address:443" </dev/null 2>/dev/null | sed -nE 's/^subject=CN ?= ?([a-z]+).*/\1/p'
    get "http://$address:9000/"
  done | xargs
}
logs_in() { mariadb --no-defaults --host="$LAB_NODE1" --user="$1" --password="$2" --execute='SELECT 1 FROM shop.orders' &>/dev/null; }
old_account() { if logs_in api1 lab-api1; then echo open; else echo locked; fi; }
password_on() { on "$1" 'my_print_defaults --defaults-file=/etc/api.cnf client' | sed -n 's/^--password=//p'; }
rolls_back() {
  long resume last --rollback --yes
  exits 0 "$1"
  same "what is in use" "old api1 old api1" "$(in_use)"
  same "the old account" open "$(old_account)"
  same "the new account" "" "$(sql "SELECT user FROM mysql.user WHERE user = 'api2'")"
}

start_client "http://$LAB_DK1/" "http://$LAB_NODE1:9000/"
long run rotate.lua --certificate new.crt --key other.key
exits 2 "a key of another certificate"
mentions "key values mismatch"
rolls_back "its rollback"

fault node2 api-rejects
long run rotate.lua --certificate new.crt --key new.key
exits 2 "the API of the second host fails"
same "the old account" open "$(old_account)"
password=$(password_on node1)
repair node2 api-rejects
long resume last
exits 0 "the resume"
same "what is in use" "new api2 new api2" "$(in_use)"
same "the passwords" "$password $password" "$(password_on node1) $(password_on node2)"
holds "the password works" logs_in api2 "$password"
same "the old account" locked "$(old_account)"
same "the password in the journals" "" "$(grep -lF -- "$password" "$OPSHOST_STATE"/runs/*/journal.jsonl)"
rolls_back "the rollback of the finished rotation"

# The first step fails between its two changes.
sql "REVOKE GRANT OPTION ON *.* FROM operator"
long run rotate.lua --certificate new.crt --key new.key
exits 2 "the GRANT fails after CREATE USER"
on node1 'mariadb --execute="GRANT USAGE ON *.* TO operator WITH GRANT OPTION"'
long resume last --in-doubt retry
exits 0 "the resume sends the GRANT, although the account exists"
same "what is in use" "new api2 new api2" "$(in_use)"
holds "another run has another password" test "$(password_on node1)" != "$password"
stop_client
finish
