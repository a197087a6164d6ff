-- The shell scripts of Ensure:tree. They start a few programs for each directory, and none for each file.
--
-- A change reads the header of path_scripts.lua, and then a tar archive with these members:
--   ops      "NAME<tab>FROM<tab>TO" for each entry that changes: its name below $top, such as ./nginx/mime.types, and
--            two states. An undo adds the number of the attempt that has saved the entry
--   uploads  "FILE" for a further archive on the target, "FILE<tab>NAME" for the content of a large file
--   found    of an undo: the entries that it saves in $input, because somebody else has changed them
--   new/     the new files and links
-- The backup has a directory for each attempt, named 1, 2, ..., with its `ops` and the replaced files in `old`. `open`
-- exists while a script moves entries.
local native = ...

local backups = native.internal("ensure/paths/backups")
local path_scripts = native.internal("ensure/paths/path_scripts")

local scripts = {}

-- `scan` reads sorted names, and prints "NAME<tab>STATE" for those that exist below real directories.
local SCAN = [[
tab=$(printf '\t')
scan() {
  names=$(while IFS= read -r name; do [ ! -e "$name" ] && [ ! -L "$name" ] || printf '%s\n' "$name"; done)
  [ -n "$names" ] || return 0
  {
    printf '%s\n' "$names" | while IFS= read -r name; do [ -L "$name" ] || [ ! -f "$name" ] || printf '%s\0' "$name"
    done | xargs -0 -r sha256sum | sed 's/^\\//; s/ .*//; s/^/file /'
    printf '%s\n' "$names" | while IFS= read -r name; do
      [ ! -L "$name" ] || printf 'link %s\n' "$(readlink -n "$name" | tr '\t\n' '??')"
    done
    printf '%s\n' "$names" | tr '\n' '\0' | xargs -0 stat -c "%f %a %u %g$tab%n"
    echo "end $(printf '%s\n' "$names" | wc -l)"
  } | awk -F '\t' '/^(file|link) / { kind = substr($0, 1, 4); detail[kind, ++given[kind] ] = substr($0, 6); next }
    /^end / { exit !(substr($0, 5) + 0 == count && given["file"] == used["file"] && given["link"] == used["link"]) }
    { count++; kind = /^8/ ? "file" : /^a/ ? "link" : /^4/ ? "directory" : "special"; above = $2
      state = kind substr($1, index($1, " ")) " " detail[kind, ++used[kind] ]
      while (sub("/[^/]*$", "", above)) if (above in is_leaf) next
      if (kind != "directory") is_leaf[$2]
      print $2 "\t" state }' || fail 1 "an entry cannot be read, or was changed while the step read it"
}
]]

--- Arguments: those of path_scripts.PROBE, then "all" to list also the entries that stdin does not name. Reads
--- "DETAIL<tab>NAME" for each wanted entry. Prints these parts, each ended by NUL: the probe of the directory, the
--- user's group, `scan`, the mount points in it, and the name and the first 64KiB of some files that differ.
scripts.PROBE = "head=$(\n" .. path_scripts.PROBE .. ")\n" .. SCAN .. [[
printf '%s\n\0%s\0' "$head" "$(id -g)"; wanted=$(cat); path=$(printf '%s\n' "$head" | sed -n 1p)
[ -d "$path" ] || exit 0
cd "$path"
if [ -n "$6" ]; then
  [ -z "$(find . -xdev -name '*[[:cntrl:]'']*')" ] || fail 74 "an entry has a control character in its name"
  others=$(find . -xdev -mindepth 1 \( -name '.opshost-????????????????' -o -path ./lost+found \) -prune -o -print)
fi
found=$({ printf '%s\n' "$wanted" | cut -f2; printf '%s\n' "${others-}"; } | sed '/^$/d' | sort -u | scan)
printf '%s\n\0' "$found"
[ ! -r /proc/mounts ] || cut -d' ' -f2 /proc/mounts; printf '\0'
printf '%s\n\n%s\n' "$wanted" "$found" | awk -F '\t' '$0 == "" { is_found = 1 } !is_found { sum[$2] = $1; next }
  $2 ~ /^file/ && length(sum[$1]) == 64 && !index($2, sum[$1]) && ++count <= 20 { print $1 }' |
  while IFS= read -r name; do printf '%s\n' "$name"; head -c 65536 "$name" | tr -d '\0'; printf '\0'; done
]]

--- Arguments: the backup, and the directory $top. Prints $access, "open", "staged", and each line of each `ops` with
--- the number of its attempt; then NUL, and `scan` of these entries.
scripts.READ_BACKUP = backups.INSPECT .. SCAN .. [[
echo "$access"; [ ! -e "$1/open" ] || echo open; [ ! -d "$3" ] || echo staged
attempt=1
ops=$(while [ -r "$1/$attempt/ops" ]; do sed "s/\$/$tab$attempt/" "$1/$attempt/ops"; attempt=$((attempt + 1)); done)
printf '%s\n\0' "$ops"
if [ -n "$ops" ] && [ -d "$2/" ]; then cd "$2/"; printf '%s\n' "$ops" | cut -f1 | sort -u | scan; fi
]]

