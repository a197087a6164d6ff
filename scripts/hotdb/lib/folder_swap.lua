-- Replaces the folder of a program by that of a new package. The old folder stays beside it, and a rollback puts it
-- back.
local carry_over = require "hotdb.lib.carry_over"
local java = require "hotdb.lib.java"
local licences = require "hotdb.lib.licence"
local this_machine = require "local"
local ops = require "ops"
local package_file = require "hotdb.lib.package_file"
local packages = require "hotdb.lib.package"
local precondition = require "hotdb.lib.precondition"
local program_steps = require "hotdb.lib.program_steps"
local secrets = require "hotdb.lib.secrets"
local site = require "hotdb.site"
local site_files = require "hotdb.lib.program.site_files"
local site_hooks = require "shared.site_hooks"
local text = require "ops.text"

local M = {}

local function has_space(machine, path, needed)
  local free = machine:free_space(path)
  return free >= needed, ("%s has %s free for %s; %s are needed"):format(machine.name, ops.size_text(free), path,
    ops.size_text(needed))
end

-- Whether the login owns a folder, or can make it.
local CAN_USE = [[
if test -e "$1"; then exec test -O "$1"; fi
while ! test -e "$1"; do set -- "$(dirname "$1")"; done
test -w "$1"]]

-- From one version on, programs run on a Java that the site has to install first.
local function check_java(ctx, program, package, from)
  if packages.has("java_8", from) or not packages.has("java_8", package.version) then return end
  java.require_8(ctx, program.machine)
end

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
  if program.kind == "node" or program.kind == "platform" then check_java(ctx, program, package, from) end
end

