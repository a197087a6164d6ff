#!/usr/bin/env bash
# opshost scripts: what is built in, what a site has changed of it, copies to change.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"

run scripts export out
exits 0 "export"
prints "$(find out -name '*.lua' | wc -l) files written to out"
holds "it is what was built in, without library.lua" \
  diff -r -x '.*.base' -x library.lua -x files out "$OPSHOST_SOURCE/scripts"
echo 'print(#require("local").read_file(require("mysql_ha.library"):path "files/copy_back.pl"))' >size.lua
run run --scripts out size.lua
exits 0 "the copies still find the library's other files"
prints "$(wc -c <"$OPSHOST_SOURCE/scripts/mysql_ha/files/copy_back.pl")"
run scripts export out
exits 0 "once more"
prints "0 files written to out"
run scripts --scripts out diff
exits 0 "nothing is changed"
prints ""

name=$("$OPSHOST" scripts | sed -n '1s/ .*//p')
path=out/${name//.//}.lua
[[ -e $path ]] || path=out/${name//.//}/init.lua
echo "-- ours" >>"$path"
run scripts --scripts out diff
exits 0 "one is changed"
holds "the difference is shown" test "$(grep '^[-+]' "$TMPDIR/stdout")" = \
  $'--- built in\n+++ '"$path"$'\n+-- ours'
run scripts --scripts out diff "$name"
exits 0 "by name"
holds "it is shown" grep -qFx -- '+-- ours' "$TMPDIR/stdout"
run scripts export out
exits 1 "a changed file is not overwritten"
says <<END
opshost: $path exists already and differs from the built-in $name; compare them with \`opshost scripts diff\`, or export elsewhere
END
run scripts export one "$name"
exits 0 "one alone"
prints "1 file written to one"
run scripts diff
says <<<"no script folder has a copy of a library's file; name yours with --scripts FOLDER"
mkdir -p partial/hotdb
echo 'return {}' >partial/hotdb/site.lua
run scripts --scripts partial diff
holds "omitted settings are explained" grep -qF 'so settings that it omits still apply' "$TMPDIR/stderr"

run scripts --scripts out diff no.such
exits 1 "no library of that name"
run scripts export two no.such
exits 1 "no built-in library of that name"
holds "nothing is written" test ! -e two
: >file
run scripts export file/below
exits 1 "a folder that cannot be made"
run scripts export
exits 1 "no folder"
run scripts remove
exits 1 "no such word"
says <<'END'
opshost: opshost scripts takes list, settings LIBRARY, runbook NAME, export FOLDER [NAME...], diff [NAME...], migrate FOLDER or merged NAME...
`opshost scripts --help` shows the usage.
END

# What `run` finds, in the order of its search, and nothing else.
mkdir -p "first/deep" "second/deep" second/.old
echo 'return "file"' >first/deep.lua
echo 'return "folder"' >first/deep/init.lua
printf -- '-- Says hello\nprint("hello")\n' >second/hello.lua
printf 'return require("ops.procedure").define {\n  summary = "Turn it off",\n' >second/off.lua
echo 'return 1' >second/http.lua
echo 'return 1' >second/v1.2.lua
echo 'return 1' >second/.old/x.lua
echo 'return 1' >second/open.lua
chmod o+w second/open.lua
ln -s .. second/deep/up
ln -s nowhere second/.#hello.lua
ln -s "$PWD/first" second/linked
touch off
OPSHOST_SCRIPTS=$PWD/first:$PWD/second:$PWD/first:$PWD/thrid run scripts
exits 0 "scripts of OPSHOST_SCRIPTS"
same "a site's" "deep PWD/first/deep.lua (OPSHOST_SCRIPTS; instead of PWD/first/deep/init.lua)
hello PWD/second/hello.lua Says hello (OPSHOST_SCRIPTS)
http PWD/second/http.lua (OPSHOST_SCRIPTS; \`require\` takes the module http instead)
linked.deep PWD/second/linked/deep.lua (OPSHOST_SCRIPTS; instead of PWD/second/linked/deep/init.lua)
off PWD/second/off.lua Turn it off (OPSHOST_SCRIPTS; here \`opshost run\` takes ./off instead)
open PWD/second/open.lua (OPSHOST_SCRIPTS; cannot run PWD/second/open.lua: it is world-writable, so anybody could run code as you; chmod o-w PWD/second/open.lua)" \
  "$(grep -v ' built in' "$TMPDIR/stdout" | tr -s ' ' | sed "s|$PWD|PWD|g")"
says <<END
HH:MM:SS warning: OPSHOST_SCRIPTS names $PWD/thrid, which is not a folder
HH:MM:SS warning: $PWD/second/http.lua is not used: http is part of opshost and cannot be replaced; rename the file
END
for name in deep linked.deep; do
  OPSHOST_SCRIPTS=$PWD/first:$PWD/second run eval "require '$name'"
  prints file
done
run scripts --scripts second --json
exits 0 "as JSON"
holds "each with its origin" grep -qF '{"name":"hello","path":"second/hello.lua","named_by":"--scripts","kind":"script","summary":"Says hello","hides":[],"hidden_by":"","problem":""}' "$TMPDIR/stdout"

mkdir summaries
printf '%s\n' '-- opshost run drain tcp://HOST:80 [--now]: takes a host out of' '-- the pool. Changes nothing else.' >summaries/drain.lua
same "a summary is a whole sentence, without the usage" "Takes a host out of the pool" \
  "$("$OPSHOST" scripts --scripts summaries --json | jq -r '.[] | select(.name == "drain").summary')"
finish
