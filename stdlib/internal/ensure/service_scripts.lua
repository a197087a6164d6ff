-- The shell scripts of Ensure:service. The first argument of each is the service.
local scripts = {}

-- systemctl enables and disables a unit only by its own name. $own is where `systemctl link` puts its link.
local UNIT = [[
units=/etc/systemd/system
id=$(systemctl show -p Id -- "$1"); id=${id#Id=}; id=${id:-$1}; own=$units/$id
]]

--- Prints the answer of `is-enabled`. Then "wanted" if a target starts the unit, "alias ID" if disabling the unit would
--- delete this name, and "link PATH=TARGET" for each link that it would delete.
scripts.IS_ENABLED = [[
if [ -d /run/systemd/system ]; then
]] .. UNIT .. [[
  state=$(systemctl is-enabled -- "$id") || :; printf '%s\n' "$state"
  case $state in static|indirect|generated|transient)
    if systemctl show -p WantedBy,RequiredBy -- "$id" | grep -q '\.target'; then echo wanted; fi;;
  esac
  for name in "$1" "$1.service"; do
    if [ "$name" != "$id" ] && [ -L "$units/$name" ]; then printf 'alias %s\n' "$id"; fi
  done
  for link in "$own" "$units"/*/"$id"; do
    if [ -L "$link" ]; then printf 'link %s=%s\n' "$link" "$(readlink "$link")"; fi
  done
  exit
fi
for link in /etc/rc[2-5].d/S[0-9][0-9]"$1" /etc/runlevels/*/"$1"; do
  if [ -L "$link" ]; then echo enabled; exit; fi
done
echo disabled
]]

--- Further arguments: "enable" or "disable", then PATH=TARGET of the links to restore.
scripts.ENABLE = [[
exec >&2
if [ -d /run/systemd/system ]; then
]] .. UNIT .. [[
  verb=$2; shift 2
  for word; do
    link=${word%%=*}; [ -L "$link" ] || [ -e "$link" ] || { mkdir -p "${link%/*}"; ln -s -- "${word#*=}" "$link"; }
  done
  to=; [ ! -L "$own" ] || to=$(readlink "$own")
  case $verb,$to in
    *,|*,/dev/null) systemctl "$verb" -- "$id";;
    enable,/*/"$id") systemctl enable -- "$to";;
    enable,*) systemctl enable -- "$id";;
    # Without its link, systemd would no longer find the unit.
    *) systemctl --no-reload disable -- "$id"; [ -L "$own" ] || ln -s -- "$to" "$own"; systemctl daemon-reload;;
  esac
elif has update-rc.d; then update-rc.d "$1" defaults; update-rc.d "$1" "$2"
elif has chkconfig; then if [ "$2" = enable ]; then chkconfig "$1" on; else chkconfig "$1" off; fi
else fail 74 "the machine has none of systemctl, update-rc.d and chkconfig"; fi
]]

--- Further argument: "start" or "stop". Prints "stop UNIT" and "start UNIT" for the other units that this affects.
scripts.AFFECTED = [[
[ -d /run/systemd/system ] || exit 0
set -f
seen=$(systemctl show -p Id -- "$1"); seen=" ${seen#Id=} "
# neighbours STATE PROPERTIES UNIT...: sets $found to the units in these properties that have the state and are new.
neighbours() {
  state=$1 properties=$2 found=; shift 2
  names=$(systemctl show -p "$properties" -- "$@" | sed 's/^[^=]*=//; s/"//g; s/\\\\/\\/g'); set --
  for unit in $names; do
    case $seen in *" $unit "*) continue;; esac
    case $unit in *.service|*.socket|*.timer|*.path|*.target|*.mount) seen="$seen$unit "; set -- "$@" "$unit";; esac
  done
  [ $# = 0 ] || found=$(systemctl show -p Id,LoadState,ActiveState -- "$@" | awk -v state="ActiveState=$state" '
    BEGIN { RS = ""; FS = "\n" }
    index($0, state) && /LoadState=loaded/ { for (i = 1; i <= NF; i++) if (sub(/^Id=/, "", $i)) print $i }')
}
roots=$1
if [ "$2" = start ]; then
  starting=$1 found=$1
  while neighbours inactive Requires,Wants,BindsTo,Upholds $found; [ -n "$found" ]; do
    starting="$starting $found"
    for unit in $found; do case $unit in *.target|*.mount) ;; *) printf 'start %s\n' "$unit";; esac; done
  done
  neighbours active Conflicts,ConflictedBy $starting; roots=$found
  [ -z "$roots" ] || printf 'stop %s\n' $roots
fi
found=$roots
while [ -n "$found" ]; do
  neighbours active RequiredBy,RequisiteOf,BoundBy,ConsistsOf,PropagatesStopTo $found
  [ -z "$found" ] || printf 'stop %s\n' $found
done
]]

--- Prints "finished" for a unit that runs a command to its end, if that has succeeded.
scripts.ONESHOT = [[
[ -d /run/systemd/system ] || exit 0
shown=$(systemctl show -p Type,Result -- "$1" | sort | tr '\n' ' ')
[ "$shown" != "Result=success Type=oneshot " ] || echo finished
]]

return scripts