-- Asks before the first change, because an unattended run would end at the manual step while the program is down.
local function drops_manual_settings(ctx, program, list)
  local names = {}
  for _, item in ipairs(list) do
    if item.has_step then names[#names + 1] = carry_over.name(item) end
  end
  if #names == 0 or site_hooks.find("hotdb.settings.edit") then return false end
  return ctx:choose("settings by hand on " .. program.name, {
    text = ("These settings of the %s on %s cannot be carried over automatically: %s. Should the run wait before the "
      .. "start until you have copied them (wait), or use the package's values (new)?"):format(program.title,
      program.name, table.concat(names, ", ")),
    choices = { "wait", "new" },
    assume = "wait",
  }) == "new"
end

-- Entries of the old folder that belong to the site.
local function kept_entries(program, settings)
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
  for _, file in ipairs(files) do
    if file.path == "keys" and file.is_link then settings.has_linked_keys = true end
  end
  if size > 0 then
    ctx:require(("%s has room for the files to keep"):format(program.name), function()
      return has_space(program.machine, site.root, settings.package.unpacked_size + size)
    end)
  end
  local lines, left = site_files.describe(files, kept_entries(program, settings))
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
--- Returns what `differences` and `replace` take; its `list` is that of `hotdb.lib.carry_over`, and its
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

-- The files of the new version with the site's settings in them.
local function results(program, settings, texts)
  return carry_over.apply(program.kind, texts, settings.list, settings.answers)
end

--- The text that `replace` will write to a file; nil: the folder has been replaced. For plans, which still read the old
--- file after that step.
function M.pending_text(program, settings, file)
  if program.machine:exists(program:old_folder(settings.from)) then return nil end
  return results(program, settings, settings.texts())[file]
end

-- A text as people compare it: without passwords, and with the same ends of lines.
local function readable(content) return secrets.hide((content:gsub("\r\n", "\n"))) end

--- What changes in the settings, as one text for people: a difference for each file, without passwords, and what has to
--- be compared by hand. Empty: nothing changes.
function M.differences(program, settings)
  local texts, parts = settings.texts(), {}
  local written = results(program, settings, texts)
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
      parts[#parts + 1] = ("by hand%s: %s: %s"):format(settings.drops_manual and " (NOT carried over)"
        or item.has_step and " (the run waits for it before the start)" or "", carry_over.name(item), item.reason)
    end
  end
  return table.concat(parts, "\n")
end

-- Steps --------------------------------------------------------------------------------------------------------------

local function copy(ctx, program, package, undo)
  local path = site.work_folder .. "/" .. package.name
  ctx:step(("copy the package to %s"):format(program.name), {
    title = "upload " .. package.name,
    run = function()
      package_file.require_same(package)
      program.machine:make_work_folder()
      program.machine.ssh:put(package.path, path)
    end,
    undo_title = "delete the uploaded package",
    undo = undo(function() program.machine:run({ "rm", "-f", path }, { repeatable = true }) end),
    timeout = "1h",
  })
  return path
end

local function shell(program, line, ...)
  program.machine:run({ "sh", "-euc", line, "sh", ... }, { repeatable = true, timeout = "10m" })
end

-- Each of the commands does nothing if it is done already. `mv -T` never moves a folder into another one.
local MOVE_ASIDE = '[ -e "$2" ] || mv -T "$1" "$2"'
local MOVE_BACK = '[ ! -e "$2" ] || mv -T "$2" "$1"'
-- The folder appears with all that is in it. Arguments: the folder, the package, its top folder.
local UNPACK = [[
[ ! -e "$1" ] || exit 0
rm -rf "$1.new"
mkdir "$1.new"
tar --no-same-owner -xf "$2" -C "$1.new"
mv -T "$1.new/$3" "$1"
rm -rf "$1.new" "$2"]]
-- What a failed version has logged is kept.
local PUT_AWAY = 'rm -rf "$1.new"; [ ! -e "$1" ] || { rm -rf "$1_failed"; mv -T "$1" "$1_failed"; }'
-- Arguments: the old folder, the new one, then patterns of entries.
local COPY_ENTRIES = [[
old=$1 new=$2
shift 2
for pattern; do
  for entry in "$old"/$pattern; do
    [ ! -e "$entry" ] && [ ! -L "$entry" ] || cp -rpT "$entry" "$new/${entry##*/}"
  done
done]]
-- A process that was killed while it wrote a file may have left another one with passwords beside it. A resume does not
-- know of it, because the journal does not have the names of these files.
local SET_OWNER = [[
find "$1" -name '.*.opshost-*' -type f -delete
chown -R "$2" "$1"
if command -v selinuxenabled >/dev/null && selinuxenabled; then restorecon -R "$1"; fi]]

-- A rollback has stopped the new version before it puts the folder away. One that runs was started by somebody else.
local function put_away(ctx, program)
  if program_steps.runs(program) then
    ctx:refuse(("the %s on %s is running, so its folder was not moved; stop it, then resume"):format(program.title,
      program.name))
  end
  shell(program, PUT_AWAY, program.folder)
end

local function carry(ctx, program, settings, old, undo)
  local kept = kept_entries(program, settings)
  local copied = { "settings", unpack(kept) }
  for _, file in ipairs(settings.licence or {}) do copied[#copied + 1] = "the licence " .. file:match("[^/]*$") end
  ctx:step(("carry the settings of the %s on %s over"):format(program.title, program.name), {
    title = "copy into the new version: " .. table.concat(copied, ", "),
    run = function()
      local texts = results(program, settings, settings.texts())
      for _, about in ipairs(site.settings[program.kind]) do
        local content = texts[about.file]
        if content then
          -- With the site's permissions: it may hide passwords that way.
          local mode = program.machine.ssh:stat(program:path_before(about.file, settings.from),
            { as_user = program.machine.root }).mode
          program.machine.ssh:write_file(program:path(about.file), content,
            { as_user = program.machine.root, mode = mode })
        end
      end
      -- cp puts no link in the place of a folder.
      if settings.has_linked_keys and ops.list.contains(kept, "keys") then
        shell(program, 'rm -rf "$1"', program:path("keys"))
      end
      if #kept > 0 then shell(program, COPY_ENTRIES, old, program.folder, unpack(kept)) end
      for _, path in ipairs(settings.licence or {}) do
        program.machine.ssh:write_file(program:path("keys/" .. path:match("[^/]*$")), this_machine.read_file(path),
          { as_user = program.machine.root, parents = true })
      end
    end,
    -- The folder itself is put away.
    undo = undo(function() end),
    repeatable = true,
    -- The files have passwords in them.
    sensitive = true,
  })
end

-- Settings that cannot be written in place. Without this step the program would start with the vendor's values.
local function carry_by_hand(ctx, program, settings, old)
  local lines, items = {}, {}
  for _, item in ipairs(settings.list) do
    if item.has_step then
      local value = type(item.live) == "table" and item.live.expression or item.live
      items[#items + 1] = { file = item.file, key = item.key }
      lines[#lines + 1] = ("  %s (%s)%s"):format(carry_over.name(item), item.reason,
        value and ("\n" .. value):gsub("\n$", ""):gsub("\n", "\n    ") or "")
    end
  end
  if #items == 0 or settings.drops_manual then return end
  ctx:manual(("edit the settings of the %s on %s"):format(program.title, program.name), {
    text = ("On %s, copy these settings from the files in %s to those in %s. Do not start the %s.\n%s"):format(
      program.name, old, program.folder, program.title, table.concat(lines, "\n")),
    hook = "hotdb.settings.edit",
    args = { host = program.name, program = program.kind, old_folder = old, folder = program.folder, settings = items },
  })
end

-- After the owner is set, because these files keep theirs. They are listed again: the page may be hours old.
local function keep_files(ctx, program, settings, old, undo)
  if #site.keep == 0 then return end
  ctx:step(("copy the site's files of the %s on %s"):format(program.title, program.name), {
    title = "copy the site's files into the new version: " .. table.concat(site.keep, ", "),
    run = function()
      -- The setting was added to a run that is past the start.
      if not ctx.planning and #program:processes() > 0 then
        return ctx:log(("warning: the %s on %s runs already, so the files of `keep` were not copied from %s"):format(
          program.title, program.name, old))
      end
      local files = site_files.kept(site_files.find(program, settings))
      if #files > 0 then site_files.copy(program, old, files) end
    end,
    -- The folder itself is put away.
    undo = undo(function() end),
    repeatable = true,
    timeout = "1h",
  })
end

--- Replaces the folder of a stopped program: the old one is moved aside, the package is unpacked, settings and entries
--- of the site are carried over, and the owner is set. `settings`: from `compare`. `options`:
---   keep        true: a rollback leaves the new folder where it is
---   put_back    called in a rollback if the new version may have run, after its end: puts back what it has changed
---               outside of its folder. Its changes have to be repeatable
function M.replace(ctx, program, settings, options)
  -- Any of these undos may be the first one of a rollback, which must be refused before it changes anything.
  local function undo(fn)
    return not (options and options.keep) and function()
      program_steps.require_way_back(program)
      fn()
    end or nil
  end
  local package, old = settings.package, program:old_folder(settings.from)
  local machine, where = program.machine, ("the %s on %s"):format(program.title, program.name)
  local copied = copy(ctx, program, package, undo)
  ctx:step(("move the old folder of %s aside"):format(where), {
    title = ("rename %s to %s"):format(program.folder, old:match("[^/]*$")),
    trust_done = true,
    done = function()
      local is_there = machine:exists(old)
      return is_there, is_there and old or "it is in its place"
    end,
    run = function() shell(program, MOVE_ASIDE, program.folder, old) end,
    undo_title = ("rename %s back to %s"):format(old:match("[^/]*$"), program.folder),
    undo = undo(function() shell(program, MOVE_BACK, program.folder, old) end),
  })
  ctx:step(("unpack the new version of %s"):format(where), {
    title = "unpack the new version into " .. program.folder,
    trust_done = true,
    done = function()
      local is_there = machine:exists(old) and machine:exists(program.folder)
      return is_there, is_there and program.folder or "it is not unpacked"
    end,
    run = function() shell(program, UNPACK, program.folder, copied, package.folder) end,
    undo_title = ("move the new version to %s_failed, in place of an earlier one"):format(program.folder),
    undo = undo(function() put_away(ctx, program) end),
    timeout = "10m",
  })
  carry(ctx, program, settings, old, undo)
  carry_by_hand(ctx, program, settings, old)
  ctx:step(("set the owner of the new folder of %s"):format(where), {
    title = ("set the owner of %s to %s"):format(program.folder, site.owner.user),
    run = function() shell(program, SET_OWNER, program.folder, site.owner.user .. ":" .. site.owner.group) end,
    undo_title = "restore the database from its backup",
    undo = undo(options and options.put_back or function() end),
    repeatable = true,
  })
  keep_files(ctx, program, settings, old, undo)
end

return M
