-- What the ready steps for accounts, packages, services, kernel parameters and reboots do, on the model. The functions
-- are like those of path_scripts.lua.
local native = ...

local accounts = native.internal("test/model/accounts")
local values = native.internal("test/values")

---@type table<string, table<string, fun(script: test.Script, ...: string): string?>>
local scripts = { read = {}, run = {} }

scripts.read.group = function(script, name)
  local gid = accounts.id(script.host, "groups", name)
  return gid and "exists=yes\ngid=" .. gid .. "\n" or "exists=no\n"
end
scripts.run.group = function(script, name, gid)
  local groups = script.host.state.groups
  groups[name] = { gid = tonumber(gid) or (groups[name] or {}).gid }
end
scripts.run["remove group"] = function(script, name) script.host.state.groups[name] = nil end

---@param user table
---@return table<string, true>
local function memberships(user)
  local set = {}
  for _, group in ipairs(user.groups or {}) do set[group] = true end
  return set
end

scripts.read.user = function(script, name, ...)
  local host, user = script.host, script.host.state.users[name]
  local text = "own gid=" .. (accounts.id(host, "groups", name) or "") .. "\n"
  if not user then return text .. "exists=no\n" end
  local ids = accounts.of_call(host, { as_user = name })
  local uid, gid = accounts.of(host, ids)
  text = text .. ("exists=yes\nuid=%s\ngid=%s\ngroup=%s\ncomment=%s\nhome=%s\nshell=%s\n"):format(uid, gid, ids.group,
    user.comment or "", user.home or ("/home/" .. name), user.shell or "/bin/sh")
  for _, group in ipairs { ... } do
    local is_member = memberships(user)[accounts.name(host, "groups", group)]
    text = text .. ("member of %s=%s\n"):format(group, is_member and "yes" or "no")
  end
  return text
end

scripts.run.user = function(script, name, create, ...)
  local host, state = script.host, script.host.state
  local user = values.copy(state.users[name] or {})
  local groups, words = memberships(user), "\n" .. table.concat({ ... }, "\n")
  local gets_own_group = not state.users[name] and not words:find("\ngroup=") and not words:find("\ngid=")
  for _, word in ipairs { ... } do
    local key, value = word:match("^(.-)=(.*)$")
    if key == "gid" then key, value = "group", accounts.name(host, "groups", value) end
    local joined = key:match("^member of (.*)")
    joined = joined and accounts.name(host, "groups", joined)
    local group = joined or key == "group" and value
    if group and not state.groups[group] and not (joined == name and gets_own_group) then
      error({ exit_code = 6, stderr = "group '" .. group .. "' does not exist" }, 0)
    end
    if joined then groups[joined] = value == "yes" or nil else user[key] = key == "uid" and tonumber(value) or value end
  end
  user.groups = next(groups) and values.sorted_keys(groups) or nil
  if not state.users[name] then
    if not user.group then state.groups[name] = state.groups[name] or {} end
    local home = user.home or ("/home/" .. name)
    if create:find("=%-m") and not host.tree:node(home) then
      host.tree:set(home, { type = "directory", owner = name, group = user.group or name })
    end
  end
  state.users[name] = user
end

scripts.run["remove user"] = function(script, name, own_gid)
  script.host.state.users[name] = nil
  if own_gid == "" then script.host.state.groups[name] = nil end
end

scripts.read["user to remove"] = function(script, name)
  if not script.host.state.users[name] then return "own uid=0\nexists=no\n" end
  return ("own uid=0\nexists=yes\nuid=%s\n"):format(accounts.id(script.host, "users", name))
end

scripts.run["save and remove user"] = function(script, name)
  local host, state = script.host, script.host.state
  local user = state.users[name]
  if not user then return end
  -- Files that the account still owns keep its number.
  local uid = accounts.id(host, "users", name)
  host.ids[name] = tonumber(uid)
  host.backups[script.options.stdin:match("[^\n]*")] = { user = user, uid = uid, group = state.groups[name] }
  state.users[name] = nil
  for _, other in pairs(state.users) do
    if other.group == name or memberships(other)[name] then return end
  end
  if (user.group or name) == name then state.groups[name] = nil end
