-- What the new folder of a program needs, and what it gets from the old one: settings, licences and the site's files.
-- Changes nothing.
local carry_over = require "hotdb.lib.carry_over"
local java = require "hotdb.lib.java"
local licences = require "hotdb.lib.licence"
local ops = require "ops"
local package_file = require "hotdb.lib.package_file"
local packages = require "hotdb.lib.package"
local precondition = require "hotdb.lib.precondition"
local secrets = require "hotdb.lib.secrets"
local site = require "hotdb.site"
local site_files = require "hotdb.lib.program.site_files"
local site_hooks = require "shared.site_hooks"
local text = require "ops.text"

local M = {}

local function has_space(machine, path, needed)
  local free = machine:disk(path).free
  return free >= needed, ("%s has %s free for %s; %s are needed"):format(machine.name, ops.size_text(free), path,
    ops.size_text(needed))
end

-- Whether the login owns a folder, or can make it.
local CAN_USE = [[
if test -e "$1"; then exec test -O "$1"; fi
while ! test -e "$1"; do set -- "$(dirname "$1")"; done
test -w "$1"]]

-- A new default for JAVA_BIN may not exist on this host.
local function check_default_java(ctx, program, list)
  for _, item in ipairs(list) do
    if item.key == "JAVA_BIN" and item.decision == "new" and type(item.result) == "string"
      and item.result ~= item.live then
      local version, seen = java.version(program.machine, item.result)
      precondition.check(ctx, program.name .. " has the Java of the new start script", version ~= nil, seen)
    end
  end
end

--- Checks before anything is changed: the work folder, room on the disk, no folder in the way, and Java. `from`: the
--- version that runs.
function M.check(ctx, program, package, from)
  local machine, old = program.machine, program:old_folder(from)
  ctx:require(("the login can write to the work folder on %s"):format(program.name), function()
    local result = machine.ssh:read({ "sh", "-c", CAN_USE, "sh", site.work_folder }, { accept = { 0, 1 } })
    return result.exit_code == 0, site.work_folder .. (result.exit_code == 0 and " is its own, or can be made"
      or " belongs to another user; delete it, or log in as that user")
  end)
  ctx:require(("%s has room for the new %s"):format(program.name, program.title), function()
    local holds, seen = has_space(machine, site.work_folder, package.size)
    if not holds then return holds, seen end
    return has_space(machine, site.root, package.unpacked_size)
  end)
  ctx:require(("no folder is in the way on %s"):format(program.name), function()
    local is_there = machine:exists(old)
    return not is_there, old .. (is_there and " exists, and the old version is to be moved there; rename or delete it"
      or " is free")
  end)
  -- From one version on, these programs run on a Java that the site has to install first.
  local needs_java = packages.has("java_8", package.version) and not packages.has("java_8", from)
  if needs_java and (program.kind == "node" or program.kind == "platform") then java.require_8(ctx, machine) end
end

-- Asks before the first change, because an unattended run would end at the manual step while the program is down.
local function drops_manual_settings(ctx, program, list)
  local by_hand = ops.list.filter(list, function(item) return item.decision == "by hand" end)
  if #by_hand == 0 or site_hooks.find("hotdb.settings.edit") then return false end
  return ctx:choose("settings by hand on " .. program.name, {
    text = ("These settings of the %s on %s cannot be carried over automatically: %s. Should the run wait before the "
      .. "start until you have copied them (wait), or use the package's values (new)?"):format(program.title,
      program.name, table.concat(ops.list.map(by_hand, carry_over.name), ", ")),
    choices = { "wait", "new" },
    assume = "wait",
  }) == "new"
end

