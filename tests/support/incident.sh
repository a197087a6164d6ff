# shellcheck shell=bash
# Sourced after cli.sh: procedures on the hosts a, b and c. A host is a directory with the files `conf` and `served`.
export OPSHOST_STATE=$PWD/state

# scenario BODY [FIELDS]: new hosts, no runs, and p.lua. Its functions:
#   deploy(host)   changes `conf`, and copies it to `served` in a handler, which adds a line to `restarts`
#   need(file)     a step that fails until the file exists
scenario() {
  rm -rf state {a,b,c}{,.dead} repaired shared
  mkdir a b c shared
  echo old | tee {a,b,c}/{conf,served} >/dev/null
  touch {a,b,c}/restarts
  cat >p.lua <<LUA
local machine, procedure = require "local", require "ops.procedure"
return procedure.define { summary = "x", uses = { ["local"] = "destroy" }, ${2:-}
  params = { hosts = procedure.param.hosts { default = { "a", "b", "c" } } },
  run = function(ctx, p)
    local on = require("ops.ensure").on(ctx, machine)
    local function need(file) ctx:step("need " .. file, { run = function() machine.stat(file) end }) end
    local function deploy(host)
      machine.stat(host)
      ctx:handler("restart", {
        run = function() machine.run { "sh", "-c", "cp \$0/conf \$0/served && echo >>\$0/restarts", host } end,
      }, function() on:file(host .. "/conf", (os.getenv("TEXT") or "new") .. "\n", { name = "conf" }) end)
    end
    $1
    return (need and deploy and p) and "result"
  end }
LUA
}

dies() { mv "$1" "$1.dead"; }
returns() { mv "$1.dead" "$1"; }
serves() { same "what a, b and c serve" "$1" "$(cat [abc]*/served | xargs)"; }
restarts() { same "the restarts of a, b and c" "$1" "$(for file in [abc]*/restarts; do wc -l <"$file"; done | xargs)"; }
said() { holds "it says: $1" grep -qF -- "$1" "$TMPDIR/stderr"; }
last_id() { "$OPSHOST" show --json last | jq -r .run; }
# shown FILTER EXPECTED [RUN]: a part of `show --json`.
shown() { same "$1" "$2" "$("$OPSHOST" show --json "${3:-last}" | jq -cr "$1")"; }
# offered PURPOSE [OPTION...]: runs the command that `show` offers for it.
offered() {
  local line
  line=$("$OPSHOST" show --json last | jq -er --arg purpose "$1" '.commands[] | select(.purpose == $purpose).command')
  eval "run ${line#opshost } ${*:2}"
}
# resume_anyway RUN [OPTION...]: the resume asks about targets that have changed, and the operator leaves them as they are.
resume_anyway() {
  run resume "$@"
  exits 3 "the resume asks first"
  said "These finished steps no longer hold"
  run resume "$@" --json --answer "$(grep -m 1 -oE 'finished steps@[0-9a-f]+=continue' "$TMPDIR/stderr")"
}
