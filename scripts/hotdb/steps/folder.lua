-- Handbook 2.2.3 and 2.2.4, which the other chapters repeat: replace the folder of a stopped program. The old folder
-- stays beside the new one, and a rollback puts it back. `settings` is from `new_folder.compare`. `options`:
--   keep        true: a rollback leaves the new folder where it is
--   put_back    called in a rollback if the new version may have run, after its end: puts back what it has changed
--               outside of its folder. Its changes have to be repeatable
local carry_over = require "hotdb.lib.carry_over"
local new_folder = require "hotdb.lib.new_folder"
local ops = require "ops"
local package_file = require "hotdb.lib.package_file"
local site = require "hotdb.site"
local site_files = require "hotdb.lib.program.site_files"
local this_machine = require "local"
local way_back = require "hotdb.lib.program.way_back"

local M = {}

-- A change inside the new folder needs no undo of its own, because that folder is put away.
-- Each of the commands does nothing if it is done already. `mv -T` never moves a folder into another one.
local ON_FOLDER = { repeatable = true, timeout = "10m" }

--- Uploads the package, and renames the old folder.
---@param ctx any
---@param program any
---@param settings table
---@param options table?
function M.set_aside(ctx, program, settings, options)
  local machine, package, folder = program.machine, settings.package, program.folder
  local old, copy = program:old_folder(settings.from), package_file.copy_of(package)
  ctx:step(("copy the package to %s"):format(program.name), {
    host = program.name, subject = copy,
    title = "upload " .. package.name,
    run = function() package_file.upload(package, machine, copy) end,
    undo_title = "delete the uploaded package",
    undo = way_back.undo(program, options, function() machine:run({ "rm", "-f", copy }, { repeatable = true }) end),
    timeout = "1h",
  })
  ctx:step(("move the old folder of the %s on %s aside"):format(program.title, program.name), {
    host = program.name, subject = folder,
    title = ("rename %s to %s"):format(folder, old:match("[^/]*$")),
    trust_done = true,
    done = function()
      local is_there = machine:exists(old)
      return is_there, is_there and old or "it is in its place"
    end,
    run = function() machine:run({ "sh", "-euc", '[ -e "$2" ] || mv -T "$1" "$2"', "sh", folder, old }, ON_FOLDER) end,
    undo_title = ("rename %s back to %s"):format(old:match("[^/]*$"), folder),
    undo = way_back.undo(program, options, function()
      machine:run({ "sh", "-euc", '[ ! -e "$2" ] || mv -T "$2" "$1"', "sh", folder, old }, ON_FOLDER)
    end),
  })
end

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

--- Unpacks the uploaded package.
---@param ctx any
---@param program any
---@param settings table
---@param options table?
function M.unpack(ctx, program, settings, options)
  local machine, package, folder = program.machine, settings.package, program.folder
  ctx:step(("unpack the new version of the %s on %s"):format(program.title, program.name), {
    host = program.name, subject = folder,
    title = "unpack the new version into " .. folder,
    trust_done = true,
    done = function()
      local is_there = machine:exists(program:old_folder(settings.from)) and machine:exists(folder)
      return is_there, is_there and folder or "it is not unpacked"
    end,
    run = function()
      machine:run({ "sh", "-euc", UNPACK, "sh", folder, package_file.copy_of(package), package.folder }, ON_FOLDER)
    end,
    undo_title = ("move the new version to %s_failed, in place of an earlier one"):format(folder),
    undo = way_back.undo(program, options, function()
      -- The rollback has stopped the new version by now, so somebody else has started this one.
      if way_back.runs(program) then
        ctx:refuse(("the %s on %s is running, so its folder was not moved; stop it, then resume"):format(program.title,
          program.name))
      end
      machine:run({ "sh", "-euc", PUT_AWAY, "sh", folder }, ON_FOLDER)
    end),
    timeout = "10m",
  })
end

-- Arguments: the old folder, the new one, then patterns of entries.
local COPY_ENTRIES = [[
old=$1 new=$2
shift 2
for pattern; do
  for entry in "$old"/$pattern; do
    [ ! -e "$entry" ] && [ ! -L "$entry" ] || cp -rpT "$entry" "$new/${entry##*/}"
  done
done]]

