-- The shell scripts for files, links and directories. They need a POSIX shell, and coreutils or BusyBox.
--
-- A state is one line: "absent", or "TYPE MODE UID GID DETAIL" with a file's SHA-256 or a link's target as DETAIL.
-- A backup has these files:
--   before    the state before the first change; written after `old` is complete, and never replaced
--   old       the previous file, link or directory; old.PID: another one that a retry has found
--   after     the states that the step has made, each written before its change; and "inode N" if `old` is a hard link
--             of a removed file, which a process that has it open may still write to; and if `old` is a link,
--             "resolves" or "dangling"
--   found-*   what somebody else had put there, if the operator had it restored anyway, or reverted
-- The mode "inherit" leaves a new file or directory as the kernel creates it: with a default ACL or a setgid bit.
local native = ...

local backups = native.internal("ensure/paths/backups")

local scripts = {}

local IDS = [[
uid_of() { case $1 in *[!0-9]*) id -u "$1" 2>/dev/null || :;; *) echo "$1";; esac; }
gid_of() {
  case $1 in *[!0-9]*)
    if has getent; then getent group "$1"; else cat /etc/group; fi | awk -F: -v g="$1" '$1 == g { print $3; exit }';;
  *) echo "$1";; esac
}
# Every step needs the effective ids, and reading them saves two programs.
own_uid= own_gid=
if [ -r /proc/self/status ]; then
  while read -r field _ effective _; do
    case $field in Uid:) own_uid=$effective;; Gid:) own_gid=$effective; break;; esac
  done </proc/self/status
fi
]]

--- Lists a directory without what a step has staged there, and without the lost+found of its file system.
scripts.ENTRIES = [[
entries() {
  ls -A "$1" | while IFS= read -r entry; do
    case $entry in
      .opshost-????????????????) continue;;
      lost+found) [ "$(stat -c %d "$1")" = "$(stat -c %d "$1/..")" ] || continue;;
    esac
    printf '%s\n' "$entry"
  done 2>/dev/null
}
]]

local PROBE = IDS .. scripts.ENTRIES .. [[
case $1 in /*) path=$1;; *) path=$PWD/$1;; esac
links=0
while [ -n "$2" ] && [ -L "$path" ]; do
  links=$((links + 1)); [ $links -le 40 ] || fail 74 "it is a loop of symbolic links"
  to=$(readlink "$path"); case $to in /*) path=$to;; *) path=${path%/*}/$to;; esac
  path=${path%/}
done
top=${path%/*}
while [ ! -d "$top/" ]; do
  if [ -L "$top" ] && denied "$top"; then fail 1 "$top: Permission denied"; fi
  top=${top%/*}
done
cd -P "$top/" 2>/dev/null || fail 1 "$top: Permission denied"
path=${PWD%/}${path#"$top"}
printf '%s\n' "$path" "${PWD%/}" "${4:+$(uid_of "$4")}" "${5:+$(gid_of "$5")}" "${own_uid:-$(id -u)}"
if [ ! -e "$path" ] && [ ! -L "$path" ]; then
  if [ -g . ]; then stat -c 'absent %g' .; echo setgid; else echo "absent ${own_gid:-$(id -g)}"; fi
  report_acl
  exit
fi
info=$(stat -c '%a %u %g %U:%G %i.%Y/%s' "$path")
if [ -L "$path" ]; then printf 'link %s\n' "$info"; readlink "$path"
elif [ -d "$path" ]; then
  printf 'directory %s\n' "$info"
  if [ -f "$path/.opshost-archive" ]; then head -n 1 "$path/.opshost-archive"
  elif [ -r "$path" ] && [ -z "$(entries "$path" | head -n 1)" ]; then echo empty; fi
elif [ ! -f "$path" ]; then printf 'special %s\n' "$info"
elif [ "${info##*/}" -le "$3" ]; then printf 'file %s\n' "$info"; exec cat "$path"
else printf 'large %s\n' "$info"; sha256sum <"$path"; fi
]]

--- Arguments: path, "follow" or "", the largest size whose content is printed, owner, group.
scripts.PROBE = "report_acl() { case $(ls -ld .) in ??????????+*) echo acl;; esac; }\n" .. PROBE

