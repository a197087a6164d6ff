-- The shell scripts of Ensure:package for versions and files. They extend those of package_scripts.lua.
--
-- The backup also has:
--   before      the lines of `list` for the packages that the step replaces or removes, written before it does so
--   after       their lines after each attempt
--   old/        their files, as NAME.ARCH.deb or NAME.ARCH.rpm
--   kept        "auto ID" and "hold ID": their marks, which an installation would take away
--   unfinished  exists until an attempt has set these marks again
local native = ...

local backups = native.internal("ensure/backups")
local base = native.internal("ensure/package_scripts")

local scripts = {}

-- Each manager defines:
--   versions   prints "ID VERSION STATE"
--   spec       prints the argument for `put` that selects the version $2 of the package $1
--   put        installs these versions or files; `try` simulates it
--   save       writes the installed package with the ID $1 and the SPEC $2 into the empty working directory
--   put_back   installs saved files; `erased` prints the packages that this would remove
local APT = [[
kind=deb
versions() { dpkg-query -W -f '${Package}:${Architecture} ${Version} ${db:Status-Status}\n'; }
spec() { echo "$1=$2"; }
offered() { apt-cache madison "$1" 2>/dev/null | awk '/Packages$/ && !seen[$3]++ { print $3 }'; }
put() { add --allow-downgrades --allow-change-held-packages "$@"; }
try() { put -s "$@"; }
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
  elif ! apt-get -qq -o APT::Sandbox::User=root download "$2" >/dev/null 2>&1 || ! is_downloaded; then
    find . -mindepth 1 -delete; repack "$1"
  fi
}
is_downloaded() { [ -n "$(find . -name '*.deb' -type f)" ]; }
# With a repository, apt might fetch the same version from there.
offline() {
  mkdir -p "$backup/empty"
  apt-get -o quiet=1 -y --allow-downgrades --allow-change-held-packages --no-install-recommends \
    -o Dir::Etc::SourceList="$backup/lock" -o Dir::Etc::SourceParts="$backup/empty" \
    -o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache= \
    -o APT::Sandbox::User=root -o DPkg::Lock::Timeout=120 -o Dpkg::Options::=--force-confold install "$@"
}
put_back() { offline "$@"; }
erased() {
  said=$(offline -s "$@" 2>&1) || { printf '%s\n' "$said" | reason >&2; return 1; }
  printf '%s\n' "$said" | sed -n 's/^Remv \([^: ]*\).*/\1/p'
}
# After a crash of the machine, apt refuses to work until dpkg has finished.
recover() { [ -z "$(ls -A /var/lib/dpkg/updates)" ] || patiently dpkg --force-confold --configure -a || :; }
keeping_edits() { "$@"; }
]]

local RPM = [[
kind=rpm
versions() { rpm -qa --qf '%{NAME}:%{ARCH} %|EPOCH?{%{EPOCH}}:{0}|:%{VERSION}-%{RELEASE} installed\n'; }
spec() {
  case $1,$2 in *:*,*-*) echo "${1%:*}-$2.${1#*:}";; *:*,*) echo "${1%:*}-$2-*.${1#*:}";; *) echo "$1-$2";; esac
}
offered() {
  "$tool" -q --showduplicates list --available "$(dotted "$1")" 2>/dev/null | awk 'NF == 3 && $1 ~ /\./ { print $2 }'
}
put() { "$tool" -y install "$@"; }
try() { decline install "$@"; }
stub() { cat >"$1"; }
cached() { find /var/cache/dnf /var/cache/libdnf5 /var/cache/yum -name "$1.rpm" 2>/dev/null | head -n 1; }
can_save() { [ -n "$(cached "$1")" ] || can_reinstall "$1"; }
# `download` is a plugin before dnf 5. dnf leaves a file of a local repository where it is.
save() {
  file=$(cached "$2")
  if [ -n "$file" ]; then cp "$file" .; return; fi
  "$tool" -q -y reinstall --downloadonly --downloaddir="$PWD" "$2" >/dev/null 2>&1 ||
    "$tool" -q download "$2" >/dev/null 2>&1 || :
  [ ! -e "$2.rpm" ] || return 0
  file=$("$tool" -q repoquery --location "$2" 2>/dev/null | sed -n 's|^file://||p' | head -n 1)
  [ -z "$file" ] || cp "$file" .
}
put_back() {
  if has dnf; then dnf -y --disablerepo='*' --setopt=clean_requirements_on_remove=0 --allowerasing install "$@"
  else rpm -U --oldpackage "$@"; fi
}
erased() {
  has dnf || return 0
  said=$(decline --disablerepo='*' --setopt=clean_requirements_on_remove=0 --allowerasing install "$@") ||
    { printf '%s\n' "$said" | reason >&2; return 1; }
  printf '%s\n' "$said" | awk '/^Transaction Summary/ { exit } /^[^ ]/ { is_removed = /^Removing.*:$/; next }
    is_removed && /^ [^ ]/ { print $1 }'
}
recover() { :; }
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

