#!/usr/bin/env bash
# On a system that is not Debian, make uses a container or a Debian root, or says what it needs and installs nothing.
# The systems are simulated by an os-release file and a PATH. Stand-ins log the calls that would build or install.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

mkdir -p tree/tools
cp "$OPSHOST_SOURCE/Makefile" tree/
cp "$OPSHOST_SOURCE"/tools/{other-system,in-container} tree/tools/
here=$PWD make=$(command -v make)

# stand_in FILE [CODE]: a program that logs its call, then runs CODE.
stand_in() {
  # shellcheck disable=SC2016  # for that script
  printf '#!/bin/sh\necho "%s${*:+ $*}" >>"%s/calls"\n%s\n' "${1##*/}" "$here" "${2:-}" >"$1"
  chmod +x "$1"
}
# answers PROGRAM TEXT
answers() { printf '#!/bin/sh\necho %s\n' "$2" >"bin/$1" && chmod +x "bin/$1"; }
have() { for program; do stand_in "bin/$program"; done; }
have_debootstrap() { have debootstrap wget ar gpgv && : >keyring.gpg; }

# system ID VERSION USER_ID PROGRAM...
system() {
  rm -rf bin keyring.gpg
  mkdir bin
  printf 'ID="%s"\nVERSION_ID="%s"\n' "$1" "$2" >os-release
  for program in sh dirname getconf realpath find install rm; do ln -s "$(command -v "$program")" bin/; done
  answers id "$3"
  answers uname Linux
  have bash unshare chroot perl tar xz micromamba "${@:4}"
  for tool in build static package install-packages try-mysql demo test test-lab test-portable; do stand_in "tree/tools/$tool"; done
  # shellcheck disable=SC2016  # for those scripts
  stand_in tree/tools/try '[ "$1" = --check ] || echo "uses ${OPSHOST:-the release build}"'
  stand_in tree/tools/debian-root "PATH='$PATH'; mkdir -p build/static-install && cd build/static-install &&
    mkdir -p bin share/man && echo new >bin/opshost && echo page >share/man/opshost.1"
}

# make_there ARGUMENT...: OPSHOST is exported, as in every test.
make_there() {
  status=0
  : >calls
  env -i "PATH=$here/bin" "HOME=$here/home" OPSHOST=/exported "DEBIAN_KEYRING=$here/keyring.gpg" \
    "$make" -s -C tree "OS_RELEASE=$here/os-release" "$@" >"$TMPDIR/stdout" 2>"$TMPDIR/stderr" </dev/null || status=$?
}
# calls WHAT CALL...: make succeeded, with these calls.
calls() {
  exits 0 "$1"
  same "$1: the calls" "$(printf '%s\n' "${@:2}")" "$(cat calls)"
}
# refuses WHAT TEXT: make failed with this text, and has neither installed nor built.
refuses() {
  exits 2 "$1"
  holds "$1: says '$2'" grep -qF -- "$2" "$TMPDIR/stderr"
  same "$1: the calls" "" "$(grep -vE '^try --check$| info$' calls || true)"
}

# --- Debian

system debian 12 0 apt-get docker
make_there try
calls "Debian 12" "install-packages packages.txt:build" try
make_there package
calls "its packages" "install-packages packages.txt:debian-root packages.txt:package" "package amd64"
make_there try OPSHOST=given
calls "an existing executable on Debian" try
prints "uses given"
system debian 11 1000 apt-get
make_there install
refuses "Debian 11" "sudo make install"

# --- without root or a container engine

system ubuntu 24.04 1000 apt-get
make_there try
exits 2 "a user on Ubuntu"
# shellcheck disable=SC2016  # a text
same "the advice" 'opshost: this is not Debian 12 or 13, so make try needs one of these:
  sudo make try    builds a static executable in a Debian root below .cache/
  make try OPSHOST=FILE    if you have an opshost executable
  make try    when `docker info` or `podman info` works for this user
Nothing was installed. See docs/start/install.md.' "$(grep -v '^make: ' "$TMPDIR/stderr")"
make_there try OPSHOST=
refuses "an empty OPSHOST" "sudo make try"
make_there test OPSHOST=given
calls "make test with an existing executable" "test-portable given"
for target in install package test; do
  make_there $target
  refuses "make $target" "sudo make $target"
