# shellcheck shell=bash
# Sourced after cli.sh. The module `marks` makes steps that leave a line in the file `trace`, and so do their undos.
source "$OPSHOST_SOURCE/tests/support/procedure.sh"
export OPSHOST_STATE=$PWD/state

cat >marks.lua <<'END'
local machine, ops = require "local", require "ops"
local function trace() return machine.exists("trace") and machine.read_file("trace") or "" end
local function add(line) machine.run({ "sh", "-c", 'echo "$0" >>trace', line }) end
local function hold(name)
  if not machine.exists("hold." .. name) then return end
  machine.write_file("in." .. name, "")
  ops.wait_until(function() return not machine.exists("hold." .. name) end, { timeout = "50s", every = "20ms" })
end
-- A file fail.NAME makes the step fail. A file hold.NAME makes it wait, which the file in.NAME shows; hold.-NAME its undo.
return function(ctx, name)
  return ctx:step(name, {
    done = function() return trace():find("+" .. name, 1, true) ~= nil and not trace():find("-" .. name, 1, true) end,
    run = function()
      assert(not machine.exists("fail." .. name), "it fails")
      hold(name)
      add("+" .. name)
      return name
    end,
    undo = function() hold("-" .. name) add("-" .. name) end,
  })
end
END

# site FIELDS; steps BODY [FIELDS]: site.lua and p.lua, with the function `mark`.
site() { printf 'local mark = require "marks"\nreturn { %s }\n' "$1" >site.lua; }
steps() { procedure "local mark = require 'marks' $1" "${2:-}"; }
fresh() { rm -rf state trace fail.* hold.* in.*; }
traced() { same "the changes" "$1" "$([[ ! -e trace ]] || paste -sd ' ' trace)"; }
said() { holds "it says: $1" grep -qF -- "$1" "$TMPDIR/stderr"; }
printed() { holds "it prints: $1" grep -qF -- "$1" "$TMPDIR/stdout"; }

# begin WORDS...: opshost in the background. `await` makes its end the last run.
begin() {
  "$OPSHOST" "$@" >background.out 2>background.err &
  background=$!
}
# shellcheck disable=SC2034  # status is that of cli.sh
await() {
  status=0
  wait "$background" 2>/dev/null || status=$?
  mv background.out "$TMPDIR/stdout"
  mv background.err "$TMPDIR/stderr"
}