--- The same with one program less, for a path that does not inherit its mode from the directory above it.
scripts.PROBE_WITHOUT_ACL = "report_acl() { :; }\n" .. PROBE

--- Arguments: the backup, the staging directory. Prints `before`, whether anything is staged, $access, "no old" and
--- `after`.
scripts.READ_BACKUP = backups.INSPECT .. [[
if [ -r "$1/before" ] && [ -s "$1/before" ]; then cat "$1/before"; else echo; fi
if [ -d "$2" ]; then echo staged; else echo; fi
echo "access $access"
if [ ! -e "$1/old" ] && [ ! -L "$1/old" ]; then echo "no old"; fi
if [ -r "$1/after" ]; then cat "$1/after"; fi
]]

--- Arguments: the backup of a removed directory, and a directory. Prints the first entry of the backup that is missing
--- or different there. A finished restore has deleted `old`.
scripts.COMPARE = [[
[ -d "$1/old" ] || exit 0
cd "$1/old"
first=$(find . -exec sh -c 'for old; do
  new=$0/$old
  if [ -L "$old" ]; then [ "$(readlink "$old")" = "$(readlink "$new")" ]
  elif [ -f "$old" ]; then
    [ "$old" -ef "$new" ] || { [ -f "$new" ] && [ "$(sha256sum <"$old")" = "$(sha256sum <"$new")" ]; }
  else [ -e "$new" ]; fi || { printf "%s\n" "${old#./}"; exit; }
done' "$2" {} +)
printf '%s\n' "$first" | sed -n 1p
]]

-- The new file is built in $stage, a private directory on its file system, and is renamed from there.
local CHANGE = backups.OPEN .. [[
for name in path stage top expected uid gid mode sum input; do IFS= read -r $name; done
new=$stage/${path##*/}
remove() {
  rm -rf "$@" 2>/dev/null && return
  find "$@" -type d ! -perm -700 -exec chmod u+rwx {} \; 2>/dev/null || :; rm -rf "$@"
}
trap 'cd /; remove "$stage" "$backup/part" "$backup/upload"' EXIT; trap 'exit 1' HUP INT TERM PIPE
state() {
  detail=
  if [ -L "$1" ]; then type=link detail=$(readlink "$1")
  elif [ -d "$1" ]; then type=directory
  elif [ -f "$1" ]; then type=file detail=$(sha256sum <"$1"); detail=${detail%% *}
  elif [ -e "$1" ]; then type=special
  else state=absent; return; fi
  state="$type $(stat -c '%a %u %g' "$1") $detail"
}
open_stage() {
  [ -w "${stage%/*}/" ] || fail 1 "no write access to the directory ${stage%/*}/"
  [ ! -e "$stage" ] || remove "$stage" "$backup/part"; mkdir "$stage"
}
# Before coreutils 8.24, sync ignores its arguments and flushes all file systems. dd flushes what it has as its output.
# b2sum beside it shows a later version, without the cost of another program.
flush() {
  : "${sync_program=$(command -v sync || :)}"
  [ ! -e "${sync_program%/*}/b2sum" ] || sync_usage=
  : "${sync_usage=$(sync --help 2>&1 || :)}"
  case $sync_usage in *FILE*|'') sync "$@" 2>/dev/null || sync; return;; esac
  for flushed; do
    [ "$flushed" != -f ] && dd if=/dev/null conv=fsync 2>/dev/null 1<"$flushed" || { sync; return; }
  done
}
# $new has the name of $path. Moving it into the parent replaces a link to a directory too; BusyBox 1.30 has no `mv -T`.
replace() { mv -f "$new" "${path%/*}/"; flush "${path%/*}/"; }
mount_points() { [ ! -r /proc/mounts ] || cut -d' ' -f2 /proc/mounts; }
# The marker of an unpacked archive lists what `absent` has removed from it, so that `archive` does not add it again.
find_marker() {
  at=$path
  while at=${at%/*}; [ -n "$at" ]; do
    marker=$at/.opshost-archive member=.${path#"$at"}
    if [ -f "$marker" ]; then [ ! -L "$marker" ] && [ -w "$marker" ] && [ "$marker" != "$path" ]; return; fi
  done
  return 1
}
# $path in the form of /proc/mounts.
escaped_path() { printf '%s' "$path" | sed 's/\\/\\134/g; s/ /\\040/g'; }
# Hard links are quick, and keep every attribute. But the cp of uutils applies the umask to the linked file.
clone() { (umask 0; cp -al "$1" "$2") 2>/dev/null || { remove "$2"; cp -a "$1" "$2"; }; }
own() { [ -z "$uid$gid" ] || chown -h "$uid${gid:+:$gid}" "$@"; }
# keep_capabilities OLD NEW: a write and a chown drop them, so call it after both. GNU cp needs no setcap.
keep_capabilities() {
  [ -f "$1" ] && [ ! -L "$1" ] && [ -x "$1" ] || return 0
  said=$(cp --attributes-only --preserve=xattr "$1" "$2" 2>&1) && return
  if has getcap; then
    held=$(getcap "$1" 2>/dev/null) || :; held=${held#"$1 "}
    [ -n "$held" ] || return 0
    said=$(setcap "${held#= }" "$2" 2>&1) || lose_capabilities "$1"
  else case $said in *security.capability*) lose_capabilities "$1";; esac; fi
}
lose_capabilities() { fail 74 "$1 would lose its capabilities; run the step as root, or remove them first: $said"; }
# Reads names below the current directory, and copies those that exist into the directory $input.
save_found() {
  mkdir -p "$input"
  while IFS= read -r name; do
    [ -e "$name" ] || [ -L "$name" ] || continue
    mkdir -p "$input/${name%/*}"; remove "$input/$name"; cp -a "$name" "$input/$name"
  done
  flush -f "$input"
}
# Ends the script if the path has the state $1 already. The echo fails if opshost is gone, which may be rolling back.
check() {
  echo; state "$path"
  [ "$state" != "$expected" ] || return 0
  [ "$state" != "$1" ] || exit 0
  fail 71 "it was changed by somebody else while the step ran"
}
]]
scripts.CHANGE = CHANGE

--- Reads names below the root directory after the header.
scripts.SAVE = CHANGE .. "cd /; save_found"

scripts.FORWARD = CHANGE .. [[
# save COPY AFTER...: makes the backup with the command COPY, and checks that the path is still as it was probed.
save() {
  copy=$1 old=; shift
  if [ "$expected" != absent ] && [ -n "$copy" ]; then $copy "$path" "$backup/part"; old=$backup/old; fi
  check "$1"
  if [ -n "$old" ]; then
    if [ -s "$backup/before" ]; then old=$old.$$; fi
    [ ! -e "$old" ] && [ ! -L "$old" ] || remove "$old"
    mv "$backup/part" "$old"
  fi
  note "$@" >>"$backup/after"
  if [ -L "$path" ] && [ ! -s "$backup/before" ]; then
    if [ -e "$path" ]; then note resolves; else note dangling; fi >>"$backup/after"
  fi
  [ -s "$backup/before" ] || note "$expected" >"$backup/before"
  set -- "$backup/before" "$backup/after" "$backup"
  for file in "$old" "$new"; do
    if [ -L "$file" ]; then :; elif [ -f "$file" ]; then set -- "$@" "$file"
    elif [ -d "$file" ] && [ -n "$copy" ]; then flush -f "$file"; fi
  done
  flush "$@"
}
note() { printf '%s\n' "$@" 2>/dev/null || fail 1 "$backup: No space left on device"; }
# For a mode of three digits, each of which is subtracted from 7.
umask_for_mode() { umask "0$((777 - mode))"; }
# Gives $new the mode, which it usually has from the umask or from the old file, and reads its attributes.
set_mode() {
  attributes=$(stat -c '%a %u %g' "$new")
  [ "$mode" != inherit ] && [ "${attributes%% *}" != "$mode" ] || return 0
  chmod "$1" "$new"; attributes=$(stat -c '%a %u %g' "$new")
}
parents() { [ -d "${path%/*}/" ] || (umask 022; mkdir -p "${path%/*}"); }
commit() { parents; replace; }
receive() {
  if [ -n "$input" ]; then cat "$input" >"$1"; else cat >"$1"; fi
  got=$(sha256sum <"$1")
  [ "${got%% *}" = "$sum" ] || fail 1 "the content is incomplete, or its source was changed during the copy"
}
]]

--- A copy of the old file has its ACL, label and extended attributes. The arguments after "validate" are a command.
local FILE = [[
open_stage
# Only root can restore the capabilities that a write or a chown drops, so neither is done without need.
detail=
if [ -f "$path" ] && [ ! -L "$path" ]; then
  if [ "${expected##* }" = "$sum" ]; then cp -a "$path" "$new"; state "$new"
  else cp -a --attributes-only "$path" "$new" 2>/dev/null || cp -a "$path" "$new"; fi
elif [ "$mode" = inherit ]; then (umask 022; : >"$new")
else case $mode in 6[0246][0246]) umask_for_mode; : >"$new"; umask 077;; esac; fi
if [ "$detail" = "$sum" ]; then
  cat >/dev/null; [ "$(stat -c %u:%g "$new")" = "$uid:$gid" ] || own "$new"
else
  [ ! -e "$new" ] || [ -w "$new" ] || chmod u+w "$new"
  receive "$new"; own "$new"
fi
keep_capabilities "$path" "$new"
set_mode "$mode"
shift; while [ $# -gt 0 ] && [ "$1" != validate ]; do shift; done
if [ $# -gt 0 ]; then
  shift
  for word; do
    shift; case $word in *%s*) word=${word%%"%s"*}$new${word#*"%s"};; esac; set -- "$@" "$word"
  done
  said=$(umask "$mask"; "$@" 2>&1 </dev/null 9>&-) ||
    fail 72 "$1 rejects the new content with exit code $?${said:+: $said}"
  state "$new"; [ "$detail" = "$sum" ] || fail 72 "$1 has modified the new file; validate must only read it"
  attributes=${state#* }; attributes=${attributes% *}
fi
save "cp -a" "file $attributes $sum"; commit
]]
scripts.FILE = scripts.FORWARD .. FILE

--- Writes a file in an undo. It saves what is there in the directory that follows the header, and keeps the backup.
scripts.REVERT = scripts.FORWARD .. [[
IFS= read -r found
lose_capabilities() { echo "this user cannot keep the capabilities of $1; set them again with setcap"; }
save() {
  check "$2"; (input=$found; cd "${path%/*}/"; printf '%s\n' "./${path##*/}" | save_found)
  flush "$new"; check "$2"
}
]] .. FILE

--- Defines `fetch FILE OPTION...`, which requests $url with $config, the options for curl's --config. curl -L would
--- send headers on to any server. So `fetch` follows the redirects of a request with headers or a login itself, and
--- drops both at the first redirect to another scheme, host or port.
scripts.CURL = [[
origin_of() { printf '%s\n' "$1" | sed 's|^\([^:]*://\)\([^/?#]*@\)\{0,1\}\([^/?#]*\).*|\1\3|'; }
fetch() {
  into=$1; shift; hops=0
  while printf '%s\n' "$config" | grep -Eq '^(header|user) = '; do
    : >"$into"
    next=$(printf '%s\n' "$config" | curl -q -gfsS --connect-timeout 10 -o "$into" -w '%{redirect_url}' "$@" -K -) ||
      return
    [ -n "$next" ] || return 0
    hops=$((hops + 1)); [ $hops -le 10 ] || { echo "the URL redirects more than ten times" >&2; return 47; }
    printf '%s\n' "$next" | grep -Eiq '^https?://' || { echo "the URL redirects to another protocol" >&2; return 1; }
    dropped='url|header|user'; [ "$(origin_of "$next")" != "$(origin_of "$url")" ] || dropped=url
    config=$(printf '%s\n' "$next" | sed 's/[\\"]/\\&/g; s/.*/url = "&"/'
      printf '%s\n' "$config" | sed -E "/^($dropped) = /d")
  done
  printf '%s\n' "$config" | curl -q -gfsSL --connect-timeout 10 "$@" -K - >"$into"
}
]]

--- Reads the URL from stdin, then options for curl's --config. Both stay out of the process list if curl is there.
scripts.DOWNLOAD = scripts.FORWARD .. scripts.CURL .. [[
receive() {
  IFS= read -r url; config=$(cat)
  if has curl; then fetch "$1" || exit 1
  elif ! has wget; then fail 74 "the target has neither curl nor wget; leave out \`direct\`"
  elif [ "$(printf '%s\n' "$config" | wc -l)" -gt 1 ]; then
    fail 74 "a login, headers, \`proxy\` and \`ca_file\` need curl on the target; or leave out \`direct\`"
  else said=$(wget -O - "$url" 2>&1 >"$1") || fail 1 "wget: $(printf '%s\n' "$said" | tail -n 2)"; fi
  got=$(sha256sum <"$1")
  [ "${got%% *}" = "$sum" ] || fail 76 "its $(wc -c <"$1") bytes have the SHA-256 ${got%% *}, not $sum"
}
]] .. FILE

scripts.LINK = scripts.FORWARD .. [[
open_stage; ln -s -- "$input" "$new"; own "$new"
state "$new"; save "cp -a" "$state"; commit
]]

-- With five digits, chmod also clears the setgid bit of a directory.
scripts.DIRECTORY = scripts.FORWARD .. [[
if [ "$expected" = absent ]; then
  open_stage; umask 022; case $mode in 7??) umask_for_mode;; esac
  mkdir "$new"; umask 077; own "$new"
  set_mode "0000$mode"; made="directory $attributes "
  # Only a writable directory can be moved.
  case $mode in inherit|*[2367]??) save "" "$made"; commit; exit;; esac
  chmod u+w "$new"; state "$new"; save "" "$made" "$state"; commit
else
  set -- $expected
  save "" "directory $mode $uid $gid " "directory $2 $uid $gid "; own "$path"
fi
chmod "0000$mode" "$path"
]]

