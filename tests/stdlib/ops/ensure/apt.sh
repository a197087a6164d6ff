# shellcheck shell=bash disable=SC2034,SC2154  # the variables of tests/support/ready_steps.sh
# Real apt and dpkg with a database of their own, in a mount namespace. The packages' files are in $dir.
command -v apt-get >/dev/null || { echo "skipped: apt-get is not installed" && exit 77; }
enter_mount_namespace
# A backup copies the owners of a file's parent directories. In a user namespace, root's directories have no valid owner. So
# $dir is in a new file system, on a top directory that the test does not need.
for scratch_parent in /mnt /media /srv /opt; do
  [[ ! -d $scratch_parent || " $(realpath "$OPSHOST" "$OPSHOST_SOURCE" . | xargs)" == *" $scratch_parent/"* ]] || break
done
mount -t tmpfs -o mode=755 none "$scratch_parent"
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"
for private in /var/lib/dpkg /var/lib/apt /var/cache/apt /var/log /etc/apt /etc/dpkg; do mount -t tmpfs none $private; done
export PATH=$PATH:/usr/sbin:/sbin

# Begins a case on a machine without packages.
empty_machine() {
  rm -rf "$dir" "$OPSHOST_STATE" debs repo refuse ./*.json /var/lib/{dpkg,apt}/* /var/cache/apt/* /etc/apt/* /etc/dpkg/*
  mkdir -p "$dir" debs repo /var/lib/dpkg/{info,updates} /etc/apt/{apt.conf,preferences,sources.list}.d /var/log/apt
  touch /var/lib/dpkg/status "$dir/.keep"
  echo "deb [trusted=yes] file:$PWD/repo ./" >/etc/apt/sources.list
  echo 'APT::Sandbox::User "root"; Dpkg::Use-Pty "false";' >/etc/apt/apt.conf
  echo force-unsafe-io >/etc/dpkg/dpkg.cfg
}

# deb NAME VERSION PART...: builds debs/NAME_VERSION.deb. A part is "Field: value", "SCRIPT=line", "md5sums", or the
# path of a file, which gets "NAME VERSION$build". Files below etc/ are configuration files.
deb() {
  local root=build/$1 part
  rm -rf "$root"
  mkdir -p "$root/DEBIAN"
  printf 'Package: %s\nVersion: %s\nArchitecture: all\nMaintainer: test\nDescription: test\n' "$1" "$2" >"$root/DEBIAN/control"
  for part in "${@:3}"; do
    case $part in
      p*inst=* | p*rm=*) printf '#!/bin/sh\nset -e\n%s\n' "${part#*=}" | install /dev/stdin "$root/DEBIAN/${part%%=*}" ;;
      *": "*) echo "$part" >>"$root/DEBIAN/control" ;;
      md5sums) (cd "$root" && find "${dir:1}" -type f ! -path '*/etc/*' -exec md5sum {} + >DEBIAN/md5sums) ;;
      *)
        echo "$1 $2${build-}" | install -D -m 644 /dev/stdin "$root$dir/$part"
        [[ $part != etc/* ]] || echo "$dir/$part" >>"$root/DEBIAN/conffiles" ;;
    esac
  done
  dpkg-deb --root-owner-group -Zgzip -b "$root" "debs/$1_${2#*:}.deb" >/dev/null
}
# A line for a script of a package: it fails while the file `refuse` exists.
refuses="[ ! -e $PWD/refuse ]"

# offer NAME_VERSION...: the repository has only these.
offer() {
  rm -f repo/* /var/lib/apt/lists/_*
  for name; do
    cp "debs/$name.deb" repo
    dpkg-deb -f "repo/$name.deb"
    printf 'Filename: ./%s\nSize: %s\nSHA256: %.64s\n\n' "$name.deb" "$(stat -c %s "repo/$name.deb")" "$(sha256sum <"repo/$name.deb")"
  done >repo/Packages
  apt-get -qq update
}
has() { apt-get -qq -y install "$@" >/dev/null 2>&1; }

packages() { dpkg-query -W -f '${db:Status-Abbrev} ${Package}=${Version}\n' | awk '$1 !~ /^.[nc]/ { print $1, $2 }' | xargs; }
# The packages and their files, and the verdict of dpkg and apt. dpkg and its helper leave copies with their own endings.
picture() {
  packages
  apt-mark showauto
  (cd "$dir" && find . -type f ! -name '*.dpkg-*' -exec grep -H "" {} + | sort)
  dpkg --audit
  dpkg --verify | grep -v "$dir/doc/" || :  # a test excludes these from the installation
  apt-get -qq check 2>&1 || :
}
is_consistent() { same "what dpkg and apt find" "" "$(dpkg --audit; apt-get -qq check 2>&1)"; }
are() {
  same "the packages" "$1" "$(packages)"
  is_consistent
}
# begins CODE WHAT STEPS: notes the state, and runs the steps.
begins() {
  before=$(picture)
  steps "$3"
  long run p.lua
  exits "$1" "$2"
}
undoes() {
  long resume last --rollback --yes
  exits 0 "$what: the rollback"
  same "the state after it" "$before" "$(picture)"
}
resumes() {
  long resume last "$@"
  exits 0 "$what: the resume"
}
plan_says() {
  run plan --page p.lua
  cat "$TMPDIR/stdout" "$TMPDIR/stderr" | tr -s '\n ' ' ' >page
  holds "the plan says: $1" grep -qF -- "$1" page
}