local CHANGE = path_scripts.CHANGE .. SCAN .. [[
trap 'cd /; remove "$stage" "$backup/part" "$backup"/upload-*' EXIT
open_stage; mkdir "$stage/new"; tar -xmof - -C "$stage"; cd "$top/"
# Prints the names of the entries for which the awk condition $1 holds, or $2. An entry that is `made` is built in the
# staging directory. A directory that is made moves into its place with all of its content.
pick() {
  awk -F '\t' 'function detail(state) { sub(/^[^ ]* [^ ]* [^ ]* [^ ]* /, "", state); return state }
    { split($2, from, " "); split($3, to, " "); attributes = to[2] ":" to[3] ":" to[4]
      is_kept = from[1] == to[1] && detail($2) == detail($3); made = !is_kept && to[1] != "absent"
      parent = $1; sub("/[^/]*$", "", parent); if (made) is_made[$1] }
    '"$1 { print ${2:-\$1} }" "$stage/ops"
}
each() { tr '\n' '\0' | xargs -0 -r "$@"; }
copy_to() { each sh -c 'cp '"$2"' --parents "$@" "$0"' "$1"; }
# An empty file holds the capabilities of an executable during its chown.
chown_in_place() {
  while IFS= read -r name; do
    [ -x "$name" ] || { printf '%s\n' "$name" >&3; continue; }
    rm -f "$stage/holder"; : >"$stage/holder"; chmod u+x "$stage/holder"
    keep_capabilities "$name" "$stage/holder"; chown -h "$1" "$name"; keep_capabilities "$stage/holder" "$name"
  done 3>"$stage/plain"
  each chown -h "$1" <"$stage/plain"
}
set_attributes() {
  for attributes in $(pick "$1" attributes | sort -u); do
    pick "$1 && attributes == \"$attributes\" && !(is_kept && to[1] == \"file\")" | each chown -h "${attributes#*:}"
    pick "$1 && attributes == \"$attributes\" && is_kept && to[1] == \"file\"" | chown_in_place "${attributes#*:}"
    pick "$1 && attributes == \"$attributes\" && to[1] != \"link\"" | each chmod "0000${attributes%%:*}"
  done
}
has_states() { [ "$(pick "$1" | scan)" = "$(pick "$1 && $2 != \"absent\"" "\$1 \"\\t\" $2")" ]; }
# The echo fails if opshost is gone, which may be rolling back.
check_entries() {
  echo
  has_states 1 '$2' && return
  has_states 1 '$3' && exit
  fail 71 "it was changed by somebody else while the step ran"
}
commit() {
  : >"$backup/open"; flush -f "$stage"; flush -f "$backup"
  pick 'from[1] ~ /file|link/ && to[1] ~ /absent|directory/' | each rm -f
  pick 'from[1] == "directory" && to[1] != "directory"' | sort -r | each rmdir --ignore-fail-on-non-empty
  pick 'made && !(parent in is_made)' 'parent "\t" $1' | sort | {
    set --; into=
    while IFS=$tab read -r parent name; do
      if [ $# -gt 0 ] && { [ "$parent" != "$into" ] || [ $# = 200 ]; }; then mv -f "$@" "$into/"; set --; fi
      into=$parent; set -- "$@" "$stage/new/$name"
    done
    [ $# = 0 ] || mv -f "$@" "$into/"
  }
  [ -z "$(find "$stage/new" ! -type d | head -n 1)" ] || fail 1 "not all new files were moved into place"
  set_attributes is_kept
  flush -f "$top/"; rm "$backup/open"
  pick 'from[1] == "directory" && to[1] == "absent"' | sort -r | while IFS= read -r name; do
    [ ! -d "$name" ] || { printf '%s\n' "the directory $top${name#.} remains, because it is not empty"; break; }
  done
}
(cd "$stage/new"; pick 'made && to[1] == "directory"' | each mkdir -p)
]]

scripts.FORWARD = CHANGE .. [[
while IFS=$tab read -r file name; do
  if [ -z "$name" ]; then tar -xmof "$file" -C "$stage"
  else mkdir -p "$stage/new/${name%/*}"; cat "$file" >"$stage/new/$name"; fi
done <"$stage/uploads"
# A replaced file keeps its ACL, label and extended attributes, if cp can copy them.
pick 'made && from[1] == "file" && to[1] == "file"' |
  copy_to "$stage/new" "--attributes-only --preserve=all --no-preserve=timestamps,links" 2>/dev/null || :
(cd "$stage/new"; set_attributes made
  pick 'made && from[1] == "file" && to[1] == "file"' |
    while IFS= read -r name; do keep_capabilities "$path/$name" "$stage/new/$name"; done
  has_states made '$3' || fail 1 "the content is incomplete, or its source was changed during the copy")
mkdir -p "$backup/part/old"; cp "$stage/ops" "$backup/part"
pick '!is_kept && from[1] ~ /file|link/' | copy_to "$backup/part/old" -a
check_entries
attempt=1; while [ -e "$backup/$attempt" ]; do attempt=$((attempt + 1)); done
flush -f "$backup/part"; mv "$backup/part" "$backup/$attempt"
commit
]]

scripts.BACKWARD = CHANGE .. [[
for attempt in $(pick 'made && to[1] != "directory"' '$4' | sort -u); do
  (cd "$backup/$attempt/old" && pick "made && to[1] != \"directory\" && \$4 == $attempt" | copy_to "$stage/new" -a) ||
    fail 75 "the backup $backup is incomplete"
done
(cd "$stage/new"; set_attributes 'made && to[1] == "directory"'
  has_states made '$3' || fail 1 "the backup $backup is damaged, or this user cannot restore its owners")
check_entries
if [ -n "$input" ]; then save_found <"$stage/found"; check_entries; fi
commit
]]

return scripts
