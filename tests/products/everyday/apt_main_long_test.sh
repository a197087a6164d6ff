#!/usr/bin/env bash
# everyday.packages with real apt and dpkg.
# shellcheck disable=SC2154  # the variables of apt.sh
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/apt.sh"
cp "$OPSHOST_SOURCE/tests/products/everyday/upgrade.lua" p.lua
mount -t tmpfs none /run
[[ ! -d /boot ]] || mount -t tmpfs none /boot
reboot_reason() { run run p.lua && cat "$TMPDIR/stdout" "$TMPDIR/stderr" | sed -n 's/.*needs a reboot: //p' | head -n 1; }

# publish NAME_VERSION...: like `offer`, but the machine's package lists stay as they are.
publish() {
  cp -aL /var/lib/apt/lists stale
  offer "$@"
  rm -r /var/lib/apt/lists
  mv stale /var/lib/apt/lists
  touch -d '1 hour ago' /var/lib/apt/lists/_*
}
lists() { cat /var/lib/apt/lists/_* | sha256sum; }

empty_machine
for name in shop held rival old; do deb $name 1 "etc/$name.conf"; done
deb shop 2 etc/shop.conf "Depends: helper" "postinst=$refuses"
deb shop 3 etc/shop.conf
deb helper 1
deb held 2
deb rival 2 "Conflicts: old"
offer shop_1 held_1 rival_1 old_1
has shop held rival old
apt-mark hold held >/dev/null
echo edited >"$dir/etc/shop.conf"
run plan p.lua
exits 0 "a machine that is up to date"
same "its reason for a reboot" "" "$(reboot_reason)"
if [[ -d /boot ]]; then
  touch -d 2001-01-01 /boot/vmlinuz-9
  same "the reason after a new kernel" "/boot/vmlinuz-9 is newer than its boot" "$(reboot_reason)"
fi

publish shop_2 helper_1 held_2 rival_2 old_1
before=$(lists)
plan_says "install helper 1, upgrade shop 1 -> 2; keep back held, rival"
same "the package lists after the plan" "$before" "$(lists)"
run plan --save plan.json p.lua

publish shop_3
run run --as-planned plan.json
exits 5 "a version that is not in the saved plan"
are "hi held=1 ii old=1 ii rival=1 ii shop=1"

publish shop_2 helper_1 held_2 rival_2 old_1
rm -r "$OPSHOST_STATE"
touch refuse
long run --as-planned plan.json
exits 2 "a package's script fails"
rm refuse
long resume last
exits 0 "the resume under the saved plan"
are "hi held=1 ii helper=1 ii old=1 ii rival=1 ii shop=2"
same "the edited file" edited "$(cat "$dir/etc/shop.conf")"
same "the automatic packages" helper "$(apt-mark showauto)"
run plan p.lua
exits 0 "the second plan"
same "the reason for a reboot" "it has not booted since its last upgrade" "$(reboot_reason)"

long run p.lua --remove
exits 0 "an upgrade that removes a package"
are "hi held=1 ii helper=1 ii rival=2 ii shop=2"

echo "deb [trusted=yes] file:$PWD/missing ./" >>/etc/apt/sources.list
run plan p.lua
holds "a missing repository fails the plan" test "$status" != 0 -a "$status" != 10
holds "the message names it" grep -q "$PWD/missing" "$TMPDIR/stderr"
finish
