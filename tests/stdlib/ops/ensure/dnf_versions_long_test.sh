#!/usr/bin/env bash
# The step `package` upgrades with real dnf and rpm, which have a database of their own. The packages' files are in $dir.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
for tool in dnf rpmbuild createrepo_c; do
  command -v $tool >/dev/null || { echo "skipped: $tool is not installed" && exit 77; }
done
enter_mount_namespace
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"

# build NAME VERSION [TAG]
build() {
  printf '%s\n' "Name: $1" "Version: $2" "Release: 1" "Epoch: 2" "Summary: test" "License: none" "BuildArch: noarch" "${3-}" \
    %description %install "mkdir -p %{buildroot}$dir; cd %{buildroot}$dir; echo $2 | tee $1 $1.conf >$1.keep" \
    %files "$dir/$1" "%config $dir/$1.conf" "%config(noreplace) $dir/$1.keep" >lab.spec
  rpmbuild --quiet -bb --define "_topdir $PWD/rpm" --define "_rpmfilename $1-$2.rpm" lab.spec
}
build app 1 "Requires: lib = 2:1"
build app 2 "Requires: lib = 2:2, extra"
build lib 1
build lib 2
build extra 1 "Requires: lib >= 2:2"
build rival 1 "Conflicts: app"
# offer NAME-VERSION...: the repository has only these.
offer() {
  rm -rf repo cache
  mkdir repo
  for file; do cp "rpm/RPMS/$file.rpm" "repo/$file-1.noarch.rpm"; done
  createrepo_c -q repo
}

# This machine's programs, without apt-get.
echo "%_dbpath $PWD/database" >"$HOME/.rpmmacros"
printf '%s\n' '[main]' reposdir=/dev/null plugins=0 "cachedir=$PWD/cache" "logdir=$PWD/log" "persistdir=$PWD/history" \
  '[lab]' name=lab "baseurl=file://$PWD/repo" gpgcheck=0 >dnf.conf
mkdir bin
ln -s /usr/bin/* bin
rm bin/{apt-get,dnf}
printf '#!/bin/sh\nexec /usr/bin/dnf -c %q --releasever 1 "$@"\n' "$PWD/dnf.conf" >bin/dnf
chmod +x bin/dnf
PATH=$PWD/bin
offer app-1 lib-1
dnf -q -y install app
echo mine | tee "$dir/app.conf" >"$dir/app.keep"

reset() { offer app-1 app-2 lib-1 lib-2 extra-1; }
picture() {
  { rpm -qa --qf '%{NAME}-%{VERSION}\n' | sort; dnf -q repoquery --userinstalled --qf '%{name}'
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
