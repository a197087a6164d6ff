-- The shell scripts of Ensure:package, for apt, dnf and yum.
--
-- An ID is NAME:ARCH. A backup has these files:
--   added, removed  what the step's transactions have installed and removed, with dependencies, as `list` prints it
--   upgraded        the names of the dependencies that they have upgraded
--   marks           "auto ID" and "hold ID": marks that the step takes away
--   overwritten     the names of installed packages from which new ones may have taken files
--   open            the list before an unfinished attempt
--   output          what the package manager has printed in that attempt; backups of older versions lack it
--   actions         apt only: what that attempt has passed to dpkg, as `transaction` prints it; older versions lack it
--   targets         apt only: "ID=VERSION" for each package that any attempt has passed to dpkg
--   fresh           apt only: the configuration files of these packages that did not exist before
local native = ...

local backups = native.internal("ensure/paths/backups")
local MANAGER = native.internal("ensure/packages/package_manager")

local scripts = {}

-- Another package manager may have been at work since `open` was written, so only the step's own transaction counts.
local OWN = [[
in_output() { { performed; sed -n 's/^removing /gone /p' output; } | sed -n "s/^$1 //p"; }
own() { if [ -e output ]; then named $(in_output "$1"); else cat; fi; }
# Read the current list, and print the lines that the open attempt adds to the files of these names. An attempt may
# give another version to a package of an earlier one, and a failed removal leaves a package unconfigured.
own_added() {
  current=$(cat); echo "$current" | only_in - open | own new
  [ ! -s added ] || [ ! -e output ] || echo "$current" | named $(cut -d' ' -f1 added) | own upgrade
}
own_removed() {
  current=$(cat); echo "$current" | only_in open - | own gone
  [ ! -e output ] || named $(echo "$current" | unconfigured | grep -vxFf open | cut -d' ' -f1) <open | own gone
}
]]

local ACCOUNT = [[
account() {
  [ -s open ] || return 0
  list >now; lines=$(own_added <now); [ -z "$lines" ] || echo "$lines" >>added
  touch added; own_removed <now >>removed
  [ ! -e output ] || grep -vxFf open now | own upgrade | grep -vxFf added | cut -d: -f1 >>upgraded
  incoming=$(grep -vxFf open now | named $(cut -d' ' -f1 added) $(cat upgraded 2>/dev/null) | cut -d' ' -f1)
  installed_replaces $incoming | (all=$(grep -xFf open now || :); overwritten) >>overwritten
  rm open
}
]]
scripts.MANAGER, scripts.OWN, scripts.ACCOUNT = MANAGER, OWN, ACCOUNT

---@param may_restart boolean  the scripts of packages may start and stop services
---@param script string
---@return string
function scripts.with_restart(may_restart, script) return (may_restart and "" or "no_restart=yes\n") .. script end

--- Arguments: names. Prints the user's id, their lines of `list`, "provided NAME" for virtual packages, and `marks`.
scripts.READ = MANAGER .. [[
id -u; all=$(list); echo "$all" | named "$@"
for name; do is_installed "$name" || ! is_provided "$name" || echo "provided $name"; done
marks_of $(ids "$@")
]]

