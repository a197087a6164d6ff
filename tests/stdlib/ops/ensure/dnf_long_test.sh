#!/usr/bin/env bash
# The step `package` with real dnf and rpm, on a local repository and a root directory of their own.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
for tool in dnf rpmbuild createrepo_c; do
  command -v $tool >/dev/null || { echo "skipped: $tool is not installed" && exit 77; }
done
enter_mount_namespace
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"

cat >lab.spec <<'END'
Name: lab
Version: 1
Release: 1
Epoch: 2
Summary: test
License: none
BuildArch: noarch
%description
END
for name in app:lab-lib lib: old: base: user:lab-base; do
  requires=${name#*:} name=${name%:*}
  printf '%s\n' "%package $name" "Summary: test" ${requires:+"Requires: $requires"} "%description $name" "%files $name"
done >>lab.spec
rpmbuild --quiet -bb --define "_topdir $PWD/rpm" lab.spec
createrepo_c -q rpm/RPMS
printf '%s\n' '[main]' reposdir=/dev/null plugins=0 '[lab]' name=lab "baseurl=file://$PWD/rpm/RPMS" gpgcheck=0 >dnf.conf

# This machine's programs, without apt-get.
mkdir bin "$dir"
ln -s /usr/bin/* bin
rm bin/{apt-get,dnf,rpm}
printf '#!/bin/sh\nexec /usr/bin/dnf -c %q --installroot %q --releasever 1 "$@"\n' "$PWD/dnf.conf" "$dir" >bin/dnf
printf '#!/bin/sh\nexec /usr/bin/rpm --root %q "$@"\n' "$dir" >bin/rpm
chmod +x bin/{dnf,rpm}
PATH=$PWD/bin
dnf -q -y install lab-old lab-user

reset() { :; }
picture() { rpm -qa --qf '%{NAME}\n' | sort | xargs; }
has_packages() { same "the packages" "lab-app lab-base lab-lib lab-user" "$(picture)"; }
steps "on:package({ 'lab-app:noarch', 'lab-base' }, { update = true })
  on:package('lab-old', { absent = true })"
keeps_promises has_packages
survives_every_kill
survives_kills "${STRIDE:-7}"

for bad in "package { 'lab-app', 'lab-none' }" "package('lab-base', { absent = true })"; do
  steps "on:$bad"
  long run p.lua
  exits 2 "$bad"
  same "the state" "$before" "$(picture)"
  rolls_back "$bad"
done
finish
