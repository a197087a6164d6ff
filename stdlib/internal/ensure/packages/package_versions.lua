-- The goal "these packages have these versions", from repositories or from files.
local native = ...

local backups = native.internal("ensure/paths/backups")
local base = native.internal("ensure/packages/package_scripts")
local model = native.internal("ensure/model")
local package_files = native.internal("ensure/packages/package_files")
local package_plan = native.internal("ensure/packages/package_plan")
local package_undo = native.internal("ensure/packages/package_undo")
local resource = native.internal("ensure/resource")
local revert = native.internal("ensure/packages/package_revert")
local scripts = native.internal("ensure/packages/version_scripts")
local sources = native.internal("inputs/sources")
local text = native.internal("front/text")
local upload = native.internal("ensure/content/upload")

---@class ensure.Installed
---@field state string?  "installed", or a state of dpkg for a broken package; nil: it is absent
---@field version string?
---@field mark string?  "auto"
---@field has_version boolean?  it is installed in the wanted version
---@field is_rebuilt boolean?  the file is another build of that version

---@class ensure.Versions
---@field target ensure.Target
---@field given string[]  names or files
---@field options table
---@field packages ensure.Package[]
---@field installed ensure.Installed[]  for each of them
---@field leaving string[]  those of the option `replaces` that are installed
---@field uid string
---@field is_doubtful boolean?  the run may find another transaction than the plan
local Versions = {}
Versions.__index = Versions

