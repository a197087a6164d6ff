#!/usr/bin/env bash
# The step of ark.deployment.install that makes a container shows no password of its run script, whatever stands before it.
# opshost: not portable
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state

cat >answers.json <<'END'
{ "GET /_ping": { "text": "OK" },
  "GET /version": { "json": { "ApiVersion": "1.41", "MinAPIVersion": "1.12", "Version": "20.10.24" } },
  "POST /v1.41/containers/create": { "status": 400, "json": { "message": "no room" } } }
END
python3 "$OPSHOST_SOURCE/tests/bindings/docker/docker_engine.py" port answers.json asked.txt &
engine=$!
trap 'kill $engine' EXIT
wait_until test -s port

cat >make.lua <<'LUA'
local docker, maker, run_scripts = require "docker", require "ark.steps.deployment.containers", require "ark.lib.run_scripts"
return require("ops.procedure").define { summary = "x", uses = { docker = "change" }, run = function(ctx)
  local machine = { handles = {}, engine = docker.connect("tcp://127.0.0.1:" .. os.getenv "PORT", { tls = false }),
    container_state = function() return "gone" end }
  -- Without the pauses between attempts.
  local once = { step = function(_, name, options)
    options.retry = nil
    return ctx:step(name, options)
  end }
  maker.run(once, machine, { name = "db", spec = run_scripts.parse(os.getenv "SCRIPT") })
end }
LUA
PORT=$(cat port)
export PORT SCRIPT='docker run --name db -l login=admin/hunter-1 --entrypoint "start hunter-2" image admin hunter-3'
hides() { same "lines with a password" "" "$(grep -rh hunter "$TMPDIR/stdout" "$TMPDIR/stderr" "$@" || true)"; }

for form in --page --json --details; do
  run plan "$form" --save "plan$form" make.lua
  exits 10 "plan $form"
  hides "plan$form"
done
holds "the call is there" grep -qF '1. Engine:create(***) on engine ' "$TMPDIR/stdout"

SCRIPT=${SCRIPT/hunter-3/hunter-4} run run --as-planned plan--page make.lua
exits 5 "a run with another password than its plan"
hides state

run run --verbose --log log --events events --as-planned plan--page make.lua
exits 2 "a run that the engine refuses"
holds "the engine has got the password" grep -q hunter-3 asked.txt
hides log events state
run show last
exits 0 "shown"
hides
run report last page.html
exits 0 "its report"
hides page.html
finish
