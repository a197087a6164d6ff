#!/usr/bin/env bash
# The diff that a plan shows for write_file and put on a host. cli/plan/write_preview_test.sh has the rules.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
umask 022

seq 101 >source
cat >write.lua <<'END'
local env, root = os.getenv, { as_user = "root" }
local host = require("ssh").connect { host = "127.9.0.1", port = tonumber(env "LAB_SSH_PORT"),
  user = env "LAB_SSH_KEY_USER", key = env "LAB_SSH_KEY", known_hosts = env "LAB_SSH_KNOWN_HOSTS" }
if not env "THERE" then
  -- Only root can enter this folder.
  local prepare = 'cd "$(mktemp -d)" && umask 022 && seq 100 | tee written put >denied && pwd'
  return io.write(host:run({ "sh", "-c", prepare }, root).stdout)
end
local text = require("local").read_file("source"):gsub("101", "102")
host:put("source", env "THERE" .. "/put", root)
host:write_file(env "THERE" .. "/written", text, root)
host:write_file(env "THERE" .. "/denied", text)
END
run run write.lua
exits 0 "the old files"
THERE=$(cat "$TMPDIR/stdout") run plan --details write.lua
exits 10 "a plan"
same "its diffs" '   content: compared with the current file
   +101
   content: compared with the current file
   +102
   content: no diff, because the file cannot be read now (ssh.permission)
3 changes; the plan is exact' "$(grep -E '^ +(content:|[-+][0-9])|changes;' "$TMPDIR/stdout")"

finish
