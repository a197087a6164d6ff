#!/usr/bin/env bash
# The diffs that `show` prints are those that the run makes, and a saved plan has no value that may be a secret.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state
umask 022
said() { holds "it says: $1" grep -qF -- "$1" "$TMPDIR/stderr"; }
section() { sed -n "/^$1/,/^\$/p" "$TMPDIR/stdout"; }

# planned BODY [ARGUMENT...]
planned() {
  cat >p.lua <<END
local machine, procedure = require "local", require "ops.procedure"
local text = procedure.param.string { default = "" }
return procedure.define { summary = "x", uses = { ["local"] = "change" },
  params = { auth = text, admin_pin = text, auth_plugin = text },
  run = function(ctx, p)
    local on = require("ops.ensure").on(ctx, machine)
    local function step(fn) ctx:step("own", { repeatable = true, run = fn }) end
    $1
  end }
END
  rm -rf state
  mkdir -p tree source
  printf 'port 1\nlimit 1\n' | tee redis.conf >tree/a
  printf 'port 1\nlimit 2\n' >source/a
  run plan --save plan.json p.lua "${@:2}"
  exits 10 "the plan of $1"
}
# edited STATEMENT: other.json is the plan after this Python statement, with new checksums.
edited() {
  python3 - "$1" <<'END'
import hashlib, json, sys
def checksum(value):
    return hashlib.sha256(json.dumps(value, separators=(",", ":"), ensure_ascii=False).encode()).hexdigest()
plan = json.load(open("plan.json"))
del plan["sha256"], plan["checksums"]
exec(sys.argv[1])
plan["checksums"] = {name: checksum(value)[:8] for name, value in plan.items()}
plan["sha256"] = checksum(plan)
json.dump(plan, open("other.json", "w"))
END
}

for body in 'on:setting("redis.conf", "limit", 2)' 'on:tree("source", "tree")' \
  'step(function() machine.write_file("redis.conf", "port 1\nlimit 2\n") end)' \
  'step(function() machine.edit("redis.conf", function(old) return (old:gsub("limit 1", "limit 2")) end) end)'; do
  planned "$body"
  edited 'plan = json.loads(json.dumps(plan).replace("limit 2", "limit 3"))'
  run show other.json
  holds "the edited diff is shown" grep -qx '      + limit 3' <(section "Diffs; the run stops if its own differ")
  run run --as-planned other.json
  exits 5 "but not made"
  said "has changed since the plan, or the plan was edited; it was not sent"
  run resume last
  exits 5 "nor by a resume"
  same "the files" "limit 1" "$(grep -h limit redis.conf tree/a | uniq)"
  run resume last --as-planned plan.json
  exits 0 "the true plan"
done

edited 'plan["page"].insert(4, {"prefix": "      + ", "sign": "+", "text": "limit 3"})'
run show other.json
exits 1 "a diff in the page, which no run would compare"
said 'was edited or damaged since it was saved (in "page")'
edited 'plan["changes"][0]["diff"].update(compared=False, lines="+limit 3")'
run show other.json
holds "an exempt diff is marked" grep -q 'limit 3' <(section "Expected diffs; the run does not compare them")

planned 'step(function() machine.run { "sed", "-i", "$ a x", "redis.conf" } machine.write_file("redis.conf", "y\n") end)'
run show plan.json
holds "so is one that an earlier change alters" grep -q '+ y' <(section "Expected diffs")
run run --as-planned plan.json
exits 0 "its run"

planned 'step(function()
  machine.write_file("redis.conf", "port 1\nlimit 2\n")
  machine.write_file("redis.conf", "port 1\nlimit 3\n")
  machine.stat("source/a")
end)'
rm source/a
run run --as-planned plan.json
exits 2 "a step fails after its writes"
touch source/a
run resume last
exits 0 "their repetition has other diffs"

words=(--auth flashlight --admin-pin=739104 --auth-plugin native)
planned 'step(function()
  machine.write_file("redis.conf", "a " .. p.auth .. "\n")
  machine.run { "true", "-x", p.auth, "n" .. p.admin_pin, p.auth_plugin }
end)' "${words[@]}"
said "The file lacks --auth, which may be a secret."
same "the secrets in the file" "" "$(grep -oE 'flashlight|739104' plan.json)"
holds "another parameter is stored" grep -qF '"--auth-plugin","native"' plan.json
run run --as-planned plan.json p.lua "${words[@]}"
exits 0 "the run with the whole command line"
says_nothing
echo 'require("local").run { "true", arg[2] }' >script.lua
run plan --save plan.json script.lua --pin 739104
same "the secrets in the plan of a script" "" "$(grep -o 739104 plan.json)"

# Nothing has loaded the functions of the front end before these plans.
echo 'require("local").write_file("unchecked.conf", "new")' >unchecked.lua
run plan --unchecked unchecked.lua
exits 10 "the plan of an unchecked script has a diff"
run describe unchecked.lua
says <<'END'
opshost: unchecked.lua is a plain script: its file returns no procedure.define{...}
END
finish