local MANAGER = base.MANAGER .. "tab=$(printf '\\t')\nif has apt-get; then\n" .. APT .. "else\n" .. RPM .. [[
fi
# apt-get ignores a file whose name has a colon.
old_file() { echo "old/${1%:*}.${1#*:}.$kind"; }
check_kind() { [ "$1" = $kind ] || fail 74 "the machine installs .$kind files, not .$1 files"; }
# Sets $said to the simulated transaction, and $replaced to the lines of `list` for what it replaces or removes.
foresee() {
  quiet=1 all=$(list)
  said=$(try "$@" 2>&1) || fail 74 "$(printf '%s\n' "$said" | reason)$(hints)"
  changes=$(printf '%s\n' "$said" | transaction)
  replaced=$(echo "$all" | named $(echo "$changes" | sed -n 's/^upgrade //p; s/^gone //p'))
  for id in $(marks_of $(echo "$replaced" | cut -d' ' -f1) | sed -n 's/^hold //p'); do
    [ -n "$(echo "$id" | named $names)" ] || fail 74 "this would change the held package $id; name it too"
  done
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
]]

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

--- Arguments: NAME VERSION SIZE for each package; SIZE is "-", or KIND:BYTES of its header on stdin. Prints
--- "refused" and the reason; or `transaction`, and "lost SPEC" for each installed version that cannot be saved.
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
echo "$replaced" | while read -r id old state; do [ -z "$id" ] || can_save "$old" || echo "lost $old"; done
]]

scripts.REFRESH = MANAGER .. "exec >&2; refresh"

--- Reads the backup, the SPECs that the user knows to be lost, and for each package "NAME VERSION [SHA-256 FILE]".
scripts.CHANGE = MANAGER .. base.OWN .. backups.OPEN .. base.ACCOUNT .. [[
umask 022; cd "$backup"; exec >&2; read -r lost; set --
while read -r name version sum file; do
  if [ -z "$file" ]; then select_version "$name" "$version"
  else
    names="$names $name" argument=$backup/new-$#.$kind; ln -sf "$file" "$argument"
    [ "$(sha256sum <"$file")" = "$sum  -" ] || fail 74 "$file was changed while the step ran"
  fi
  set -- "$@" "$argument"
done
touch added removed before after kept; mkdir -p old
note_after() { list | named $(cut -d' ' -f1 before) >>after; }
if [ -s open ]; then recover; note_after; account; fi
foresee "$@"
echo "$replaced" | while read -r id old state; do
  [ -n "$id" ] && [ -z "$(cat before added | named "$id")" ] || continue
  rm -rf part; mkdir part; (cd part; save "$id" "$old" 9>&- </dev/null)
  file=$(find part -maxdepth 1 -name "*.$kind" -type f | head -n 1)
  if [ -n "$file" ]; then mv "$file" "$(old_file "$id")"; sync "$(old_file "$id")" old
  else case " $lost " in *" $old "*) ;; *) fail 74 "cannot download $old, which a rollback needs";; esac; fi
  marks_of "$id" >>kept; echo "$id $old $state" >>before; rm -rf part
