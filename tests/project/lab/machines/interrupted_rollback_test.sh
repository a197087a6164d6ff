#!/usr/bin/env bash
# A rollback that is interrupted while it waits for a command of the killed run leaves the run open and its host locked.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/nodes.sh"

cat >migrate.lua <<'END'
local procedure, ssh = require "ops.procedure", require "ssh"
return procedure.define { summary = "Migrate", uses = { ssh = "change" },
  params = { host = procedure.param.host { doc = "the server" } },
  run = function(ctx, p)
    local host = ssh.connect { host = p.host, as_user = "root" }
    ctx:step("migrate", {
      run = function() host:run { "sh", "-c", "mkfifo /run/migration; cat /run/migration >/run/migrated" } end,
      undo = os.getenv("UNDO") ~= "" and function() host:run { "rm", "/run/migrated" } end or nil,
    })
  end }
END
trap 'on node1 "rm -f /run/migration /run/migrated"' EXIT
migrate=(run --inventory hosts.ini migrate.lua --host node1)

export UNDO
for UNDO in yes ""; do
  "$OPSHOST" "${migrate[@]}" &
  wait_until on node1 'test -p /run/migration'
  { kill -KILL $! && wait $!; } 2>/dev/null || true

  : >waiting
  "${WITH_SIGINT[@]}" "$OPSHOST" resume last --rollback --yes 2>waiting &
  holds "the rollback says what it waits for" wait_until grep -q 'migrate.*waiting' waiting
  kill -INT $!
  status=0
  wait $! || status=$?
  exits 130 "it is interrupted"
  run show --json last
  holds "the run is open" grep -q '"unfinished":true' "$TMPDIR/stdout"
  run "${migrate[@]}"
  exits 5 "its host is locked"

  on node1 'echo finished >/run/migration; rm /run/migration'
  run resume last ${UNDO:+--rollback} --yes
  exits 0 "${UNDO:+rolled back: }the run ends after the command"
  same "the result" "$([[ -n $UNDO ]] || echo finished)" "$(on node1 'cat /run/migrated 2>/dev/null || :')"
done
finish
