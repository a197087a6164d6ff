#!/usr/bin/env bash
# A reviewer sees all that will run: on the page, in Markdown and in a saved plan. Secrets stay masked there.
# shellcheck disable=SC2016  # for Lua, and for the shell of a step
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state NO_COLOR=1

has_line() { holds "$1 has the line: $2" grep -qxF -- "$2" "$TMPDIR/stdout"; }
has_text() { holds "$1 has the text" grep -qF -- "$2" <(tr -s '\n ' ' ' <"$TMPDIR/stdout"); }

# everywhere CHECK TEXT...: checks the four forms of the plan of p.lua.
everywhere() {
  local form text
  for form in 'plan --page --save plan.json p.lua' 'plan --markdown p.lua' 'show plan.json' 'show --markdown plan.json'; do
    # shellcheck disable=SC2086  # several words
    run $form
    for text in "${@:2}"; do "$1" "$form" "$text"; done
  done
}

echo "== scripts, wherever a procedure sends them"
procedure 'local function send(name) return function() machine.run(ops.shell("cd app\nrm -rf " .. name)) end end
ctx:step("plain", send "of-step")
ctx:step("long", function() machine.run { "sh", "-c", ("true\n"):rep(1000) .. "rm -rf of-long" } end)
ctx:step("titled", { title = "tidy up", run = function() send "of-title" () machine.run { "rm", "-rf", "one-line" } end })
ctx:during("block", { enter = send "of-enter", leave = send "of-leave" }, function() ctx:step("inner", send "of-body") end)
ctx:handler("reload", { run = send "of-handler" }, function() ctx:step("change", send "of-trigger") end)
ctx:step("input", function() machine.run({ "sh" }, { stdin = ("cd app\n"):rep(200) .. "rm -rf of-input" }) end)
ctx:manual("task", { text = "cd /var/cache/shop\nrm -rf *" })'
lines=('        run rm -rf one-line' '        < rm -rf of-input' '        cd /var/cache/shop' '        rm -rf *')
for name in step long title enter leave body handler trigger; do lines+=("        | rm -rf of-$name"); done
everywhere has_line "${lines[@]}"
run plan --details p.lua
has_text "the list of calls" 'rm -rf of-long'

echo "== a step that acts only if an earlier change makes that necessary"
mkdir present
procedure 'ctx:step("first", function() machine.run { "true" } end)
ctx:handler("reload", { run = function() machine.run(ops.shell "cd app\nrm -rf of-idle") end }, function()
  require("ops.ensure").on(ctx, machine):directory("present")
end)'
everywhere has_line '        | rm -rf of-idle'

echo "== an undo"
procedure_2 'ctx:step("s", { run = function() sh "s" end, undo_title = "put it back",
  undo = function() machine.run(ops.shell "cd app\nrm -rf of-undo") end })
ctx:step("last", function() sh "last" end)'
fails_at last
run plan --page --rollback last
has_line "the page of a rollback" '        | rm -rf of-undo'
rm -r "$OPSHOST_STATE"

echo "== a long list of arguments"
procedure 'local argv = { "rm" }
for i = 1, 500 do argv[i + 1] = "file-" .. i end
ctx:step("s", function() machine.run(argv) end)'
everywhere has_text "run rm $(seq -s ' ' -f 'file-%g' 500)"

echo "== text stays text"
procedure 'ctx:step("s", function()
  machine.run(ops.shell([[cat <<"END"]] .. "\n```\n<script>|\27[2J\r\n\n- not a diff\nEND\necho " .. ("a  "):rep(40) .. "z"))
end)'
run plan --markdown --save plan.json p.lua
block='````diff
  > s   run <7 lines>
        | cat <<"END"
        | ```
        | <script>|\x1b[2J\r
        |
        | - not a diff
        | END
        | echo '"$(printf 'a  %.0s' {1..40})"'z
````'
same "the Markdown of a plan" "$block" "$(sed -n '/^````diff/,/^````$/p' "$TMPDIR/stdout")"
run show --markdown plan.json
same "the Markdown of a saved plan" "$block" "$(sed -n '/^````diff/,/^````$/p' "$TMPDIR/stdout")"
run show plan.json
same "a wrapped line loses no blank" "echo $(printf 'a  %.0s' {1..40})z" \
  "$(sed -n '/| echo/{N; s/^ *| //; s/\\\n          //; p}' "$TMPDIR/stdout")"

echo "== secrets"
export TWO_LINES=$'Vq0first\nVq0second'
procedure 'ops.secret.env "TWO_LINES"
ctx:step("s", function()
  machine.run(ops.shell("cd app\nprintf %s \"" .. os.getenv "TWO_LINES" .. "\"\nmysql -pVq0word shop\nrm -rf last"))
  machine.run(ops.shell "mysql -h db1 \\\n\t-pVq0next shop\nlogin --password \\\n  Vq0below")
  machine.run { "login", "--password", "Vq0one\nVq0two" }
end)'
lacks() { holds "$1 lacks $2" test "$(cat "$TMPDIR/stdout" plan.json | grep -c "$2")" = 0; }
everywhere lacks Vq0
has_line "a masked script" '        | rm -rf last'

cat >script.sh <<'END'
apt-key update && rm -rf after-and; rm -rf after-semicolon
unlock key 'two; hushword' now
unlock key \
  hushword
chpasswd <<LOGINS
hushword
LOGINS
reboot
END
procedure 'ctx:step("s", function() machine.run(ops.shell(machine.read_file "script.sh")) end)'
run plan --save plan.json p.lua
run show plan.json
lacks "a saved plan" hushword
has_line "a saved plan" '        | apt-key *** && rm -rf after-and; rm -rf after-semicolon'
has_line "a saved plan" '        | reboot'

echo "== a step that needs no undo"
steps='local function change() machine.run { "true" } end
ctx:step("deploy", { run = change, undo = change })
ctx:step("refresh", { run = change, needs_no_undo = true })'
procedure "$steps"
run plan --page p.lua
lacks "the page" 'does not undo'
has_line "the page" '2 changes. A rollback undoes 1 of them; the others need no undo.'
procedure "$steps ctx:step('migrate', change)"
run plan --page p.lua
same "what stays" '  migrate' "$(sed -n '/^A rollback does not undo/{n;p}' "$TMPDIR/stdout")"
has_line "the page" '3 changes. A rollback undoes 1 of them.'
finish
