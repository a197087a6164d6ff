#!/usr/bin/env bash
# The rollback of an upgrade restores what a downgrade alone does not. apt_undo_long_test.sh has more cases.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/apt.sh"

empty_machine
deb lib 1 lib
deb lib 2 lib
deb shop 1 "Depends: lib (= 1)" shop
deb shop 2 "Depends: lib (= 2)" shop "preinst=$refuses"
offer lib_1 shop_1
has shop
offer lib_2 shop_2
touch refuse
begins 2 "dpkg fails while it unpacks" "on:package('shop', { version = '2' })"
same "the packages" "iU lib=2 ii shop=1" "$(packages)"
undoes

empty_machine
helper="dpkg-maintscript-helper mv_conffile $dir/etc/old.conf $dir/etc/new.conf 2~ -- \"\$@\""
deb shop 1 bin/shop bin/report etc/old.conf "postinst=[ -e $dir/etc/old.conf ] && [ ! -e $dir/etc/conf.d/new ]"
deb shop 2 "Depends: tools" bin/shop etc/new.conf etc/conf.d/new {preinst,postinst,postrm}="$helper"
deb tools 2 "Replaces: shop (<< 2)" bin/report
offer shop_1 shop_2 tools_2
has shop=1
echo mine >"$dir/etc/old.conf"
echo 'APT::Get::Show-Upgraded "false";' >>/etc/apt/apt.conf
begins 0 "a program and a configuration file move, and apt hides its upgrades" "on:package('shop=2')"
same "the files" "tools 2 mine" "$(cat "$dir"/{bin/report,etc/new.conf} | xargs)"
undoes
finish
