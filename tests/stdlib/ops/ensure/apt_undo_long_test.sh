#!/usr/bin/env bash
# Resumes and rollbacks of the step `package` after half-done transactions, and with packages that take over files.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/apt.sh"

# half_done PACKAGE SCRIPT LINE: version 2 of that package has the line in that script.
half_done() {
  local -A script=([$1]="$2=${3:-$refuses}")
  empty_machine
  deb lib 1 lib
  deb shop 1 "Depends: lib (= 1)" shop etc/shop.conf
  deb lib 2 lib ${script[lib]:+"${script[lib]}"}
  deb extra 2 "Depends: lib (>= 2)" extra ${script[extra]:+"${script[extra]}"}
  deb shop 2 "Depends: lib (= 2), extra" shop etc/shop.conf ${script[shop]:+"${script[shop]}"}
  offer lib_1 shop_1
  has shop
  offer lib_2 shop_2 extra_2
  touch refuse
}
by_name="on:package('shop', { version = '2' })"
for broken in {shop,lib,extra}:{preinst,postinst}; do
  half_done "${broken%:*}" "${broken#*:}"
  begins 2 "$broken fails" "$by_name"
  undoes
  for step in "$by_name" "on:package { 'debs/shop_2.deb', 'debs/lib_2.deb', 'debs/extra_2.deb' }"; do
    [[ $broken == *preinst ]] || continue
    touch refuse
    begins 2 "$broken fails in $step" "$step"
    rm refuse
    resumes
    are "ii extra=2 ii lib=2 ii shop=2"
    same "the dependencies" "$([[ $step != "$by_name" ]] || echo extra lib)" "$(apt-mark showauto | xargs)"
    undoes
  done
done

for broken in shop extra; do
  half_done $broken preinst "$refuses || kill -KILL \$PPID"
  begins 2 "dpkg is killed while it unpacks $broken" "$by_name"
  offer lib_1
  undoes
done

# Without a version, the upgrade of a dependency stays. It must be complete.
first_installation() {
  half_done "$@"
  dpkg --purge shop >/dev/null
  begins 2 "a first installation fails in the $2 of $1" "on:package('shop')"
}
first_installation lib preinst
rm refuse
resumes
are "ii extra=2 ii lib=2 ii shop=2"
same "the dependencies" "extra lib" "$(apt-mark showauto | xargs)"
for line in "$refuses" "kill -KILL \$PPID"; do
  first_installation shop preinst "$line"
  long resume last --rollback --yes
  exits 7 "its rollback"
  are "ii lib=2"
done

empty_machine
deb shop 1 shop "postrm=$refuses"
offer shop_1
has shop
touch refuse
begins 2 "a removal fails" "on:package('shop', { absent = true })"
rm refuse
undoes

empty_machine
deb shop 1 shop "postinst=false"
cp debs/shop_1.deb shop.deb
begins 2 "a first attempt" "on:package('shop.deb')"
deb shop 2 shop
cp debs/shop_2.deb shop.deb
resumes --edited
are "ii shop=2"
undoes

empty_machine
deb shop 1 bin/shop bin/report
deb tools 1 "Replaces: shop (<< 2)" bin/report
deb all 1 "Replaces: shop" bin/shop bin/report
deb none 1 "Replaces: shop (<< 1), tools" bin/none
offer shop_1 tools_1 all_1 none_1
has shop
for taker in tools all; do
  begins 0 "$taker takes files from a package that is not upgraded" "on:package('$taker=1')"
  undoes
  plan_says "may take files from shop"
done
steps "on:package('none')"
plan_says "A rollback undoes"
steps "on:package('tools')"
plan_says "a rollback does not restore the files that this takes from shop"
long run p.lua
long resume last --rollback --yes
exits 7 "the rollback"
mentions "the step may have taken files from there"

empty_machine
retire="dpkg-maintscript-helper rm_conffile $dir/etc/private/gone 2~ -- \"\$@\""
deb shop 1 etc/{migrated,later,repaired,private/gone}
deb shop 2 etc/{migrated,later,repaired,new,new_edited,was_there} {preinst,postrm}="$retire" \
  "postinst=$retire; echo more >>$dir/etc/migrated; rm -rf $dir/etc/private; $refuses"
offer shop_2
dpkg -i debs/shop_1.deb >/dev/null
echo mine >"$dir/etc/private/gone"
chmod 700 "$dir/etc/private"
echo "shop 2" >"$dir/etc/was_there"
touch refuse
begins 2 "a script rewrites and deletes configuration files" "$by_name"
rm refuse
echo mine >"$dir/etc/repaired"
resumes
echo mine | tee "$dir/etc/later" >"$dir/etc/new_edited"
long resume last --rollback --yes
exits 7 "the rollback"
mentions "$dir/etc/later, $dir/etc/new_edited"
same "the files" "later:mine migrated:shop 1 new_edited:mine private/gone:mine repaired:mine was_there:shop 2 700" \
  "$(cd "$dir/etc" && { grep -r --exclude='*.dpkg-*' "" | sort; stat -c %a private; } | xargs)"
are "ii shop=1"
finish
