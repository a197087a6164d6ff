#!/usr/bin/env bash
# The commonest failures side by side, as a CI log shows them. messages.txt has them as one text, so that they keep one
# form; SCREENS=write makes it again. Where a case follows a printed command, that command has to work as it is.
# shellcheck disable=SC2016  # for the shells of the hosts
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
here=$OPSHOST_SOURCE/tests/cli/failures
export SITE=$TMPDIR/site OPSHOST_SSH_TRANSPORT=openssh PATH=$here/bin:$PATH:/usr/sbin
umask 022
mkdir -p "$SITE/links" "$SITE/programs" "$HOME/.ssh"
# With a proxy, opshost neither resolves the names nor opens a socket.
printf 'ProxyCommand false\nUser deploy\n' >"$HOME/.ssh/config"

mkdir "$SITE/mysql"
mariadbd --no-defaults --datadir="$SITE/mysql" --socket="$SITE/mysql.sock" --skip-networking --skip-grant-tables \
  --skip-innodb --default-storage-engine=MyISAM --user="$(id -un)" 2>"$TMPDIR/mariadbd.log" &
database=$!
trap 'kill -s KILL "$database"' EXIT
coproc HOSTS { python3 -B "$here/hosts.py" "$SITE" web1 web2 web3 web4 web5; }
hosts_up() { echo up >&"${HOSTS[1]}" && read -r _ <&"${HOSTS[0]}"; }

# program NAME SCRIPT: a program of all hosts.
program() { printf '#!/bin/sh\n%s\n' "$2" >"$SITE/programs/$1" && chmod +x "$SITE/programs/$1"; }

