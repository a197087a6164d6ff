#!/usr/bin/env bash
# A saved plan is reviewed from the file alone, and runs without further words in any checkout with the same files.
# opshost: not portable
# shellcheck disable=SC2016  # for Markdown
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state SHOP_PASSWORD=summer-2031
umask 022
top=$PWD
shown() { holds "it shows: $1" grep -qF -- "$1" "$TMPDIR/stdout"; }
said() { holds "it says: $1" grep -qF -- "$1" "$TMPDIR/stderr"; }

mkdir -p ci/ops/lib site
printf 'inventory = "hosts.ini"\n' >ci/opshost.toml
printf '[web]\nweb1 ansible_host=192.0.2.1\nweb2 ansible_host=192.0.2.2\n' >ci/hosts.ini
echo 'return "done"' >ci/ops/lib/word.lua
echo motd >ci/ops/motd
cat >ci/ops/set.lua <<END
local machine, ops, procedure = require "local", require "ops", require "ops.procedure"
return procedure.define { summary = "Change a setting", uses = { ["local"] = "change" },
  params = { key = procedure.param.string {}, value = procedure.param.string {}, source = procedure.param.path {} },
  run = function(ctx, p)
    ctx:confirm("window", { text = "Now?" })
    local on = require("ops.ensure").on(ctx, machine)
    on:file("$top/site/redis.conf", p.key .. " " .. p.value .. "\\nrequirepass autumn-2029\\n")
    on:copy(p.source, "$top/site/motd")
    ctx:step("note", { run = function()
      machine.write_file("report", require "lib.word")
      machine.write_file("$top/site/login", ops.secret.env "SHOP_PASSWORD")
    end })
  end }
END
printf 'maxmemory 1gb\nrequirepass winter-2030\n```\n\033[2J@all\n' >site/redis.conf
cd ci/ops
run plan --save "$top/plan.json" --limit web1 set.lua --key maxmemory --value 2gb --source motd --yes
exits 10 "the plan"
cd "$top"
mv ci checkout

# The review -----------------------------------------------------------------------------------------------------------

checksum=$(python3 -c 'import json; print(json.load(open("plan.json"))["sha256"])')
run show plan.json
exits 0 "the page"
shown "set.lua --key maxmemory --source"
shown "      + maxmemory 2gb"
shown "      + requirepass ***"
shown '\x1b[2J@all'
shown "checksum: $checksum"
shown "answer to window: yes"
shown 'this machine: local.write_file("report", <4 bytes>)'
holds "the file has no password" test -z "$(grep -E 'winter|autumn|summer' plan.json)"
run show plan.json --markdown
shown "# Change a setting"
shown '````diff'
shown '+       maxmemory 2gb'

# edited STATEMENT: other.json is the plan after this Python statement, with a new checksum.
edited() {
  python3 - "$1" <<'END'
import hashlib, json, sys
plan = json.load(open("plan.json"))
del plan["sha256"]
exec(sys.argv[1])
plan["sha256"] = hashlib.sha256(json.dumps(plan, separators=(",", ":"), ensure_ascii=False).encode()).hexdigest()
json.dump(plan, open("other.json", "w"))
END
}
edited 'plan["changes"].append({"function": "local.run", "subject": "this machine", "arguments": [["reboot"]]})
plan["command"]["words"][4] = "1mb"
plan["steps"].append({"path": "note", "open": True})'
run show other.json
shown 'this machine: local.run({"reboot"})'
shown "1mb --source motd"
shown "may make further changes: note"
edited 'plan["page"] += [7, {"text": [], "prefix": "\n", "style": 1}, {"section": "summary"},
  {"text": "[a](b) <img> @all\n# x"}]; plan["questions"] = [1]; plan["command"]["scripts"] = 1
plan["changes"] += [{"diff": 1}, {"diff": {"file": [], "lines": "\n\x1b"}}]'
run show other.json --markdown
exits 0 "fields of other types"
shown '- ` [a](b) <img> @all\n# x `'
sed 's/maxmemory 2gb/maxmemory 3gb/' plan.json >other.json
run show other.json
exits 1 "an edited diff"
said 'was edited or damaged since it was saved (in "changes")'
sed 's/^  "exact"/  "page": [],\n&/' plan.json >other.json
run show other.json
said '(it has "page" twice)'

# Refusals before any change ---------------------------------------------------------------------------------------------

# refused CODE TEXT
refused() {
  run run --as-planned "$top/plan.json"
  exits "$1" "$2"
  said "$2"
  holds "no run began" test ! -e "$OPSHOST_STATE/runs"
}
cd checkout
refused 1 "was made in the directory ops of its project"
cd ops
# with_other FILE SED_SCRIPT TEXT
with_other() {
  cp -p "$1" "$top/kept"
  if [[ $2 ]]; then sed -i "$2" "$1"; else rm "$1"; fi
  refused 5 "$3"
  mv "$top/kept" "$1"
}
with_other lib/word.lua s/done/other/ "$PWD/lib/word.lua has changed since the plan"
with_other set.lua "" "$PWD/set.lua is missing"
with_other motd s/motd/other/ "$PWD/motd has changed since the plan"
with_other motd "" "$PWD/motd is missing"
with_other ../hosts.ini 's/2\.1$/2.9/' "this run has the host web1 (192.0.2.9)"

# The run ----------------------------------------------------------------------------------------------------------------

SHOP_PASSWORD=spring-2032 run run --as-planned "$top/plan.json" --note $'CHG-7 <b>\033[2J'
exits 0 "the run in another checkout"
says_nothing
same "its files" "maxmemory 2gb motd spring-2032 done" \
  "$(head -n 1 "$top/site/redis.conf") $(cat "$top/site/motd") $(cat "$top/site/login") $(cat report)"
run show last
shown "plan       plan.json, checksum $checksum"
shown 'note       CHG-7 <b>\x1b[2J'
run report last -
shown "CHG-7 &lt;b&gt;"

run plan --save "$top/plan.json" set.lua --key port --value '-u root -pflashlight' --source motd
said "The file lacks --value, which may be a secret."
holds "an option with a password is nowhere in it" test -z "$(grep flashlight "$top/plan.json")"
run plan --save "$top/plan.json" set.lua --key 'Tr0ub4dor&3' --value 1 --source motd
said "The file lacks --key, which may be a secret."
holds "it does" test -z "$(grep '"command".*Tr0ub4dor' "$top/plan.json")"
run run --as-planned "$top/plan.json"
exits 1 "a parameter that is not stored"
said "the plan plan.json does not store --key, which may be a secret; give the procedure and all its parameters"
finish
