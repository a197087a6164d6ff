#!/usr/bin/env bash
# The step `package` upgrades with apt, and its rollback needs no repository.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/nodes.sh"
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/lab/machines/versions.sh"

offer app_2 lib_2 extra_1
steps "on:package('pv-app', { version = '1:2', restart = false })"
pid=$(service_pid)
keeps_promises is_upgraded
same "the service's process" "$pid" "$(service_pid)"
holds "the plan has the transaction" \
  grep -qF "pv-app 1:1 -> 1:2, without restarting services (also installs pv-extra; also changes pv-lib)" <(tr -s '\n ' ' ' <page)

steps "on:package('pv-app', { version = '1:7' })"
run plan p.lua
holds "an unknown version" grep -qF "the repositories have 1:2 of pv-app" "$TMPDIR/stdout" "$TMPDIR/stderr"
steps "on:package('debs/rival_1.deb')"
run plan p.lua
holds "a file that conflicts" grep -qF "[ensure.refused]" "$TMPDIR/stdout" "$TMPDIR/stderr"
finish