---@param ctx any
---@param program any
---@param settings table
---@param options table?
local function carry(ctx, program, settings, options)
  local old, kept = program:old_folder(settings.from), new_folder.kept_entries(program, settings)
  local copied = { "settings", unpack(kept) }
  for _, file in ipairs(settings.licence or {}) do copied[#copied + 1] = "the licence " .. file:match("[^/]*$") end
  ctx:step(("carry the settings of the %s on %s over"):format(program.title, program.name), {
    host = program.name, subject = program.folder,
    title = "copy into the new version: " .. table.concat(copied, ", "),
    run = function()
      local texts = new_folder.results(program, settings, settings.texts())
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
        program.machine:run({ "sh", "-euc", 'rm -rf "$1"', "sh", program:path("keys") }, ON_FOLDER)
      end
      if #kept > 0 then
        program.machine:run({ "sh", "-euc", COPY_ENTRIES, "sh", old, program.folder, unpack(kept) }, ON_FOLDER)
      end
      for _, path in ipairs(settings.licence or {}) do
        program.machine.ssh:write_file(program:path("keys/" .. path:match("[^/]*$")), this_machine.read_file(path),
          { as_user = program.machine.root, parents = true })
      end
    end,
    undo = way_back.undo(program, options),
    repeatable = true,
    -- The files have passwords in them.
    sensitive = true,
  })
end

-- Settings that cannot be written in place. Without this step the program would start with the vendor's values.
---@param ctx any
---@param program any
---@param settings table
local function carry_by_hand(ctx, program, settings)
  local old, lines, items = program:old_folder(settings.from), {}, {}
  for _, item in ipairs(settings.list) do
    if item.decision == "by hand" then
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
    host = program.name, hook = "hotdb.settings.edit",
    args = { host = program.name, program = program.kind, old_folder = old, folder = program.folder, settings = items },
  })
end

-- A process that was killed while it wrote a file may have left another one with passwords beside it. A resume does not
-- know of it, because the journal does not have the names of these files.
local SET_OWNER = [[
find "$1" -name '.*.opshost-*' -type f -delete
chown -R "$2" "$1"
if command -v selinuxenabled >/dev/null && selinuxenabled; then restorecon -R "$1"; fi]]

---@param ctx any
---@param program any
---@param options table?
local function set_owner(ctx, program, options)
  ctx:step(("set the owner of the new folder of the %s on %s"):format(program.title, program.name), {
    host = program.name, subject = program.folder,
    title = ("set the owner of %s to %s"):format(program.folder, site.owner.user),
    run = function()
      program.machine:run({ "sh", "-euc", SET_OWNER, "sh", program.folder, site.owner.user .. ":" .. site.owner.group },
        ON_FOLDER)
    end,
    undo_title = options and options.put_back and "restore the database from its backup" or nil,
    undo = way_back.undo(program, options, options and options.put_back),
    repeatable = true,
  })
end

-- After the owner is set, because these files keep theirs. They are listed again: the page may be hours old.
---@param ctx any
---@param program any
---@param settings table
---@param options table?
local function keep_files(ctx, program, settings, options)
  if #site.keep == 0 then return end
  local old = program:old_folder(settings.from)
  local step = ctx:step(("copy the site's files of the %s on %s"):format(program.title, program.name), {
    host = program.name, subject = program.folder,
    title = "copy the site's files into the new version: " .. table.concat(site.keep, ", "),
    run = function()
      local files = site_files.kept(site_files.find(program, settings))
      -- The setting was added to a run that is past the start.
      if #files > 0 and not ctx.planning and #program:processes() > 0 then return "not copied" end
      if #files > 0 then site_files.copy(program, old, files) end
    end,
    undo = way_back.undo(program, options),
    repeatable = true,
    timeout = "1h",
  })
  if rawget(step, "value") ~= "not copied" then return end
  ctx:found(("the %s on %s was running already, so the files of `keep` were not copied. Copy them from %s, and restart "
    .. "it"):format(program.title, program.name, old))
end

--- Copies the site's settings, licences and files into the new folder, and sets its owner.
---@param ctx any
---@param program any
---@param settings table
---@param options table?
function M.configure(ctx, program, settings, options)
  carry(ctx, program, settings, options)
  carry_by_hand(ctx, program, settings)
  set_owner(ctx, program, options)
  keep_files(ctx, program, settings, options)
end

--- All of that for a compute node, where the handbook refers to the chapter about a single node.
---@param ctx any
---@param upgrade table
---@param node any
function M.replace_node(ctx, upgrade, node)
  local settings = upgrade.settings[node.name]
  ctx:section("2.2.3.1", { deviation = "Uploads the package first." }, function() M.set_aside(ctx, node, settings) end)
  ctx:section("2.2.3.2", function() M.unpack(ctx, node, settings) end)
  ctx:section("2.2.4", { deviation = "Also copies NDB SQL (2.2.3.3), and sets the owner (2.2.3.2) last." }, function()
    M.configure(ctx, node, settings)
  end)
end

return M
