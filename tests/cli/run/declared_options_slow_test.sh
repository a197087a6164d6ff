#!/usr/bin/env bash
# ops.options: help, errors, completion, and the options of opshost after the name of a script.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state

umask 022
printf '[web]\nweb1\nweb2\n' >hosts.ini
mkdir bin
ln -s "$OPSHOST" bin/opshost
export PATH=$PWD/bin:$PATH
cat >restart.lua <<'LUA'
#!/usr/bin/env -S opshost run
local ops, param = require "ops", require("ops.procedure").param
local p = ops.options {
  summary = "Restart a unit",
  params = {
    unit = param.choice { choices = { "nginx", "shop" }, doc = "the unit" },
    hosts = param.hosts { default = "@web" },
    max_wait = param.duration { default = "30s", doc = "for its port" },
    verbose = param.boolean { doc = "say more" },
  },
  positional = { "unit", "hosts" },
  short = { w = "max_wait", v = "verbose" },
}
require("local").append_file("changed", "x")
print(p.unit, table.concat(p.hosts, ","), p.max_wait, p.verbose)
LUA
chmod +x restart.lua

run run restart.lua nginx -i hosts.ini
prints $'nginx\tweb1,web2\t30\tfalse'
run run restart.lua -w 1m shop a b,c --verbose
prints $'shop\ta,b,c\t60\ttrue'
says_nothing
run run restart.lua -w100 shop a
prints $'shop\ta\t100\tfalse'
run run restart.lua shop -vw1m -- a -w5
prints $'shop\ta,-w5\t60\ttrue'
same "a shebang" $'nginx\tweb2\t5\tfalse' "$(./restart.lua --limit web2 nginx --max-wait=5 --inventory=hosts.ini)"
rm changed

help='Usage: restart.lua [OPTION...] UNIT [HOSTS...]

Restart a unit

flag            kind                        what
UNIT            nginx|shop  required        the unit
HOSTS           hosts       default "@web"
-w, --max-wait  duration    default "30s"   for its port
-v, --verbose   boolean     default false   say more

Options of opshost, such as -i, --limit and --observe-only, may follow the name too.'
for words in "run restart.lua nginx --help" "run restart.lua -h" "describe restart.lua"; do
  # shellcheck disable=SC2086 # several words
  run $words
  exits 0 "$words"
  prints "$help"
done

# wrong MESSAGE WORD...
wrong() {
  run run restart.lua "${@:2}"
  exits 1 "${*:2}"
  holds "it says: $1" grep -qF -- "$1" "$TMPDIR/stderr"
}
wrong 'UNIT is missing (the unit)'
says <<'END'
opshost: restart.lua:3: UNIT is missing (the unit) [usage.script]
What to do: run the script with --help to see its options.
END
wrong 'UNIT: expected "nginx" or "shop", got "ngnix"' ngnix a
wrong 'there is no option "--max-wiat"; did you mean "--max-wait"?' nginx a --max-wiat 1s
wrong 'opshost plan' nginx a --dry-run
wrong 'there is no option "--parallel"' nginx a --parallel 2
wrong '-w needs a value' nginx a -w
wrong 'there is no option "-x"' nginx a -vx
wrong 'there is no option "-v5"' nginx a -v5
wrong 'HOSTS: "@web" selects hosts of an inventory' nginx
wrong '--memory cannot follow restart.lua' nginx a --memory 1GiB
run run restart.lua nginx a --observe-only
exits 5 "--observe-only"
run plan restart.lua nginx --save plan.json -i hosts.ini
exits 10 "a plan"
holds "none of these has made a change" test ! -e changed
run run restart.lua nginx --as-planned plan.json -i hosts.ini
exits 0 "the saved plan"
rm changed

# offers EXPECTED WORD...
offers() { same "${*:2}" "$1" "$(opshost completion words run restart.lua "${@:2}" | cut -f1 | xargs)"; }
offers "nginx shop" ""
offers "--max-wait --masked" --ma
offers "web1 web2" -i hosts.ini -w 1s nginx w
offers "--verbose" --verb
# shellcheck disable=SC2016 # for the inner shell
same "Tab after a script with a shebang" shop "$(bash -c 'source <(opshost completion bash)
  COMP_WORDS=(./restart.lua s) COMP_CWORD=1 COMP_LINE="./restart.lua s" COMP_POINT=15
  _opshost_script; echo "${COMPREPLY[@]}"')"
holds "completion has made no change" test ! -e changed

# script DECLARATION [BEFORE]
script() {
  printf '%s\n' 'local ops, param = require "ops", require("ops.procedure").param' "${2-}" \
    "print(require('data').to_json(ops.options { $1 }))" >s.lua
}
script 'params = { files = param.strings {}, by = param.integer {}, limit = param.integer {}, json = param.boolean {} },
  positional = { "by", "files" }'
run run s.lua -5 --json --limit 3 a,b - -- --help -i
prints '{"by":-5,"files":["a,b","-","--help","-i"],"json":true,"limit":3}'
script 'params = { name = param.string {} }, positional = { "name" }'
run run s.lua a b
holds "a further argument" grep -qF 'one argument too many: "b"' "$TMPDIR/stderr"
script 'params = {}' 'pcall(require("local").write_file, "changed", "") require("local").write_file("changed", "")'
for word in --help --wrong --verbose; do
  run run s.lua "$word"
  holds "a change before the call" grep -qF 'usage.options_late' "$TMPDIR/stderr"
done
holds "it is not made" test ! -e changed
script 'params = { ["verbose"] = param.boolean {} }'
run run s.lua --verbose
holds "a flag that opshost has taken" grep -qF 'write verbose = param.boolean{...}' "$TMPDIR/stderr"
for declaration in 'params = { limit = param.string {} }' 'params = { a = 1 }' 'params = {}, positional = { "a" }' \
  'params = { a = param.hosts {}, b = param.host {} }, positional = { "a", "b" }' \
  'params = { a = param.string {} }, short = { i = "a" }'; do
  script "$declaration"
  run run s.lua
  holds "$declaration is refused" grep -qF '[usage.argument]' "$TMPDIR/stderr"
done

finish