# situation TITLE: a new site, whose programs succeed.
situation() {
  printf '\n=== %d. %s\n' "$((++number))" "$1" >>"$TMPDIR/messages"
  title=$1
  rm -rf "$OPSHOST_STATE" "$SITE"/web?/* ./*
  for name in migrate systemctl healthcheck pool; do program "$name" true; done
  hosts_up
}
number=0

# deploy BODY [FIELDS] [OPTIONS OF ctx:rolling]: deploy.lua, which runs BODY, from line 9 on, for each host.
deploy() {
  cat >deploy.lua <<LUA
local ensure, ops, procedure, ssh = require "ops.ensure", require "ops", require "ops.procedure", require "ssh"
return procedure.define { summary = "Deploy the shop", ${2:-}
  uses = { ssh = "change", ["local"] = "observe", mysql = "change" },
  params = { hosts = procedure.param.hosts { doc = "the web servers" } },
  run = function(ctx, p)
    ctx:rolling(p.hosts, { ${3:-serial = 1} }, function(name)
      local host = ssh.connect { host = name }
      local on, conf = ensure.on(ctx, host), os.getenv("SITE") .. "/" .. name .. "/shop.conf"
$1
    end)
    return ops and nil
  end }
LUA
}
readonly CONF='on:file(conf, "workers = 8\n", { name = "shop.conf" })'
readonly MIGRATE='ctx:step("migrate", function() host:run { "migrate", "--to", "42" } end)'
readonly UNDOABLE='ctx:step("migrate", { run = function() host:run { "migrate", "--to", "42" } end,
  undo = function() host:run { "migrate", "--to", "41" } end })'
readonly BROKEN='echo "applying 0042_add_index"; echo "ERROR: relation \"orders\" is locked" >&2
echo "HINT: another migration may be running" >&2; exit 1'

# kept WORDS...: adds the last command, and what it has said, to the text.
kept() {
  { echo "\$ opshost $*" && seen_stderr && echo "(exit code $status)"; } |
    sed -E "s/[0-9]{8}-[0-9]{6}-[0-9]{3}/RUN/g; s|$SITE/web[0-9]|/etc|g; s|$SITE|/run|g; s|$PWD|/srv/ops|g
      s|$HOME|~|g; s/pid [0-9]+/pid 1/g; s/opshost-[0-9a-f-]{8,}/opshost-ID/g; s/by [^ ]+@[^ ,]+/by alice@ops1/g
      s/([0-9]{4}-[0-9-]{5}[T ])?[0-9]{2}:[0-9]{2}:[0-9]{2}[.0-9]*Z?/HH:MM:SS/g; s/after 1[.0-9]*s/after 1s/
      s/ 0644 [^ :]+:[^ .]+/ 0644 root:root/
      s/succeeded [0-9.]+m?s ago/succeeded 1s ago/; s/h(0[0-9][0-9]|1[0-9][0-9]|200)/web\1/g" >>"$TMPDIR/messages"
}
fails() {
  run "$@"
  kept "$@"
}
# follow PATTERN [CODE]: runs the first printed command whose line matches.
follow() {
  local line
  line=$(grep -m 1 -E -- "$1" "$TMPDIR/stderr" | grep -o 'opshost [a-z]* .*') || line="opshost nothing-is-printed"
  eval "run ${line#opshost }"
  exits "${2:-0}" "$title: $line"
}

situation "A command fails"
deploy "$CONF $MIGRATE"
program migrate "$BROKEN"
fails run deploy.lua --hosts web1
program migrate true
follow 'To retry'

situation "A resume without the answer has to ask"
deploy "$CONF $MIGRATE"
program migrate "$BROKEN"
run run deploy.lua --hosts web1
fails resume last
program migrate true
follow '=retry'

situation "A command times out after it has printed lines"
deploy 'ctx:step("migrate", function() host:run({ "migrate", "--to", "42" }, { timeout = "1s" }) end)'
program migrate 'echo "applying 0042_add_index"; echo "waiting for a lock on orders"; exec sleep 60'
fails run deploy.lua --hosts web1

situation "The connection is lost during a command"
deploy "$CONF $MIGRATE"
program migrate '[ "$HOST" != web2 ] || { echo cut >&9; read -r _ <&9; }'
fails run deploy.lua --hosts web1,web2,web3
hosts_up
follow 'To continue'

situation "A host is unreachable"
deploy "$CONF"
fails run deploy.lua --hosts web1,web9,web3
follow 'continue without' 7

situation "The key is wrong"
deploy "$CONF"
fails run deploy.lua --hosts wrong-key

situation "The host key is unknown"
deploy "$CONF"
fails run deploy.lua --hosts new-host

situation "sudo needs a password"
deploy 'ctx:step("restart", function() host:run({ "systemctl", "restart", "shop" }, { as_user = "shop" }) end)'
program sudo 'echo "sudo: a password is required" >&2; exit 1'
fails run deploy.lua --hosts web1

situation "A health check times out, and the host stays drained"
deploy 'ctx:during("drained", { timeout = "1s",
  enter = function() host:run { "pool", "remove" } end, leave = function() host:run { "pool", "add" } end,
  verify = function()
    local check = host:read({ "healthcheck" }, { accept = { 0, 1 } })
    return check.exit_code == 0, check.stdout
  end }, function() '"$CONF"' end)'
program healthcheck '[ "$HOST" != web2 ] || { printf "503 Service Unavailable"; exit 1; }'
fails run deploy.lua --hosts web1,web2,web3

situation "A guard refuses"
deploy 'ctx:guard("two other hosts serve", function() return name == "web1", "web1 is down" end,
  function() '"$CONF"' end)'
fails run deploy.lua --hosts web1,web2,web3

situation "Several hosts fail alike"
deploy "$CONF $MIGRATE" "" 'serial = 3, max_fail = 2'
program migrate "$BROKEN"
fails run deploy.lua --hosts web1,web2,web3,web4,web5

situation "One of 200 hosts fails in a rolling batch"
deploy 'ctx:step("check", function() if name == "h120" then ctx:fail("the disk is 97% full") end end)' "" 'serial = 10'
sed -i 's/ssh.connect { host = name }/nil/; s/ensure.on(ctx, host)/nil/; s/ssh = "change", //' deploy.lua
run run deploy.lua --hosts "$(seq -s, -f 'h%03g' 200)"
kept run deploy.lua --hosts web001,...,web200

situation "A handler fails"
deploy 'local function restart() host:run({ "systemctl", "restart", "shop" }, { repeatable = true }) end
ctx:handler("restart", { run = restart },
  function() '"$CONF"' end)'
program systemctl '[ "$HOST" != web2 ] || { echo "Job for shop.service failed." >&2; exit 1; }'
fails run deploy.lua --hosts web1,web2,web3
program systemctl true
follow 'To continue'

situation "A clean-up fails"
deploy 'ctx:cleanup("start cron", function() host:run({ "systemctl", "start", "cron" }, { repeatable = true }) end)
'"$CONF"
program systemctl 'echo "Failed to start cron.service: Unit is masked." >&2; exit 1'
fails run deploy.lua --hosts web1
program systemctl true
follow 'opshost cleanup'

situation "A host is locked by an unfinished run"
deploy "$CONF $MIGRATE"
program migrate "$BROKEN"
run run deploy.lua --hosts web1
fails run deploy.lua --hosts web1
follow '--rollback' 7

situation "The script was edited"
deploy "$CONF"' ctx:step("check", function() ctx:fail("the disk is 97% full") end)'
run run deploy.lua --hosts web1
deploy "$CONF"
fails resume last
follow 'To answer yes'

situation "A secret is missing"
deploy 'on:file(conf, ops.secret.format("password = %s\n", ops.secret.env("SHOP_DB_PASSWORD")))'
fails run deploy.lua --hosts web1

situation "A question has no terminal"
deploy "$CONF"' ctx:confirm("migrate", { text = "Migrate the database?" })'
fails run deploy.lua --hosts web1
follow '--answer'

situation "CI cancels the job"
deploy "$CONF"' ctx:wait("healthy", function() return name == "web1" or host:read { "healthcheck" }.stdout == "ok" end)'
program healthcheck 'touch ~/asked'
status=0
"$OPSHOST" run deploy.lua --hosts web1,web2,web3 2>"$TMPDIR/stderr" &
wait_until test -e "$SITE/web2/asked"
kill -s TERM $!
wait $! || status=$?
kept run deploy.lua --hosts web1,web2,web3

situation "The script has a bug"
deploy "$CONF"'
local function port_of(settings) return settings.ports.http end
ctx:step("open the port", function() host:run { "pool", "add", port_of {} } end)'
fails run deploy.lua --hosts web1,web2

situation "A template variable is missing"
deploy 'on:template("shop.conf.j2", conf, { vars = { port = 80 } })'
printf 'port = {{ port }}\nworkers = {{ workers }}\n' >shop.conf.j2
fails run deploy.lua --hosts web1,web2

situation "A file is missing"
deploy "$CONF"' ctx:step("upload", function() host:put("shop-1.4.tar.gz", conf .. ".tar.gz") end)'
fails run deploy.lua --hosts web1,web2

situation "An undo fails"
deploy "$CONF $UNDOABLE"
run run deploy.lua --hosts web1,web2,web3
program migrate '[ "$HOST" != web2 ] || { echo "ERROR: 0042_add_index is irreversible" >&2; exit 1; }'
fails resume last --rollback
program migrate true
follow 'To retry'

situation "A run rolls itself back"
deploy "$CONF"' ctx:step("check", function() host:read { "healthcheck" } end)' 'on_failure = "rollback",'
program healthcheck '[ "$HOST" != web2 ] || { echo "503 Service Unavailable"; exit 1; }'
fails run deploy.lua --hosts web1,web2,web3

situation "A rollback finds files that another tool has rewritten"
deploy "$CONF"
run run deploy.lua --hosts web1,web2,web3
echo "workers = 2" | tee "$SITE/web1/shop.conf" >"$SITE/web3/shop.conf"
fails resume last --rollback
cp "$TMPDIR/stderr" refusal
run show --json last
same "the commands in JSON" "keep restore rollback" "$(jq -r '[.commands[:3][].action] | join(" ")' "$TMPDIR/stdout")"
run show last
holds "show has the answers" grep -q -- '--rollback --obstacles restore$' "$TMPDIR/stdout"
cp refusal "$TMPDIR/stderr"
follow '--obstacles keep' 7
kept resume RUN --rollback --obstacles keep
run show --json last
same "not restored" "web1/shop.conf web3/shop.conf" "$(jq -r '[.not_restored[].step] | join(" ")' "$TMPDIR/stdout")"

situation "An automatic rollback meets such a file"
deploy "$CONF"' ctx:step("check", function() host:read { "healthcheck" } end)' 'on_failure = "rollback",'
program healthcheck '[ "$HOST" != web2 ] || { echo "workers = 2" >~/../web1/shop.conf; echo "503"; exit 1; }'
fails run deploy.lua --hosts web1,web2,web3
run resume last --rollback --obstacles keep --json
same "the result" "1 true" "$(jq -r '"\(.not_restored | length) \(.changes_remain)"' "$TMPDIR/stdout")"

situation "A later run is in the way"
deploy "$CONF"
run run deploy.lua --hosts web1
first=$(ls "$OPSHOST_STATE/runs")
sed 's/workers = 8/workers = 16/' deploy.lua >tune.lua
run run tune.lua --hosts web1
fails resume "$first" --rollback

situation "A colleague takes over without CI's key file"
deploy "$CONF $MIGRATE"
sed -i 's/ssh.connect { host = name }/ssh.connect(name)/' deploy.lua
install -m 600 /dev/null ci.key
echo "web1 ansible_ssh_private_key_file=$PWD/ci.key" >hosts.ini
program migrate "$BROKEN"
run run --inventory hosts.ini deploy.lua --hosts web1
rm ci.key
fails resume last --rollback
echo web1 >hosts.ini
follow '--inventory' 7

situation "An SQL statement fails"
deploy 'local db = require("mysql").connect { socket = os.getenv("SITE") .. "/mysql.sock", user = "root" }
ctx:step("add an index", function() db:execute "CREATE INDEX by_day ON shop.ordrs (day)" end)'
wait_until test -S "$SITE/mysql.sock"
fails run deploy.lua --hosts web1

situation "A step fails after a long script"
deploy 'ctx:step("migrate", function()
  host:run { "sh", "-c", (": 迁移订单表; "):rep(40) .. "echo \"$0 is locked\" >&2", "orders" }
  ctx:fail("the table has not been migrated")
end)'
fails run deploy.lua --hosts web1
rm -rf "$OPSHOST_STATE"
run run --verbose deploy.lua --hosts web1
same "the lines of the script with --verbose" 40 "$(grep -m 1 '^  done: ' "$TMPDIR/stderr" | grep -o 迁移订单表 | wc -l)"

deploy "$CONF"
rm -rf "$OPSHOST_STATE"
echo "workers = 2" >"$SITE/web2/shop.conf"
run run --verbose deploy.lua --hosts web2
exits 0 "an edit"
same "the heading of a live diff" $'HH:MM:SS info: changed on web2:\n  --- '"$SITE/web2/shop.conf" \
  "$(seen_stderr | grep -A 1 ' changed on ')"

[[ ${SCREENS:-} != write ]] || cp "$TMPDIR/messages" "$here/messages.txt"
same "the text" "$(cat "$here/messages.txt")" "$(cat "$TMPDIR/messages")"
finish
