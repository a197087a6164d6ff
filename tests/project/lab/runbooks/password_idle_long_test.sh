#!/usr/bin/env bash
# The password runbook without visitors: a reload that reads nothing, a third account, and checks that do not work.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/project/lab/runbooks/password.sh"
trap 'on node2 "rm -rf /etc/systemd/system/api.service.d; systemctl daemon-reload"' EXIT
sed -i 's/quiet_time = p.quiet_time,/& timeout = "4s",/' password.lua
is_unlocked() { same "the old login" works "$(login api1 lab-api1)"; }
rolls_back() {
  long resume last --rollback --yes
  exits 0 "its rollback"
  same "the accounts in use" "api1 api1" "$(in_use)"
}

sed 's/ADDRESS:9000/HOST.lab.test:9000/' password.lua >edited.lua
long run edited.lua "${ROTATE[@]:1}"
exits 5 "a name without an address"
same "its changes" "" "$(changes_of last)"

on node2 'sed -i "s/^user = api1/user = operator/" /etc/api.cnf'
long run "${ROTATE[@]}"
mentions "client.user is operator"
same "its changes" "" "$(changes_of last)"
on node2 "sed -i 's/^user = operator/user = \"api1\"/' /etc/api.cnf"

sed 's/ADDRESS:9000/ADDRESS:80/' password.lua >edited.lua
long run edited.lua "${ROTATE[@]:1}"
exits 2 "a page that does not log in"
mentions "nobody has logged in as api2"
is_unlocked
rolls_back

on node2 'mkdir /etc/systemd/system/api.service.d
  printf "[Service]\nExecReload=\nExecReload=/bin/true\n" >/etc/systemd/system/api.service.d/deaf.conf'
run eval 'require("ops.service").restart(require("ssh").connect { host = "node2", as_user = "root" }, "api")'
says_nothing
has_both() { [[ $(in_use) == "api1 api1" ]]; }
wait_until has_both
long run "${ROTATE[@]}"
exits 2 "a reload that does not read the file"
mentions "api1 is still in use"
same "the accounts in use" "api2 api1" "$(in_use)"
run eval 'require("ops.service").restart(require("ssh").connect { host = "node2", as_user = "root" }, "api")'
says_nothing
long resume last
exits 0 "the resume after a restart"
same "the old login" denied "$(login api1 lab-api1)"

on node2 'rm -r /etc/systemd/system/api.service.d; systemctl daemon-reload'
long run "${ROTATE[@]}"
exits 0 "a second rotation without visitors"

# This check passes only while the old account is unlocked.
cat >lock.lua <<'END'
local accounts = require "everyday.mysql_account"
return require("ops.procedure").define { summary = "Lock api1",
  uses = { mysql = "change", ssh = "observe" }, run = function(ctx)
  local db = require("mysql").connect "node1"
  accounts.retire(ctx, db, "api1", { successor = "operator", quiet_time = "1s",
    clients = { web = { verify = function() return accounts.hosts(db, "api1").unlocked[1] ~= nil, "it needs api1" end } } })
end }
END
long run lock.lua
exits 2 "a client that fails after the lock"
mentions "The user is unlocked again"
same "the accounts in use" "api1 api1" "$(in_use)"
finish
