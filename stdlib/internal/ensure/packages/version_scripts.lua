-- The shell scripts of Ensure:package for versions and files. They extend those of package_scripts.lua.
--
-- The backup also has:
--   before      the lines of `list` for the packages that the step replaces or removes, written before it does so
--   after       their lines after each attempt
--   old/        their files, as NAME.ARCH.deb or NAME.ARCH.rpm; and NAME.ARCH.files, the paths that dpkg had for them
--   rebuilt     the IDs of those that get another build of the same version
--   config/     their configuration files (package_config.lua)
--   kept        "auto ID" and "hold ID": their marks, which an installation would take away
--   unfinished  exists until an attempt has set these marks again
-- Older versions have written none of NAME.ARCH.files, rebuilt and config/.
local native = ...

local backups = native.internal("ensure/paths/backups")
local base = native.internal("ensure/packages/package_scripts")
local config = native.internal("ensure/packages/package_config")
local content = native.internal("ensure/packages/package_content")

local scripts = {}

-- Each manager defines:
--   versions   prints "ID VERSION STATE"
--   spec       prints the argument for `put` that selects the version $2 of the package $1
--   put        installs these versions or files; `try` simulates it
--   save       writes the installed package with the ID $1 and the SPEC $2 into the empty working directory
--   pin_dependencies  sets $rest to further arguments for `put`, and fails if it has none
--   reinstall  installs files whose versions are installed
--   removal    prints the arguments for `put` that remove these IDs; `drop` gets those that are left
local APT = content.APT .. [[
kind=deb
versions() { dpkg-query -W -f '${Package}:${Architecture} ${Version} ${db:Status-Status}\n'; }
spec() { echo "$1=$2"; }
offered() { apt-cache madison "$1" 2>/dev/null | awk '/Packages$/ && !seen[$3]++ { print $3 }'; }
put() { add --allow-downgrades --allow-change-held-packages "$@"; }
try() { (removals=; put -s "$@"); }
removal() { for id; do echo "$id-"; done; }
# apt tries only the newest version of a dependency, even if the package needs exactly another one.
pin_dependencies() {
  [ -z "$rest" ] || return; pinned=
  while [ $# -gt 0 ]; do
    wanted=$(for each; do
      case $each in /*) dpkg-deb -f "$each";; *) apt-cache show "$each" 2>/dev/null || :;; esac; done |
      sed -n 's/^\(Pre-\)\?Depends://p' | tr , '\n' | sed -n 's/^ *\([^ (|]*\) *(= *\([^ )]*\)) *$/\1=\2/p' | sort -u)
    set --
    for each in $wanted; do
      case " $names $pinned " in *" ${each%%=*}"[\ :=]*) continue;; esac
      if can_reinstall "$each"; then pinned="$pinned $each"; set -- "$@" "$each"; fi
    done
  done
  [ -n "$pinned" ] && rest="-o APT::Get::Mark-Auto=true $pinned"
}
reinstall() { patiently dpkg --force-confold --install "$@"; }
config_files() {
  [ $# = 0 ] || dpkg-query -W -f '${Conffiles}\n' "$@" | sed -n 's/^ \(.*\) \([0-9a-f]\{32\}\|newconffile\)$/\1/p'
}
note_files() {
  dpkg -L "$1" | while IFS= read -r path; do
    case $path in /*) if [ -f "$path" ] || [ -L "$path" ]; then printf '%s\n' "$path"; fi;; esac
  done >"$(file_list "$1")"
}
stub() { mkdir -p "$1.d/DEBIAN"; cat >"$1.d/DEBIAN/control"; dpkg-deb --nocheck -Znone -b "$1.d" "$1" >/dev/null; }
can_save() { :; }
# Builds the package from its installed files. Edited configuration files are left out: dpkg would take them for the
# package's own, and replace them in the next upgrade.
repack() {
  mkdir -m 755 root root/DEBIAN
  dpkg-query -s "$1" | awk '/^[^ ]/ { skip = /^(Status|Conffiles|Config-Version|Triggers-[A-Za-z]*):/ } !skip' \
    >root/DEBIAN/control
  for part in $(dpkg-query --control-list "$1"); do cp -p "$(dpkg-query -c "$1" "$part")" "root/DEBIAN/$part"; done
  : >omitted
  dpkg-query -W -f '${Conffiles}\n' "$1" | sed -n 's/^ \(.*\) \([0-9a-f]\{32\}\|newconffile\)\( .*\)\?$/\2\3\t\1/p' |
    while IFS=$tab read -r sum file; do
      if [ -f "$file" ] && [ ! -L "$file" ] && [ "$(md5sum <"$file")" = "$sum  -" ]; then
        printf '%s\n' "$file" >>root/DEBIAN/conffiles
      else printf '%s\n' "$file" >>omitted; fi
    done
  # Prints "d" for a directory, which may be a link here, such as /lib; then the path, and where the file really is.
  dpkg -L "$1" | awk -v OFS='\t' 'FILENAME == "omitted" { omitted[$0]; next }
    /^(diverted by .*|locally diverted) to: / { sub(/^[^\/]*/, ""); real[count] = $0 }
    /^\// && !is_seen[$0]++ && $0 != "/." && real[count] != $0 { path[++count] = $0; sub(/\/[^\/]*$/, ""); parent[$0] }
    END { for (i = 1; i <= count; i++) if (!(path[i] in omitted))
      print path[i] in parent ? "d" : "f", path[i], real[i] ? real[i] : path[i] }' omitted - >entries
  while IFS=$tab read -r type path real; do
    if [ "$type" = d ] && [ -L "$path" ] && [ -d "$path" ]; then printf '%s/.\0' "${path#/}"
    elif [ "$path" = "$real" ] && { [ -e "$path" ] || [ -L "$path" ]; }; then printf '%s\0' "${path#/}"; fi
  done <entries >names
  tar -C / --no-recursion --null -T names -cf files.tar; tar -C root -xpf files.tar; rm files.tar
  while IFS=$tab read -r type path real; do
    [ "$path" = "$real" ] || [ ! -e "$real" ] || cp -a "$real" "root$path"
  done <entries
  dpkg-deb --nocheck -Zgzip -z1 -b root repacked.deb >/dev/null
}
save() {
  eval "$(apt-config shell archives Dir::Cache::archives/d)"
  cached=$archives${1%:*}_$(echo "${2#*=}" | sed 's/:/%3a/')_${1#*:}.deb
  if dpkg-deb -c "$cached" >/dev/null 2>&1; then cp "$cached" cached.deb
  else apt-get -qq -o APT::Sandbox::User=root download "$2" >/dev/null 2>&1 || find . -mindepth 1 -delete; fi
  file=$(find . -name '*.deb' -type f | head -n 1)
  if [ -z "$file" ] || content_of "$file" | is_other_build "$1"; then find . -mindepth 1 -delete; repack "$1"; fi
}
keeping_edits() { "$@"; }
]]

local RPM = content.RPM .. [[
kind=rpm
versions() { rpm -qa --qf '%{NAME}:%{ARCH} %|EPOCH?{%{EPOCH}}:{0}|:%{VERSION}-%{RELEASE} installed\n'; }
spec() {
  case $1,$2 in *:*,*-*) echo "${1%:*}-$2.${1#*:}";; *:*,*) echo "${1%:*}-$2-*.${1#*:}";; *) echo "$1-$2";; esac
}
# The `list` of dnf 5 omits the installed version.
offered() {
  if has dnf; then dnf -q repoquery --qf '%{evr}\n' "$(dotted "$1")" 2>/dev/null; return; fi
  "$tool" -q list --showduplicates --available "$(dotted "$1")" 2>/dev/null | awk 'NF == 3 && $1 ~ /\./ { print $2 }'
}
put() { verbosely -y install "$@"; }
try() { decline install "$@"; }
removal() { [ $# = 0 ] || ! has dnf || echo --allowerasing --setopt=clean_requirements_on_remove=0; }
reinstall() { if has dnf; then dnf -y --disablerepo='*' reinstall "$@"; else rpm -U --replacepkgs "$@"; fi; }
config_files() { [ $# = 0 ] || rpm -qc $(dotted "$@") | sed -n '/^\//p'; }
note_files() { :; }
pin_dependencies() { false; }
stub() { cat >"$1"; }
cached() { find /var/cache/dnf /var/cache/libdnf5 /var/cache/yum -name "$1.rpm" 2>/dev/null | head -n 1; }
can_save() {
  if ! is_rebuilt "$1"; then [ -n "$(cached "$2")" ] || can_reinstall "$2"; return; fi
  (mkdir "$work/$1"; cd "$work/$1"; save "$@" </dev/null; [ -n "$(ls)" ])
}
# The repository of a rebuilt package may have the new build.
save() {
  download "$@"
  if is_rebuilt "$1" && [ -e "$2.rpm" ] && content_of "$2.rpm" | is_other_build "$1"; then rm "$2.rpm"; fi
}
# `download` is a plugin before dnf 5. dnf leaves a file of a local repository where it is.
download() {
  file=$(cached "$2")
  if [ -n "$file" ]; then cp "$file" .; return; fi
  "$tool" -q -y reinstall --downloadonly --downloaddir="$PWD" "$2" >/dev/null 2>&1 ||
    "$tool" -q download "$2" >/dev/null 2>&1 || :
  [ ! -e "$2.rpm" ] || return 0
  file=$("$tool" -q repoquery --location "$2" 2>/dev/null | sed -n 's|^file://||p' | head -n 1)
  [ -z "$file" ] || cp "$file" .
}
# rpm renames an edited configuration file to FILE.rpmsave, unless its package has marked it as noreplace.
keeping_edits() {
  if [ ! -e "$backup/edited" ]; then
    { rpm -V --nodeps --noscripts $(dotted $(cut -d' ' -f1 "$backup/before")) rpm 2>/dev/null || :; } |
      sed -n 's/^..5[^ ]* *c //p' | while IFS= read -r file; do sha256sum "$file"; done >"$backup/edited"
  fi
  code=0; "$@" || code=$?
  while read -r sum file; do
    [ -f "$file" ] && [ -f "$file.rpmsave" ] && [ "$(sha256sum <"$file.rpmsave")" = "$sum  -" ] || continue
    [ "$(sha256sum <"$file")" = "$sum  -" ] || { cp -a "$file" "$file.rpmnew"; mv -f "$file.rpmsave" "$file"; }
  done <"$backup/edited"
  rm "$backup/edited"; return $code
}
]]

local MANAGER = base.MANAGER .. "tab=$(printf '\\t')\nif has apt-get; then\n" .. APT .. "else\n" .. RPM .. "fi\n"
  .. config .. [[
# apt-get ignores a file whose name has a colon.
old_file() { echo "old/${1%:*}.${1#*:}.$kind"; }
file_list() { echo "old/${1%:*}.${1#*:}.files"; }
is_rebuilt() { [ -n "$(echo "$1" | named ${rebuilt-})" ]; }
check_kind() { [ "$1" = $kind ] || fail 74 "the machine installs .$kind files, not .$1 files"; }
# Sets $said to the simulated transaction, $changes to `transaction` and the "overwritten" packages, and $replaced to
# the lines of `list` for all that it changes or removes.
foresee() {
  quiet=1 all=$(list); leaving=$(ids ${replaces-})
  said=$(try "$@" $(removal $leaving) 2>&1) ||
    { pin_dependencies "$@" && said=$(try "$@" $rest $(removal $leaving) 2>&1); } ||
    fail 74 "$(printf '%s\n' "$said" | reason)$(hints)"
  changes=$({ printf '%s\n' "$said" | transaction; for id in $leaving; do echo "gone ${id%:*}"; done; } |
    awk '!seen[$0]++')
  [ $kind = rpm ] && [ -z "$leaving" ] || for name in $(echo "$changes" | sed -n 's/^gone //p'); do
    [ -n "$(echo "$leaving" | named "$name")" ] ||
      fail 74 "this would remove the package $name; if that is intended, add it to the option \`replaces\`"
  done
  replaced=$(echo "$all" | named $(echo "$changes" | sed -n 's/^upgrade //p; s/^gone //p') ${rebuilt-})
  for id in $(marks_of $(echo "$replaced" | cut -d' ' -f1) | sed -n 's/^hold //p'); do
    [ -n "$(echo "$id" | named $names $leaving)" ] || fail 74 "this would change the held package $id; name it too"
  done
  overwritten=$(takes_files_from "$@" | grep -vxF "$(echo "$replaced" | cut -d: -f1)" || :)
  changes=$(echo "$changes"; for name in $overwritten; do echo "overwritten $name"; done)
  replaced=$(echo "$replaced"; echo "$all" | named $overwritten)
  [ $kind = deb ] || for id in $(ids $(echo "$changes" | sed -n 's/^new //p')); do
    [ -z "$(echo "$id" | named $names)" ] || fail 74 "$id is installed in several versions, which no undo can restore"
  done
}
hints() {
  for name in $from_repository; do
    found=$(offered "$name" | xargs); printf '\nthe repositories have %s of %s' "${found:-no version}" "$name"
  done
}
names= from_repository=
# Sets $argument for `put`.
select_version() { names="$names $1" from_repository="$from_repository $1" argument=$(spec "$1" "$2"); }
restore_marks() {
  sort -u "$1" | while read -r how id; do
    [ -z "$(list | named "$id")" ] || marks_of "$id" | grep -qxF "$how $id" || (cd /; mark "$how" "$id" 9>&-)
  done
}
# Records what the open attempt has left. dpkg forgets a package that has lost all its files.
note_attempt() {
  list >now; named $(cut -d' ' -f1 before) <now >>after
  only_in open now | named $(cut -d' ' -f1 before) >>removed
  note_config; account
}
]]
scripts.MANAGER = MANAGER

--- Sets variables for a script: `replaces`, the packages that it may remove, and `rebuilt`.
---@param lists table<string, string[]?>  valid names of packages
---@param script string
---@return string
function scripts.with_names(lists, script)
  local replaces, rebuilt = table.concat(lists.replaces or {}, " "), table.concat(lists.rebuilt or {}, " ")
  return ("replaces='%s' rebuilt='%s'\n%s"):format(replaces, rebuilt, script)
end

--- Arguments: the backup or "", then names. Prints the user's id and $kind, "unfinished", `versions` and `marks`.
scripts.READ = MANAGER .. [[
echo "$(id -u) $kind"
if [ -n "$1" ]; then
]] .. backups.INSPECT .. [[
[ ! -e "$1/unfinished" ] || echo unfinished
fi
shift; all=$(versions | awk '$3 != "config-files" && $3 != "not-installed"'); echo "$all" | named "$@"
marks_of $(ids "$@")
]]

local COMPARE_BUILDS = [[
for id in $(printf '%s\n' "$given" | cut -d' ' -f1 | uniq); do
  is_installed "$id" || continue
  if printf '%s\n' "$given" | awk -v id="$id" '$1 == id { print substr($0, length(id) + 2) }' | is_other_build "$id"
  then echo "rebuilt $id"; fi
done
]]

--- READ, which also prints "rebuilt ID" for each file of which another build is installed.
---@param packages ensure.Package[]
---@return string
function scripts.read_with_builds(packages)
  local lines = {}
  for _, package in ipairs(packages) do
    for line in (package.content or ""):gmatch("[^\n%z]+") do lines[#lines + 1] = package.name .. " " .. line end
  end
  if not lines[1] then return scripts.READ end
  return scripts.READ .. "given='" .. table.concat(lines, "\n"):gsub("'", "'\\''") .. "'\n" .. COMPARE_BUILDS
end

--- Arguments: NAME VERSION SIZE for each package; SIZE is "-", or KIND:BYTES of its header on stdin. Prints
--- "refused" and the reason; or $changes, and "lost SPEC" for each installed version that cannot be saved.
scripts.SIMULATE = MANAGER .. [[
work=$(mktemp -d); trap 'rm -rf "$work"' EXIT; umask 022; cat >"$work/all"; at=1 count=$(($# / 3))
while [ $count -gt 0 ]; do
  if [ "$3" = - ]; then select_version "$1" "$2"
  else
    check_kind "${3%:*}"; names="$names $1" argument=$work/$count.$kind
    tail -c +$at "$work/all" | head -c "${3#*:}" | stub "$argument"; at=$((at + ${3#*:}))
  fi
  shift 3; set -- "$@" "$argument"; count=$((count - 1))
done
fail() { echo refused; printf '%s\n' "$2"; exit; }
foresee "$@"; echo "$changes"
echo "$replaced" | while read -r id old state; do [ -z "$id" ] || can_save "$id" "$old" || echo "lost $old"; done
]]

scripts.REFRESH = MANAGER .. "exec >&2; refresh"

--- Reads the backup, the SPECs that the user knows to be lost, and for each package "NAME VERSION [SHA-256 FILE]".
scripts.CHANGE = MANAGER .. base.OWN .. backups.OPEN .. base.ACCOUNT .. [[
umask 022; cd "$backup"; exec >&2; read -r lost; set --; files=
while read -r name version sum file; do
  if [ -z "$file" ]; then select_version "$name" "$version"
  else
    names="$names $name" argument=$backup/new-$#.$kind; ln -sf "$file" "$argument"
    files="$files $name/${argument##*/}"
    [ "$(sha256sum <"$file")" = "$sum  -" ] || fail 74 "$file was changed while the step ran"
  fi
  set -- "$@" "$argument"
done
touch added removed before after kept; mkdir -p old
if [ -s open ]; then recover; note_attempt; else adopt_edits; fi
all=$(list) quiet=1; complete_earlier "$names" try "$@" $(removal $(ids $replaces))
foresee "$@" $rest
echo "$replaced" | while read -r id old state; do
  [ -n "$id" ] && [ -z "$(cat before added | named "$id")" ] || continue
  rm -rf part; mkdir part; (cd part; save "$id" "$old" 9>&- </dev/null)
  file=$(find part -maxdepth 1 -name "*.$kind" -type f | head -n 1)
  if [ -n "$file" ]; then mv "$file" "$(old_file "$id")"; sync "$(old_file "$id")" old
  else case " $lost " in *" $old "*) ;; *) fail 74 "cannot download $old, which a rollback needs";; esac; fi
  note_files "$id"; save_config "$id"; ! is_rebuilt "$id" || echo "$id" >>rebuilt
  marks_of "$id" >>kept; echo "$id $old $state" >>before; rm -rf part
done
automatic=$(marks_of $(ids $names) | sed -n 's/^auto //p')
for id in $automatic; do echo "auto $id" >>marks; done
finish() {
  note_attempt
  { grep -v '^auto' kept || :; sed -n 's/^auto //p' kept | while read -r id; do
    [ -n "$(echo "$id" | named $names)" ] || echo "auto $id"; done; } >wanted
  restore_marks wanted
}
# The manager does nothing for another build of the installed version, and dnf removes a package only for a conflict.
perform() {
  [ -z "$leaving" ] || removals= foreseen=$(echo "$changes" | sed -n 's/^upgrade //p; s/^gone //p' | xargs)
  recorded put "$@" $rest $(removal $leaving) || return
  all=$(list); set -- $(ids $leaving); [ $# = 0 ] || drop "$@" || return
  set --
  for entry in $files; do
    file=$backup/${entry#*/}
    if content_of "$file" | is_other_build "${entry%/*}"; then set -- "$@" "$file"; fi
  done
  [ $# = 0 ] || reinstall "$@"
}
: >unfinished; : >output; begin_attempt; list >now; mv now open; sync before kept unfinished open .
code=0; (cd /; keeping_edits guarded perform "$@" 9>&-) >>output 2>&1 </dev/null || code=1
finish
[ $code = 0 ] || { reason <output; exit 1; }
all=$(list)
for id in $(ids $(cut -d' ' -f1 before) | sort | uniq -d); do
  fail 1 "the old version of $id is still installed beside the new one; remove it with rpm -e, or roll back"
done
mark_rest $names 9>&-
[ -z "$automatic" ] || (cd /; mark manual $automatic 9>&-)
# A package that has kept all its files is no concern of the undo.
for id in $(echo "$all" | named $overwritten | grep -xFf before | cut -d' ' -f1); do
  [ -e "$(file_list "$id")" ] && ! grep -qsxF "$id" rebuilt || continue
  dpkg -L "$id" | grep -qvxFf - "$(file_list "$id")" || { awk -v id="$id" '$1 != id' before >now; mv now before; }
done
find . -maxdepth 1 \( -name 'new-*' -o -name 'upload*' \) -delete; rm unfinished
]]

return scripts
