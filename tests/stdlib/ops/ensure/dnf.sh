# shellcheck shell=bash disable=SC2154  # the variables of tests/support/ready_steps.sh
# Real dnf and rpm with a database of their own. The packages' files are in $dir.
for tool in dnf rpmbuild createrepo_c; do
  command -v $tool >/dev/null || { echo "skipped: $tool is not installed" && exit 77; }
done
enter_mount_namespace
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"

# build NAME VERSION [TAG [SECTIONS]]: its files are NAME, NAME.conf and NAME.keep, or those of $files.
build() {
  local file install='' listed=''
  for file in ${files:-$1 $1.conf $1.keep}; do
    install+="echo $2${build-} >%{buildroot}$dir/$file; "
    case $file in *.conf) listed+="%config " ;; *.keep) listed+="%config(noreplace) " ;; esac
    listed+=$dir/$file$'\n'
  done
  printf '%s\n' "Name: $1" "Version: $2" "Release: 1" "Epoch: 2" "Summary: test" "License: none" "BuildArch: noarch" "${3-}" \
    %description "${4-}" %install "mkdir -p %{buildroot}$dir; $install" %files "$listed" >lab.spec
  rpmbuild --quiet -bb --define "_topdir $PWD/rpm" --define "_rpmfilename $1-$2.rpm" lab.spec
}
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
  "system_cachedir=$PWD/cache" "system_state_dir=$PWD/history" '[lab]' name=lab "baseurl=file://$PWD/repo" gpgcheck=0 >dnf.conf
mkdir bin
ln -s /usr/bin/* bin
rm bin/{apt-get,dnf}
printf '#!/bin/sh\nexec /usr/bin/dnf -c %q --releasever 1 "$@"\n' "$PWD/dnf.conf" >bin/dnf
chmod +x bin/dnf
PATH=$PWD/bin
