# shellcheck shell=bash
# Sourced by the tests of examples/runbooks/compose.lua with a database in a container. All that they compare comes from
# Docker and from the database's own client.
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/nodes.sh"
export OPSHOST_INVENTORY=$PWD/hosts.ini
cp "$OPSHOST_SOURCE/examples/runbooks/compose.lua" .

# shellcheck disable=SC2034  # for the tests
readonly RELEASE=(compose.lua --host dk1 --backups /var/backups/shop) IMAGE=127.0.0.1:5000/shop \
  DISCARD="undo: compose /srv/shop/up/later writes=discard" \
  OLD="items orders; 1 kettle 2 lamp 3 茶" NEW="invoices items orders; 1 KETTLE 2 LAMP 3 茶"

shop() { on dk1 "cd /srv/shop; $1"; }
compose() { shop "docker compose --progress quiet $1"; }
mentions() { holds "it mentions: $1" grep -qF -- "$1" "$TMPDIR/stderr"; }
shows() { holds "it shows: $1" grep -qF -- "$1" "$TMPDIR/stdout"; }

# write_project PRODUCT VARIABLE...: the database has no published port, and shares .env with the application.
write_project() {
  product=$1
  on dk1 'mkdir -p /srv/shop/faults; cat >/srv/shop/compose.yml' <<END
services:
  web:
    image: $IMAGE:\${TAG}
    env_file: .env
    volumes: ["./faults:/faults:ro", "uploads:/uploads"]
    depends_on: [db]
  db:
    image: lab/$product:1
    env_file: .env
    volumes: ["data:/var/lib/$([[ $product == postgres ]] && echo postgresql/data || echo mysql)"]
volumes: { data: {}, uploads: {} }
END
  printf '%s\n' TAG=1 "APP_DATABASE='$product db shop app lab-app'" "${@:2}" | shop 'cat >.env'
}

# sql STATEMENTS: from a container of its own, because the application may be stopped.
sql() {
  shop "docker run --rm -i --network shop_default -e APP_DATABASE='$product db shop app lab-app' lab/app:1 \
    sh -c '/app/sql \"\$(cat)\"'" <<<"$1"
}
await_database() {
  local deadline=$((SECONDS + 180))
  until sql 'SELECT 1' >/dev/null 2>&1; do ((SECONDS < deadline)) || sql 'SELECT 1'; done
}

# In MySQL and MariaDB the migration breaks the view.
start_project() {
  compose 'up --detach'
  await_database
  sql "CREATE TABLE orders (id INT PRIMARY KEY, item VARCHAR(20) NOT NULL);
    INSERT INTO orders VALUES (1, 'kettle'), (2, 'lamp'), (3, '茶'); CREATE VIEW items AS SELECT item FROM orders"
}

database() {
  await_database
  echo "$(sql "SELECT table_name FROM information_schema.tables WHERE table_schema IN ('shop', 'public')
    AND table_name IN ('invoices', 'items', 'orders')" | sort | xargs);" \
    "$(sql 'SELECT * FROM orders ORDER BY id' | xargs)"
}
application() { shop 'docker exec shop-web-1 wget -qO- http://127.0.0.1:8080/' 2>/dev/null || echo down; }
# serves RELEASE DATABASE
serves() {
  same "the application" "release $1" "$(application)"
  same "the database" "$2" "$(database)"
}

# refused WHAT TEXT ARGUMENT...: the run stops with that text, and has sent no change.
refused() {
  long run "${RELEASE[@]}" "${@:3}"
  exits 5 "$1"
  mentions "$2"
  same "its changes" "" "$(changes_of last)"
}

# fails_early WHAT TEXT: the trial of the backup fails with that text.
fails_early() {
  local dumps
  dumps=$(on dk1 'ls /var/backups/shop 2>/dev/null || :')
  long run "${RELEASE[@]}" --tag 2
  exits 2 "$1"
  mentions "$2"
  same "the application and its tag" "release 1 TAG=1" "$(application) $(shop 'grep ^TAG .env')"
  same "the dumps" "$dumps" "$(on dk1 'ls /var/backups/shop')"
  same "the throw-away containers" "" "$(trials)"
  long resume last --rollback --yes
  exits 0 "its rollback"
}
trials() { on dk1 'docker ps --all --filter name=opshost-trial --format "{{.State}}"'; }

# killed_when CONDITION ARGUMENT...: runs opshost, and kills it once the function CONDITION succeeds.
killed_when() {
  local pid
  "$OPSHOST" "${@:2}" >"$TMPDIR/stdout" 2>"$TMPDIR/stderr" &
  pid=$!
  until "$1" || ! kill -0 "$pid" 2>/dev/null; do sleep 0.5; done
  status=0
  # shellcheck disable=SC2034  # for `exits`
  { kill -KILL "$pid" || true; wait "$pid"; } 2>/dev/null || status=$?
  exits 137 "killed when it $1"
}
migrates() { [[ -n $(on dk1 'docker ps -q --filter name=opshost-srv-shop-migrate') ]]; }

# replays RECORDING: of the release of the tag 2.
replays() {
  cat >replay_test.lua <<END
local t = require "ops.test"
t.test("the release", function(site)
  site:replay "$1"
  site:run({ "compose.lua", host = "dk1", backups = "/var/backups/shop", tag = "2" }, { inventory = "hosts.ini" })
  t.equal(site:differences(), {})
end)
END
  long test replay_test.lua
  exits 0 "the replay of its recording"
}

# Plans, runs, runs again, rolls back, fails, and is killed.
release_and_roll_back() {
  long plan --page --save plan.json "${RELEASE[@]}" --tag 2
  exits 10 "the plan"
  shows "back up shop in /var/backups/shop"
  shows "shop_uploads"
  same "parts that are not planned" "" "$(grep 'not planned' "$TMPDIR/stdout")"
  long run --as-planned plan.json --record release.rec
  exits 0 "the release"
  replays release.rec
  serves 2 "$NEW"
  same "the dumps" "600 release.sql.gz" "$(on dk1 'stat -c "%a %n" /var/backups/shop/*' | sed 's|/.*-||')"
  long plan "${RELEASE[@]}" --tag 2
  exits 0 "the second plan has no changes"

  sql "INSERT INTO orders VALUES (4, 'late order')"
  long resume last --rollback --yes
  exits 3 "a rollback asks about the late order"
  long resume last --rollback --answer "$DISCARD"
  exits 0 "the rollback"
  shows "does not restore the volumes shop_uploads"
  serves 1 "$OLD"
  holds "a dump has the late order" on dk1 'zcat /var/backups/shop/*-rollback.sql.gz | grep -q "late order"'

  long run "${RELEASE[@]}" --tag 3 --on-failure rollback
  mentions "migration 3: duplicate key"
  serves 1 "$OLD"

  shop 'touch faults/migration-hangs'
  killed_when migrates run "${RELEASE[@]}" --tag 2
  same "the application" down "$(application)"
  shop 'rm faults/migration-hangs'
  long resume last
  exits 0 "the resume"
  serves 2 "$NEW"
  long run "${RELEASE[@]}" --tag 2
  exits 0 "a second run"
  same "its changes" "" "$(changes_of last)"
}
