#!/usr/bin/env bash
# Plans of ready steps that reach their end: inside archives, through "..", and past a file that was edited by hand.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"

reset() { rm -rf "$dir" && mkdir -p "$dir/old" && echo old >"$dir/old/README"; }
picture() { (cd "$dir" && find . -printf '%p %y %m %l\n' | sort && find . -type f -exec sha256sum {} + | sort); }
is_complete() { same "what is not planned" "" "$(grep 'not planned\|does not exist yet' page || true)"; }

mkdir -p app/conf app/empty 'app/ü "x"'
printf 'port = 1\nname = a\n' >app/conf/app.ini
echo new >app/README
echo odd >'app/ü "x"/*'
chmod 640 app/conf/app.ini
ln app/README app/SAME
ln -s conf/app.ini app/settings
head -c 1100000 /dev/zero >app/large
tar -czf app.tar.gz app

steps 'on:archive("app.tar.gz", dir .. "/v1", { strip = 1 })
  on:link(dir .. "/current", "v1")
  on:line(dir .. "/current/settings", "port = 2", { match = "^port" })
  on:line(dir .. "/v1/conf/app.ini", "name = a")
  on:line(dir .. "/v1/SAME", "more")
  on:line(dir .. "/v1/ü \"x\"/*", "more")
  on:file(dir .. "/v1/empty/../conf/extra", "x")
  on:absent(dir .. "/v1/large")
  on:directory(dir .. "/v1/conf", { mode = "0750" })
  on:file(dir .. "/v1/conf/last", "x")'
keeps_promises is_complete
holds "the page has the diff of a member" grep -qxF '      - port = 1' page
run plan p.lua
shows "the plan is exact"

steps 'on:archive("app.tar.gz", dir .. "/v1", { strip = 1 })
  ctx:step("edit", { run = function() machine.edit(dir .. "/v1/README", function(text) return text:upper() end) end })'
afresh
run plan --page --save plan.json p.lua
shows '      + NEW'
run run --as-planned plan.json p.lua
exits 0 "an edit function inside an archive"

steps 'on:archive("app.tar.gz", dir .. "/v1", { strip = 1 }) on:file(dir .. "/v1/none/a", "x")'
afresh
run plan p.lua
exits 5 "a directory that the archive lacks"
mentions "[ensure.refused]"

steps 'on:directory(dir .. "/on") on:directory(dir .. "/etc") on:line(dir .. "/etc/a", "1", { create = true })
  on:link(dir .. "/on/a", "../etc/a") on:line(dir .. "/on/a", "2") on:file(dir .. "/on/../etc/b", "3\n")'
keeps_promises is_complete

steps 'on:directory(dir .. "/on") on:link(dir .. "/on/a", "../on/a") on:line(dir .. "/on/a", "2")'
afresh
run plan p.lua
exits 5 "a loop of links"
mentions "a loop of symbolic links"

steps 'on:absent(dir .. "/old/README") on:archive("app.tar.gz", dir .. "/old", { strip = 1 })'
afresh
run run p.lua
run plan --rollback last
exits 10 "the rollback of an archive that has replaced a file"
shows "2 changes; the plan is exact"

steps 'ctx:step("x", { run = function() machine.run { "true" } end }) on:file(dir .. "/none/a", "x")'
run plan --page p.lua
holds "a missing directory after a command" grep -qF "does not exist yet" <(tr -s '\n ' ' ' <"$TMPDIR/stdout")

steps 'on:file(dir .. "/a", "1\n") on:file(dir .. "/b", "1\n") on:file(dir .. "/c", "1\n")'
afresh
run run p.lua
echo "by hand" >"$dir/b"
run plan --page --rollback last
exits 10 "the rollback of a file that was edited by hand"
same "its lines" "- remove c
! obstacle: undo: file b
- remove a" "$(sed -n "s|$dir/||; s/^[ ?] \([-!]\) /\1 /p" "$TMPDIR/stdout")"
holds "it says why" grep -qF "it has changed since the step" <(tr -s '\n ' ' ' <"$TMPDIR/stdout")
finish
