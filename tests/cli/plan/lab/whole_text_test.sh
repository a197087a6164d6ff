#!/usr/bin/env bash
# A saved plan has every line of a script for a host or a container, and all of a long SQL statement.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
docker() { command docker -H "unix://$LAB_DOCKER_SOCKET" "$@"; }
docker run -d --name whole-text lab/busybox:1 sleep 600 >/dev/null
trap 'docker rm -f whole-text >/dev/null' EXIT

cat >send.lua <<'END'
local ops = require "ops"
require("ssh").connect { host = "127.9.0.1", port = tonumber(os.getenv "LAB_SSH_PORT"), config = "none", user = "root",
  key = os.getenv "LAB_SSH_KEY", known_hosts = os.getenv "LAB_SSH_KNOWN_HOSTS" }:run(ops.shell "true\necho of-host")
require("docker").connect("unix://" .. os.getenv "LAB_DOCKER_SOCKET"):container("whole-text")
  :run { "sh", "-c", "true\necho of-container" }
local db = require("mysql").connect { socket = os.getenv "LAB_MYSQL_PRIMARY_SOCKET", user = "root" }
db:execute("DELETE FROM shop.orders\nWHERE id = ? OR of_statement", { 1 })
db:execute("DELETE FROM shop.orders WHERE id IN (" .. ("1, "):rep(2000) .. "2) OR of_long_line")
db:script("DO 1;\nDROP TABLE shop.of_script;")
db:transaction(function(tx) tx:execute("DO " .. ("1 + "):rep(200) .. "\n@of_transaction") end)
END
run plan --page --save plan.json send.lua
exits 10 "the plan"
run show --markdown plan.json
sed '/^## What the run is held to/,$d' "$TMPDIR/stdout" >page
for text in '| echo of-host' '| echo of-container' '| WHERE id = ? OR of_statement' of_long_line \
  '| DROP TABLE shop.of_script;' @of_transaction; do
  holds "the page has: $text" grep -qF -- "$text" page
done
finish
