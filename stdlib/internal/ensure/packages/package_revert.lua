-- The shell scripts that undo Ensure:package with versions or files. version_scripts.lua describes the backup.
--
-- They add to it:
--   reverting  exists while an undo is unfinished
--   repaired   exists after an undo has reinstalled the packages that lacked files
--   services   "ID UNIT" for the packages that the step has added
local native = ...

local backups = native.internal("ensure/paths/backups")
local base = native.internal("ensure/packages/package_scripts")
local versions = native.internal("ensure/packages/version_scripts")

local scripts = {}

-- Each manager defines:
--   unblock    removes what makes the manager refuse every transaction; arguments: the packages that the step has added
--   foresee_back  sets $arguments for `put_back`, and $victims to the packages that it removes; the same arguments
--   put_back   installs the saved files $old_files
--   make_room  removes those of the added packages whose files prevent that
--   unlisted   prints the files that the package $1 had before the step, and no longer owns
local APT = [[
# With a repository, apt might fetch the same version from there.
offline() {
  apt_install -o quiet=1 -f --allow-downgrades --allow-change-held-packages -o APT::Sandbox::User=root \
    -o Dir::Etc::SourceList="$backup/lock" -o Dir::Etc::SourceParts=/dev/null \
    -o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache= "$@"
}
# A package that dpkg has left in the middle of unpacking stops apt, unless a repository has its version.
unblock() {
  for id in $(dpkg-query -W -f '${db:Status-Eflag} ${Package}:${Architecture}\n' | sed -n 's/^reinstreq //p'); do
    if [ -n "$(echo "$id" | named "$@")" ]; then patiently dpkg $force --force-depends --remove "$id"
    elif [ -e "$(old_file "$id")" ]; then
      guarded patiently dpkg --force-depends --auto-deconfigure --unpack "$(old_file "$id")"
    fi
  done
}
try_back() {
  said=$(with_old_files offline -s $arguments 2>&1) || return
  victims=$(printf '%s\n' "$said" | transaction | sed -n 's/^gone //p')
}
# After a half-done transaction apt resolves no dependencies, so the arguments name the whole result: also the packages
# that have kept their old version, and the added ones that have to go.
foresee_back() {
  intact=$(cut -d' ' -f1,2 before | while read -r id old; do
    [ -n "$(echo "$id" | named $outstanding)" ] || echo "$old"; done)
  arguments="$intact $(list | named "$@" | unconfigured | sed 's/ .*/-/')"
  try_back || { arguments="$intact $(for id; do echo "$id-"; done)"; try_back; }
}
put_back() { with_old_files offline $arguments; }
make_room() { :; }
unlisted() { [ ! -e "$(file_list "$1")" ] || dpkg -L "$1" | grep -vxFf - "$(file_list "$1")" || :; }
# The backups of older versions lack the list.
supply_file_list() {
  [ ! -e "$(file_list "$1")" ] && [ -e "$(old_file "$1")" ] || return 0
  dpkg -L "$1" >owned
  deb_tar "$(old_file "$1")" data | tar --quoting-style=literal -t | sed '/\/$/d; s|^\./||; s|^|/|' |
    grep -vxFf owned >"$(file_list "$1")" || :
}
]]

local RPM = [[
# After a failed script or a crash, rpm has both versions, and dnf takes the old one for installed.
unblock() {
  for id in $(list | named $(cut -d' ' -f1 before) | cut -d' ' -f1 | sort | uniq -d); do
    guarded rpm -U --oldpackage --replacepkgs --nodeps "$(old_file "$id")"
  done
}
ERASING="--disablerepo=* --setopt=clean_requirements_on_remove=0 install --allowerasing"
foresee_back() {
  victims= in_the_way=
  paths=$(with_old_files rpm -qp --nosignature --qf '[%{FILEMODES:perms} %{FILENAMES}\n]' | sed -n 's/^[^d][^ ]* //p')
  for id; do
    if [ -n "$paths" ] && files "$id" | grep -qxF "$paths"; then in_the_way="$in_the_way $id"; fi
  done
  for user in $([ -z "$in_the_way" ] || can_drop $in_the_way 2>&1 | sed -n 's/.* is needed by (installed) //p'); do
    user=${user%-*-*}; [ -n "$(named "$user" <before)" ] || victims="$victims $user"
  done
  has dnf || return 0
  said=$(with_old_files decline $ERASING) || return
  victims="$victims $(printf '%s\n' "$said" | transaction | sed -n 's/^gone //p')"
}
make_room() { [ -z "$in_the_way" ] || rpm -e --nodeps $(dotted $in_the_way); }
put_back() { if has dnf; then with_old_files dnf -y $ERASING; else with_old_files rpm -U --oldpackage; fi; }
unlisted() { :; }
supply_file_list() { :; }
]]