scripts.ABSENT = scripts.FORWARD .. [[
inside=$(escaped_path)/
mount_points | while read -r point; do
  case $point/ in "$inside"*) fail 74 "a file system is mounted at $point; unmount it first";; esac
done
open_stage; save clone absent
if [ ! -L "$path" ] && [ -f "$path" ] && [ "$path" -ef "$backup/old" ]; then
  note "inode $(stat -c %i "$path")" >>"$backup/after"
fi
if find_marker && ! grep -qxF -- "$member" "$marker"; then note "$member" >>"$marker"; fi
mv "$path" "$new"; flush "${path%/*}/"
]]

scripts.BACKWARD = CHANGE .. [[
before=$expected
[ ! -s "$backup/before" ] || IFS= read -r before <"$backup/before"
remove_directory() {
  [ ! -d "$1" ] || if [ -z "$(ls -A "$1")" ]; then rmdir "$1"
  else printf '%s\n' "the directory $1 remains, because it is not empty"; fi
}
remove_parents() {
  at=$path
  while [ ! -e "$at" ] && at=${at%/*} && [ ${#at} -gt ${#top} ]; do remove_directory "$at"; done
}
restore_attributes() { set -- $before; chown "$3:$4" "$path"; chmod "0000$2" "$path"; }
check "$before"
]]

-- With $input, it first saves what is there.
scripts.RESTORE = scripts.BACKWARD .. [[
if [ -n "$input" ]; then (cd "${path%/*}/"; printf '%s\n' "./${path##*/}" | save_found); check "$before"; fi
case ${before%% *},${expected%% *} in
  absent,directory) remove_directory "$path"; remove_parents;;
  absent,*) rm -f "$path"; remove_parents;;
  directory,directory) restore_attributes;;
  *) [ "$before" != "$expected" ] || exit 0
    [ -e "$backup/old" ] || [ -L "$backup/old" ] || fail 75 "the backup $backup/old is missing"
    open_stage; clone "$backup/old" "$new"; state "$new"
    if [ "$state" = "$before" ]; then :
    elif [ "${state% *}" = "${before% *}" ] && grep -qx "inode $(stat -c %i "$new")" "$backup/after"; then
      printf '%s\n' "$path was written to after its removal, and is restored with that content"
    else fail 1 "the backup $backup/old is damaged, or this user cannot restore its owner"; fi
    if [ -d "$new" ]; then flush -f "$stage"; elif [ ! -L "$new" ]; then flush "$new"; fi
    replace; remove "$backup/old"
    if [ "$expected" = absent ] && find_marker && grep -qxF -- "$member" "$marker"; then
      # The first line stays in place, whenever this is interrupted.
      kept=$(grep -vxF -- "$member" "$marker"); printf '%s\n' "$kept" 1<>"$marker"
      dd if=/dev/null of="$marker" bs=1 seek="$(printf '%s\n' "$kept" | wc -c)" 2>/dev/null
    fi;;
esac
]]

return scripts