end

scripts.read["saved user"] = function(script, backup)
  local saved = script.host.backups[backup]
  if not saved then return "unusable=missing\n" end
  local owner = accounts.name(script.host, "users", saved.uid)
  return owner ~= saved.uid and "user=" .. owner .. "\n" or ""
end

scripts.run["restore user"] = function(script, name)
  local state, saved = script.host.state, script.host.backups[script.options.stdin:match("[^\n]*")]
  state.users[name] = saved.user
  state.groups[name] = state.groups[name] or saved.group
end

scripts.read.packages = function(script, ...)
  local text = "0\n"
  for _, name in ipairs { ... } do
    local with_architecture = name:find(":") and name or name .. ":all"
    if script.host.state.packages[name] then text = text .. ("%s %s installed\n"):format(with_architecture, name) end
  end
  return text
end

scripts.run.packages = function(script, action, ...)
  local host, name = script.host, (script.options.stdin or ""):match("[^\n]*")
  local before = host.backups[name] or {}
  host.backups[name] = before
  for _, package in ipairs { ... } do
    if before[package] == nil then before[package] = host.state.packages[package] or false end
    local version = host.state.packages[package] or host.removed_versions[package]
    host.removed_versions[package] = version
    host.state.packages[package] = action ~= "remove" and (version or true) or nil
    if host.state.on_package then host.state.on_package(package, action ~= "remove") end
  end
end
scripts.run["packages, no restart"] = scripts.run.packages

-- The model has no dependencies between packages, units or kernel parameters, and no oneshot units.
for _, probe in ipairs { "transaction", "other units", "oneshot", "coupled parameters" } do
  scripts.read[probe] = function() return "" end
end

--- What the undo of packages has to do.
scripts.read.pending = function(script, name)
  local before, text = script.host.backups[name], ""
  for _, package in ipairs(values.sorted_keys(before or {})) do
    if (not before[package]) ~= (not script.host.state.packages[package]) then
      text = text .. (before[package] and "+" or "-") .. package .. "\n"
    end
  end
  return before and text or "none missing\n"
end

-- The model knows a package's service only if both have the same name.
scripts.read.services = function(_, ...) return table.concat({ ... }, "\n") end
scripts.read["new services"] = function(script, name)
  local added = {}
  for package, was_installed in pairs(script.host.backups[name] or {}) do
    if not was_installed then added[#added + 1] = package end
  end
  return table.concat(added, "\n")
end

---@param script test.Script
---@param name string
---@return string
local function unit(script, name) return script.host.state.services[name] and name or (name:gsub("%.service$", "")) end

scripts.read.service = function(script, name)
  return script.host.state.enabled[unit(script, name)] and "enabled\n" or "disabled\n"
end
scripts.run.service = function(script, name, verb)
  script.host.state.enabled[unit(script, name)] = verb == "enable" or nil
end

---@param path string
---@return string
local function parameter(path) return (path:sub(#"/proc/sys/" + 1):gsub("[./]", { ["."] = "/", ["/"] = "." })) end

scripts.read.sysctl = function(script, path)
  return script.host.state.sysctl[parameter(path)]
    or error({ exit_code = 74, stderr = "the kernel has no such parameter; a test sets it in `sysctl`" }, 0)
end
scripts.run.sysctl = function(script, path, value) script.host.state.sysctl[parameter(path)] = value end

scripts.read.boot = function(script, flag)
  local is_needed = flag == "" or script.host.tree:node(script.host.tree:resolve(flag, true))
  return ("boot-%d\n%srunning\n"):format(script.host.state.reboots, is_needed and "needed\n" or "")
end
scripts.run.reboot = function(script)
  local state = script.host.state
  if script.options.stdin ~= ("boot-%d\n"):format(state.reboots) then return end
  state.reboots = state.reboots + 1
  for name in pairs(state.services) do state.services[name] = state.enabled[name] and "running" or "stopped" end
  if state.on_reboot then state.on_reboot() end
end

return scripts
