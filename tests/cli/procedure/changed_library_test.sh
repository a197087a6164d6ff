#!/usr/bin/env bash
# A run that has begun with another version of a built-in library. Its journal is edited to look like that.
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
exits 0 "the run rolls back"
holds "its file is gone" test ! -e note
finish
