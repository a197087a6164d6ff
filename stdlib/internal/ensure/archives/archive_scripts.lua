-- The shell scripts of Ensure:archive. Its backup also has the lists `members` and `sums` of what the step has added.
local native = ...

local path_scripts = native.internal("ensure/paths/path_scripts")

local scripts = {}

--- Argument: the archive. Prints tar's option letter for the compression, and the members. Needs GNU tar.
--- For a zip archive it prints only "zip" and its size.
scripts.LIST = [[
case $(od -An -tx1 -N3 "$1") in
  *"1f 8b"*) echo z;; *"42 5a 68") echo j;; *"fd 37 7a") echo J;;
  *"50 4b 0"[357]) stat -Lc 'zip %s' "$1"; exit;;
  *"28 b5 2f") fail 73 "zstd is not supported; use zip, or tar alone or with gzip, bzip2 or xz";;
  *) echo;;
esac
tar --force-local --numeric-owner --quoting-style=c -tvRPf "$1" || exit 73
]]

--- Arguments: the archive, the position of the first byte to print, and the number of bytes.
scripts.PART = [[
tail -c "+$2" "$1" | head -c "$3"
]]

--- Arguments: the archive, the member, which of the members with this name, and the program that gets its content.
scripts.EXTRACT = [[
tar --force-local --no-wildcards --no-unquote --no-recursion --occurrence="$3" -xOf "$1" -- "$2" | "$4"
]]

-- Reads names such as ./bin/shop, and prints those that the directory $1 lacks. A member does not count if a link or a
-- file has replaced one of its directories, or if the marker says that `absent` has removed it.
local MISSING = [[
missing() {
  removed=; [ ! -f "$1/.opshost-archive" ] || removed=$(tr '\n' '\t' <"$1/.opshost-archive"); tab=$(printf '\t')
  while IFS= read -r name; do
    [ ! -e "$1/$name" ] && [ ! -L "$1/$name" ] || continue
    above=$name
    while [ "$above" != . ]; do
      case $removed in *"$tab$above$tab"*) [ ! -d "$1/${above%/*}" ] || continue 2;; esac
      if [ -L "$1/$above" ] || { [ -e "$1/$above" ] && { [ ! -d "$1/$above" ] || [ ! -x "$1/$above" ]; }; }; then
        continue 2
      fi
      above=${above%/*}
    done
    printf '%s\n' "$name"
  done
}
]]

--- Argument: the directory. Reads the names of the members from stdin.
scripts.MISSING = MISSING .. 'missing "$1"'

local SUMS = [[
sums() {
  find . -type f -exec sha256sum {} +
  find . -type l | while IFS= read -r link; do
    printf '%.64s  %s\n' "$(readlink "$link" | sha256sum)" "$link"
  done
}
changed_members() {
  sums | awk '{ name = substr($0, 67) } NR == FNR { own[name] = $1; next }
    name != "./.opshost-archive" && name in own && own[name] != $1 { print name }' "$backup/sums" -
}
]]

--- Arguments: the backup and the directory. Prints the members that have changed since the step.
scripts.CHANGED = SUMS .. 'backup=$1; if [ -s "$backup/sums" ] && [ -d "$2" ]; then cd "$2"; changed_members; fi'

local COMMON = path_scripts.ENTRIES .. SUMS .. [[
# True for a directory that a rename cannot replace.
is_fixed() { [ -d "$path" ] && { [ ! -w "${path%/*}/" ] || mount_points | grep -xF "$(escaped_path)" >/dev/null; }; }
inner_stage=$path/${stage##*/}
]]

-- A directory that has the archive already, or is fixed, gets the missing members one by one. Its marker comes first,
-- so that a resume completes it.
scripts.UNPACK = path_scripts.FORWARD .. COMMON .. MISSING .. [[
# $sum is the checksum of what is sent, which for a zip archive is not the source.
for word; do
  case $word in source=*) origin=${word#*=};; strip=*) strip=${word#*=};; tar=*) flags=${word#*=};; esac
done
has_marker() { [ -f "$path/.opshost-archive" ] && [ "$(head -n 1 "$path/.opshost-archive")" = "$origin $strip" ]; }
ids=$uid${gid:+:$gid}
# Members get the ids of an existing directory, but only root can give them any.
if [ -d "$path" ] && [ "$(id -u)" != 0 ]; then
  case " $* " in *" owner="*|*" group="*) ;; *)
    case "$uid, $(id -G) " in "$(id -u),"*" $gid "*) ;; *) ids= stage=$inner_stage;; esac;;
  esac
