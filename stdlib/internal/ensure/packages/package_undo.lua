-- The undo of the packages that a step has added or removed, and of their marks.
local native = ...

local backups = native.internal("ensure/paths/backups")
local handled = native.internal("engine/handled_services")
local model = native.internal("ensure/model")
local package_plan = native.internal("ensure/packages/package_plan")
local resource_obstacles = native.internal("ensure/resource_obstacles")
local scripts = native.internal("ensure/packages/package_scripts")
local text = native.internal("front/text")

local packages = package_plan.packages

local package_undo = {}

local UNDO_ACTIONS = {
  { "remove", "remove %s" }, { "install", "install %s" }, { "configure", "finish the installation of %s" },
  { "auto", "mark %s as automatically installed" }, { "hold", "hold %s" },
}

local NOT_RESTORED = {
  { "upgraded", "a rollback does not revert the upgrade of a dependency" },
  { "overwritten", "the step may have taken files from there; reinstall that" },
  { "needed", "installed by the step, and now needed by other packages" },
  { "edited", "changed by the upgrade, and edited after the step" },
}

--- The codes with which the checks of an undo refuse.
local REFUSALS = { "ensure.changed", "ensure.no_backup" }

---@param spec string  a name, an ID, or a spec of apt
---@return string
local function name_in(spec) return spec:match("^[^:= ]*") end

--- Notes in a plan that an undo changes these packages.
---@param target ensure.Target
---@param specs string[]
function package_undo.note_planned(target, specs)
  local resources = model.of(target).resources
  resources["restored packages"] = text.append(resources["restored packages"] or {}, text.map(specs, name_in))
end

--- True if an earlier undo of the plan changes this package, and so may bring back the step's version.
---@param target ensure.Target
---@param spec string?  nil: any package
---@return boolean
function package_undo.is_planned(target, spec)
  local names = model.of(target).resources["restored packages"] or {}
  for _, name in ipairs(names) do
    -- The spec of rpm is NAME-VERSION-RELEASE.ARCH.
    if not spec or name == name_in(spec) or name == spec:match("^(.*)%-[^-]*%-[^-]*$") then return true end
  end
  return false
end

--- Calls fn(). If that refuses, the packages of the step are an obstacle, and stay as they are: the result is false.
---@param target ensure.Target
---@param names string[]  as the step has them
---@param fn function
---@return boolean
function package_undo.attempt(target, names, fn)
  local short = text.map(names, function(name) return name:match("[^/]*$") end)
  return resource_obstacles.attempt(target, packages(short), REFUSALS, fn)
end

--- Asks about the packages that the step has added, and somebody else has changed. They can only be kept.
---@param target ensure.Target
---@param lists table<string, string[]>
function package_undo.meet_foreign(target, lists)
  for _, spec in ipairs(lists.foreign) do
    resource_obstacles.meet(target, packages { name_in(spec) }, "ensure.changed",
      { reason = "somebody else has installed " .. spec .. " since the step", is_in_effect = true })
  end
end

---@param target ensure.Target
---@param lists table<string, string[]>
---@param options table
function package_undo.restore(target, lists, options)
  local units = lists.remove[1] and target:read { script = scripts.SERVICES,
    args = { "services", unpack(lists.remove) }, what = "list the services of the packages",
    touches = model.read_path("/var/lib") }
  for unit in (units or ""):gmatch("%S+") do handled.uninstall(target.place, unit) end
  for _, unit in ipairs(lists.services) do handled.uninstall(target.place, unit) end
  for _, entry in ipairs(UNDO_ACTIONS) do
    local action = entry[1]
    if lists[action][1] then
      target:change { script = scripts.with_restart(options.restart or action == "remove", scripts.RESTORE),
        args = { "packages", action, unpack(lists[action]) }, tracked = true,
        what = entry[2]:format(packages(lists[action])) .. (action == "remove" and lists.condition or ""),
        timeout = options.timeout }
      package_undo.note_planned(target, lists[action])
      if action == "install" then model.of(target).resources["reinstalled packages"] = {} end
    end
  end
  for _, rest in ipairs(NOT_RESTORED) do
    local list = lists[rest[1]]
    local subject = rest[1] == "edited" and table.concat(list, ", ") or packages(list)
    if list[1] then resource_obstacles.cannot_restore(target, subject, rest[2]) end
  end
end

--- What `restore` has to do.
---@param target ensure.Target
---@param own ensure.Step
---@param options table
---@param has_changed fun(): boolean  the named packages differ from before the step
---@param asks_repositories boolean?  true: it raises if a removed version cannot be installed again
---@return table<string, string[]>
function package_undo.pending(target, own, options, has_changed, asks_repositories)
  local backup = backups.recorded(own)
  local script = (asks_repositories and "asks_repositories=yes\n" or "") .. scripts.PENDING
  local output = backup and target:read { script = script, args = { "backup", backup },
    what = "read the backup " .. backup, touches = model.read_path("/var/lib"), timeout = options.timeout } or ""
  local access, found = output:match("^none ?(%l*)\n"), package_plan.by_kind(output)
  if access and (access ~= "readable" or backups.was_used(own)) and has_changed() then
    target:fail("ensure.no_backup", "restore the packages", backups.problem(backup, access))
  end
  -- An earlier undo of the plan may bring back a repository, also as a part of a package.
  local may_return = package_plan.changes_repositories(target) or model.of(target).resources["reinstalled packages"]
  if found.lost[1] and not may_return then
    target:fail("ensure.no_backup", "restore the packages", ("no repository has %s any more; add one that has it, or"
      .. " install it by hand"):format(table.concat(found.lost, ", ")))
  end
  local foreign = {}
  for _, spec in ipairs(found["!"]) do
    if package_undo.is_planned(target, spec) then
      table.insert(found["-"], spec:match("^[^=]*"))
    else
      table.insert(foreign, spec)
    end
  end
  local lists = { remove = found["-"], install = found["+"], auto = found["*auto"], hold = found["*hold"],
    needed = found["="], upgraded = found["^"], configure = found["~"], overwritten = found.overwritten,
    services = found.service, edited = found.edited, foreign = foreign }
  -- An earlier undo of the plan may remove the packages that need them.
  if lists.needed[1] and not model.is_complete() then
    for _, id in ipairs(lists.needed) do table.insert(lists.remove, id) end
    lists.needed, lists.condition = {}, ", except those that other packages still need"
  end
  return lists
end

---@param lists table<string, string[]>
---@return boolean
function package_undo.is_empty(lists)
  return #lists.remove + #lists.install + #lists.configure + #lists.auto + #lists.hold + #lists.foreign == 0
end

--- Names the packages that are not as before the step.
---@param lists table<string, string[]>
---@return string
---@return string[]  without their architectures
function package_undo.rest(lists)
  local names = {}
  for _, kind in ipairs { "remove", "install", "configure", "auto", "hold", "foreign" } do
    text.append(names, lists[kind])
  end
  names = text.unique(text.map(names, name_in))
  return "these packages are not as before the step: " .. native.internal("ensure/resource").short_list(names), names
end

return package_undo
