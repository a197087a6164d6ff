#!/usr/bin/env bash
# Inherited permissions, capabilities, open files, mount points, deleted members of an archive, and old tools.
# shellcheck disable=SC2016  # lines of other scripts
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
enter_mount_namespace
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"

mkdir -p "$dir" release/{bin,logs,lib/deep}
touch release/logs/keep
for name in bin/shop lib/deep/a 'lib/a \ ä' config; do echo "$name" >"release/$name"; done
tar -C release -cf shop.tar .
reset() { :; }
picture() (cd "$dir" && find . -printf '%p %y %m %l\n' | sort && find . -type f -exec sha256sum {} + | sort)
xattr() { python3 -c "import os; path = '$1'; name = '$2'; $3"; }

mkdir -m 2775 "$dir/team"
mkdir "$dir/acl" "$dir/mounted"
mount -t tmpfs -o mode=711 none "$dir/mounted"
trap 'umount "$dir/mounted"; rm -rf "$scratch"' EXIT
mkdir "$dir/mounted/lost+found"
echo old >"$dir/plain"
# user::rwx group::rwx other::---, in the kernel's format.
xattr "$dir/acl" system.posix_acl_default \
  "os.setxattr(path, name, bytes.fromhex('0200000001000700ffffffff04000700ffffffff20000000ffffffff'))"
is_right() {
  same "the modes" "660 770 640 2755 750 2755 711" \
    "$(cd "$dir" && stat -c %a acl/{f,d,exact} team/{d,exact,app} mounted | xargs)"
  holds "the plan does not guess the mode" grep -qF "mode by the directory's ACL" <(tr -s '\n ' ' ' <page)
  holds "the mount point has the archive" diff -r -x lost+found -x .opshost-archive release "$dir/mounted"
  same "the link" team "$(readlink "$dir/plain")"
}
steps "on:file(dir .. '/acl/f', 'x') on:directory(dir .. '/acl/d') on:file(dir .. '/acl/exact', 'x', { mode = '0640' })
  on:directory(dir .. '/team/d') on:directory(dir .. '/team/exact', { mode = '0750' })
  on:archive('shop.tar', dir .. '/team/app') on:archive('shop.tar', dir .. '/mounted')
  on:link(dir .. '/plain', 'team', { replace = true })"
keeps_promises is_right

steps "on:archive('shop.tar', dir .. '/app')"
run run p.lua
run plan --save complete.json p.lua
rm -r "$dir"/app/{lib,logs,bin/shop}
echo edited >"$dir/app/config"
ln -s ../team "$dir/app/logs"
run run --as-planned complete.json p.lua
exits 5 "a saved plan without the repair"
is_repaired() {
  holds "deleted members are back" diff -r -x config -x logs -x .opshost-archive release "$dir/app"
  same "an edit, and what a link leads to" "edited" "$(cat "$dir/app/config" && ls "$dir/team")"
}
keeps_promises is_repaired

is_trimmed() { holds "a member that the procedure removes stays away" test ! -e "$dir/whole/lib"; }
steps "on:archive('shop.tar', dir .. '/whole')"
run run p.lua
steps "on:archive('shop.tar', dir .. '/whole') on:absent(dir .. '/whole/lib', { recursive = true })"
keeps_promises is_trimmed

cat >model_test.lua <<END
local t = require "ops.test"
t.test("the model repairs too", function(site)
  local files = site:host("local").files
  site:run "p.lua"
  files["$dir/whole/config"] = nil
  site:run "p.lua"
  t.equal({ files["$dir/whole/config"], files["$dir/whole/lib/deep/a"] }, { "config\\n" })
  site:rollback()
  t.equal({ files["$dir/whole/bin/shop"], files["$dir/whole/config"] }, { "bin/shop\\n" })
end)
END
run test model_test.lua
exits 0 "a repair on the model"

chmod 4755 release/bin/shop
tar -C release --owner=:7 --group=:0 -cf setuid.tar bin
steps "on:archive('setuid.tar', dir .. '/setuid')"
run run p.lua
mentions 'the member "bin/shop" is setuid for the id 7, and would become setuid root'

echo one >"$dir/log"
exec 7>>"$dir/log"
steps "on:absent(dir .. '/log')"
run run p.lua
echo two >&7
run resume last --rollback
exits 0 "the rollback of an open file"
echo three >&7
same "its content" "one two three" "$(xargs <"$dir/log")"

# cap_net_bind_service=p
cp /bin/true "$dir/server"
if xattr "$dir/server" security.capability "os.setxattr(path, name, bytes.fromhex('0000000200040000' + 24 * '0'))"; then
  is_capable() { same "$1" True "$(xattr "$dir/server" security.capability 'print(name in os.listxattr(path))')"; }
  mkdir build
  cp /bin/echo build/server
  for step in "copy('/bin/true', dir .. '/server', { mode = '0750' })" "copy('/bin/false', dir .. '/server')" \
    "tree('build', dir, { mode = '0700' })" "tree('build', dir, { mode = '0750' })"; do
    steps "on:$step"
    run run p.lua
    exits 0 "$step"
    is_capable "it keeps the capabilities"
  done
  steps "on:copy('/bin/true', dir .. '/server')"
  holds "a user who cannot set them is refused" grep -qF "would lose its capabilities" \
    <(setpriv --bounding-set -setfcap "$OPSHOST" run p.lua 2>&1)
  holds "before the change" cmp /bin/echo "$dir/server"
fi

# The sync of coreutils 8.22 ignores its arguments, and the mv of BusyBox 1.30 has no -T.
mkdir bin
printf '#!/bin/sh\n[ "$1" = --help ] && echo "Usage: sync [OPTION]" || echo >>%q\n' "$PWD/full-syncs" >bin/sync
printf '#!/bin/sh\ncase $1 in -*T*) exit 1;; esac\nexec /bin/mv "$@"\n' >bin/mv
chmod +x bin/*
ln -s team "$dir/current"
is_switched() { same "the file and the link" "new acl" "$(cat "$dir/plain") $(readlink "$dir/current")"; }
steps "on:file(dir .. '/plain', 'new') on:link(dir .. '/current', 'acl')"
PATH=$PWD/bin:$PATH keeps_promises is_switched
holds "no sync of all file systems" test ! -e full-syncs
finish