done
automatic=$(marks_of $(ids $names) | sed -n 's/^auto //p')
for id in $automatic; do echo "auto $id" >>marks; done
finish() {
  note_after; account
  { grep -v '^auto' kept || :; sed -n 's/^auto //p' kept | while read -r id; do
    [ -n "$(echo "$id" | named $names)" ] || echo "auto $id"; done; } >wanted
  restore_marks wanted
}
: >unfinished; : >output; list >now; mv now open; sync before kept unfinished open .
code=0; (cd /; keeping_edits guarded put "$@" 9>&-) >>output 2>&1 </dev/null || code=1
finish
[ $code = 0 ] || { reason <output; exit 1; }
[ -z "$automatic" ] || (cd /; mark manual $automatic 9>&-)
find . -maxdepth 1 \( -name 'new-*' -o -name 'upload*' \) -delete; rm unfinished
]]

-- Prints "STATUS ID OLD-SPEC CURRENT-SPEC" for each replaced package that is not as it was. STATUS is "own" if the step
-- has made its state, and else "foreign".
local OUTSTANDING = [[
outstanding() {
  list | awk -v is_open="$([ -s open ] || [ -e reverting ] && echo 1)" 'FILENAME == "after" { own[$2]; next }
    FILENAME == "removed" { gone[$1]; next } FILENAME == "-" { now[$1] = $2; state[$1] = $3; next }
    now[$1] != $2 || state[$1] != $3 && state[$1] != "installed" {
      is_own = is_open || now[$1] == $2 || (now[$1] == "" ? $1 in gone : now[$1] in own)
      print is_own ? "own" : "foreign", $1, $2, now[$1] == "" ? "none" : now[$1] }' after removed - before
}
]]

--- Argument: the backup. Prints `outstanding`, "saved ID" for each old file, "replaced NAME", and "unfinished".
scripts.PENDING = MANAGER .. OUTSTANDING .. backups.INSPECT .. [[
[ -r "$1/before" ] || exit 0
cd "$1"; outstanding
while read -r id old state; do
  echo "replaced ${id%:*}"; [ ! -e "$(old_file "$id")" ] || echo "saved $id"
done <before
[ ! -e unfinished ] && [ ! -e reverting ] || echo unfinished
]]

--- Installs the old versions. It removes only packages that the step has added.
scripts.REVERT = MANAGER .. base.OWN .. OUTSTANDING .. backups.OPEN .. base.ACCOUNT .. [[
umask 022; cd "$backup"; exec >&2
if [ -s open ] || [ -e reverting ]; then recover; fi
if [ -s open ]; then list | named $(cut -d' ' -f1 before) >>after; account; fi
set --
for id in $(outstanding | cut -d' ' -f2); do set -- "$@" "$backup/$(old_file "$id")"; done
if [ $# -gt 0 ]; then
  victims=$(erased "$@") || fail 71 "the old versions cannot be installed beside the other packages"
  for name in $victims; do
    [ -n "$(named "$name" <added)" ] || fail 71 "the package $name needs a new version; remove or downgrade it first"
  done
  all=$(list); marks_of $(ids $(cut -d' ' -f1 before)) | sed -n '/^hold /p' >>kept
  : >reverting; sync reverting .
  code=0; (cd /; keeping_edits guarded put_back "$@" 9>&-) >reverted 2>&1 </dev/null || code=1
  [ $code = 0 ] && [ -z "$(outstanding)" ] || { restore_marks kept; reason <reverted; exit 1; }
fi
restore_marks kept; rm -f reverting unfinished
]]

return scripts
