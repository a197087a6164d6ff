-- Whether the server's user can write to a member's directories. opshost itself is root, and always can.
local settings = require("zookeeper.library").settings

---@class zookeeper.Access
---@field user string?  "UID:GID"; nil: root, or unknown
---@field source ("process"|"unit"|"guess")?  where that user comes from
---@field denied string[]  the paths that the user cannot use
---@field has_stray_logs boolean?  dataDir has logs, although dataLogDir is another directory

local access = {}

-- Arguments: a process of the container or nothing, the client port in hex, the unit, the default user, "UID:GID" if
-- it is known, dataDir, dataLogDir. The paths are relative, because a container's user cannot enter the parents of
-- its volumes.
local PROBE = [=[
anchor=$1 port=$2 unit=$3 default=$4 known=$5 data=$6 logs=$7 source= uid= gid= groups=
exec 2>/dev/null
take() { uid=$(id -u -- "$2") && gid=$(id -g -- "$2") && groups=$(id -G -- "$2") && source=$1; }
owner=$(cat "/proc/${anchor:-self}/net/tcp" "/proc/${anchor:-self}/net/tcp6" |
  awk -v port=":$port" '$4 == "0A" && substr($2, length($2) - 4) == port { print $8; exit }')
[ -z "$owner" ] || for file in $(grep -lsz '^org\.apache\.zookeeper\.server\.' /proc/[0-9]*/cmdline); do
  field() { sed -n "s/^$1:[[:space:]]*//p" "${file%/*}/status"; }
  [ "$(field Uid | cut -f4)" = "$owner" ] || continue
  uid=$owner gid=$(field Gid | cut -f4) groups=$(field Groups) source=process
done
[ -n "$source" ] || [ -z "$known" ] || uid=${known%:*} gid=${known#*:} groups=$(id -G "${known%:*}") source=process
[ -n "$source" ] || [ -z "$unit" ] || [ ! -d /run/systemd/system ] ||
  take unit "$(systemctl show -p User -- "$unit" | sed 's/^User=//')"
[ -n "$source" ] || for one in $(stat -Lc %u:%g -- "$data" "$data/version-2" "$logs" "$logs/version-2"); do
  [ -n "$source" ] || [ "${one%:*}" = 0 ] || uid=${one%:*} gid=${one#*:} groups=$(id -G "${one%:*}") source=guess
done
[ -n "$source" ] || take guess "$default"
as_user() { setpriv --reuid "$uid" --regid "$gid" --groups "$(echo "$gid" $groups | tr ' ' ,)" "$@"; }
if [ -n "$source" ] && [ "$uid" != 0 ]; then
  echo "user $uid:$gid $source"
  for dir in "$data" "$logs"; do
    (cd "$dir" && as_user sh -c '
      [ -x . ] || { echo "denied $0"; exit; }
      if [ -d version-2 ]; then [ -w version-2 ] && [ -x version-2 ]; else [ -w . ]; fi ||
        { echo "denied $0/version-2"; exit; }
      for file in version-2/*Epoch; do [ ! -e "$file" ] || [ -r "$file" ] || echo "denied $0/$file"; done' "$dir")
    [ "$data" != "$logs" ] || break
  done
fi
[ "$data/version-2" -ef "$logs/version-2" ] || ! ls "$data/version-2" | grep -q '^log\.[0-9a-f]*$' || echo stray logs
echo checked]=]

-- Arguments: "UID:GID", 1 if that is certain, then the directories. A guess replaces only root, which loses nothing.
local GIVE = [[
set -eu
owner=$1 is_certain=$2
shift 2
for path; do
  [ -e "$path" ] || mkdir -m 0750 "$path"
  [ "$is_certain" = 1 ] || [ "$(stat -Lc %u "$path")" = 0 ] || continue
  chown "$owner" "$path"
  chmod u+rwX "$path"
done]]

---@param member zookeeper.Member
---@param user string?  "UID:GID" with which the server has run
---@return zookeeper.Access
function access.read(member, user)
  local own, container = member.layout, member.container
  local shown = member.host:read({ "sh", "-c", PROBE, "sh", container and tostring(container:inspect().pid) or "",
    ("%04X"):format(member.own_port), member.control.kind == "service" and member.control.name or "",
    container and "" or settings.user, user or "", own.data_dir, own.log_dir },
    { timeout = 4 * settings.times.query }).stdout
  local found = { denied = {} }
  for word, rest in shown:gmatch("(%l+) ([^\n]*)\n") do
    if word == "user" then found.user, found.source = rest:match("^(%S+) (%l+)") end
    if word == "denied" then found.denied[#found.denied + 1] = rest end
    if word == "stray" then found.has_stray_logs = true end
  end
  return found
end

--- Gives the directories to the server's user, if it cannot write to them. New directories get their owner.
---@param member zookeeper.Member
---@param user string?  "UID:GID" with which the server has run
function access.give(member, user)
  local found = access.read(member, user)
  if not found.denied[1] then return end
  local paths = { unpack(found.denied) }
  -- A directory that the user cannot enter hides whether it can write to version-2.
  for _, path in ipairs(found.denied) do
    if path == member.layout.data_dir or path == member.layout.log_dir then paths[#paths + 1] = path .. "/version-2" end
  end
  member.host:run({ "sh", "-c", GIVE, "sh", found.user, found.source == "guess" and "0" or "1", unpack(paths) },
    { timeout = settings.times.start })
end

return access
