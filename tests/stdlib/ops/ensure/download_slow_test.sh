#!/usr/bin/env bash
# The step `download`, and `archive` with a URL or a file on the target, against Python's web server.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"
source "$OPSHOST_SOURCE/tests/stdlib/ops/ensure/web_server.sh"
serve 127.0.0.1

mkdir -p release/shop-2/bin
echo "port = 1" >release/shop-2/shop.ini
head -c 9000000 /dev/urandom >release/shop-2/bin/shop
tar -C release -cf www/shop.tar shop-2
tar -C release --exclude=bin -czf www/small.tgz shop-2
echo new >www/note
large=$(sum_of www/shop.tar) small=$(sum_of www/small.tgz) note=$(sum_of www/note)

reset() {
  rm -rf "$dir"
  mkdir "$dir"
  echo old >"$dir/note"
}
picture() { (cd "$dir" && find . -printf '%p %y %m\n' -type f -exec cksum {} \; | sort); }
is_downloaded() {
  holds "the file" cmp www/shop.tar "$dir/shop.tar"
  holds "the archive of the target" diff -r -x .opshost-archive release/shop-2 "$dir/a"
  same "the archive of a URL" "port = 2" "$(cat "$dir/b/shop.ini")"
  same "the replaced file" "new 600" "$(cat "$dir/note") $(stat -c %a "$dir/note")"
  holds "the plan is exact" grep -q '"exact": true' plan.json
  holds "and has the URL" grep -qF "download $url/shop.tar" page
}
steps "on:download('$url/shop.tar?token=hunter2x', dir .. '/shop.tar', { sha256 = '${large^^}' })
  on:archive(dir .. '/shop.tar', dir .. '/a', { remote = true, strip = 1 })
  on:archive('$url/small.tgz', dir .. '/b', { sha256 = '$small', strip = 1 })
  on:setting(dir .. '/b/shop.ini', 'port', 2)
  on:download('$url/note', dir .. '/note', { sha256 = '$note', mode = '0600', direct = true })"
keeps_promises is_downloaded
same "requests for the file: one plan and one run" 2 "$(grep -c 'GET /shop.tar' requests)"
holds "the journal has no token" test -z "$(grep -l hunter2x "$OPSHOST_STATE"/runs/*/journal.jsonl plan.json page)"

# The plan cannot read this archive.
is_unpacked() { same "the member" "port = 1" "$(cat "$dir/a/shop-2/shop.ini")"; }
steps "on:download('$url/small.tgz', dir .. '/small.tgz', { sha256 = '$small', direct = true })
  on:archive(dir .. '/small.tgz', dir .. '/a', { remote = true })"
keeps_promises is_unpacked
steps "on:download('$url/note', dir .. '/note', { sha256 = '$note' })"
keeps_promises true
survives_kills 13

# refused CODE STEP: by the plan and by the run.
refused() {
  steps "on:$2"
  for command in ${only:-plan} run; do
    run "$command" p.lua
    holds "$command $2: $1" grep -qF "[$1]" "$TMPDIR/stdout" "$TMPDIR/stderr"
  done
  same "the state" "$before" "$(picture)"
}
refused ensure.checksum "download('$url/note', dir .. '/note', { sha256 = '$small' })"
mentions "cannot download $url/note: its 4 bytes have the SHA-256 $note, not $small"
refused ensure.checksum "archive('$url/small.tgz', dir .. '/a', { sha256 = '$note' })"
only=run refused ensure.checksum "download('$url/note', dir .. '/note', { sha256 = '$small', direct = true })"
rolls_back "a wrong checksum on the target"
refused http.status "download('$url/none', dir .. '/note', { sha256 = '$note' })"
refused ensure.archive "archive('$url/note', dir .. '/a', { sha256 = '$note' })"
refused ensure.refused "archive(dir .. '/none.tar', dir .. '/a', { remote = true })"
refused usage.argument "archive('$url/small.tgz', dir .. '/a')"
refused usage.argument "download('ftp://127.0.0.1/note', dir .. '/note', { sha256 = '$note' })"
steps "on:download('$url/none', dir .. '/note', { sha256 = '$note', direct = true })"
run plan p.lua
holds "the plan finds that the target would get no file" grep -qF "404" "$TMPDIR/stdout" "$TMPDIR/stderr"
finish
