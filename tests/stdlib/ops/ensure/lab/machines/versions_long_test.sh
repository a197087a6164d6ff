#!/usr/bin/env bash
# Upgrades with apt from files, with kills, and beside the work of others.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/nodes.sh"
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/lab/machines/versions.sh"
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/web_server.sh"

offer app_1 lib_1 extra_1
steps "on:package({ 'debs/app_2.deb', 'debs/lib_2.deb' })"
pid=$(service_pid)
leaves_repository() {
  automatic='' is_upgraded
  holds "the package has restarted its service" test "$pid" != "$(service_pid)"
  offer app_2 lib_2 extra_1
}
keeps_promises leaves_repository
survives_every_kill

steps "on:package('pv-app', { version = '1:2', update = true })"
keeps_promises is_upgraded
survives_kills "${STRIDE:-9}"

serve "$(there 'ip route show default' | cut -d' ' -f3)"
head -c 3000000 /dev/urandom >www/large
cp debs/app_2.deb www
has_download() {
  is_upgraded
  same "the large file" "$(sum_of www/large)" "$(there 'sha256sum </tmp/pv/large' | cut -c-64)"
}
steps "on:download('$url/large', '/tmp/pv/large', { sha256 = '$(sum_of www/large)' })
  on:download('$url/app_2.deb', '/tmp/pv/new.deb', { sha256 = '$(sum_of www/app_2.deb)' })
  on:package('/tmp/pv/new.deb', { remote = true })"
keeps_promises has_download

steps "on:package('debs/app_3.deb')"
long run p.lua
exits 2 "a package whose postinst fails"
rolls_back "a half-configured package"

steps "on:package('pv-app', { version = '1:2' }) on:package('debs/app_1.deb', { name = 'down' })"
offer app_2 lib_2 extra_1 lib_1
long run p.lua
exits 5 "a downgrade without its dependency"
mentions "[ensure.refused]"
rolls_back "the refused downgrade"

steps "on:package('pv-lib', { version = '2' })"
long run p.lua
mentions "[ensure.refused]"
same "a held package needs the old version" "$before" "$(picture)"

steps "on:package('pv-app', { version = '1:2' })"
long run p.lua
there 'dpkg --force-confold --force-hold --unpack /tmp/pv/app_3.deb' >/dev/null
long resume --rollback last
mentions "somebody else has installed pv-app=1:3 since the step"
there 'dpkg --force-confold -i /tmp/pv/app_2.deb' >/dev/null
rolls_back "after that version is gone"
finish
