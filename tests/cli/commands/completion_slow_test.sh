#!/usr/bin/env bash
# Completion as a person uses it: bash, zsh and fish, each with its Tab key.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

mkdir bin
ln -s "$OPSHOST" bin/opshost
export PATH=$PWD/bin:$PATH

cat >site.yml <<'YAML'
all:
  children:
    web:
      hosts: { web1: {}, web2: {} }
    db:
      hosts: { db1: {} }
YAML
chmod go-w site.yml
cat >stop.lua <<'LUA'
local machine, procedure = require "local", require "ops.procedure"
return procedure.define {
  summary = "Stop a host", uses = { ["local"] = "change" },
  params = {
    target = procedure.param.host { doc = "the host" },
    mode = procedure.param.choice { choices = { "fast", "safe" }, default = "safe", doc = "how" },
  },
  run = function(ctx) ctx:step("stop", { run = function() machine.write_file("gone", "") end }) end,
}
LUA
cat >touches.lua <<'LUA'
print("printed")
require("local").write_file("touched", "")
return require("ops.procedure").define { summary = "x", uses = {}, run = function() end }
LUA
cat >secrets.lua <<'LUA'
local ops = require "ops"
pcall(ops.secret.command, { "touch", "touched" })
pcall(ops.secret.from, "command:touch touched")
pcall(ops.secret.input, "Password")
pcall(ops.each, { 1 }, {}, function() ops.secret.command { "touch", "touched" } end)
pcall(ops.sleep, "1s")
return require("ops.procedure").define {
  summary = "x", uses = {}, params = { size = require("ops.procedure").param.number { doc = "x" } },
  run = function() end,
}
LUA

run completion nosuch
exits 1 "an unknown shell"
says <<'END'
opshost: there is completion for bash, zsh and fish, got "nosuch"
`opshost completion --help` shows the usage.
END

# offers "TYPED WORDS" LINE...: all that is offered for the last word, without the descriptions.
offers() {
  local words
  read -ra words <<<"$1"
  [[ $1 != *' ' ]] || words+=("")
  run completion words "${words[@]}"
  exits 0 "asked for: $1"
  same "offers for $1" "$(printf '%s\n' "${@:2}")" "$(cut -f 1 "$TMPDIR/stdout")"
  says_nothing
}

offers "re" resume report repl
offers "runs --st" --state
offers "tri" triage
offers "triage --on" --only
offers "triage -i site.yml w" web1 web2
offers "scripts " list settings runbook export diff migrate merged
offers "scripts migrate " :folders
offers "scripts export " :folders
offers "completion z" zsh
offers "plan --inv" --inventory
offers "plan --inventory " :files
offers "run ark.maintenance.s" ark.maintenance.start ark.maintenance.stop :scripts
offers "run ark.facts" ark.facts :scripts
offers "describe ark.facts" :scripts
offers "run stop.lua --t" --target
offers "run stop.lua --mode " fast safe
offers "run stop.lua --mode=s" --mode=safe
offers "run --inventory site.yml stop.lua --target w" web1 web2
offers "run stop.lua --inventory site.yml --target d" db1
offers "plan --inventory site.yml --limit web1,@" web1,@all web1,@web web1,@db
offers "run stop.lua --in-doubt " retry skip stop
offers "run stop.lua --on" --on-failure --on
offers "run stop.lua --on-failure r" rollback repl
offers "run stop.lua --on-failure=a" --on-failure=ask
offers "resume last --in-doubt s" skip stop
offers "run stop.lua --as" --as-planned
offers "run stop.lua --as-planned " :files
offers "plan stop.lua --s" --sudo --sudo-user --save
offers "run nosuch.lua --"
offers "run ./touches.lua --" :files
offers "run ./secrets.lua --s" --size --sudo --sudo-user --shards
offers "run stop.lua --js" --json
holds "a file that is only looked at does nothing" test ! -e touched
offers "help exit-" exit-codes
offers "nosuch x"

run run stop.lua --target web7
exits 0 "a run"
id=$(ls state/runs)
offers "show " last "$id"
offers "run stop.lua --target w" web7
offers "runs --procedure stop.lua --state " "done" unfinished
run completion words show l
prints "last$(printf '\t')the latest run"

# Names that a shell would run are not offered.
# shellcheck disable=SC2016
run run stop.lua --target '$(touch x)'
exits 0 "a run on an odd host"
offers "run stop.lua --target " web7

mkdir folder
# What is typed, and the command line that it becomes.
lines=(
  'opshost desc\t' '<opshost><describe>'
  'opshost show la\t' '<opshost><show><last>'
  'opshost run --inventory si\t' '<opshost><run><--inventory><site.yml>'
  'opshost run --inventory=si\t' '<opshost><run><--inventory=site.yml>'
  'opshost run --inventory site.yml --limit web1,@d\t' '<opshost><run><--inventory><site.yml><--limit><web1,@db>'
  'opshost run sto\t--ta\tweb7' '<opshost><run><stop.lua><--target><web7>'
  'opshost run --inventory site.yml stop.lua --target=d\t' '<opshost><run><--inventory><site.yml><stop.lua><--target=db1>'
  'opshost types fo\tnew' '<opshost><types><folder/new>'
  'opshost new mine --example pat\t' '<opshost><new><mine><--example><patch>'
)
typed=() expected=()
for ((i = 0; i < ${#lines[@]}; i += 2)); do
  typed+=("${lines[i]}")
  expected+=("${lines[i + 1]}")
done
# completes SHELL HOW COUNT: the first lines, with the completion loaded in this way.
completes() {
  same "$1 completes" "$(printf '%s\n' "${expected[@]:0:$3}")" \
    "$("$OPSHOST_SOURCE/tests/support/press_tab" "$1" "$2" "${typed[@]:0:$3}" 2>&1)"
}
completes bash 'source <(opshost completion bash)' ${#typed[@]}
completes zsh 'source <(opshost completion zsh)' ${#typed[@]}
completes fish 'opshost completion fish | source' ${#typed[@]}

# As packages install it: read at the first Tab, in the folder that the shell searches.
"$OPSHOST_SOURCE/tools/share-files" "$OPSHOST" share
completes bash "source share/bash-completion/completions/opshost" 1
completes zsh "fpath=($PWD/share/zsh/site-functions \$fpath); autoload -Uz compinit; compinit -u -D" 1
completes fish "set -p fish_complete_path $PWD/share/fish/vendor_completions.d" 1

finish
