-- Ensure:group: a group exists.
local native = ...

local model = native.internal("ensure/model")
local resource = native.internal("ensure/resource")
local step = native.internal("ensure/step")

local READ = [[
has getent || fail 74 "getent is not installed"
entry=$(getent group "$1") || { echo exists=no; exit; }
entry=${entry#*:*:}; echo exists=yes; echo "gid=${entry%%:*}"
[ ! -r /etc/passwd ] || while IFS=: read -r user _ _ gid _; do
  [ "$gid" != "${entry%%:*}" ] || echo "primary of $user"
done </etc/passwd
]]

local SET = [[
if ! getent group "$1" >/dev/null; then groupadd ${2:+-g "$2"} ${3:+-r} "$1"
elif [ -n "$2" ]; then groupmod -g "$2" "$1"; fi
]]

local REMOVE = 'if getent group "$1" >/dev/null; then groupdel "$1"; fi'

---@param target ensure.Target
---@param name string
---@param options table
---@return table
return function(target, name, options)
  resource.check_name(target, "group", name)
  local wanted = { exists = "yes", gid = options.gid and tostring(options.gid) }
  local output = ""
  local function change(script, what, ...)
    target:change { script = script, what = what, args = { ... }, touches = "/etc/group", tracked = true,
      timeout = options.timeout }
  end
  local function set(to, current)
    local gid = resource.differences(current, { gid = to.gid })
    change(SET, (current.exists == "no" and "create" or "change") .. " the group " .. name
      .. (gid ~= "" and " (" .. gid .. ")" or ""), "group", name, to.gid or "", options.system and "system" or "")
  end
  return step(target, "group " .. name, options, resource.goal(target, {
    subject = "group " .. name, touches = "/etc/group", wanted = wanted,
    read = function(touches)
      output = target:read { script = READ, args = { "group", name }, what = "read the group " .. name,
        touches = touches }
      return resource.parse(output)
    end,
    obstacle = function(before)
      for user in (before.exists == "no" and output or ""):gmatch("\nprimary of (%S+)") do
        local planned = model.of(target).resources["user " .. user] or {}
        local is_left = planned.exists == "no" or planned.group and planned.group ~= name or planned.gid
        if not is_left then return "it is the primary group of the user " .. user end
      end
    end,
    apply = function(current) set(wanted, current) end,
    restore = function(before, current)
      if before.exists == "yes" then return set(before, current) end
      change(REMOVE, "remove the group " .. name, "remove group", name)
    end,
  }))
end
