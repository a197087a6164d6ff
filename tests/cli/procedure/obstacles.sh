# shellcheck shell=bash
# Sourced after cli.sh: a deployment on the hosts a, b and c, which are directories.
source "$OPSHOST_SOURCE/tests/support/incident.sh"

mkdir -p build/conf
echo 2 >build/version
echo 'port = 80' >build/conf/app.ini
tar -C build -czf release.tar.gz .

# deploy [LUA [LUA]]: release 2 on the hosts a, b and c; further steps for each host, and before all hosts.
deploy() {
  rm -rf "$OPSHOST_STATE" a b c log schema
  : >log
  for host in a b c; do
    mkdir -p $host/releases/1
    echo 1 >$host/releases/1/version
    ln -s releases/1 $host/current
    echo old >$host/conf
  done
  cat >p.lua <<END
local ensure, machine, procedure = require "ops.ensure", require "local", require "ops.procedure"
local function log(line) machine.run({ "sh", "-c", 'echo "\$0" >>log', line }, { repeatable = true }) end
return procedure.define { summary = "Deploy", ${forbid:-} uses = { ["local"] = "destroy" }, run = function(ctx)
  ${2:-}
  ctx:rolling({ "a", "b", "c" }, { serial = 1 }, function(host)
    local on = ensure.on(ctx, machine)
    ctx:handler("restart", { repeatable = true, run = function() log("restart-" .. host) end }, function()
      on:archive("release.tar.gz", host .. "/releases/2")
      on:file(host .. "/conf", "new\n")
      on:link(host .. "/current", "releases/2")
      ${1:-}
    end)
  end)
end }
END
  run run p.lua "${options[@]}"
}
options=()
deployed() { deploy "$@"; exits 0 "the deployment"; : >log; }
versions() { same "the versions that are served" "$1" "$(cat [abc]/current/version | xargs)"; }
confs() { same "the settings" "$1" "$(cat [abc]/conf | xargs)"; }
releases() { same "the releases" "$1" "$(echo [abc]/releases/*)"; }
state() { shown .state "$1"; }
rewrite() { for host in a b c; do echo "foreign-$host" >$host/conf; done; }
logged() { same "the log" "$1" "$(xargs <log)"; }
untouched() { same "the undos that began" "" "$(grep -h '"undo: ' "$OPSHOST_STATE"/runs/*/journal.jsonl)"; logged ""; }
saved() { same "what is saved as $1" "$2" "$(find "$OPSHOST_STATE" -path "*/found-*/$1" -exec cat {} + | sort | xargs)"; }
fails_after() {
  echo "if host == 'c' then ctx:step('check', { run = function() machine.run { 'sh', '-c', '$1; false' } end }) end"
}