local MANAGER = versions.MANAGER .. "if has apt-get; then\n" .. APT .. "else\n" .. RPM .. [[
fi
with_old_files() { for each in $outstanding; do set -- "$@" "$backup/$(old_file "$each")"; done; "$@"; }
absent() { while IFS= read -r path; do [ -e "$path" ] || [ -L "$path" ] || printf '%s\n' "$path"; done; }
# A package that somebody else needs may keep a file that it has taken, and anybody may delete a configuration file.
lost_files() {
  if [ ! -e repaired ]; then unlisted "$1"
  else unlisted "$1" | absent | grep -vxF "$(cat config/paths 2>/dev/null)" || :; fi
}
has_other_build() {
  grep -qsxF "$1" rebuilt && { [ ! -e "$(old_file "$1")" ] || content_of "$(old_file "$1")" | is_other_build "$1"; }
}
# Prints "STATUS ID OLD-SPEC CURRENT-SPEC" for each replaced package that is not as it was. STATUS is "own" if the step
# has made its state, and else "foreign".
outstanding() {
  list | awk -v is_open="$([ -s open ] || [ -e reverting ] && echo 1)" 'FILENAME == "after" { own[$2]; next }
    FILENAME == "removed" { gone[$1]; next }
    FILENAME == "-" { second[$1] = now[$1]; now[$1] = $2; state[$1] = $3; next }
    now[$1] == $2 && second[$1] != "" { now[$1] = second[$1] }
    now[$1] == $2 && (state[$1] == $3 || state[$1] == "installed") { print "same", $1, $2, $2; next }
    { is_own = is_open || now[$1] == $2 || (now[$1] == "" ? $1 in gone : now[$1] in own)
      print is_own ? "own" : "foreign", $1, $2, now[$1] == "" ? "none" : now[$1] }' after removed - before |
  while read -r status id specs; do
    if [ "$status" != same ]; then echo "$status $id $specs"
    elif [ -n "$(lost_files "$id")" ] || has_other_build "$id"; then echo "own $id $specs"; fi
  done
}
]]

-- `check_back` fails if other packages are in the way of the old versions $outstanding.
local CHECK = [[
additions() { list | awk 'FILENAME == "added" { spec[$1] = $2; next } spec[$1] == $2 { print $1 }' added -; }
check_back() {
  [ -z "$outstanding" ] || foresee_back $(additions) || fail 71 "$(printf '%s\n' "$said" | reason)
the old versions cannot be installed beside the other packages"
  for name in ${victims-}; do
    [ -n "$(named "$name" <added)" ] || fail 71 "the package $name needs a new version; remove or downgrade it first"
  done
}
]]

--- Argument: the backup. Prints `outstanding`, "saved ID" for each old file, "replaced NAME", and "unfinished".
scripts.PENDING = MANAGER .. backups.INSPECT .. [[
[ -r "$1/before" ] || exit 0
cd "$1"; outstanding
while read -r id old state; do
  echo "replaced ${id%:*}"; [ ! -e "$(old_file "$id")" ] || echo "saved $id"
done <before
[ ! -e unfinished ] && [ ! -e reverting ] || echo unfinished
]]

--- The same for a plan, which also fails where REVERT would refuse. An interrupted transaction needs a repair first.
scripts.FORESEE = scripts.PENDING .. CHECK .. [[
[ ! -e unfinished ] && [ ! -e reverting ] && [ ! -s open ] && [ -r added ] || exit 0
backup=$1 all=$(list) outstanding=$(outstanding)
case $outstanding in *"foreign "*) exit 0;; esac
outstanding=$(echo "$outstanding" | cut -d' ' -f2)
for id in $outstanding; do [ -e "$(old_file "$id")" ] || exit 0; done
check_back 9>&- </dev/null
]]

--- Installs the old versions with their configuration files, and checks the result. It removes only packages that the
--- step has added.
scripts.REVERT = MANAGER .. base.OWN .. backups.OPEN .. base.ACCOUNT .. CHECK .. [[
umask 022; cd "$backup"; force=--force-remove-reinstreq
quietly() { (cd /; "$@" 9>&-) >reverted 2>&1 </dev/null || { restore_marks kept; reason <reverted; exit 1; }; }
{
  if [ -s open ] || [ -e reverting ]; then recover; fi
  if [ -s open ]; then note_attempt; fi
  if [ -n "$(outstanding)" ] || [ -e reverting ]; then
    for id in $(additions); do files "$id" | units | sed "s/^/$id /"; done >>services
    all=$(list); marks_of $(ids $(cut -d' ' -f1 before)) | sed -n '/^hold /p' >>kept
    outstanding=$(outstanding | cut -d' ' -f2)
    unblock $(additions) 9>&- </dev/null
    check_back
    : >reverting; sync reverting .
    # The script of an old package may start its service, which needs the old configuration.
    compare_config; restore_config
    if [ -n "$outstanding" ]; then quietly make_room; quietly keeping_edits guarded put_back; fi
    set -- $(removable $(additions) | sed -n 's/^-//p'); [ $# = 0 ] || quietly drop "$@"
    # With Replaces, dpkg leaves a file to the package that has taken it, and then deletes it with that package.
    set --
    for id in $(cut -d' ' -f1 before); do
      supply_file_list "$id"
      if [ -n "$(unlisted "$id"; cat "$(file_list "$id")" 2>/dev/null | absent)" ] || has_other_build "$id"; then
        set -- "$@" "$backup/$(old_file "$id")"
      fi
    done
    [ $# = 0 ] || quietly keeping_edits guarded reinstall "$@"
    restore_config; : >repaired
    left=$(outstanding | cut -d' ' -f3 | xargs)
    [ -z "$left" ] || { restore_marks kept; reason <reverted; fail 1 "these packages are not as they were: $left"; }
  fi
  restore_marks kept; rm -f reverting unfinished
} >&2
]]

return scripts
