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
for name in app:lab-lib lib: old: base: user:lab-base gone: other: mailer:; do
  requires=${name#*:} name=${name%:*}
  printf '%s\n' "%package $name" "Summary: test" ${requires:+"Requires: $requires"} "Provides: any-$name" \
    "%description $name" "%files $name"
done >>lab.spec
rpmbuild --quiet -bb --define "_topdir $PWD/rpm" lab.spec
mv rpm/RPMS/noarch/lab-gone-* gone.rpm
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
installed() { rpm -qa --qf '%{NAME}\n' | sort | xargs; }
picture() { echo "$(installed) / $(dnf -q repoquery --userinstalled --qf '%{name}\n' | xargs)"; }
has_packages() {
  same "the packages, and those that are wanted" "lab-app lab-base lab-lib lab-user / lab-app lab-base lab-user" "$(picture)"
  holds "the plan has the transaction" grep -qF "also installs lab-lib" <(tr -s '\n ' ' ' <page)
}
steps "on:package({ 'lab-app:noarch', 'lab-base' }, { update = true })
  on:package('lab-old', { absent = true })"
keeps_promises has_packages
survives_every_kill
survives_kills "${STRIDE:-7}"

for bad in "package { 'lab-app', 'lab-none' }" "package('lab-base', { absent = true })"; do
  steps "on:$bad"
  run plan p.lua
  holds "the plan refuses $bad" grep -qF ensure.refused "$TMPDIR/stdout" "$TMPDIR/stderr"
  long run p.lua
  exits 2 "$bad"
  same "the state" "$before" "$(picture)"
  rolls_back "$bad"
done

# Somebody else installs a package while the step waits for dnf, and later one that needs a package of the step.
cp bin/dnf bin/real-dnf
printf '#!/bin/sh\ncase "$*" in *"-y install"*) real-dnf -q -y install lab-other >/dev/null;; esac\nexec real-dnf "$@"\n' >bin/dnf
steps "on:package({ 'lab-lib', 'any-mailer' })"
long run p.lua
exits 0 "a virtual package"
holds "the other package was installed meanwhile" rpm -q --quiet lab-other
run plan p.lua
exits 0 "it counts as installed"
real-dnf -q -y install lab-app
long resume last --rollback --yes
exits 7 "the rollback"
mentions "the package lab-lib:noarch"
same "what stays" "lab-app lab-base lab-lib lab-old lab-other lab-user" "$(installed)"

rpm -i gone.rpm
steps "on:package({ 'lab-gone', 'lab-old' }, { absent = true })"
run plan p.lua
mentions "a rollback cannot install lab-gone-1-1.noarch again"
finish
