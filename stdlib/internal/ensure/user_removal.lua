-- The goal "this account does not exist". Its backup is on the target, so the password hash never leaves the target.
local native = ...

local backups = native.internal("ensure/paths/backups")
local model = native.internal("ensure/model")
local resource = native.internal("ensure/resource")

local READ = [[
has getent || fail 74 "getent is not installed"
echo "own uid=$(id -u)"
entry=$(getent passwd "$1") && [ "${entry%%:*}" = "$1" ] || { echo exists=no; exit; }
entry=${entry#*:*:}; printf '%s\n' exists=yes "uid=${entry%%:*}"
cut -d: -f1 /etc/passwd | grep -qxF -- "$1" || echo local=no
]]

-- The file `account` has one line each from passwd and shadow, the primary group, the other groups, and the
-- subordinate user and group ids. A retry saves it again, because the password may have changed in between.
local REMOVE = backups.OPEN .. [[
name=$1
getent passwd "$name" >/dev/null || exit 0
[ ! -e /etc/shadow ] || [ -r /etc/shadow ] || fail 74 'cannot read /etc/shadow; set as_user = "root"'
own() {
  [ ! -e "$1" ] || while IFS= read -r line || [ -n "$line" ]; do
    case $line in "$name":*) printf '%s\n' "$line";; esac
  done <"$1"
}
groups=$(while IFS=: read -r group _ _ members; do
  case ,$members, in *",$name,"*) printf '%s ' "$group";; esac
done </etc/group)
printf '%s\n' "$(own /etc/passwd | head -n 1)" "$(own /etc/shadow | head -n 1)" "$(getent group "$(id -g "$name")")" \
  "$groups" "$(own /etc/subuid | tr '\n' ' ')" "$(own /etc/subgid | tr '\n' ' ')" >"$backup/account.new"
mv "$backup/account.new" "$backup/account"
sync "$backup/account" "$backup" 2>/dev/null || sync
userdel "$name" >&2
]]

local LOAD = [[
{ IFS=: read -r name password uid gid comment home shell
  IFS=: read -r shadowed hash changed min max warn inactive expires _
  IFS=: read -r primary _; read -r groups; read -r subuids; read -r subgids; } <"$backup/account"
]]

local INSPECT = backups.INSPECT .. [[
backup=$1
[ "$access" = readable ] && [ -s "$backup/account" ] || { echo "unusable=$access"; exit; }
]] .. LOAD .. [[
[ ! -e "$backup/restoring" ] || echo unfinished=yes
if entry=$(getent passwd "$uid"); then echo "user=${entry%%:*}"; fi
if entry=$(getent group "$gid"); then [ "${entry%%:*}" = "$primary" ] || echo "group=${entry%%:*}"
elif [ -z "$primary" ]; then echo "nameless gid=$gid"
elif getent group "$primary" >/dev/null; then echo "group=$primary"; fi
]]

-- `useradd -r` allocates no new subordinate ids, and -l keeps the record of the last login. The shell and the password
-- come after the expiry date, so that an interruption never opens an expired account.
local RESTORE = backups.OPEN .. LOAD .. [[
: >"$backup/restoring"
getent group "$gid" >/dev/null || groupadd -g "$gid" "$primary"
getent passwd "$name" >/dev/null ||
  useradd -r -l -M -N -u "$uid" -g "$gid" -c "$comment" -d "$home" -s /bin/false "$name" >&2
[ -z "$shadowed" ] || { password=$hash; chage -E "${expires:--1}" "$name"; }
printf '%s:%s\n' "$name" "$password" | chpasswd -e
[ -z "$shadowed" ] ||
  chage -d "${changed:--1}" -m "${min:--1}" -M "${max:--1}" -W "${warn:--1}" -I "${inactive:--1}" "$name"
usermod -s "$shell" "$name" >&2
for group in $groups; do
  if getent group "$group" >/dev/null; then usermod -a -G "$group" "$name" >&2
  else echo "the user $name was a member of the group $group, which no longer exists"; fi
done
add_range() { range=${2#*:}; usermod "$1" "${range%:*}-$((${range%:*} + ${range#*:} - 1))" "$name" >&2; }
for entry in $subuids; do add_range --add-subuids "$entry"; done
for entry in $subgids; do add_range --add-subgids "$entry"; done
rm "$backup/restoring"
]]

local ATTRIBUTES = { "uid", "group", "groups", "home", "shell", "comment", "system", "create_home" }

--- Why the saved ids cannot be used. In a plan, an earlier undo may have removed their new owner.
---@param target ensure.Target
---@param name string
---@param saved ensure.Attributes the output of INSPECT
---@return string?
local function id_conflict(target, name, saved)
  local function stays(subject) return (model.of(target).resources[subject] or {}).exists ~= "no" end
  if saved.user and saved.user ~= name and stays("user " .. saved.user) then
    return "its uid now belongs to the user " .. saved.user
  end
  if saved.group and stays("group " .. saved.group) and (saved.group == name or stays("user " .. saved.group)) then
    return ("the group %s now has the name or the gid of its primary group"):format(saved.group)
  end
  return saved["nameless gid"] and ("its primary group %s does not exist"):format(saved["nameless gid"])
end

---@param target ensure.Target
---@param name string
---@param options table
---@return ensure.Goal
return function(target, name, options)
  local subject, what = "user " .. name, "remove the user " .. name
  resource.check_name(target, "user", name)
  for _, option in ipairs(ATTRIBUTES) do
    if options[option] then target:fail("usage.argument", what, ("`absent` excludes `%s`"):format(option)) end
  end
  local function inspect(backup)
    return resource.parse(target:read { script = INSPECT, args = { "saved user", backup },
      what = "read the backup of the " .. subject, touches = model.read_path("/etc/group") })
  end
  return resource.goal(target, {
    subject = subject, touches = "/etc/group", wanted = { exists = "no" },
    read = function(touches)
      return resource.parse(target:read { script = READ, args = { "user to remove", name },
        what = "read the " .. subject, touches = touches })
    end,
    apply = function(current, step)
      if current.uid == "0" then target:fail("ensure.refused", what, "it has the uid 0") end
      if current["local"] == "no" then
        target:fail("ensure.refused", what, "it is not in /etc/passwd; remove it in its directory service")
      end
      target:change { script = REMOVE, args = { "save and remove user", name }, what = what, tracked = true,
        stdin = backups.choose(target, step, current["own uid"]) .. "\n", timeout = options.timeout,
        touches = "/etc/group", note = { mark = "-", label = subject, detail = "its home directory stays" } }
    end,
    has_rest = function(step, current)
      local backup = backups.recorded(step)
      if not backup then return false end
      return current.uid and current.uid ~= step:recall("state before").uid or inspect(backup).unfinished ~= nil
    end,
    obstacle = function(before, current, step)
      if current.exists == "yes" and current.uid ~= before.uid then
        return ("a new account has its name, with the uid %s instead of %s"):format(current.uid, before.uid)
      end
      local backup = backups.recorded(step)
      if not backup then return "the step has not removed it, and has no backup" end
      local saved = inspect(backup)
      return saved.unusable and backups.problem(backup, saved.unusable) or id_conflict(target, name, saved)
    end,
    restore = function(_, _, step)
      target:change { script = RESTORE, args = { "restore user", name }, what = "restore the " .. subject,
        stdin = backups.recorded(step) .. "\n", tracked = true, timeout = options.timeout, touches = "/etc/group",
        note = { mark = "+", label = subject, detail = "with its ids, groups and password" } }
    end,
  })
end
