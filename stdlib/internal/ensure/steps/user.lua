-- Ensure:user: an account exists, with these attributes, or is absent.
local native = ...

local model = native.internal("ensure/model")
local resource = native.internal("ensure/resource")
local step = native.internal("ensure/step")

-- Arguments: the user, then the supplementary groups to check.
local READ = [[
has getent || fail 74 "getent is not installed"
name=$1; shift
own=$(getent group "$name") || :; own=${own#*:*:}; echo "own gid=${own%%:*}"
entry=$(getent passwd "$name") || { echo exists=no; exit; }
printf '%s\n' "$entry" | { IFS=: read -r _ _ uid gid comment home shell
  group=$(getent group "$gid") || group=$gid
  printf '%s\n' exists=yes "uid=$uid" "gid=$gid" "group=${group%%:*}" "comment=$comment" "home=$home" "shell=$shell"; }
for group; do
  entry=$(getent group "$group") || :
  case ,${entry##*:}, in *",$name,"*) echo "member of $group=yes";; *) echo "member of $group=no";; esac
done
]]

-- Arguments: the user, then NAME=VALUE.
local SET = [[
name=$1 create= join= primary=; shift
for word; do
  shift; key=${word%%=*} value=${word#*=}
  case $key in
    uid) set -- "$@" -u "$value";; comment) set -- "$@" -c "$value";; home) set -- "$@" -d "$value";;
    shell) set -- "$@" -s "$value";; group|gid) set -- "$@" -g "$value"; primary=1;; create) create=$value;;
    "member of "*) group=${key#member of }
      if [ "$value" = yes ]; then join=${join:+$join,}$group
      else
        # gpasswd takes no numbers.
        entry=$(getent group "$group") || :
        case ,${entry##*:}, in *",$name,"*) gpasswd -d "$name" "${entry%%:*}" >&2;; esac
      fi;;
  esac
done
if ! getent passwd "$name" >/dev/null; then
  if [ -n "$primary" ]; then :
  elif getent group "$name" >/dev/null; then set -- "$@" -g "$name"; else set -- "$@" -U; fi
  # The user's own group may not exist yet.
  others=$(printf '%s\n' "$join" | tr , '\n' | grep -vxF -- "$name" | tr '\n' ,); others=${others%,}
  [ -z "$primary" ] || others=$join
  useradd $create ${others:+-G "$others"} "$@" "$name" >&2
  [ "$others" = "$join" ] || usermod -a -G "$name" "$name" >&2
elif [ $# -gt 0 ] || [ -n "$join" ]; then usermod ${join:+-a -G "$join"} "$@" "$name" >&2; fi
]]

-- userdel may remove the group with the user's name, also if that group is older. $2 is its id then.
local REMOVE = [[
if getent passwd "$1" >/dev/null; then userdel "$1"; fi
if [ -n "$2" ] && ! getent group "$1" >/dev/null; then groupadd -g "$2" "$1"; fi
]]

---@param target ensure.Target
---@param name string
---@param options table
---@return ensure.Attributes
local function wanted_of(target, name, options)
  resource.check_name(target, "user", name)
  local wanted = { exists = "yes", uid = options.uid and tostring(options.uid), comment = options.comment,
    home = options.home, shell = options.shell }
  if options.group then wanted[options.group:find("^%d+$") and "gid" or "group"] = options.group end
  for _, group in ipairs(options.groups or {}) do
    resource.check_name(target, "group", group)
    wanted["member of " .. group] = "yes"
  end
  return wanted
end

---@param target ensure.Target
---@param name string
---@param options table
---@return table
return function(target, name, options)
  if options.absent then
    return step(target, "user " .. name, options, native.internal("ensure/user_removal")(target, name, options))
  end
  local wanted = wanted_of(target, name, options)
  local has_home = options.create_home or options.create_home == nil and not options.system
  -- The command may create the home directory, or change the owner of its files.
  local changes_files = has_home or wanted.uid ~= nil or options.group ~= nil
  local function set(to, current)
    local words, shown, is_new = {}, {}, current.exists == "no"
    for key in pairs(wanted) do
      if key ~= "exists" then words[#words + 1], shown[key] = key .. "=" .. to[key], to[key] end
    end
    table.sort(words)
    local changes = resource.differences(current, shown)
    target:change { script = SET, tracked = true, timeout = options.timeout,
      args = { "user", name, "create=" .. (has_home and "-m" or "-M") .. (options.system and "r" or ""),
        unpack(words) },
      what = (is_new and "create" or "change") .. " the user " .. name
      .. (changes ~= "" and " (" .. changes .. ")" or ""),
      note = { label = "user " .. name, detail = changes },
      touches = changes_files and "/" or "/etc/group", is_unmodelled = changes_files }
    local planned = model.of(target).resources
    if is_new and not options.group then planned["group " .. name] = planned["group " .. name] or { exists = "yes" } end
  end
  return step(target, "user " .. name, options, resource.goal(target, {
    subject = "user " .. name, touches = "/etc/group", wanted = wanted,
    read = function(touches)
      return resource.parse(target:read { script = READ, args = { "user", name, unpack(options.groups or {}) },
        what = "read the user " .. name, touches = touches })
    end,
    apply = function(current) set(wanted, current) end,
    restore = function(before, current)
      if before.exists == "yes" then return set(before, current) end
      target:change { script = REMOVE, args = { "remove user", name, before["own gid"] }, tracked = true,
        what = "remove the user " .. name, touches = "/etc/group", timeout = options.timeout }
    end,
  }))
end
