#!/usr/bin/env bash
# Every module that the last release could export migrates, and no edit of it is lost or made twice.
# shellcheck disable=SC2016 # Perl and backticks
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
readonly RELEASE=852ebf27
git -C "$OPSHOST_SOURCE" cat-file -e $RELEASE 2>/dev/null || { echo "the history of the repository is missing" && exit 77; }

# The files as that release exported them. stored_data_slow_test.sh has some that it really wrote.
git -C "$OPSHOST_SOURCE" archive $RELEASE scripts | tar -x
find scripts -type f \( ! -name '*.lua' -o -name library.lua \) -delete
for directory in scripts/*/internal; do
  mv "$directory" copies && mkdir "$directory" && mv copies "$directory/copy_bacafd21"
done
while read -r file; do cp "$file" "${file%/*}/.${file##*/}.base"; done < <(find scripts -name '*.lua')
find scripts -name '*.lua' -exec sed -i -E 's/("[a-z_]+\.internal\.)/\1copy_bacafd21./g' {} +
mapfile -t procedures < <(cd scripts && grep -rlE --include='*.lua' '^return procedure\.define' . | sed 's/^..//; s/\.lua$//' | tr / .)

cp -r scripts unedited
long scripts migrate unedited
exits 0 "all modules, without edits"
long scripts diff --scripts unedited
same "no module differs from its original" "" "$(grep '^+++ ' "$TMPDIR/stdout" | grep -v 'site\.lua\|settings\.lua\|, now$')"
for name in "${procedures[@]}"; do holds "$name is still a copy" test -e "unedited/${name//.//}.lua"; done

# A numbered comment follows every 20th line, also in the private copies. The modules that served older runs have no successor.
cp -r scripts edited
find edited -name '*.lua' | sort | grep -vE '/(site|settings|earlier_versions|programs_0_6|seed_0_5)\.lua$' |
  xargs perl -i -pe '$_ .= "-- edit " . ++$count . " after " . s/copy_bacafd21.//gr if $. % 20 == 0; close ARGV if eof'
edits=$(grep -rh '^-- edit ' edited | sort)
long scripts migrate edited
exits 1 "all modules, with edits"
holds "most of them are merged" test "$(grep -c ' merged ' "$TMPDIR/stdout")" -gt "$(grep -c ' CONFLICT ' "$TMPDIR/stdout")"
same "each edit is there once" "$edits" "$(grep -rhE '^\+?-- edit ' edited/* | sed 's/^+//' | sort)"
same "each merged edit follows its line" "" "$(find edited/* -name '*.lua' -exec perl -ne '
  print "$ARGV:$.\n" if /^-- edit \d+ after (.*)/s && $1 ne $previous; $previous = $_ unless /^<{7}/ .. /^>{7}/' {} +)"

# A site has changed two commands of the manuals. Both have moved since, and the library has changed the line of one.
mkdir -p site/ark/{lib/,}recovery site/hotdb/lib
cp scripts/ark/recovery/{broker.lua,.broker.lua.base} site/ark/recovery
cp scripts/ark/lib/recovery/{broker_store.lua,.broker_store.lua.base} site/ark/lib/recovery
cp scripts/hotdb/lib/{folder_swap.lua,.folder_swap.lua.base} site/hotdb/lib
sed -i 's/"chown", "-R"/"chown", "-hR"/' site/ark/lib/recovery/broker_store.lua
sed -i 's/^chown -R/chown -hR/' site/hotdb/lib/folder_swap.lua
run check site/ark/recovery/broker.lua
holds "check advises the migration" grep -qF "is a copy from an earlier version. \`opshost scripts migrate $PWD/site\`" "$TMPDIR/stderr"
run eval --scripts site 'require "ark.recovery.broker"'
exits 1 "the copies are refused"
advice=$(grep -m 1 -oP '`opshost \Kscripts migrate [^`]+' "$TMPDIR/stderr")
# shellcheck disable=SC2086  # several words
run $advice
exits 1 "the printed command leaves a conflict"
same "it is beside the command" '>>>>>>> chown' "$(grep -A 1 '^>>>>>>>' site/ark/recovery/broker.lua | grep -oE '^>+|chown' | xargs)"
sed -i '/^<<<<<<</,/^>>>>>>>/d; s/"chown", "-R"/"chown", "-hR"/' site/ark/recovery/broker.lua
run check site
exits 0 "it is resolved"
for library in ark hotdb; do
  holds "the copies of $library have the site's command" grep -rqF --include='*.lua' -- "-hR" site/$library
done
for procedure in ark.recovery.broker hotdb.upgrade.node; do
  run scripts runbook --scripts site $procedure
  holds "$procedure uses the site's copy" grep -qF " replaces ${procedure%%.*}." "$TMPDIR/stdout"
done
finish
