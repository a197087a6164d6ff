#!/usr/bin/env bash
# `before`, `after` and `replace` of site.lua are planned, resumed and rolled back like other steps.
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
  printf 'web1\nweb2\n' >hosts.ini
  cat >p.lua <<'END'
local procedure = require "ops.procedure"
local function nothing() end
return procedure.define { summary = "x", uses = { ["local"] = "change" },
  params = { target = procedure.param.host {} }, run = function(ctx)
    ctx:step("plain", { run = nothing })
    ctx:each(require("ops.inventory").hosts("web2"), {}, function()
      ctx:step("item", { run = nothing })
      ctx:step("named", { host = "lb", subject = "haproxy", run = nothing })
      require("ops.ensure").on(ctx, require "local"):file("made", "", { name = "ready" })
    end)
  end }
END
  cat >site.lua <<'END'
return { steps = { ["p.lua"] = { ["*"] = { before = function(ctx, step)
  ctx:log(("%s: %s %s"):format(step.name, step.host or "-", step.subject or "-"))
end } } } }
END
)
run run --inventory about/hosts.ini about/p.lua --target web1
exits 0 "hooks get the host and the subject"
prints "plain: web1 -
item: web2 -
named: lb haproxy
ready: - made"

fresh
rm site.lua
touch fail.b
run run p.lua
hooks 'a = { after = function(ctx) mark(ctx, "late") end }, b = { replace = function(ctx) return mark(ctx, "y") end },
  nothing = { after = print }'
run resume last --edited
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
exits 0 "nor a replacement after its step"
said "so that hook is skipped"
run resume last --rollback
traced "+a +b +z +c -c -z -b -a"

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
steps = { ["hotdb.upgrade.pair"] = { ["start the compute nod on *"] = { after = print } } }|lists them); did you mean "start the compute node on *"?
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
