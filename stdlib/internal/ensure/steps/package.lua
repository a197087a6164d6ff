-- Ensure:package: packages are installed or absent, with apt, dnf or yum.
local native = ...

local backups = native.internal("ensure/paths/backups")
local handled = native.internal("engine/handled_services")
local model = native.internal("ensure/model")
local package_plan = native.internal("ensure/packages/package_plan")
local package_undo = native.internal("ensure/packages/package_undo")
local resource = native.internal("ensure/resource")
local scripts = native.internal("ensure/packages/package_scripts")
local step = native.internal("ensure/step")
local text = native.internal("front/text")

local by_kind, packages = package_plan.by_kind, package_plan.packages

---@param name string
---@return string
local function without_architecture(name) return name:match("^[^:]*") end

--- Asks the package manager what the change would do, for a plan. Raises if it is certain to fail.
---@param target ensure.Target
---@param own ensure.Step
---@param what string
---@param names string[]
---@param options table
---@return string remark  for the description of the change
---@return boolean is_doubtful  it would fail now
local function simulate(target, own, what, names, options)
  local is_certain = package_plan.is_foreseeable(target, options)
  local output = target:read { script = scripts.SIMULATE, what = what, timeout = options.timeout,
    args = { "transaction", options.absent and "remove" or "install", unpack(names) },
    touches = model.read_path("/var/lib") }
  local reason = output:match("^refused\n(.*%S)")
  if reason and is_certain then target:fail("ensure.refused", what, reason) end
  if reason then return (" (not possible at present: %s)"):format(reason:match("[^\n]*$"):match("%S.*")), true end
  local lists = by_kind(output)
  local loss = lists.lost[1] and ("a rollback cannot install %s again, because no repository has it"):format(
      resource.short_list(lists.lost))
    or lists.upgrade[1] and "a rollback does not revert the upgrade of " .. resource.short_list(lists.upgrade)
  if lists.overwritten[1] then
    loss = (loss and loss .. "; " or "") .. "a rollback does not restore the files that this takes from "
      .. resource.short_list(lists.overwritten)
  end
  if loss then package_plan.report_loss(target, own, loss) end
  return package_plan.remark(lists, names, "upgrades"), false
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
    if native.internal("plan/saved_changes").allow_step(own.path) then return false end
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
    target:change { script = scripts.with_restart(options.restart, scripts.CHANGE),
      what = what .. (options.restart and "" or ", without restarting services") .. remark,
      stdin = backups.choose(target, own, uid) .. "\n",
      args = { options.restart and "packages" or "packages, no restart",
        not options.absent and options.update and "update" or verb, unpack(names) },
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
  local function pending(own, asks_repositories)
    return package_undo.pending(target, own, options, function()
      local is_reached, before = check(), own:recall("states before")
      -- Older journals lack the states.
      if before then return before ~= listed end
      return is_reached
    end, asks_repositories)
  end
  local function undo(own)
    local lists
    if not package_undo.attempt(target, names, function() lists = pending(own, true) end) then return end
    package_undo.meet_foreign(target, lists)
    package_undo.restore(target, lists, options)
  end
  local function compare()
    if check() then return true end
    return false, (options.absent and "installed: " or "not installed: ") .. resource.short_list(open),
      text.map(open, without_architecture)
  end
  return { subject = "packages", check = check, apply = apply, compare = compare,
    parts = function() return text.map(names, without_architecture) end,
    undo = undo,
    is_undone = function(own)
      local lists = pending(own)
      return package_undo.is_empty(lists), lists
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

---@param name any
---@return boolean
local function is_file(name)
  return type(name) == "string" and not name:find("%c") and (name:sub(-4) == ".deb" or name:sub(-4) == ".rpm")
end

--- apt-get removes a package whose name ends with "-".
---@param name any
---@return boolean
local function is_name(name)
  return type(name) == "string" and name:find("^%w[%w_.+:-]*$") ~= nil and not name:find("%-$")
end

--- Refuses arguments that do not fit together.
---@param target ensure.Target
---@param names any[]
---@param options table
---@return boolean  the step has versions or files
local function check_arguments(target, names, options)
  local are_files, versions = is_file(names[1]), 0
  local function refuse(reason) target:fail("usage.argument", "manage packages", reason) end
  for i = 1, math.max(#names, 1) do
    if is_file(names[i]) ~= are_files then refuse("give either names or files; make one step for each kind") end
    local name, version = names[i], options.version
    if not are_files and type(name) == "string" and name:find("=") then name, version = name:match("^(.-)=(.*)$") end
    if not are_files and not is_name(name) then
      refuse("expected NAME, NAME=VERSION, or a .deb or .rpm file, got " .. native.describe(names[i]))
    end
    if are_files and name:find("://", 1, true) then refuse("get a URL with `download`, and give `remote`") end
    if version and (not version:find("^%w[%w_.+:~^-]*%*?$") or version:find("%-$")) then
      refuse('a version must be exact, such as "1.2.3-1", or end with *, such as "1.2.*"; got '
        .. native.describe(version))
    end
    if version then versions = versions + 1 end
    for _, other in ipairs(options.replaces or {}) do
      if not is_name(other) or other == name then
        refuse("`replaces` takes the names of other packages, got " .. native.describe(other))
      end
    end
  end
  if versions > 0 and are_files then refuse("a file has its own version; leave out `version`") end
  if versions > 0 and versions < #names then refuse("give each package a version, or give `version` for the rest") end
  if options.absent and (versions > 0 or are_files) then refuse("`absent` takes only names, and no `version`") end
  if options.remote and not are_files then refuse("`remote` is for .deb and .rpm files") end
  if options.replaces and versions == 0 and not are_files then refuse("`replaces` needs versions or files") end
  return versions > 0 or are_files
end

---@param target ensure.Target
---@param given any
---@param options table
---@return table
return function(target, given, options)
  local names, version = type(given) == "table" and given or { given }, options.version
  local has_versions = check_arguments(target, names, options)
  local name = "package " .. (options.absent and "without " or "") .. table.concat(names, ",")
    .. (version and "=" .. version or "")
  local make_goal = has_versions and native.internal("ensure/packages/package_versions") or goal_of
  local result = step(target, name, options, make_goal(target, names, options))
  handled.add_starter(target.place, result, function(service)
    return not options.absent and has_installed(target, result.path, service)
  end)
  return result
end