fi
if has_marker || is_fixed; then stage=$inner_stage; fi
open_stage; new=$stage/new/${path##*/}; (umask 022; mkdir -p "$new"); receive "$stage/archive"
[ "$mode" != inherit ] || mode=$(stat -c %a "$new")
(umask 022; tar "$flags" "$stage/archive" -C "$new" --strip-components "$strip") || exit 73
chmod u+rwx "$new"; rm -rf "$new/.opshost-archive"
(umask 022; note "$origin $strip" >"$new/.opshost-archive")
cd "$new"
# chown clears the setuid and setgid bits.
find . -type f \( -perm -4000 -o -perm -2000 \) -exec stat -c '%a %n' {} + >"$stage/modes"
[ -z "$ids" ] || chown -hR "$ids" .
while IFS= read -r line; do chmod "${line%% *}" "${line#* }"; done <"$stage/modes"
if [ "$stage" != "$inner_stage" ]; then
  if has_marker; then exit 0; fi
  sums >"$backup/sums"; find . >"$backup/members"; flush "$backup/sums" "$backup/members"
  cd /; chmod "0000$mode" "$new"
  state "$new"; save "cp -a" "$state"; commit; exit
fi
has_marker || [ -z "$(entries "$path")" ] || fail 71 "it was changed by somebody else while the step ran"
find . -mindepth 1 | missing "$path" >"$stage/missing"
[ -s "$stage/missing" ] || exit 0
{ echo .; cat "$stage/missing"; } >>"$backup/members"
{ echo; sums | awk 'NR == FNR { own[$0]; next } substr($0, 67) in own' "$stage/missing" -; } >>"$backup/sums"
flush "$backup/sums" "$backup/members"; flush -f "$new"
cd /; set -- $expected
save "" "directory $mode $uid $gid " "directory $2 $uid $gid "
if ! has_marker; then
  [ "$expected" = "directory $mode $uid $gid " ] || { own "$path"; chmod "0000$mode" "$path"; }
  mv "$new/.opshost-archive" "$path/"; flush "$path/"
fi
while IFS= read -r name; do
  [ -e "$path/$name" ] || [ -L "$path/$name" ] || mv "$new/$name" "$path/$name"
done <"$stage/missing"
flush -f "$path/"
]]

-- Files that were added since stay, with their directories. After a repair the marker is not among the members.
-- Members that have changed stay too if $mode is "keep". With $input, they are saved there and removed.
scripts.REMOVE = path_scripts.BACKWARD .. COMMON .. [[
members() {
  find . -depth -mindepth 1 "$@" | awk 'FILENAME == ARGV[1] { own[$0]; next }
    FILENAME == ARGV[2] { delete own[$0]; next } $0 in own' "$backup/members" "$backup/part/changed" -
}
if [ -d "$path" ]; then
  [ -s "$backup/sums" ] && [ -s "$backup/members" ] || fail 1 "the backup $backup is damaged"
  [ ! -e "$inner_stage" ] || remove "$inner_stage"
  cd "$path"
  mkdir -p "$backup/part"; changed_members >"$backup/part/changed"
  if [ -n "$input" ]; then save_found <"$backup/part/changed"; : >"$backup/part/changed"
  elif [ -s "$backup/part/changed" ] && [ "$mode" != keep ]; then
    changed=$(awk 'NR <= 10 { printf " %s", $0 }' "$backup/part/changed")
    fail 71 "somebody else has changed these files since the step; move them away:$changed"
  fi
  if grep -qxF ./.opshost-archive "$backup/members"; then rm -f .opshost-archive; fi
  members -type d ! -perm -200 | tr '\n' '\0' | xargs -0 -r chmod u+w
  members ! -type d | tr '\n' '\0' | xargs -0 -r rm -f
  members -type d | tr '\n' '\0' | xargs -0 -r rmdir --ignore-fail-on-non-empty
  cd /
fi
if [ "$before" = absent ]; then remove_directory "$path"; remove_parents
elif [ -f "$path/.opshost-archive" ]; then :
elif [ -n "$(entries "$path")" ]; then
  [ "$before" = "$expected" ] || restore_attributes; printf '%s\n' "files that were added to $path remain"
elif is_fixed || [ ! -d "$backup/old" ]; then [ "$before" = "$expected" ] || restore_attributes
else open_stage; cp -a "$backup/old" "$new"; replace; fi
]]

return scripts