--- Entries of the old folder that belong to the site.
function M.kept_entries(program, settings)
  local patterns, from = {}, settings.from
  if program.kind == "node" and packages.has("ndb_sql", from) then patterns[#patterns + 1] = site.ndb_sql end
  local has_keys = program.kind == "node" or program.kind == "platform"
    and (settings.has_keys or settings.has_keys == nil and packages.has("own_licence", from))
  if has_keys and licences.is_kept(from, settings.package.version) then patterns[#patterns + 1] = "keys" end
  return patterns
end

-- The section of the page about the site's files in the old folder. A run also logs those that the new folder will
-- lack, and is refused if `keep` cannot be followed. `log_sizes`: of the program now.
local function review_files(ctx, program, settings, log_sizes)
  for _, pattern in ipairs(site.keep) do
    if pattern:find("^/") or ("/" .. pattern .. "/"):find("/../", 1, true) then
      ctx:refuse(("the setting keep has %q; write it relative to %s, without \"..\""):format(pattern, program.folder))
    end
  end
  local files, size = site_files.find(program, settings), 0
  for _, file in ipairs(site_files.kept(files)) do
    size = size + file.size
    -- Both versions write to these logs, and the errors of the old one do not count.
    if file.path == "logs" then program.kept_log_sizes = log_sizes end
  end
  settings.has_linked_keys = ops.list.filter(files, function(file) return file.path == "keys" and file.is_link end)[1]
  if size > 0 then
    ctx:require(("%s has room for the files to keep"):format(program.name), function()
      return has_space(program.machine, site.root, settings.package.unpacked_size + size)
    end)
  end
  local lines, left = site_files.describe(files, M.kept_entries(program, settings))
  if #left > 0 then
    ctx:log(("warning: the new folder of the %s on %s will lack the site's %s"):format(program.title, program.name,
      table.concat(left, ", ")))
    lines[#lines + 1] = "To copy a file into the new folder, add it to the setting `keep`."
      .. (settings.old_package and "" or " The old package is unknown, so files of the old version are listed too.")
  end
  return { ("The site's files in %s on %s:"):format(program.folder, program.name), table.concat(lines, "\n") }
end

--- Compares the settings of a program with those of the new package, and asks a person about each conflict. `from`: the
--- version that runs. `old_package`: the untouched package of that version; nil: the comparison has two sides only.
--- Returns what `differences` and `hotdb.steps.folder` take; its `list` is that of `hotdb.lib.carry_over`, and its
--- `review_files(log_sizes)` returns the section of the page about the site's files.
function M.compare(ctx, program, package, from, old_package)
  local settings = { from = from, package = package, old_package = old_package, answers = {} }
  function settings.texts()
    return { old = old_package and package_file.texts(old_package), live = program:texts_before(from),
      new = package_file.texts(package) }
  end
  function settings.review_files(log_sizes) return review_files(ctx, program, settings, log_sizes) end
  settings.list = ctx:fact(("settings of the %s on %s"):format(program.title, program.name), function()
    local list = carry_over.compare(program.kind, settings.texts(), { from = from, to = package.version })
    check_default_java(ctx, program, list)
    return list
  end)
  for _, item in ipairs(settings.list) do
    if item.decision == "ask" then
      settings.answers[carry_over.name(item)] = ctx:choose(("%s on %s"):format(carry_over.name(item), program.name), {
        text = ("%s on %s: the site has %s, version %s has %s (%s). Keep the site's value (live), or take the new one "
          .. "(new)?"):format(carry_over.name(item), program.name, M.shown(item.live), package.version,
          M.shown(item.new_default), item.reason),
        choices = { "live", "new" },
        assume = "live",
      })
    end
  end
  settings.drops_manual = drops_manual_settings(ctx, program, settings.list)
  return settings
end

--- A value of the comparison as text.
function M.shown(value)
  if value == nil then return "none" end
  return type(value) == "table" and value.expression or ("%q"):format(value)
end

--- The files of the new version with the site's settings in them.
function M.results(program, settings, texts)
  return carry_over.apply(program.kind, texts, settings.list, settings.answers)
end

--- The text that the upgrade will write to a file; nil: the folder has been replaced. For plans, which still read the
--- old file after that step.
function M.pending_text(program, settings, file)
  if program.machine:exists(program:old_folder(settings.from)) then return nil end
  return M.results(program, settings, settings.texts())[file]
end

-- A text as people compare it: without passwords, and with the same ends of lines.
local function readable(content) return secrets.hide((content:gsub("\r\n", "\n"))) end

--- What changes in the settings, as one text for people: a difference for each file, without passwords, and what has to
--- be compared by hand. Empty: nothing changes.
function M.differences(program, settings)
  local texts, parts = settings.texts(), {}
  local written = M.results(program, settings, texts)
  for _, about in ipairs(site.settings[program.kind]) do
    local before, after = texts.live[about.file], written[about.file]
    if before and after then
      local difference = text.diff(readable(before), readable(after), {
        before_name = program:path(about.file), context = 0,
        after_name = about.file .. " of " .. settings.package.version,
      })
      if difference ~= "" then parts[#parts + 1] = (difference:gsub("\n$", "")) end
    end
  end
  for _, item in ipairs(settings.list) do
    if item.decision == "by hand" then
      parts[#parts + 1] = ("by hand (%s): %s: %s"):format(settings.drops_manual and "NOT carried over"
        or "the run waits for it before the start", carry_over.name(item), item.reason)
    end
  end
  return table.concat(parts, "\n")
end

return M
