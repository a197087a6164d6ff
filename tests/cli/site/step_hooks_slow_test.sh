#!/usr/bin/env bash
# `before`, `after` and `replace` of site.lua are planned, resumed and rolled back like other steps.
# shellcheck disable=SC2016  # the variables are for the shell of a step
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/cli/site/helpers.sh"

hooks() { site "steps = { ['p.lua'] = { $1 } }, ${2:-}"; }

steps 'mark(ctx, "a") local b = mark(ctx, "b") mark(ctx, "c") if b.changed then ctx:log(b.value) end'
hooks '["b*"] = { before = function(ctx, step) ctx:confirm("ok", { text = step.name .. "?" }) mark(ctx, "x") end,
  replace = function(ctx, _, original) mark(ctx, "y") original() mark(ctx, "w") end, after = function(ctx) mark(ctx, "z") end }'
run plan --save plan.json p.lua
exits 10 "a plan"
printed "site: before b"
run run p.lua --as-planned plan.json
exits 3 "a hook asks"
traced +a
touch fail.z
run resume last --yes
exits 1 "the last hook fails"
rm fail.z
run resume last
exits 0 "the resume runs it although the step is done, and asks nothing"
prints b
run resume last --rollback
exits 0 "a rollback"
traced "+a +x +y +b +w +z +c -c -z -w -b -y -x -a"

fresh
echo +b >trace
run run p.lua
exits 0 "a step without work has no hooks"
traced "+b +a +c"

(
  mkdir about && cd about
  printf 'web1\nweb2\nweb3\n' >hosts.ini
  cat >p.lua <<'END'
local procedure = require "ops.procedure"
local function nothing() end
return procedure.define { summary = "x", uses = { ["local"] = "change" },
  params = { target = procedure.param.host {} }, run = function(ctx)
    ctx:step("plain", { run = nothing })
    ctx:wait("check", function() return true end, { host = "lb" })
    ctx:manual("task", { text = "Do it", host = false })
    ctx:each(require("ops.inventory").hosts("web2"), {}, function()
      ctx:step("item", { run = nothing })
      ctx:call("called", { target = "web3" })
      ctx:step("named", { host = "lb", subject = "haproxy", run = nothing })
      require("ops.ensure").on(ctx, require "local"):file("made", "", { name = "ready" })
    end)
  end }
END
  sed '/ctx:step("plain"/,/^    end)/c ctx:step("inner", nothing)' p.lua >called.lua
  cat >site.lua <<'END'
return { steps = { ["p.lua"] = { ["*"] = { before = function(ctx, step)
  ctx:log(("%s: %s %s"):format(step.name, tostring(step.host), step.subject or "-"))
end } } } }
END
)
run run --inventory about/hosts.ini about/p.lua --target web1 --answer task=done
exits 0 "hooks get the host and the subject"
prints "plain: web1 -
check: lb -
task: false -
item: web2 -
inner: web3 -
named: lb haproxy
ready: false made"

steps 'mark(ctx, "a")' && sed -i 's/uses = {/& ssh = "change", mysql = "change",/' p.lua
for call in 'ssh").connect { host = step.host }' 'mysql").connect { host = step.host }' 'ops.inventory").hosts(step.host)'; do
  fresh
  hooks "a = { before = function(_, step) require(\"$call end }"
  run run --inventory about/hosts.ini p.lua
  exits 1 "a step without a host selects no default: $call"
  said "[usage.argument]"
  traced ""
done
steps 'mark(ctx, "a") local b = mark(ctx, "b") mark(ctx, "c") if b.changed then ctx:log(b.value) end'

fresh
rm site.lua
touch fail.b
run run p.lua
hooks 'a = { after = function(ctx) mark(ctx, "late") end }, b = { replace = function(ctx) return mark(ctx, "y") end },
  nothing = { after = print }'
run resume last --edited
exits 3 "a resume asks about the hook of a finished step"
said 'The run has passed the step "a" without the hook "after a"'
answers skip
exits 2 "a failed step is replaced in the resume; a finished one gets no hook"
prints y
traced "+a +y +c"
said '"nothing" matched no step of p.lua in this run, so its hooks have not run'

