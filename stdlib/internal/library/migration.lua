-- opshost scripts migrate: moves the edits of a site's exported modules into copies of the present originals.
local native = ...

local edits = native.internal("library/edits")
local moved_modules = native.internal("library/moved_modules")
local overrides = native.internal("library/overrides")
local private = native.internal("library/private")
local registry = native.internal("library/registry")
local replace_files = native.internal("library/replace_files")
local text = native.internal("front/text")

---@class library.ExportedCopy
---@field name string
---@field path string
---@field relative string  to its script folder
---@field edits library.Edit[]
---@field home string?  its present original, or a module that all users of the former one load
---@field is_current boolean

--- A present original, and the edits that its new copy gets.
---@class library.Target
---@field name string
---@field relative string
---@field text string
---@field replacements library.Replacement[]
---@field source library.ExportedCopy?  the first copy with an edit for it; nil: nothing is written

---@class library.MovedEdit
---@field origin string
---@field target library.Target
---@field replacement library.Replacement

---@param message string  a format
---@param ... string
local function refuse(message, ...) text.fail("script.library", message .. ". Nothing was changed", ...) end

--- The exported private modules are removed, so a file that is not migrated must not need them.
---@param path string
---@param source string
local function check_independent(path, source)
  local needed = source:match("[%w_]+%.internal%.copy_%x+%.[%w_.]+")
  if not needed then return end
  local original = private.without_copies(needed)
  refuse('%s is no export, but requires "%s", which the migration removes. Require "%s" there, or copy the code that'
    .. " it needs", path, needed, moved_modules.successor(original) or original)
end