--- The epoch 0 may be left out. For rpm, whose versions always have an epoch here, so may any epoch and the release.
--- A * at the end matches any rest.
---@param installed string?
---@param wanted string?
---@param is_rpm boolean
---@return boolean
local function matches(installed, wanted, is_rpm)
  if not installed or not wanted then return false end
  if is_rpm and not wanted:find(":") then installed = installed:gsub("^%d+:", "") end
  local prefix = wanted:gsub("^0:", ""):match("^(.*)%*$")
  if prefix then return installed:gsub("^0:", ""):sub(1, #prefix) == prefix end
  if is_rpm and not wanted:find("-", 1, true) then installed = installed:gsub("%-[^-]*$", "") end
  return installed:gsub("^0:", "") == wanted:gsub("^0:", "")
end

---@param version string
---@return string
local function shown(version) return (version:gsub("^0:", "")) end

---@param own ensure.Step?
---@return boolean is_unfinished  an attempt of the step was interrupted
function Versions:read(own)
  local names = text.map(self.packages, function(package) return package.version and package.name end)
  local backup = own and not native.is_plan() and backups.recorded(own)
  local output = self.target:read { script = scripts.read_with_builds(self.packages), what = "list the packages",
    args = { "package versions", backup or "", unpack(text.append(names, self.options.replaces or {})) },
    timeout = self.options.timeout, touches = model.read_path("/var/lib") }
  local found, is_rpm = {}, output:find("^%d+ rpm\n") ~= nil
  for name, arch, version, state in output:gmatch("\n([^:%s]+)(:%S+) (%S+) (%S+)") do
    local known = { state = state, version = version,
      mark = output:find("\nauto " .. name .. arch .. "\n", 1, true) and "auto" or nil }
    for _, key in ipairs { name, name .. arch } do found[key] = text.append(found[key] or {}, { known }) end
  end
  self.uid, self.installed = output:match("^%d+"), {}
  for i, package in ipairs(self.packages) do
    local candidates = found[package.name] or {}
    local planned = model.of(self.target).resources["package " .. package.name:match("^[^:]*")]
    local now = planned or text.map(candidates, function(candidate)
      return matches(candidate.version, package.version, is_rpm) and candidate
    end)[1] or candidates[1] or {}
    local has_version = now.state == "installed" and matches(now.version, package.version, is_rpm)
    self.installed[i] = { state = now.state, version = now.version, mark = now.mark, has_version = has_version,
      is_rebuilt = has_version and not planned and output:find("\nrebuilt " .. package.name .. "\n", 1, true) ~= nil }
  end
  self.leaving = text.map(self.options.replaces or {}, function(name)
    return (model.of(self.target).resources["package " .. name] or (found[name] or {})[1] or {}).state and name
  end)
  return output:find("\nunfinished\n", 1, true) ~= nil
end

--- "shop 1.0 -> 1.1" for each package that is not as wanted.
---@return string[]
function Versions:differences()
  local open = text.map(self.packages, function(package, i)
    local now, name = self.installed[i], package.name:match("^[^:]*")
    if not package.version then return package.name end
    if now.is_rebuilt then return ("%s %s (another build)"):format(name, shown(package.version)) end
    if now.has_version then return now.mark == "auto" and name .. " (mark it as manually installed)" end
    return ("%s %s%s"):format(name, now.version and shown(now.version) .. " -> " or "", shown(package.version))
  end)
  if self.leaving[1] and not open[1] then return { "without " .. table.concat(self.leaving, ", ") } end
  return open
end

--- A script that knows the packages to remove, and those that get another build.
---@param script string
---@return string
function Versions:script(script)
  local rebuilt = text.map(self.packages, function(package, i) return self.installed[i].is_rebuilt and package.name end)
  return scripts.with_names({ replaces = self.options.replaces, rebuilt = rebuilt }, script)
end

--- What an undo compares if the backup is gone.
---@return string
function Versions:summary()
  return table.concat(text.map(self.installed, function(now) return now.version or "absent" end), " ")
end

---@param own ensure.Step
---@return boolean
---@return string
function Versions:check(own)
  self.packages = text.map(self.given, function(given)
    local is_file = given:find("%.deb$") or given:find("%.rpm$")
    local name, version = given:match("^([^=]*)=?(.*)$")
    return not is_file and { name = name, version = version ~= "" and version or self.options.version }
      or package_files.open(self.target, given, self.options)
  end)
  local is_unfinished, open = self:read(own), self:differences()
  if not open[1] and not is_unfinished then self:note_sources(own) end
  return not open[1] and not is_unfinished, table.concat(open, ", ")
end

---@return string[]  all packages that the step installs or removes
function Versions:names()
  return text.append(text.map(self.packages or {}, function(package) return package.name:match("^[^:]*") end),
    self.options.replaces or {})
end

--- The mark of a package is not compared.
---@param own ensure.Step
---@return boolean
---@return string?
---@return string[]?
function Versions:compare(own)
  if self:check(own) then return true end
  local seen, names = {}, {}
  for i, package in ipairs(self.packages) do
    local now, name = self.installed[i], package.name:match("^[^:]*")
    if not now.has_version or now.is_rebuilt then
      names[#names + 1], seen[#seen + 1] = name, name .. (now.is_rebuilt and " is another build"
        or now.state == "installed" and " has the version " .. shown(now.version) or " is not installed")
    end
  end
  for _, name in ipairs(self.leaving) do names[#names + 1], seen[#seen + 1] = name, name .. " is installed" end
  return not names[1], table.concat(seen, ", "), names
end

---@param own ensure.Step
function Versions:note_sources(own)
  for _, package in ipairs(self.options.remote and {} or self.packages) do
    if package.file then sources.note(package.file, { path = own.path, host = self.target.name }) end
  end
end

--- Asks the package manager what it would do. Raises if it is certain to fail.
---@param own ensure.Step
---@param what string
---@return string remark  for the description of the change
---@return string[] lost  the installed versions that cannot be saved
function Versions:simulate(own, what)
  local args, headers, names = { "version transaction" }, {}, {}
  for i, package in ipairs(self.packages) do
    if not package.version then return "", {} end
    local size = package.header and package.kind .. ":" .. #package.header or "-"
    text.append(args, { package.name, package.version, size })
    headers[#headers + 1], names[i] = package.header, package.name
  end
  local is_certain = not native.is_plan() or package_plan.is_foreseeable(self.target, self.options)
  local output = self.target:read { script = self:script(scripts.SIMULATE), args = args, stdin = table.concat(headers),
    what = what, timeout = self.options.timeout, touches = model.read_path("/var/lib") }
  local reason = output:match("^refused\n(.*%S)")
  if reason and is_certain then self.target:fail("ensure.refused", what, reason) end
  self.is_doubtful = not is_certain
  if reason then return (" (not possible at present: %s)"):format(reason:match("[^\n]*$"):match("%S.*")), {} end
  local lists = package_plan.by_kind(output)
  if lists.lost[1] then
    table.sort(lists.lost)
    package_plan.report_loss(self.target, own, ("a rollback cannot install %s again, because no repository has it")
      :format(resource.short_list(lists.lost)))
  end
  local chosen = text.map(lists.version, function(spec)
    return text.map(self.packages, function(package)
      return package.version:find("%*$") and package.name:match("^[^:]*") == spec:match("^[^=]*")
    end)[1] and spec:gsub("=", " ")
  end)
  return (chosen[1] and (" (at present %s)"):format(table.concat(chosen, ", ")) or "")
    .. package_plan.remark(lists, names, "also changes"), lists.lost
end

--- Uploads the files, and returns what a saved plan compares and the lines for the script.
---@param backup string
---@return string[] args
---@return string[] lines
function Versions:supply(backup)
  local args, lines = { "install versions", self.options.restart and "restart" or "no restart" }, {}
  for i, package in ipairs(self.packages) do
    local file = package.file
    lines[i] = package.name .. " " .. (package.version or "")
    if file then
      local sha256 = file.sha256 or tostring(native.unknown("checksum of " .. file.path))
      args[#args + 1] = "source=" .. sha256
      lines[i] = ("%s %s %s"):format(lines[i], sha256,
        upload.file(self.target, file, backup, "upload-" .. i, self.options.timeout))
    else
      args[#args + 1] = package.name .. "=" .. package.version
    end
  end
  for _, name in ipairs(self.options.replaces or {}) do args[#args + 1] = "replaces " .. name end
  return args, lines
end

---@param own ensure.Step
function Versions:apply(own)
  local target, options, open = self.target, self.options, self:differences()
  local what = "install " .. table.concat(open[1] and open or self.given, ", ")
    .. (options.restart and "" or ", without restarting services")
  if options.update then
    target:change { script = scripts.REFRESH, args = { "refresh packages" }, what = "refresh the package lists",
      tracked = true, timeout = options.timeout }
  end
  -- After a crash of the machine, only the script can bring dpkg back to work.
  local is_retry = not native.is_plan() and self:read(own)
  local remark, lost = "", own:recall("lost versions") or {}
  if not is_retry then remark, lost = self:simulate(own, what) end
  self:note_sources(own)
  own:remember("lost versions", lost)
  own:remember("versions before", { packages = text.map(self.packages, function(package)
    return { name = package.name, version = package.version }
  end), summary = self:summary() })
  local backup = backups.choose(target, own, self.uid)
  local args, lines = self:supply(backup)
  target:change { script = base.with_restart(options.restart, self:script(scripts.CHANGE)), args = args,
    stdin = ("%s\n%s\n%s\n"):format(backup, table.concat(lost, " "), table.concat(lines, "\n")), tracked = true,
    what = what .. remark, timeout = options.timeout }
  if native.is_plan() then
    -- This read marks the plan as not exact.
    if self.is_doubtful then self:read() end
    for _, package in ipairs(self.packages) do
      model.of(target).resources["package " .. package.name:match("^[^:]*")] =
        { state = "installed", version = package.version }
    end
    for _, name in ipairs(options.replaces or {}) do model.of(target).resources["package " .. name] = {} end
    return
  end
  self:read()
  open = self:differences()
  if open[1] then target:fail("ensure.failed", what, "this had no effect: " .. table.concat(open, ", ")) end
end

--- The packages that the step has replaced, and that an undo has yet to install again.
---@param own ensure.Step
---@param foresees boolean?  true: it also raises if other packages are in the way
---@return string[] changes  "shop=1.1 -> shop=1.0"
---@return boolean is_unfinished
---@return string[] names  of all replaced packages
function Versions:outstanding(own, foresees)
  local target, backup = self.target, backups.recorded(own)
  local script = foresees and revert.FORESEE or revert.PENDING
  local output = backup and target:read { script = script, args = { "old versions", backup },
    what = "read the backup " .. backup, touches = model.read_path("/var/lib"), timeout = self.options.timeout } or ""
  local lists, changes = package_plan.by_kind(output), {}
  for status, id, old, now in ("\n" .. output):gmatch("\n(%l+) (%S+) (%S+) (%S+)") do
    if status == "foreign" and not package_undo.is_planned(target, id) then
      target:fail("ensure.changed", "restore the packages", ("somebody else has %s since the step"):format(
        now == "none" and "removed " .. id or "installed " .. now))
    end
    if not text.find(lists.saved, id) then
      target:fail("ensure.no_backup", "restore the packages", ("the file of %s could not be saved before the step, or"
        .. " was deleted. Install that version by hand, or copy its file to %s/old/%s.%s"):format(old, backup,
        (id:gsub(":", ".")), old:find("=") and "deb" or "rpm"))
    end
    changes[#changes + 1] = now == "none" and old or now == old and old .. " again" or now .. " -> " .. old
  end
  return changes, output:find("unfinished\n", 1, true) ~= nil, lists.replaced
end

--- Raises if the step has changed a version, and its backup does not say so. Older versions of opshost have missed
--- the upgrades that apt was told not to show.
---@param own ensure.Step
---@param replaced string[]
function Versions:check_saved(own, replaced)
  local before = backups.was_used(own) and own:recall("versions before")
  local old, unsaved = {}, {}
  for version in (before and before.summary or ""):gmatch("%S+") do old[#old + 1] = version end
  for i, package in ipairs(before and before.packages or {}) do
    unsaved[i] = old[i] ~= "absent" and not text.find(replaced, package.name:match("^[^:]*"))
      and not matches(old[i], package.version, false) and not matches(old[i], package.version, true)
  end
  if not text.find(unsaved, true) then return end
  self.packages = before.packages
  self:read()
  for i, package in ipairs(self.packages) do
    if unsaved[i] and self.installed[i].has_version then
      self.target:fail("ensure.no_backup", "restore the packages", ("the step has not saved %s %s; install that version"
        .. " by hand"):format(package.name, shown(old[i])))
    end
  end
end

--- What remains to do for the packages that the step has added.
---@param own ensure.Step
---@param replaced string[]
---@return table<string, string[]>
function Versions:additions(own, replaced)
  local lists = package_undo.pending(self.target, own, self.options, function()
    local before = own:recall("versions before")
    if not before then return false end
    self.packages = before.packages
    self:read()
    return self:summary() ~= before.summary
  end)
  self:check_saved(own, replaced)
  lists.install, lists.overwritten = {}, {}
  lists.configure = text.map(lists.configure, function(id)
    return not text.find(replaced, id:match("^[^:]*")) and id
  end)
  lists.upgraded = text.map(lists.upgraded, function(name) return not text.find(replaced, name) and name end)
  return lists
end

---@param own ensure.Step
function Versions:undo(own)
  local target, options = self.target, self.options
  local changes, is_unfinished, replaced, lists
  local function attempt(fn) return package_undo.attempt(target, self.given, fn) end
  if not attempt(function()
    changes, is_unfinished, replaced = self:outstanding(own, native.is_plan() and not package_undo.is_planned(target))
    lists = self:additions(own, replaced)
  end) then return end
  package_undo.meet_foreign(target, lists)
  if changes[1] or is_unfinished then
    -- The script refuses before its first change.
    if not attempt(function()
      target:change { script = base.with_restart(options.restart, revert.REVERT), tracked = true,
        args = { "restore versions" }, stdin = backups.recorded(own) .. "\n", timeout = options.timeout,
        what = changes[1] and "install " .. table.concat(changes, ", ") or "restore the marks of the packages" }
    end) then return end
    lists = self:additions(own, replaced)
    package_undo.note_planned(target, replaced)
  end
  package_undo.restore(target, lists, options)
end

---@param target ensure.Target
---@param given string[]
---@param options table
---@return ensure.Goal
return function(target, given, options)
  local self = setmetatable({ target = target, given = given, options = options }, Versions)
  return { subject = "packages", check = function(own) return self:check(own) end,
    compare = function(own) return self:compare(own) end, parts = function() return self:names() end,
    apply = function(own) self:apply(own) end, undo = function(own) self:undo(own) end,
    is_undone = function(own)
      local changes, is_unfinished, replaced = self:outstanding(own)
      local lists = self:additions(own, replaced)
      return not changes[1] and not is_unfinished and package_undo.is_empty(lists), changes[1] or lists
    end }
end
