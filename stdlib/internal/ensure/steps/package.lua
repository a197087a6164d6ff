-- Ensure:package: packages are installed or absent, with apt, dnf or yum.
local native = ...

local backups = native.internal("ensure/backups")
local handled = native.internal("procedure/handled_services")
local model = native.internal("ensure/model")
local resource = native.internal("ensure/resource")
local scripts = native.internal("ensure/package_scripts")
local step = native.internal("ensure/step")

---@param list string[]
---@return string
local function packages(list) return ("the package%s %s"):format(#list > 1 and "s" or "", table.concat(list, ", ")) end

--- The lines "KIND NAME" of a script, by kind. A sign is a kind without the space.
---@param output string
---@return table<string, string[]>
local function by_kind(output)
  local lists = setmetatable({}, { __index = function(known, kind)
    known[kind] = {}
    return known[kind]
  end })
  for line in output:gmatch("[^\n]+") do
    local kind, name = line:gsub("^[-+!=^]", "%0 "):match("^(%S+) (%S+)$")
    if kind then table.insert(lists[kind], name) end
  end
  return lists
end

--- False if the run may find other packages or repositories than the plan does.
---@param target ensure.Target
---@param options table
---@return boolean
local function is_foreseeable(target, options)
  for path in pairs(model.of(target).paths) do
    if path:find("^/etc/apt/") or path:find("^/etc/yum") or path:find("^/etc/dnf/") or path:find("^/etc/pki/") then
      return false
    end
  end
  return model.is_complete() and (options.absent or not options.update)
end

--- Asks the package manager what the change would do, for a plan. Raises if it is certain to fail.
---@param target ensure.Target
---@param own ensure.Step
---@param what string
---@param names string[]
---@param options table
---@return string remark  for the description of the change
---@return boolean is_doubtful  it would fail now
local function simulate(target, own, what, names, options)
  local is_certain = is_foreseeable(target, options)
  local output = target:read { script = scripts.SIMULATE, what = what, timeout = options.timeout,
    args = { "transaction", options.absent and "remove" or "install", unpack(names) },
    touches = model.read_path("/var/lib") }
  local reason = output:match("^refused\n(.*%S)")
  if reason and is_certain then target:fail("ensure.refused", what, reason) end
  if reason then return (" (not possible at present: %s)"):format(reason:match("[^\n]*$"):match("%S.*")), true end
  local lists, parts, others, is_named = by_kind(output), {}, {}, {}
  for _, name in ipairs(names) do is_named[name:match("^[^:]*")] = true end
  for _, name in ipairs(lists.new) do others[#others + 1] = not is_named[name] and name or nil end
  for _, part in ipairs { { "also installs", others }, { "upgrades", lists.upgrade }, { "replaces", lists.gone } } do
    if part[2][1] then parts[#parts + 1] = part[1] .. " " .. resource.short_list(part[2]) end
  end
  local loss = lists.lost[1] and ("a rollback cannot install %s again, because no repository has it"):format(
      resource.short_list(lists.lost))
    or lists.upgrade[1] and "a rollback does not revert the upgrade of " .. resource.short_list(lists.upgrade)
  if loss then
    target:warn(loss)
    native.internal("plan/notes").steps[own.path].irreversible = loss
  end
  return parts[1] and " (" .. table.concat(parts, "; ") .. ")" or "", false
end

local UNDO_ACTIONS = {
  { "remove", "remove %s" }, { "install", "install %s" }, { "auto", "mark %s as automatically installed" },
  { "hold", "hold %s" },
}

---@param target ensure.Target
---@param lists table<string, string[]>
---@param timeout number
local function restore(target, lists, timeout)
  local units = lists.remove[1] and target:read { script = scripts.SERVICES,
    args = { "services", unpack(lists.remove) }, what = "list the services of the packages",
    touches = model.read_path("/var/lib") }
  for unit in (units or ""):gmatch("%S+") do handled.uninstall(target.place, unit) end
  for _, entry in ipairs(UNDO_ACTIONS) do
    local action = entry[1]
    if lists[action][1] then
      target:change { script = scripts.RESTORE, args = { "packages", action, unpack(lists[action]) }, tracked = true,
        what = entry[2]:format(packages(lists[action])) .. (action == "remove" and lists.condition or ""),
        timeout = timeout }
    end
  end
  if lists.upgraded[1] then target:warn("the rollback does not revert the upgrade of " .. packages(lists.upgraded)) end
  if lists.needed[1] then
    target:warn(("the rollback keeps %s, which other packages need"):format(packages(lists.needed)))
  end
end

---@param target ensure.Target
---@param names string[]
---@param options table
---@return ensure.Goal
local function goal_of(target, names, options)
  local verb, uid, listed = options.absent and "remove" or "install", "", ""
  -- `automatic`: installed only as a dependency, so that autoremove may take it.
  local open, automatic = {}, {}
  local function read()
    return target:read { script = scripts.READ, args = { "packages", unpack(names) }, what = "list the packages",
      touches = model.read_path("/var/lib") }
  end
  local function check(own)
    local output, states, marks = read(), {}, {}
    for name, arch, state in output:gmatch("\n([^:%s]+)(:%S+) %S+ (%S+)") do
      states[name], states[name .. arch] = state, state
    end
    for _, name in ipairs(by_kind(output).provided) do marks[name] = "provided" end
    for _, id in ipairs(by_kind(output).auto) do marks[id], marks[id:match("^[^:]*")] = "auto", "auto" end
    uid, open, automatic, listed = output:match("^%d+"), {}, {}, ""
    for _, name in ipairs(names) do
      local now = model.of(target).resources["package " .. name] or { state = states[name], mark = marks[name] }
      if options.absent and now.state or not options.absent and now.state ~= "installed" and now.mark ~= "provided" then
        open[#open + 1] = name
      elseif not options.absent and now.mark == "auto" then
        automatic[#automatic + 1] = name
      end
      listed = listed .. (now.state or "absent") .. " "
    end
    if open[1] or not automatic[1] or not own then return #open == 0 end
    if native.internal("saved_changes").allow_step(own.path) then return false end
    target:warn(("%s came as a dependency, so autoremove may take it; the saved plan has no change for that"):format(
      table.concat(automatic, ", ")))
    return true
  end
  local function apply(own)
    local what = automatic[1] and not open[1] and ("mark %s as manually installed"):format(packages(automatic))
      or verb .. " " .. packages(open[1] and open or names)
    local remark, is_doubtful = "", false
    if native.is_plan() and open[1] then remark, is_doubtful = simulate(target, own, what, open, options) end
    own:remember("states before", listed)
    target:change { script = scripts.CHANGE, what = what .. remark, stdin = backups.choose(target, own, uid) .. "\n",
      args = { "packages", not options.absent and options.update and "update" or verb, unpack(names) },
      tracked = true, timeout = options.timeout }
    -- This read marks the plan as not exact.
    if is_doubtful then read() end
    for _, name in ipairs(names) do
      model.of(target).resources["package " .. name] = { state = not options.absent and "installed" or nil }
    end
    if native.is_plan() or check() then return end
    target:fail("ensure.failed", what,
      "no package has the name " .. table.concat(open, ", ") .. "; name the package that provides it")
  end
  local function needs_backup(own, access)
    if access == "readable" and not backups.was_used(own) then return false end
    local is_reached, before = check(), own:recall("states before")
    -- Older journals lack the states.
    if before then return before ~= listed end
    return is_reached
  end
  local function pending(own)
    local backup = backups.recorded(own)
    local output = backup and target:read { script = scripts.PENDING, args = { "backup", backup },
      what = "read the backup " .. backup, touches = model.read_path("/var/lib"), timeout = options.timeout } or ""
    local access, found = output:match("^none ?(%l*)\n"), by_kind(output)
    if access and needs_backup(own, access) then
      target:fail("ensure.no_backup", "restore the packages", backups.problem(backup, access))
    end
    if found["!"][1] then
      target:fail("ensure.changed", "restore the packages",
        "somebody else has installed " .. table.concat(found["!"], ", ") .. " since the step")
    end
    local lists = { remove = found["-"], install = found["+"], auto = found["*auto"], hold = found["*hold"],
      needed = found["="], upgraded = found["^"] }
    -- An earlier undo of the plan may remove the packages that need them.
    if lists.needed[1] and not model.is_complete() then
      for _, id in ipairs(lists.needed) do table.insert(lists.remove, id) end
      lists.needed, lists.condition = {}, ", except those that other packages still need"
    end
    return lists
  end
  return { subject = "packages", check = check, apply = apply,
    undo = function(own) restore(target, pending(own), options.timeout) end,
    is_undone = function(own)
      local lists = pending(own)
      return #lists.remove + #lists.install + #lists.auto + #lists.hold == 0, lists
    end }
end

---@param target ensure.Target
---@param path string  of the step
---@param service string
---@return boolean
local function has_installed(target, path, service)
  local backup = backups.recorded { path = path }
  local units = backup and target:read { script = scripts.NEW_SERVICES, args = { "new services", backup },
    what = "list the services of the packages", touches = model.read_path("/var/lib") }
  for unit in (units or ""):gmatch("%S+") do
    if unit:gsub("%.service$", "") == service:gsub("@.*", "@") then return true end
  end
  return false
end

---@param target ensure.Target
---@param given any
---@param options table
---@return table
return function(target, given, options)
  local names = type(given) == "table" and given or { given }
  for i = 1, math.max(#names, 1) do
    -- apt-get removes a package whose name ends with "-".
    if type(names[i]) ~= "string" or not names[i]:find("^%w[%w_.+:-]*$") or names[i]:find("%-$") then
      target:fail("usage.argument", "manage packages",
        "expected a name without a version, got " .. native.describe(names[i]))
    end
  end
  local name = "package " .. (options.absent and "without " or "") .. table.concat(names, ",")
  local result = step(target, name, options, goal_of(target, names, options))
  handled.add_starter(target.place, result, function(service)
    return not options.absent and has_installed(target, result.path, service)
  end)
  return result
end