done
for target in try try-mysql; do
  make_there $target OPSHOST=given
  calls "make $target with an existing executable" $target
done

# --- root on Ubuntu

system ubuntu 24.04 0 apt-get
for target in "" static lint demo test-lab; do
  make_there ${target:+"$target"}
  refuses "make $target" "make ${target:-release} needs Debian 12 or 13"
done
make_there try-mysql
refuses "make try-mysql" "needs Docker or Podman"
make_there install PACKAGES=no
refuses "PACKAGES=no" "apt-get install --no-remove debootstrap debian-archive-keyring"
make_there install PREFIX=
refuses "an empty PREFIX" "PREFIX is empty"
make_there CONTAINER=no
calls "CONTAINER=no" "install-packages packages.txt:build" "build release opshost"

stand_in tree/tools/install-packages "exit 100"
make_there try
exits 2 "apt fails"
holds "it names the component" grep -q universe "$TMPDIR/stderr"
stand_in tree/tools/install-packages "cd '$here' && : >keyring.gpg &&
  for name in debootstrap wget ar gpgv; do install bin/tar bin/\$name; done"
make_there try
calls "apt provides debootstrap" "try --check" "install-packages packages.txt:debian-root" "static trixie" try
holds "the tour uses the static executable" grep -qx "uses build/static-trixie/opshost" "$TMPDIR/stdout"
make_there test
calls "so do the tests" "static trixie" "test-portable build/static-trixie/opshost"

# --- root on Rocky

system rocky 9.4 0 dnf
make_there install
refuses "Rocky without EPEL" "That needs: debootstrap wget ar gpgv $here/keyring.gpg"
holds "it names EPEL" grep -q "dnf install epel-release" "$TMPDIR/stderr"
have_debootstrap
rm bin/micromamba
make_there install
refuses "no micromamba" "micromamba fetches GCC and CMake"
have micromamba
make_there package
refuses "its packages" "That needs: dpkg-deb rpmbuild"
stand_in tree/tools/try "echo 'no Perl' >&2; exit 1"
make_there try
refuses "the tour lacks a program" "no Perl"

mkdir -p "root/opt/our tools"/{bin,share,man}
ln -s ../man "root/opt/our tools/share/man"
echo old >"root/opt/our tools/bin/opshost"
chmod 700 "root/opt/our tools/bin"
make_there install "DESTDIR=$here/root" "PREFIX=/opt/our tools"
calls "make install" "static trixie" "debian-root trixie cmake --install build/static-trixie --prefix /src/build/static-install"
same "the files" $'700 bin\n755 bin/opshost\n644 man/opshost.1\nnew' \
  "$(cd "root/opt/our tools" && stat -c '%a %n' bin bin/opshost man/opshost.1 && cat bin/opshost)"
(umask 077 && make_there install "PREFIX=~/tools")
same "for all users, in the home folder" "755 755" "$(stat -c %a home/tools/bin{,/opshost} | xargs)"
stand_in tree/tools/static "exit 1"
make_there install "PREFIX=$here/failed"
exits 2 "the build fails"
holds "nothing is installed" test ! -e failed

answers uname Darwin
make_there install
refuses macOS "needs Linux"

# --- with a container engine

# in_container WHAT ENGINE TARGET CALL...: after these calls, the target ran in a container.
in_container() {
  calls "$1" "${@:4}" "$2 build --target test --tag opshost-test --build-arg BASE=docker.io/library/debian:12-slim ." \
    "$2 run --rm --init --volume opshost-build:/src/build opshost-test make $3"
}
system rocky 9.4 0 docker podman
have_debootstrap
make_there test
in_container Docker docker test "docker info"
stand_in bin/docker "exit 1"
make_there try
in_container "Podman, beside a Docker that does not work" podman try "docker info" "podman info"
rm bin/podman
make_there try
calls "a client without its daemon" "docker info" "try --check" "static trixie" try
# shellcheck disable=SC2016  # for that script
stand_in bin/docker '[ "$1" != run ]'
make_there test
exits 2 "a failure in the container is a failure of make"

system debian 12 0 podman
make_there try CONTAINER=yes
in_container CONTAINER=yes podman try
rm bin/podman
make_there try CONTAINER=yes
refuses "CONTAINER=yes without an engine" "install Docker or Podman"
finish