---@param script table  of native.script_listings
---@param prefix string
---@return library.ExportedCopy?
local function exported_copy(script, prefix)
  local base, library = overrides.base_of(script.path), script.name:match("^[^.]*")
  if base and library ~= "shared" and not registry.locate(library) then
    local advice = overrides.migration_advice(script.path)
      or "Give the folder that you have exported to, and that of the library with --scripts"
    refuse("%s is an export, but there is no library %s. %s", script.path, library, advice)
  end
  local own, name = overrides.normalized(native.text_if_exists(script.path)), private.without_copies(script.name)
  if not base or not overrides.is_whole_copy(script.name, own) then return check_independent(script.path, own) end
  local original, plain = registry.original(name), private.without_copies(own)
  local is_plain = plain == own and name == script.name
  return { name = script.name, path = script.path, relative = script.path:sub(#prefix + 1),
    edits = edits.between(base, plain), home = original and name or moved_modules.successor(name),
    is_current = is_plain and original ~= nil and overrides.normalized(original.text) == base }
end

--- A conflict is always in the home, so that it stops each procedure that had the edit.
---@param edit library.Edit
---@param origin string
---@param home library.Target
---@param library library.Target[]
---@return library.Replacement
local function conflict(edit, origin, home, library)
  local line, others, advice = 1, {}, "make this edit in the code, and delete this block"
  for _, near in ipairs(edits.nearby(edit, library)) do
    if near.source == home then
      line = near.line
    else
      others[#others + 1] = ("%s (line %d)"):format(near.source.name, near.line)
    end
  end
  if others[1] then
    advice = ("%s. Similar code is in %s; export a module to edit it"):format(advice, table.concat(others, ", "))
  end
  return { first = line, after = line, lines = edits.conflict(edit, origin, advice), is_conflict = true }
end

--- An edit is merged only in the home. Elsewhere, and from a private copy, it would affect other procedures.
---@param copy library.ExportedCopy
---@param targets table<string, library.Target>
---@return library.MovedEdit[]
local function move_edits(copy, targets)
  if not copy.home then
    refuse("%s has edits, but its library has dropped that module without a successor. Move the file out of its script"
      .. " folder, and migrate again", copy.path)
  end
  local home, library, prefix = targets[copy.home], {}, copy.name:match("^[^.]*%.")
  for _, name in ipairs(text.keys(targets)) do
    if name == copy.home or text.starts(name, prefix) then library[#library + 1] = targets[name] end
  end
  if not copy.is_current then home.source = home.source or copy end
  return text.map(copy.edits, function(edit)
    local origin = ("%s:%d"):format(copy.relative, edit.line)
    local replacement = edits.replacement(edit, home.text)
    if not replacement or private.is_exported_copy(copy.name) or edits.collides(replacement, home.replacements) then
      replacement = conflict(edit, origin, home, library)
    end
    table.insert(home.replacements, replacement)
    return { origin = origin, target = home, replacement = replacement }
  end)
end

--- The new content of each file that changes.
---@param copies library.ExportedCopy[]
---@param targets table<string, library.Target>
---@return library.NewFile[]
local function new_files(copies, targets)
  local files = {}
  for _, copy in ipairs(copies) do
    local target = targets[copy.name]
    if target then target.relative = copy.relative end
    if not target then
      text.append(files, { { relative = copy.relative }, { relative = overrides.base_path(copy.relative) } })
    elseif not copy.is_current then
      target.source = copy
    end
  end
  for _, name in ipairs(text.keys(targets)) do
    local target = targets[name]
    local present = target.source and native.find_script(name)
    if present and not text.find(copies, name, "name") and not present.is_built_in
      and registry.is_copy(name, present.file) then
      refuse("the edits of %s belong in %s now, which %s replaces already. Move that file away, migrate again, and"
        .. " then repeat its changes", assert(target.source).path, name, present.file)
    end
    if target.source then
      local edited = edits.apply(target.text, target.replacements)
      files[#files + 1] = { relative = target.relative, text = edited, like = target.source.path }
      files[#files + 1] = { relative = overrides.base_path(target.relative), text = target.text }
    end
  end
  return files
end

--- The edits of current copies are listed only if their file is written again.
---@param moved library.MovedEdit[]
---@param copies library.ExportedCopy[]
---@return integer conflicts
local function report(moved, copies)
  local rows, conflicts = {}, 0
  for _, edit in ipairs(moved) do
    local line, is_conflict = edit.replacement.new_line, edit.replacement.is_conflict
    local result = is_conflict and "CONFLICT" or "merged"
    if line then rows[#rows + 1] = { edit.origin, result, edit.target.relative .. ":" .. line } end
    if is_conflict then conflicts = conflicts + 1 end
  end
  for _, copy in ipairs(copies) do
    local is_removed = copy.home ~= copy.name and not copy.edits[1] and not private.is_exported_copy(copy.name)
    if is_removed then rows[#rows + 1] = { copy.relative, "removed", "no edits, and its original is gone" } end
  end
  if rows[1] then native.write(native.table_text({ "your edit", "result", "now at" }, rows)) end
  return conflicts
end

--- Raises Error("script.library") if conflicts remain.
---@param folder string
return function(folder)
  local prefix, targets, moved, copies = folder:gsub("[^/]$", "%0/"), {}, {}, {}
  local backup = replace_files.finish(prefix)
  native.set_script_folder(folder)
  for name, relative in pairs(registry.original_paths()) do
    targets[name] = { name = name, relative = relative, replacements = {},
      text = overrides.normalized(assert(registry.original(name)).text) }
  end
  for _, script in ipairs(native.script_listings { folder }) do
    copies[#copies + 1] = script.folder ~= "" and exported_copy(script, prefix) or nil
  end
  -- Current copies first: each of their edits has a position, and must not collide.
  for _, is_current in ipairs { true, false } do
    for _, copy in ipairs(copies) do
      if copy.is_current == is_current and copy.edits[1] then text.append(moved, move_edits(copy, targets)) end
    end
  end
  local files = new_files(copies, targets)
  local conflicts = report(moved, copies)
  backup = files[1] and replace_files.replace(prefix, files) or backup
  if not backup then
    native.write(native.printable(folder) .. " has no exported module to migrate\n")
    return
  end
  native.write(("The copies now match the present libraries. The former files are in %s.\n")
    :format(native.printable(backup)))
  if conflicts > 0 then
    text.fail("script.library", "%s could not be merged. A procedure that loads a file with a conflict is refused."
      .. " Make each edit by hand, and delete its block from <<<<<<< to >>>>>>>. Then run `opshost check %s`",
      text.counted(conflicts, "edit"), native.shell_word(folder))
  end
end
