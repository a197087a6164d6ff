#!/usr/bin/env bash
# `archive` with zip archives of Info-ZIP and of Python, compared with what unzip makes of them.
set -euo pipefail
source "$OPSHOST_SOURCE/tests/support/cli.sh"
source "$OPSHOST_SOURCE/tests/support/ready_steps.sh"
export LC_ALL=C.UTF-8 TZ=UTC

long_name=$(printf 'n%.0s' {1..120})
mkdir -p release/shop-2/{bin,empty,"$long_name"}
echo "port = 1" >release/shop-2/shop.ini
head -c 3000000 /dev/urandom >release/shop-2/bin/shop
seq 50000 >"release/shop-2/$long_name/größe [1].txt"
: >release/shop-2/nothing
ln -s "$long_name" release/shop-2/current
chmod 750 release/shop-2/bin/shop
find release -exec touch -h -d '2024-02-29 12:34:56' {} +
(cd release && zip -qry ../shop.zip . && zip -qry -0 -fz -X ../stored64.zip . && zip -qr - . | cat >../stream.zip)

reset() {
  rm -rf "$dir"
  mkdir "$dir"
}
picture_of() {
  (cd "$1" && find . -mindepth 1 ! -name .opshost-archive -printf '%p %y %m %l\n' \
    -type f -printf '%p %T@\n' -exec cksum {} \; | sort)
}
picture() { picture_of "$dir"; }
# is_as_unzip ARCHIVE DIRECTORY
is_as_unzip() {
  rm -rf expected
  unzip -q "$1" -d expected
  same "the content of $1" "$(picture_of expected)" "$(picture_of "$dir/$2")"
}
is_unpacked() {
  is_as_unzip shop.zip a
  is_as_unzip stored64.zip b
  is_as_unzip stream.zip c
  same "an edited member" "port = 2" "$(cat "$dir/d/shop.ini")"
  same "the marker" "$(sha256sum <shop.zip | cut -c-64) 1" "$(cat "$dir/d/.opshost-archive")"
  holds "the plan is exact" grep -q '"exact": true' plan.json
}
steps "on:archive('shop.zip', dir .. '/a') on:archive('$PWD/stored64.zip', dir .. '/b', { remote = true })
  on:archive('stream.zip', dir .. '/c')
  on:archive('shop.zip', dir .. '/d', { strip = 1 }) on:setting(dir .. '/d/shop.ini', 'port', 2)"
keeps_promises is_unpacked

python3 -W ignore - "$dir" <<'END'
import struct, sys, zipfile, zlib

def write(name, *members, system=3, method=zipfile.ZIP_DEFLATED, extra=b"", edit=lambda data: data):
    with zipfile.ZipFile(name + ".zip", "w") as archive:
        archive.comment = b"PK\5\6 in a comment"
        for path, mode, content in members:
            info = zipfile.ZipInfo(path)
            info.create_system, info.external_attr, info.extra = system, mode << 16 | 1, extra
            archive.writestr(info, content, method)
    with open(name + ".zip", "r+b") as file:
        data = edit(file.read())
        file.seek(0), file.truncate(), file.write(data)

def in_directory(offset, new):
    def edit(data):
        at = data.rindex(b"PK\1\2") + offset
        return data[:at] + new + data[at + len(new):]
    return edit

FILE, LINK = 0o100644, 0o120777
write("windows", ("bin\\", 0, ""), ("bin\\größe", 0, "x"), system=0)
write("unicode", ("??", 0, "x"), system=0, extra=struct.pack("<HHBI", 0x7075, 8, 1, zlib.crc32(b"??")) + "中".encode())
write("unix", ("link", LINK, "t" * 512), ("setuid", 0o104755, "x"), ("no-mode", 0, "x"))
write("up", ("../x", FILE, "x"))
write("back", ("a\\..\\..\\x", 0, "x"), system=0)
write("absolute", (sys.argv[1] + "/x", FILE, "x"))
write("through", ("door", LINK, sys.argv[1]), ("door/x", FILE, "x"))
write("pipe", ("x", 0o10644, ""))
write("bzip2", ("x", FILE, "x"), method=zipfile.ZIP_BZIP2)
write("encrypted", ("x", FILE, "x"), edit=in_directory(8, b"\1"))
write("crc", ("x", FILE, "x"), edit=in_directory(16, b"\0\0"))
write("overlap", ("x", FILE, "x"), ("y", FILE, "x"), edit=in_directory(42, b"\0\0\0\0"))
write("gbk", ("xy", 0, "x"), system=0, edit=in_directory(46, "中".encode("gbk")))
write("cut", ("x", FILE, "x" * 99), edit=lambda data: data[:-30])
write("empty")
END
afresh
steps "for _, name in ipairs { 'windows', 'unicode', 'unix' } do on:archive(name .. '.zip', dir .. '/' .. name) end"
run run p.lua
exits 0 "archives of other programs"
rm "$dir/windows/bin/größe"
run run --verbose p.lua
mentions "lacks these members of windows.zip: bin/größe"
same "names, modes and links" "unicode/中 644 1
unix/link 777 512
unix/no-mode 644 1
unix/setuid 755 1
windows/bin/größe 644 1" "$(find "$dir" ! -type d ! -name '.*' -printf '%P %m %s\n' | sort)"

afresh
while read -r name message; do
  steps "on:archive('$name.zip', dir .. '/a')"
  run run p.lua
  mentions "[ensure.archive]"
  mentions "$message"
  same "the state after $name.zip" "" "$(picture)"
done <<'END'
up leads outside
back leads outside
absolute leads outside
through or through a link
pipe the member "x" is not a file, directory or link
bzip2 the member "x" is compressed with bzip2; create the archive with Deflate
encrypted the member "x" is encrypted
crc crc error
overlap overlaps another one
gbk is in an unknown code page; create the archive with UTF-8 names
cut the zip archive is truncated
empty it has no members
END
finish
