#!/usr/bin/env bash
# Has written local_852ebf27.tar.gz. Each of its directories is /mnt/case as that release has left it.
#   unshare --map-root-user --mount --uts make_local.sh BINARY ARCHIVE
set -euo pipefail
here=$(dirname "$(realpath "$0")") binary=$(realpath "$1") archive=$(realpath "$2")
# shellcheck source=tests/project/stored/sandbox.sh
source "$here/sandbox.sh"
hostname admin1
mkdir /mnt/made
cp "$binary" /mnt/bin/opshost

# expect CODE ARGUMENT...
expect() {
  local code=0
  env -i PATH=/mnt/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=/mnt OPSHOST_STATE="$OPSHOST_STATE" FAULT="${FAULT:-}" \
    SHOP_PASSWORD=summer-2031 opshost "${@:2}" </dev/null || code=$?
  [[ $code == "$1" ]] || { echo "${*:2}: exit code $code, expected $1" && exit 1; }
}
keep() { cd / && mv /mnt/case "/mnt/made/$1"; }

# begin [API]
begin() {
  mkdir -p /mnt/case/work/home
  cd /mnt/case/work
  echo 'workers = 4' | tee shop.ini >served
  touch log
  cat >release.lua <<LUA
local ensure, machine, procedure = require "ops.ensure", require "local", require "ops.procedure"
local param = procedure.param
local KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAABAgMEBQYHCAkKCwwNDg8QERITFBUWFxgZGhscHR4f deploy"

local function log(word) machine.run { "sh", "-c", "echo \$0 >>log", word } end

return procedure.define {
  summary = "Release the shop", api = ${1:-2}, uses = { ["local"] = "change" },
  params = { host = param.host { default = "web1" }, key = param.boolean { default = false } },
  run = function(ctx, p)
    local on = ensure.on(ctx, machine)
    local token = ctx:secret "token"
    on:file("token", token)
    on:setting("shop.ini", "workers", 8)
    if p.key then require("everyday.authorized_keys").present(ctx, machine, "root", { key = KEY }) end
    ctx:step("migrate", { run = function() log "migrate" end, undo = function() log "unmigrate" end })
    ctx:step("start", { undo = function() log "stop" end, run = function()
      if os.getenv("FAULT") == "killed" then machine.read { "sh", "-c", "kill -KILL \$PPID" } end
      if os.getenv("FAULT") == "failed" then ctx:fail("the port is in use") end
      log "start"
    end })
    on:file("token copy", token)
  end,
}
LUA
  # Only api = 2 has blocks, and several commands in a step.
  [[ ${1:-2} == 1 ]] || sed -i 's/^    on:setting.*/    ctx:handler("reload", { run = function() machine.run { "cp", "shop.ini", "served" } end }, function()\n  &\n    end)/
    s/^    ctx:step("migrate".*/    ctx:during("drained", { enter = function() log "drain" end, leave = function() log "undrain" end,\n      verify = function() return true end }, function()\n  &\n    end)/
    s/^      if os.getenv("FAULT") == "killed".*/      log "prepare"\n&/' release.lua
}

begin
expect 10 plan --save ../new.json release.lua
expect 10 plan --save ../key.json release.lua --key
keep planned

begin
FAULT=failed expect 2 run --incident outage release.lua
expect 0 incident outage --note "the port was taken by a test server"
expect 10 plan --resume last --save ../rest.json
keep failed

begin
FAULT=killed expect 137 run release.lua --key
keep everyday

begin 1
FAULT=failed expect 2 run release.lua
keep api_1

begin 1
FAULT=failed expect 2 run release.lua
expect 7 resume last --rollback --skip-step migrate
keep skipped

# Format 6 has the calls of api = 2, but no inputs. 0.7.0 writes it only when it resumes an older run.
tar -C /mnt --strip-components=2 -xpf "$here/../../cli/history/runs_of_2aae08a1/runs.tar.gz" ./killed
tar -C /mnt -xf "$here/../../cli/history/runs_of_2aae08a1/runs.tar.gz" ./shop.tar
git -C "$here" show 852ebf27:tests/cli/history/runs_of_2aae08a1/upgrade.lua | sed 's/api = 1/api = 2/' >/mnt/upgrade.lua
OPSHOST_STATE=/mnt/state expect 0 resume last --edited
mkdir /mnt/case
mv /mnt/state /mnt/case
keep api_changed

begin 1
FAULT=failed expect 2 run --journal-copy ops1 release.lua
keep copied

begin
cat >greet.lua <<'LUA'
local machine, procedure = require "local", require "ops.procedure"
return procedure.define { summary = "Read the workers", api = 2, uses = { ["local"] = "observe" },
  run = function() return machine.read({ "cat", "shop.ini" }).stdout end }
LUA
expect 0 run --record greet.rec greet.lua
keep recorded

begin
expect 5 run zookeeper.export --from ../backup --path /app --to app.export
keep built_in

begin
use_packages
for version in 1 2; do
  mkdir -p /mnt/deb/{DEBIAN,mnt/case/work}
  printf '%s\n' 'Package: shop' "Version: $version" 'Architecture: all' 'Maintainer: ops' 'Description: the shop' \
    >/mnt/deb/DEBIAN/control
  echo "$version" >/mnt/deb/mnt/case/work/version
  dpkg-deb -Zgzip -b /mnt/deb "/mnt/shop_$version.deb"
done
dpkg -i /mnt/shop_1.deb
cp /mnt/shop_2.deb .
cat >package.lua <<'LUA'
local ensure, machine, procedure = require "ops.ensure", require "local", require "ops.procedure"
return procedure.define { summary = "Upgrade the package", api = 2, uses = { ["local"] = "change" },
  run = function(ctx) ensure.on(ctx, machine):package("shop_2.deb") end }
LUA
expect 0 run package.lua
umount /var/lib/dpkg
keep package

mkdir -p /mnt/case/work
cd /mnt/case/work
for name in zookeeper.export mysql_ha.backups mysql_ha.switchover everyday.authorized_keys; do
  expect 0 scripts export copies "$name"
done
keep exports

find /mnt/made -name reserve -delete
tar -C /mnt/made --sort=name -czf "$archive" .