fresh
touch fail.c
site 'steps = { ["./p.lua"] = { b = { replace = function(ctx) return mark(ctx, "y") end } } }'
run run p.lua
site ''
run resume last --edited
exits 5 "a step does not run after its replacement"
said "site.lua no longer replaces it"
traced "+a +y"

fresh
touch fail.c
after='after = function(ctx) mark(ctx, "z") end'
hooks "b = { $after }"
run run p.lua
rm fail.c
hooks "b = { $after, before = function(ctx) mark(ctx, 'x') end, replace = function(ctx) return mark(ctx, 'y') end }"
run resume last --edited
answers skip
answers skip
exits 0 "nor a replacement after its step"
run resume last --rollback
traced "+a +b +z +c -c -z -b -a"

fresh
rm site.lua
steps 'ctx:step("b", function() for _, name in ipairs { "x", "y" } do
  machine.run({ "sh", "-c", [[[ ! -e "fail.$0" ] && echo "$0" >>trace]], name }, { repeatable = true }) end end)'
touch fail.y
run run p.lua
rm fail.y
hooks "b = { $after }"
run resume last --edited
exits 0 "a step that has not ended gets its new hook for the end"
holds "after its own commands" grep -qx +z <(tail -1 trace)
steps 'mark(ctx, "a") mark(ctx, "b")'

fresh
hooks 'b = { replace = function(_, _, original) original() original() end }'
run run p.lua
exits 1 "the original runs once"
traced "+a +b"

fresh
echo 'return require("ops.procedure").define { summary = "x", uses = {},
  run = function(ctx) ctx:manual("ask", { text = "Do it" }) end }' >inner.lua
steps 'ctx:each({ "one" }, {}, function() ctx:call("inner") end)'
inner='steps = { inner = { ["*"] = { replace = function(ctx) mark(ctx, "y") end } } }'
site "$inner"
run run p.lua
exits 1 "a hook has the permissions of its procedure"
site "$inner, uses = { ['local'] = 'change' }"
run run p.lua
exits 0 "and those of the site; it replaces a manual step of a called procedure"
traced +y
fresh
run run inner.lua
run resume last --rollback
exits 0 "its undo has them too"
traced "+y -y"

fresh
steps 'ctx:handler("reload", { run = function() machine.write_file("reloaded", "") end }, function()
  require("ops.ensure").on(ctx, machine):file("conf", "theirs") end)'
hooks '["file conf"] = { replace = function(ctx) require("ops.ensure").on(ctx, require "local"):file("conf", "ours") end }'
run run p.lua
exits 0 "a ready step is replaced by one on the same file, and its handler runs"
same "the file" ours "$(cat conf reloaded)"

fresh
steps 'mark(ctx, "a")'
while IFS='|' read -r fields message; do
  site "$fields"
  for command in run check; do
    run "$command" p.lua
    exits 1 "$command: $fields"
    said "$message"
  done
done <<'END'
steps = { p = { a = { befor = print } } }|steps["p"]["a"] has the unknown key "befor"; it takes before, after, replace, run, undo, always; did you mean "before"?
steps = { p = { a = print } }|steps["p"]["a"] must be a table
steps = { ["hotdb.upgrade.piar"] = {} }|neither a procedure nor a file name with .lua; did you mean "hotdb.upgrade.pair"?
on_finish = "chat"|on_finish must be a function, got "chat"
hooks = require("no_" .. "such")|there is no module "no_such"
hooks = error("broken")|site.lua:2: broken
END
traced ""

mkdir runbooks
cp p.lua deploy.lua
cp p.lua runbooks/other.lua
cp p.lua with-dash.lua
site "steps = { ['depoly.lua'] = {}, ['other.lua'] = {}, ['./with-dash.lua'] = {}, ['$PWD/p.lua'] = {} }"
for command in check run plan; do
  run "$command" deploy.lua
  exits "$([[ $command == check ]] && echo 0 || echo 1)" "$command with a misspelt file name"
  said 'steps has hooks for "depoly.lua", but no script folder has that file; correct the name, or give its absolute path; did you mean "deploy.lua"?'
  same "the number of warnings" 1 "$(grep -c 'steps has hooks' "$TMPDIR/stderr")"
done
finish
