#!/usr/bin/env bash
# opshost scripts runbook: against the steps of real runs, and for a user's procedure with a site's edits.
# shellcheck disable=SC2016  # backquotes in messages
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/cli/site/helpers.sh"

lacks() { same "it does not print: $1" "" "$(grep -F -- "$1" "$TMPDIR/stdout")"; }
follows() { holds "the steps of $1" python3 -B "$OPSHOST_SOURCE/tests/cli/site/runbook_order.py" "$TMPDIR/stdout" "$@"; }

for recording in "$OPSHOST_SOURCE"/examples/libraries/*/*.rec; do
  scripts=${recording%/*}/scripts
  [[ -d $scripts ]] || scripts=.
  run scripts --scripts "$scripts" --json runbook "$(head -1 "$recording" | grep -oP '"procedure":"\K[^"]*')"
  follows "$recording" "$OPSHOST" scripts --scripts "$scripts" --json runbook
done

echo "== a user's procedure"
cat >other.lua <<'END'
return require("ops.procedure").define { summary = "Other", uses = { ["local"] = "change" },
  params = { fast = require("ops.procedure").param.boolean { default = false } },
  run = function(ctx, p)
    if p.fast then ctx:step("never", print) end
    ctx:step("called", function() require("local").run { "echo", "called" } end)
  end }
END
procedure 'local function say(word) machine.run({ "echo", word }, { repeatable = true }) end
  local password = "hunter2-Secret"
  ctx:cleanup("tidy", function() say "tidy" end)
  ctx:section("3.5", { deviation = "One at a time." }, function()
    for _, name in ipairs { "b", "a" } do ctx:step("stop " .. name, { run = function() say(name) end, undo = print }) end
  end)
  ctx:handler("reload", { run = function() say "reload" end }, function()
    require("ops.ensure").on(ctx, machine):file("made", "")
  end)
  ctx:during("drained", { enter = function() say "in" end, leave = function() say "out" end }, function()
    ctx:call("other", {})
  end)
  local is_first = true
  for word in machine.read({ "echo", "x y" }).stdout:gmatch "%S" do
    if not is_first then ctx:step("later " .. word, function() say(password) end) end
    is_first = false
  end
  if not os.getenv "MORE" then return end
  ctx:manual("<b>sign</b>", { text = "Sign *it*.\ncd /var/cache\n     rm -rf *" })
  require(os.getenv "MORE")(ctx)'
site 'steps = { ["p.lua"] = { ["stop a"] = { before = function(ctx) mark(ctx, "ours") end },
  reload = { run = function() require("local").run { "echo", "our reload" } end } } }'
run run --record p.rec p.lua
exits 0 "the real run"
run scripts --json runbook p.lua
follows p.rec
run scripts runbook p.lua
for line in "section 3.5:" "deviation: One at a time." "run: echo b" "run: echo 'our reload'" 'site.lua: `before` of "stop a"' \
  'ensure file("made", "")' "step: later <word>" 'if os.getenv "MORE"' "NOT SHOWN: the steps of require("; do
  printed "$line"
done
lacks never
lacks hunter2
lacks "echo reload"
same "the lines of a task" $'cd /var/cache\n     rm -rf *' "$(grep -A 1 'cd /var/cache' "$TMPDIR/stdout" | sed 's/^    //')"
run scripts --markdown steps p.lua
printed 'manual task: \<b\>sign\</b\>'
printed 'Sign \*it\*.'
printed '- rm -rf \*'

echo "== a long helper that has the context under another name"
procedure 'local c = ctx
  local function last() c:step("the last one", function() machine.run { "echo", "last" } end) end
  local function all()
    for _ in ipairs { '"$(seq -s , 30)"' } do
      for _ in ipairs { '"$(seq -s , 30)"' } do c:log "busy" end
    end
    last()
  end
  all()'
site ''
run scripts runbook p.lua
printed "run: echo last"

echo "== steps that repeat are written once"
procedure 'local function restart(name)
    ctx:step("stop " .. name, function() machine.run { "stop", name } end)
    ctx:step("start " .. name, function() machine.run { "start", name } end)
  end
  ctx:group("first", function() restart "a" end)
  ctx:group("again", function() restart "a" end)
  ctx:group("other", function() restart "b" end)'
run scripts runbook p.lua
printed "[3] the same as [1] to [2]"
same "each command" "stop a,start a,stop b,start b" "$(grep -oP 'run: \K\w+ \w' "$TMPDIR/stdout" | paste -sd ,)"

echo "== Ark's recoveries"
run scripts runbook ark.recover
printed "procedure: ark.recovery.broker"
lacks "docker cp"
for name in control_database business_database; do
  run scripts runbook "ark.recovery.$name"
  lacks "NOT SHOWN: the steps"
  printed "ark.recovery.slave_parallel_workers; "
done

echo "== commands with placeholders, and names that sound like secrets"
run scripts runbook ark.deployment.install
printed "run: docker network create -d macvlan --subnet=<"
printed "setting ark.deployment.network_test"
lacks '***'
run scripts runbook hotdb.upgrade.pair
printed "question: <item.file>: <item.key> on <"
lacks "<the setting commands.online_start>"

site "settings = { ark = { deployment = { network_test = [[tool --password 'Hunter2aa1' IMAGE]] } } }"
run scripts --scripts . runbook ark.deployment.install
printed "run: tool --password"
lacks Hunter2
cat >literals.lua <<'LUA'
local machine, procedure = require "local", require "ops.procedure"
return procedure.define { summary = "x", uses = { ["local"] = "change" },
  params = { password_option = procedure.param.string { doc = "x" } },
  run = function(ctx, p)
    ctx:step("send", { run = function()
      machine.run { "mysql", "-e", "CREATE USER app IDENTIFIED BY 'Hunter2ab5'" }
      machine.run { "one", "--" .. p.password_option .. "=Hunter2aa1" }
      machine.run { "two", p.password_option, "Hunter2aa5" }
    end })
  end }
LUA
run scripts runbook literals.lua
printed "CREATE USER app"
lacks Hunter2

echo "== a site's settings and copies"
site 'settings = { ark = { commands = { database_stop = { "ourstop", "--password=hunter2-Secret" } } } }'
run scripts export . ark.maintenance.stop
run scripts --scripts . runbook ark.maintenance.stop
printed "run: ourstop"
printed "setting ark.commands.database_stop"
printed "replaces ark.maintenance.stop"
lacks hunter2
run scripts runbook hotdb.upgrade.config_db
holds "a command that the library builds, with its settings" grep -qE \
  'run: mysqldump --single-transaction .*hotdb.commands.dump, .*hotdb.commands.dump_options' "$TMPDIR/stdout"
site 'settings = { hotdb = { commands = { dump = { "ourdump", "-h", "HOST", "DATABASE" } } } }'
run scripts --scripts . runbook hotdb.upgrade.config_db
printed "ourdump -h"
lacks "run: mysqldump"
run scripts runbook marks.lua
said "marks.lua is no procedure"
finish
