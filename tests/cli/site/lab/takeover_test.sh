#!/usr/bin/env bash
# The way of docs/guides/teams.md, with two accounts and three checkouts: CI plans, a colleague reviews the file, CI runs it and
# fails, its workspaces are deleted, and the colleague rolls back.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
said() { holds "it says: $1" grep -qF -- "$1" "$TMPDIR/stderr"; }
printed() { holds "it prints: $1" grep -qF -- "$1" "$TMPDIR/stdout"; }

# Logins have a /tmp of their own.
hosts=$(mktemp -d /dev/shm/opshost-takeover.XXXXXX)
trap 'rm -rf "$hosts"' EXIT
mkdir "$hosts"/web{1,2}
printf 'port 6379\nmaxmemory 1gb\n' | tee "$hosts"/web{1,2}/redis.conf >/dev/null
picture() { grep -r '' "$hosts"/web{1,2} | sort; }
before=$(picture)

top=$PWD
mkdir -p repository/templates
echo 'inventory = "hosts.ini"' >repository/opshost.toml
echo 'limit {{ memory }}' >repository/templates/limits.j2
cat >repository/hosts.ini <<END
[web]
web1 ansible_host=127.9.0.1
web2 ansible_host=127.9.0.2
[web:vars]
ansible_port=$LAB_SSH_PORT
ansible_user=$LAB_SSH_KEY_USER
ansible_ssh_private_key_file=~/.ssh/deploy
END
cat >repository/deploy.lua <<LUA
local procedure, ssh = require "ops.procedure", require "ssh"
return procedure.define { summary = "Set the memory", uses = { ssh = "change" },
  params = { hosts = procedure.param.hosts { default = { "@web" } }, memory = procedure.param.string {} },
  run = function(ctx, p)
    ctx:rolling(p.hosts, { serial = 1 }, function(name)
      local host, directory = ssh.connect { host = name, as_user = "root" }, "$hosts/" .. name
      local on = require("ops.ensure").on(ctx, host, { backups = "$hosts/backups" })
      ctx:step("save", { run = function() host:get(directory .. "/redis.conf", name .. ".conf") end })
      ctx:handler("reload", { run = function() host:run { "test", "!", "-e", directory .. ".broken" } end }, function()
        on:setting(directory .. "/redis.conf", "maxmemory", p.memory, { name = "set the memory" })
        on:template("templates/limits.j2", directory .. "/limits", { vars = { memory = p.memory } })
        on:file(directory .. "/token", require("ops.secret").env "TOKEN")
      end)
    end)
  end }
LUA

chmod go+x .. .
install -m 755 "$OPSHOST" opshost
install -d -m 2770 -g 61000 state
declare -A uid=([ci]=61001 [ana]=61002)
for account in ci ana; do
  install -d -m 700 "$account" "$account/.ssh"
  install -m 600 "$LAB_SSH_KEY" "$account/.ssh/deploy"
  install -m 600 "$LAB_SSH_KNOWN_HOSTS" "$account/.ssh/known_hosts"
  cat >"as-$account" <<END
#!/bin/sh
umask 077
export HOME=$top/$account TMPDIR=$top/$account OPSHOST_STATE=$top/state TOKEN=t0ken-of-the-site
exec setpriv --reuid ${uid[$account]} --regid ${uid[$account]} --groups 61000 $top/opshost "\$@"
END
  chmod +x "as-$account"
done
for checkout in ci/plan-job ci/deploy-job ana/runbooks; do
  cp -r repository "$checkout"
  mkdir "$checkout/.git"
done
chown -R 61001 ci
chown -R 61002 ana

OPSHOST=$top/as-ci
cd "$top/ci/plan-job"
CI=true run plan --save plan.json deploy.lua --memory 2gb
exits 10 "CI plans"
install -m 600 -o 61002 plan.json "$top/ana"
install -m 600 -o 61001 plan.json ../deploy-job
cd "$top/ana"
rm -r "$top/ci/plan-job"

OPSHOST=$top/as-ana
run show plan.json
exits 0 "the colleague reviews the file alone"
holds "the diff" grep -qE "[+] *maxmemory 2gb" "$TMPDIR/stdout"
printed "  web1, web2: $hosts/{host}/redis.conf"
holds "the template" grep -qE "[+] *limit 2gb" "$TMPDIR/stdout"
run show plan.json --markdown
holds "the diff" grep -qE "[+] *maxmemory 2gb" "$TMPDIR/stdout"
same "the hosts after the review" "$before" "$(picture)"

OPSHOST=$top/as-ci
cd "$top/ci/deploy-job"
touch "$hosts/web2.broken"
CI=true run run --as-planned plan.json --yes --note "CHG-1234, approved in review"
exits 2 "CI runs the plan, and fails on the second host"
said "info: web1/reload: done"
id=$(sed -nE 's/.* info: the run ([0-9-]+) of .* begins$/\1/p' "$TMPDIR/stderr")
same "the changed hosts" 2 "$(picture | grep -c 'maxmemory 2gb')"
same "the secret in the state, the plan and the log" "" "$(grep -rl t0ken "$top/state" plan.json "$TMPDIR/stderr")"
cd "$top/ana/runbooks"
rm -r "$top/ci/deploy-job"

OPSHOST=$top/as-ana
run run deploy.lua --memory 3gb
exits 5 "the failed run blocks a new one"
echo '-- a later commit' >>deploy.lua
run resume "$id" --rollback
exits 3 "another commit is refused"
said "  $PWD/deploy.lua"
cp "$top/repository/deploy.lua" .
run resume "$id"
exits 3 "the run has downloaded files to its workspace"
said "  $top/ci/deploy-job/web1.conf (downloaded in web1/save)"
run resume "$id" --checkout .
exits 2 "a resume is still held to the plan, and fails as the run did"
said "web2.broken ended with exit code 1"
said "A resume must still match the plan"
rm "$hosts/web2.broken"
run plan --rollback "$id"
exits 10 "the colleague plans the rollback"
run resume "$id" --rollback
exits 0 "and rolls back"
says_nothing
same "the hosts after the rollback" "$before" "$(picture)"
run show "$id"
printed "CHG-1234, approved in review"
printed "rollback by uid 61002"
finish
