-- opshost scripts migrate: moves the edits of a site's exported modules into copies of the present originals.
local native = ...

local edits = native.internal("library/edits")
local moved_modules = native.internal("library/moved_modules")
local overrides = native.internal("library/overrides")
local private = native.internal("library/private")
local registry = native.internal("library/registry")
local replace_files = native.internal("library/replace_files")
local text = native.internal("front/text")
local tokens = native.internal("source/tokens")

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
---@field replacement library.Replacement?  nil: the original has the edit now

---@param message string  a format
---@param ... string
local function refuse(message, ...) text.fail("script.library", message .. ". Nothing was changed", ...) end

--- Settings need no migration, because they are merged over the defaults. Neither does a file that loads its original.
---@param script table  of native.script_listings
---@param prefix string
---@return library.ExportedCopy|false
local function exported_copy(script, prefix)
  local base, library = script.folder ~= "" and overrides.base_of(script.path), script.name:match("^[^.]*")
  if not base then return false end
  if library ~= "shared" and not registry.locate(library) then
    refuse("%s would be a copy from the library %s, which is in no script folder. Give the folder that you have"
      .. " exported to, and that of the library with --scripts", script.path, library)
  end
  local own, name = overrides.normalized(native.text_if_exists(script.path)), private.without_copies(script.name)
  if registry.section_of(script.name) or text.find(tokens.required(own), script.name) then return false end
  local original = registry.original(name)
  return { name = script.name, path = script.path, relative = script.path:sub(#prefix + 1),
    edits = edits.between(base, private.without_copies(own)),
    home = original and name or moved_modules.successor(name),
    is_current = original ~= nil and overrides.normalized(original.text) == base and not own:find("%.internal%.copy_")
      and name == script.name }
end

--- The modules to which code of a copy can have moved: its home first, then the rest of its library.
---@param copy library.ExportedCopy
---@param targets table<string, library.Target>
---@return library.Target[]
local function candidates(copy, targets)
  local found, library = { targets[copy.home] }, copy.name:match("^[^.]*%.")
  for _, name in ipairs(text.keys(targets)) do
    if name ~= copy.home and text.starts(name, library) then found[#found + 1] = targets[name] end
  end
  return found
end

--- The one position at which an edit has the effect that it had. The edit of a procedure or of a private copy has no
--- such position in a shared module, which other procedures load too. That of a helper may follow its code to a caller.
---@param edit library.Edit
---@param copy library.ExportedCopy
---@param modules library.Target[]
---@return library.Target?
---@return library.Replacement?
local function position(edit, copy, modules)
  if private.is_exported_copy(copy.name) then return nil end
  local is_helper, matches = copy.name ~= copy.home or copy.name:find("%.lib%."), {}
  for index, module in ipairs(modules) do
    local may_have_it = index == 1 or is_helper and module.text:find('"' .. copy.home .. '"', 1, true)
    local replacement = may_have_it and edits.replacement(edit, module.text)
    if replacement and index == 1 then return module, replacement end
    if replacement then matches[#matches + 1] = { module, replacement } end
  end
  if #matches == 1 then return matches[1][1], matches[1][2] end
end

--- A conflict is always in the home, so that it stops each procedure that had the edit.
---@param edit library.Edit
---@param origin string
---@param modules library.Target[]
---@param folder string
---@return library.Replacement
local function conflict(edit, origin, modules, folder)
  local module, line = edits.nearby(edit, modules)
  local advice = "make this edit in the code, and delete this block"
  if module and module ~= modules[1] then
    advice = ("%s. Its code seems to be in %s now, near line %d; `opshost scripts export %s %s` copies that file")
      :format(advice, module.relative, line, native.shell_word(folder), module.name)
  end
  line = module == modules[1] and line or 1
  return { first = line, after = line, lines = edits.conflict(edit, origin, advice), is_conflict = true }
end

---@param copy library.ExportedCopy
---@param targets table<string, library.Target>
---@param folder string
---@return library.MovedEdit[]
local function move_edits(copy, targets, folder)
  if not copy.home then
    refuse("%s has edits, but its library has dropped that module without a successor. Move the file out of %s, and"
      .. " migrate again", copy.path, folder)
  end
  local modules = candidates(copy, targets)
  return text.map(copy.edits, function(edit)
    local moved = { origin = ("%s:%d"):format(copy.relative, edit.line), target = modules[1] }
    if edits.is_in(edit, modules[1].text) then return moved end
    local target, replacement = position(edit, copy, modules)
    if target and replacement and not edits.collides(replacement, target.replacements) then
      moved.target, moved.replacement = target, replacement
    else
      moved.replacement = conflict(edit, moved.origin, modules, folder)
    end
    table.insert(moved.target.replacements, moved.replacement)
    if not copy.is_current then moved.target.source = moved.target.source or copy end
    return moved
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

---@param moved library.MovedEdit[]
---@return string[][] rows
---@return integer conflicts
local function report(moved)
  local rows, conflicts = {}, 0
  for _, edit in ipairs(moved) do
    local replacement = edit.replacement
    if not replacement then
      rows[#rows + 1] = { edit.origin, "already in the library", edit.target.relative }
    elseif replacement.new_line then
      rows[#rows + 1] = { edit.origin, replacement.is_conflict and "CONFLICT" or "merged",
        edit.target.relative .. ":" .. replacement.new_line }
      conflicts = conflicts + (replacement.is_conflict and 1 or 0)
    end
  end
  return rows, conflicts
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
    copies[#copies + 1] = exported_copy(script, prefix) or nil
  end
  -- Current copies first: each of their edits has a position, and must not collide.
  for _, is_current in ipairs { true, false } do
    for _, copy in ipairs(copies) do
      if copy.is_current == is_current and copy.edits[1] then text.append(moved, move_edits(copy, targets, folder)) end
    end
  end
  local files = new_files(copies, targets)
  backup = files[1] and replace_files.replace(prefix, files) or backup
  if not backup then
    native.write(native.printable(folder) .. " has no exported module to migrate\n")
    return
  end
  local rows, conflicts = report(moved)
  if rows[1] then native.write(native.table_text({ "your edit", "result", "now at" }, rows)) end
  native.write(("The copies now match the present libraries. The former files are in %s.\n")
    :format(native.printable(backup)))
  if conflicts > 0 then
    text.fail("script.library", "%s could not be merged. A procedure that loads a file with a conflict is refused."
      .. " Make each edit by hand, and delete its block from <<<<<<< to >>>>>>>. Then run `opshost check %s`",
      text.counted(conflicts, "edit"), native.shell_word(folder))
  end
end
