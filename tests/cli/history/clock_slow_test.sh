#!/usr/bin/env bash
# The order of the runs in a state directory does not depend on the clock, and their printed times are the clock's.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
export OPSHOST_STATE=$PWD/state CLOCK_SHIFT=$PWD/shift

g++ -shared -fPIC -o shifted_clock.so "$OPSHOST_SOURCE/tests/support/shifted_clock.cpp"
printf '#!/bin/sh\nLD_PRELOAD=%q exec %q "$@"\n' "$PWD/shifted_clock.so" "$OPSHOST" >opshost
chmod +x opshost
OPSHOST=$PWD/opshost

cat >set.lua <<'LUA'
local machine, procedure = require "local", require "ops.procedure"
return procedure.define { summary = "x", uses = { ["local"] = "change" },
  params = { file = procedure.param.string { doc = "x" }, text = procedure.param.string { doc = "x" } },
  run = function(ctx, p)
    ctx:step("check", { run = function()
      assert(not machine.exists("broken-" .. p.text))
      if machine.exists("gate-" .. p.text) then machine.run { "cat", "gate-" .. p.text } end
    end })
    require("ops.ensure").on(ctx, machine):file(p.file, p.text)
  end }
LUA
set_clock() { echo $(($1 * 86400)) >"$CLOCK_SHIFT"; }
listed() { "$OPSHOST" runs --json | jq -r "$1"; }
# release EXIT_CODE FILE TEXT
release() {
  run run set.lua --file "$PWD/$2" --text "$3"
  exits "$1" "the release $3"
  id=$(listed '.[0].run')
}
is_refused_by() {
  run resume "$1" --rollback
  exits 5 "$3"
  holds "$3: the later run is named" grep -q "the run $2 " "$TMPDIR/stderr"
}

set_clock 400
release 0 app 1
first=$id
set_clock 0
release 0 app 2
second=$id
holds "the later run is listed first" test "$second" != "$first"
same "its time is true" "$(date -u +%Y)" "$(listed '.[0].began[:4]')"
same "ctx:last" "$second" "$("$OPSHOST" eval "print(require('ops.procedure').last('$PWD/set.lua').run)")"
is_refused_by "$first" "$second" "the rollback of the run before the clock was set back"
run resume last --rollback
exits 0 "the rollback of the last run"
same "the file" 1 "$(cat app)"

touch broken-3
release 1 resumed 3
older=$id
set_clock -1
rm -f state/latest-start state/index
release 0 resumed 4
newer=$id
rm broken-3
set_clock -2
run resume "$older" --ignore-later-runs
exits 0 "the resume of an older run"
is_refused_by "$newer" "$older" "a resume makes later changes"

export OPSHOST_STATE=$PWD/live
set_clock 0
mkfifo gate-5
"$OPSHOST" run set.lua --file "$PWD/shared" --text 5 2>live.log &
live=$!
exec 3>gate-5
older=$(listed '.[0].run')
set_clock 1
release 0 shared 6
set_clock -1
exec 3>&-
holds "the live run ends" wait "$live"
is_refused_by "$id" "$older" "a live run makes later changes"

finish
