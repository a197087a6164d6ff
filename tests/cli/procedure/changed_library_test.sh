#!/usr/bin/env bash
# A run that has begun with another version of a built-in library. Its journal is edited to look like that.
# opshost: not portable
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
tar -xf "$OPSHOST_SOURCE/tests/project/stored/zookeeper.tar.gz" --no-same-owner ./zookeeper/backup

cat >p.lua <<'LUA'
local machine, procedure = require "local", require "ops.procedure"
return procedure.define { summary = "x", uses = { ["local"] = "change", ssh = "observe", zk = "observe" },
  run = function(ctx)
    require("ops.ensure").on(ctx, machine):file("note", "exported\n")
    ctx:call("zookeeper.export", { from = "zookeeper/backup", path = "/app", to = "app.export" })
    ctx:step("announce", { run = function() machine.stat("ready") end })
  end }
LUA

edit_journal() { python3 "$OPSHOST_SOURCE/tests/stdlib/teams/edit_journal.py" "$OPSHOST_STATE"/runs/*/journal.jsonl "$1"; }
# stopped: a run whose last step has failed, before an upgrade.
stopped() {
  rm -rf "$OPSHOST_STATE" note app.export ready
  run run p.lua
  exits 2 "the run fails in its last step"
  id=$(basename "$OPSHOST_STATE"/runs/*)
  edit_journal '
for record in records:
    for file in record.get("files", [record]):
        if file.get("name") == "scripts/zookeeper/export.lua": file["sha256"] = "0" * 64
start["version"] = "0.7.0"'
  echo kept >app.export
  touch ready
}
said() { holds "it says: $1" grep -qF -- "$1" "$TMPDIR/stderr"; }

stopped
run resume "$id"
exits 3 "a resume asks"
says <<END
opshost: The built-in library zookeeper has changed since the run began with opshost 0.7.0.
There is no terminal to confirm this; use that opshost, or resume with --edited [answer.needed]
To answer yes: opshost resume $id --edited
END
run resume "$id" --rollback
exits 3 "so does a rollback"
said "To answer yes: opshost resume $id --rollback --edited"
run plan --resume "$id"
exits 0 "a plan only warns"
said "warning: the built-in library zookeeper has changed since the run began"
run resume "$id" --edited
exits 0 "the confirmed resume"
same "the export" kept "$(cat app.export)"

# The step is repeatable, so only its position shows that the new step replaces it.
stopped
edit_journal '
for record in records:
    for field in "path", "step":
        if record.get(field) == "zookeeper.export/export": record[field] = "zookeeper.export/write the nodes"
    if record.get("parts") == ["zookeeper.export", "export"]: record["parts"][1] = "write the nodes"'
run resume "$id" --edited
exits 3 "a renamed step is not repeated without a question"
said "  zookeeper.export/write the nodes"
same "the export" kept "$(cat app.export)"
run resume "$id" --rollback
exits 7 "the run rolls back"
holds "its file is gone" test ! -e note

stopped
edit_journal '
for record in records:
    for library in record.get("libraries", [record]):
        if library.get("name") == "zookeeper": library["version"] = "0.6.9"'
cp -a "$OPSHOST_STATE" before
for command in resume cleanup; do
  run $command "$id" --edited
  exits 5 "$command of a run from before oldest_run"
done
run resume "$id"
says <<END
opshost: the run $id began with the library zookeeper 0.6.9, and its present version continues only runs of 0.7.0 or later; nothing was changed. Finish the run with opshost 0.7.0, or undo its ready steps on paths: \`opshost resume $id --rollback\`, or abandon it: \`opshost abandon $id --reason TEXT\` [procedure.refused]
What to do: remove the reason in the message, then run or resume it.
END
holds "its journal has no new record" cmp {before,"$OPSHOST_STATE"}/runs/"$id"/journal.jsonl
run resume "$id" --rollback
exits 7 "it rolls back from its journal"
holds "its file is gone" test ! -e note

# A user's library, whose rollback must not use the renamed step.
mkdir shop
library() { echo "return require('ops.library').define { summary = 'x', $1 }" >shop/library.lua; }
library 'version = "1.9"'
cat >shop/release.lua <<'LUA'
local machine, procedure = require "local", require "ops.procedure"
return procedure.define { summary = "x", api = 2, uses = { ["local"] = "change" },
  run = function(ctx)
    ctx:step("migrate", { run = function() machine.append_file("log", "migrate\n") end,
      undo = function() machine.append_file("log", "undo\n") end })
    ctx:fail("it stops here")
  end }
LUA
run run --scripts . shop.release
exits 2 "a run of a user's library"
library 'version = "1.10", oldest_run = "1.10"'
run resume last --edited
exits 5 "it is older than oldest_run"
said "Finish the run with shop 1.9, or"
run resume last --rollback
exits 5 "its own step is an obstacle"
same "the changes" migrate "$(cat log)"
library 'version = "1.10", oldest_run = "1.9"'
run resume last --rollback
exits 3 "the journal still knows the run's files"
said "shop/library.lua"
run resume last --rollback --edited
exits 0 "a version that continues it"
same "the changes" "migrate undo" "$(xargs <log)"

for fields in 'version = "1.0", oldest_run = "1.1"' 'version = "1.0", oldest_run = tostring(1)'; do
  library "$fields"
  run run --scripts . shop.release
  exits 1 "$fields"
  # shellcheck disable=SC2016  # the message has backticks
  said '`oldest_run` must be a version in quotes, such as "1.2.0", and not later than `version`, "1.0"'
done
finish