--- Arguments: "install" or "remove", then names. Prints "refused" and the reason; or `transaction` and
--- "overwritten NAME"; or "lost SPEC" for each version that no repository has.
scripts.SIMULATE = MANAGER .. [[
action=$1 quiet=1; shift; all=$(list)
refuse() { echo refused; printf '%s\n' "$said" | reason; exit; }
if [ "$action" = remove ]; then
  set -- $(ids "$@"); [ $# -gt 0 ] || exit 0
  said=$(can_drop "$@" 2>&1) || refuse
  for spec in $(echo "$all" | named "$@" | cut -d' ' -f2); do can_reinstall "$spec" || echo "lost $spec"; done
else
  set -- $(missing "$@"); [ $# -gt 0 ] || exit 0
  said=$(simulate "$@" 2>&1) || refuse
  changes=$(printf '%s\n' "$said" | transaction); echo "$changes"
  takes_files_from | sed 's/^/overwritten /'
fi
]]

--- Arguments: "install", "update" or "remove", then names.
scripts.CHANGE = MANAGER .. OWN .. backups.OPEN .. ACCOUNT .. [[
umask 022; cd "$backup"; exec >&2
[ ! -s open ] || recover
account
action=$1 quiet=1; shift
: >output; begin_attempt; list >now; mv now open; trap account EXIT; all=$(cat open)
if [ "$action" = update ]; then refresh; fi
if [ "$action" = remove ]; then
  set -- $(ids "$@"); marks_of "$@" >>marks
  for id; do echo "removing $id" >>output; done
  [ $# = 0 ] || (cd /; guarded drop "$@" 9>&-)
else
  automatic=$(marks_of $(ids "$@") | sed -n 's/^auto //p')
  for id in $automatic; do echo "auto $id" >>marks; done
  set -- $(missing "$@")
  [ $# = 0 ] || complete_earlier "$*" simulate "$@"
  [ $# = 0 ] || (cd /; guarded recorded add "$@" $rest 9>&-) >>output 2>&1 || { reason <output; exit 1; }
  account; mark_rest "$@" 9>&-
  [ -z "$automatic" ] || (cd /; mark manual $automatic 9>&-)
fi
]]

--- Argument: the backup. Prints what an undo has to do: "-ID" remove, "+SPEC" install, "~ID" configure, "*MARK ID"
--- mark; and what it cannot do: "=ID" is needed by others, "^NAME" was upgraded, "overwritten NAME", "!SPEC" was
--- installed by somebody else. "service UNIT" belongs to a package that package_revert.lua has removed, and
--- "edited PATH" is a configuration file that it has kept. With $asks_repositories, "lost SPEC" is in none of them.
scripts.PENDING = MANAGER .. OWN .. backups.INSPECT .. [[
[ -r "$1/added" ] && [ -r "$1/removed" ] || [ -r "$1/open" ] || { echo "none $access"; exit; }
cd "$1"
all=$(list) force=--force-remove-reinstreq
found=$({
  { [ ! -r added ] || cat added; [ ! -s open ] || echo "$all" | own_added; } | sed 's/^/added /'
  { [ ! -r removed ] || cat removed; [ ! -s open ] || echo "$all" | own_removed; } | sed 's/^/removed /'
  echo "$all" | sed 's/^/now /'
} | awk '$1 == "added" { added[$2] = $3; next }
  $1 == "removed" { old[$2] = $3; if ($4 == "installed") was_whole[$2]; next }
  $2 in added { print (added[$2] == $3 ? "-" $2 : "!" $3) }
  !($2 in was_whole && old[$2] == $3 && $4 ~ /^(half-|unpacked)/) { now[$2] }
  END { for (id in old) if (!(id in now)) print "+" old[id] }' | sort)
echo "$found" | sed '/^-/d'
for spec in $([ -z "${asks_repositories-}" ] || echo "$found" | sed -n 's/^+//p'); do
  case $all in *" $spec "*) ;; *) is_offered "$spec" 9>&- || echo "lost $spec";; esac
done
[ ! -r config/edited ] || sed 's/ /?/g; s/^/edited /' config/edited
found=$(removable $(echo "$found" | sed -n 's/^-//p')); echo "$found"
upgraded=$([ ! -r upgraded ] || cat upgraded; [ ! -s open ] || [ ! -e output ] || in_output upgrade)
echo "$all" | named $upgraded $(echo "$found" | sed -n 's/^=//p') | unconfigured | cut -d' ' -f1 |
  grep -vxF "$(echo "$found" | sed -n 's/^-//p')" | sed 's/^/~/'
[ ! -r upgraded ] || sort -u upgraded | sed 's/^/^/'
[ ! -r overwritten ] || sort -u overwritten | sed 's/^/overwritten /'
[ ! -r services ] || sort -u services | while read -r id unit; do [ -n "$(ids "$id")" ] || echo "service $unit"; done
[ ! -s marks ] || sort -u marks | while read -r kind id; do
  is_installed "$id" || { [ -r removed ] && [ -n "$(named "$id" <removed)" ]; } || [ -s open ] || continue
  marks_of $(ids "$id") | grep -qxF "$kind $id" || echo "*$kind $id"
done
]]

local LIST_SERVICES = 'files "$@" | units\n'
scripts.SERVICES = MANAGER .. LIST_SERVICES

--- The services of the packages in the list `added` of the backup $1. The step's own undo reports a lost backup.
scripts.NEW_SERVICES = MANAGER .. [[
[ -r "$1/added" ] && [ -s "$1/added" ] || exit 0
set -- $(cut -d' ' -f1 "$1/added")
]] .. LIST_SERVICES

--- Arguments: "remove", "install", "configure", "auto" or "hold", then the packages.
scripts.RESTORE = MANAGER .. [[
exec >&2; umask 022; action=$1 force=--force-remove-reinstreq; shift
case $action in
  remove) drop "$@";;
  install) recover; guarded add_again "$@";;
  configure) guarded configure "$@";;
  *) mark "$action" "$@";;
esac
]]

return scripts
