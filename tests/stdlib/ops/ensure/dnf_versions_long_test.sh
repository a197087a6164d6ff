#!/usr/bin/env bash
# The step `package` upgrades with real dnf and rpm.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/dnf.sh"

build app 1 "Requires: lib = 2:1"
build app 2 "Requires: lib = 2:2, extra"
build lib 1
build lib 2
build extra 1 "Requires: lib >= 2:2"
build rival 1 "Conflicts: app"
offer app-1 lib-1
dnf -q -y install app
echo mine | tee "$dir/app.conf" >"$dir/app.keep"

reset() { offer app-1 app-2 lib-1 lib-2 extra-1; }
picture() {
  { rpm -qa --qf '%{NAME}-%{VERSION}\n' | sort; dnf -q repoquery --userinstalled --qf '%{name}\n'
    cat "$dir"/{app,lib,lib.conf,app.conf,app.keep}; } | xargs
}
leaves_repository() {
  same "the upgraded machine" "app-2 extra-1 lib-2 $named 2 2 2 mine mine" "$after"
  offer app-2 lib-2 extra-1
}
named=app
steps "on:package('app', { version = '2' })"
keeps_promises leaves_repository
holds "the plan has the transaction" grep -qF "app 2:1-1 -> 2 (also installs extra; also changes lib)" <(tr -s '\n ' ' ' <page)
named="app lib"
steps "on:package({ 'rpm/RPMS/app-2.rpm', 'rpm/RPMS/lib-2.rpm' }) on:file(dir .. '/done', '')"
keeps_promises leaves_repository
survives_every_kill

for bad in "'app', { version = '7' }|the repositories have 2:1-1 2:2-1 of app" "'rpm/RPMS/rival-1.rpm'|conflicts with app"; do
  steps "on:package(${bad%|*})"
  run plan p.lua
  holds "the plan refuses ${bad%|*}" grep -qF "${bad#*|}" "$TMPDIR/stdout" "$TMPDIR/stderr"
done

offer app-2 lib-2 extra-1
steps "on:package('app:noarch', { version = '2:2-1' })"
run plan p.lua
mentions "a rollback cannot install app-1-1.noarch, lib-1-1.noarch again"
long run p.lua
exits 0 "an upgrade without the old files"
mentions "a rollback cannot install"
long resume --rollback last
mentions "[ensure.no_backup]"
finish
