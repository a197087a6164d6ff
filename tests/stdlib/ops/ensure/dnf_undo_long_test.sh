#!/usr/bin/env bash
# Rollbacks of the step `package` with dnf after half-done transactions, moved files, replacements and rebuilt files.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/dnf.sh"

packages() { rpm -qa --qf '%{NAME}-%{VERSION}\n' | sort | xargs; }
picture() {
  packages
  (cd "$dir" && grep -r --exclude='*.rpm*' "" | sort)
  rpm -Va --nomtime || :
}
# Debian's rpm 4 installs nothing without this option, and rpm 6 does not know it.
force=()
if rpm --force-debian --version &>/dev/null; then force=(--force-debian); fi
# machine_with NAME-VERSION...
machine_with() {
  rm -rf database "$dir" "$OPSHOST_STATE"
  local names=("${@/%/.rpm}")
  rpm "${force[@]}" -i "${names[@]/#/$PWD/rpm/RPMS/}"
}
# upgrade CODE WHAT ARGUMENTS PACKAGES: the packages after the run. Then it is rolled back.
upgrade() {
  before=$(picture)
  steps "on:package($3)"
  long run p.lua
  exits "$1" "$2"
  same "the packages" "$4" "$(packages)"
  upgraded=$(picture)
  long resume last --rollback --yes
  exits 0 "$2: the rollback"
  same "the state after it" "$before" "$(picture)"
}

build lib 1
build lib 2
build app 1 "Requires: lib = 2:1"
build app 2 "Requires: lib = 2:2" $'%pre -p <lua>\nerror "refused"'
machine_with app-1 lib-1
offer app-1 app-2 lib-1 lib-2
upgrade 2 "a script refuses the upgrade" "'app=2'" "app-1 lib-2"

build app 1 "" $'%preun -p <lua>\nif io.open "'"$PWD/refuse"$'" then os.remove "'"$PWD/refuse"$'" error "refused" end'
build app 2
machine_with app-1
offer app-1 app-2
touch refuse
upgrade 2 "the old version cannot be erased" "'app=2'" "app-1 app-2"

files="app report old.conf" build app 1
files="app new.conf" build app 2.5 "Requires: tools"
files=report build tools 2
machine_with app-1
echo mine >"$dir/old.conf"
offer app-1 app-2.5 tools-2
sed -i 's/^plugins=0/&\ndebuglevel=0\ncolor=always/' dnf.conf
upgrade 0 "a program and a configuration file move, and dnf is quiet" "'app=2.*'" "app-2.5 tools-2"

build rival 1 "Conflicts: app"
machine_with app-1 lib-1
offer app-1 lib-1 rival-1
upgrade 0 "a package replaces others" "'rival=1', { replaces = { 'app', 'lib' } }" rival-1

build=new build lib 1
upgrade 0 "a rebuilt file" "'rpm/RPMS/lib-1.rpm'" "app-1 lib-1"
holds "it was installed" grep -qx lib:1new <<<"$upgraded"
offer lib-1
run plan p.lua
mentions "a rollback cannot install lib-1-1.noarch again"
finish
