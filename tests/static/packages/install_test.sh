#!/usr/bin/env bash
# opshost: one version
# Each package in an empty system of its kind: it is installed, runs a script, runs and rolls back a procedure over ssh, and
# is removed. Journals stay.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/packages.sh"

# The mounts end with the test.
[[ -n ${IN_NAMESPACE:-} ]] || IN_NAMESPACE=1 exec unshare --mount --propagation private bash "$0"
deb=$(package _amd64.deb) && rpm=$(package .x86_64.rpm) && archive=$(package -linux-amd64.tar.gz) || exit 77

installed() {
  status=0
  env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin "$@" >"$TMPDIR/stdout" 2>"$TMPDIR/stderr" || status=$?
}
# works NAME COMMAND...: COMMAND is an installed opshost; its files are in $PWD/root/lab.
works() {
  echo 'print(require("ops").args[1])' >root/lab/echo.lua
  installed "${@:2}" run /lab/echo.lua "$1"
  exits 0 "$1: a script"
  prints "$1"
  note_procedure root/lab
  installed "${@:2}" run /lab/note.lua --text "$1"
  exits 0 "$1: a procedure over ssh"
  prints "the host has: $1"
  holds "$1: with its journal" test -s root/var/lib/opshost/runs/*/journal.jsonl
  installed "${@:2}" resume last --rollback --yes
  exits 0 "$1: its rollback"
  prints "the host has: nothing"
}
# removed NAME: nothing of the package is left, and what it did is.
removed() {
  local left
  left=$(find root/usr root/bin root/opt -path '*opshost*' 2>/dev/null || true)
  same "$1: files of the removed package" "" "$left"
  holds "$1: journals stay" test -s root/var/lib/opshost/runs/*/journal.jsonl
}
chroot=$(command -v chroot)

for release in bullseye bookworm trixie; do
  base=$OPSHOST_SOURCE/.cache/debian-empty-$release
  [[ -e $base/etc/opshost-root ]] || skip "there is no empty Debian $release; tools/debian-root empty-$release makes it"
  mkdir -p root layer
  mount -t tmpfs layer layer
  mkdir layer/changes layer/work
  mount -t overlay -o "lowerdir=$base,upperdir=layer/changes,workdir=layer/work" overlay root
  mkdir root/lab
  cp "$deb" root/lab/opshost.deb
  holds "$release: dpkg installs it" "$chroot" root dpkg -i /lab/opshost.deb
  for file in bin/opshost share/man/man1/opshost.1.gz share/bash-completion/completions/opshost \
    share/zsh/vendor-completions/_opshost share/fish/vendor_completions.d/opshost.fish share/doc/opshost/copyright \
    share/doc/opshost/opshost.cdx.json share/opshost/examples/procedures/raise_limit.lua \
    share/opshost/scripts/ark/facts.lua; do
    holds "$release: $file" test -s "root/usr/$file"
  done
  works "$release" "$chroot" root opshost
  holds "$release: dpkg purges it" "$chroot" root dpkg --purge opshost
  removed "$release"
  umount root layer
done

mkdir -p root/lab
holds "rpm installs it" rpm --root "$PWD/root" -i "$rpm"
holds "rpm finds it as it was" rpm --root "$PWD/root" -V opshost
works "an RPM system" "$chroot" root /usr/bin/opshost
holds "rpm erases it" rpm --root "$PWD/root" -e opshost
removed "an RPM system"
rm -r root

mkdir -p root/lab
tar -xzf "$archive" -C root --strip-components=1
works "the archive" "$chroot" root /bin/opshost
finish
