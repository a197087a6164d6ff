-- opshost scripts: lists what `run` and `require` find by name, and what a site has changed or can change.
local native = ...

local files = native.internal("library/files")
local machine = native.globals.require("local")
local names = native.internal("names")
local overrides = native.internal("library/overrides")
local private = native.internal("library/private")
local registry = native.internal("library/registry")

---@class scripts.Options
---@field scripts string[]
---@field json boolean?
---@field all boolean?
---@field markdown boolean?

---@param value any
---@return string
local function json(value) return native.globals.require("data").to_json(value, { bytes = "raw" }) end

--- The script folders in the order of the search, and what names each.
---@param options scripts.Options
---@return string[], table<string, string?>
local function folders_of(options)
  local folders, named_by = {}, {}
  local function add(folder, source)
    folders[#folders + 1], named_by[folder] = folder, named_by[folder] or source
    local ok, info = pcall(machine.exists, folder)
    if source and not (ok and info and info.type == "directory") then
      native.warn(("%s names %s, which is not a folder"):format(source, folder))
    end
  end
  for _, folder in ipairs(options.scripts) do add(folder, "--scripts") end
  for folder in (native.globals.os.getenv("OPSHOST_SCRIPTS") or ""):gmatch("[^:]+") do
    add(folder, "OPSHOST_SCRIPTS")
  end
  for _, folder in ipairs(native.project and native.project.scripts or {}) do add(folder, "opshost.toml") end
  for _, folder in ipairs(native.surroundings(true).script_folders) do add(folder) end
  return folders, named_by
end

--- Aligned lines without titles, for scripts that read them.
---@param rows string[][]
local function write_rows(rows) native.write(native.table_text({ "", "", "" }, rows):sub(2)) end

---@param script table of native.script_listings
---@param is_module table<string, true?>
---@return table<string, any>
local function entry_of(script, is_module)
  local text, failure
  if script.folder == "" then
    text = native.find_script(script.name, true).text
  else
    text, failure = native.read_script(script.path)
  end
  local kind = text and names.kind_of(text) or ""
  return { name = script.name, path = script.path, kind = kind, problem = failure and failure.message or "",
    summary = text and kind ~= "library" and names.summary_of(text) or "",
    hidden_by = machine.exists(script.name) and ("here `opshost run` takes ./%s instead"):format(script.name)
      or is_module[script.name] and ("`require` takes the module %s instead"):format(script.name) or "" }
end

---@param script table
---@param entry table<string, any>
---@return string[]
local function row_of(script, entry)
  local hidden, notes = table.concat(script.hidden, ", "), {}
  if script.hides_built_in then hidden = hidden .. (hidden == "" and "" or " and ") .. "the built-in one" end
  for _, note in ipairs { entry.named_by, hidden ~= "" and "instead of " .. hidden or "", entry.hidden_by,
    entry.problem } do
    notes[#notes + 1] = note ~= "" and note or nil
  end
  local remark = notes[1] and (entry.summary == "" and "(" or "  (") .. table.concat(notes, "; ") .. ")" or ""
  return { entry.name, entry.path, entry.summary .. remark }
end

--- Of private modules, only a site's file that replaces one is listed.
---@param script table of native.script_listings
---@return table|false script
local function is_listed(script)
  return (not private.is_private(script.name) or script.folder ~= "" and registry.is_copy(script.name, script.path))
    and script
end

local COPY = "site's copy of"

local actions = {}

---@param _ string[]
---@param options scripts.Options
function actions.list(_, options)
  local folders, named_by = folders_of(options)
  local is_module, rows, objects = {}, {}, {}
  for _, name in ipairs(native.own_modules()) do is_module[name] = true end
  native.warn_of_unused_overrides()
  for index, script in ipairs(native.internal("front/text").map(native.script_listings(folders), is_listed)) do
    local entry, members = entry_of(script, is_module), {}
    entry.named_by, entry.hides = named_by[script.folder] or "", script.hidden
    local is_helper = script.folder == "" and (entry.kind == "library" or script.name:find("^shared%."))
    if options.all or not is_helper then rows[#rows + 1] = row_of(script, entry) end
    if script.hides_built_in then table.insert(entry.hides, "built in") end
    for position, name in ipairs { "name", "path", "named_by", "kind", "summary", "hides", "hidden_by", "problem" } do
      members[position] = ('"%s":%s'):format(name, json(entry[name]))
    end
    objects[index] = "{" .. table.concat(members, ",") .. "}"
  end
  if options.json then native.write("[" .. table.concat(objects, ",") .. "]\n") else write_rows(rows) end
end

--- The original of a module, or of a library's other file, whose name is its path: "etcd/templates/unit.j2".
---@param name string
---@return { text: string, file: string, is_built_in: boolean? }?
local function original_of(name)
  local library, relative = name:match("^([^/]*)/(.*)$")
  if not library then return registry.original(name) end
  library = registry.locate(library)
  local file = library and files.original(library, relative)
  return file and { text = machine.read_file(file), file = file, is_built_in = library.folder == "" }
end

--- The site's copies of modules and other files, by their names.
---@param options scripts.Options
---@return table<string, string?> paths
local function copies_of(options)
  local paths = {}
  for _, script in ipairs(native.script_listings((folders_of(options)))) do
    paths[script.name] = script.folder ~= "" and registry.is_copy(script.name, script.path) and script.path or nil
  end
  for _, name in ipairs(registry.names()) do
    local library = assert(registry.locate(name))
    for _, file in ipairs(files.list(library)) do
      local original, key = files.original(library, file.relative), name .. "/" .. file.relative
      if original and original ~= file.path then paths[key] = paths[key] or file.path end
    end
  end
  return paths
end

--- The wanted names, or all.
---@param wanted string[]
---@param known table<string, any>
---@param what string
---@return string[]
local function chosen(wanted, known, what)
  local found = {}
  for _, name in ipairs(wanted) do
    found[name] = known[name] or error(native.new_error("usage.name",
      ('there is no %s "%s"%s; `opshost scripts` lists the libraries'):format(what, native.printable(name),
        native.nearest(name, names.sorted(known)))), 0)
  end
  return names.sorted(wanted[1] and found or known)
end

---@param wanted string[]
---@param options scripts.Options
function actions.diff(wanted, options)
  local paths = copies_of(options)
  if not next(paths) and not wanted[1] then
    native.say("no script folder has a copy of a library's file; name yours with --scripts FOLDER\n")
  end
  local function show(before, after, before_name, after_name)
    native.write(native.internal("plain_text").for_terminal(native.globals.require("ops.text").diff(before, after,
      { before_name = before_name, after_name = after_name })))
  end
  for _, name in ipairs(chosen(wanted, paths, COPY)) do
    local path, original = paths[name], assert(original_of(name))
    local own = native.text_if_exists(path)
    local now, origin = overrides.normalized(original.text), original.is_built_in and "built in" or original.file
    local base = overrides.base_of(path) or now
    local base_name = base == now and origin or origin .. ", when it was copied"
    show(base, overrides.normalized(own), base_name, path)
    if registry.section_of(name) and not overrides.base_of(path) then
      native.say(("%s is merged over the defaults, so settings that it omits still apply. `opshost scripts settings"
        .. " LIBRARY` shows the values in use.\n"):format(native.printable(path)))
    end
    if base ~= now then
      show(base, now, base_name, origin .. ", now")
      local advice = overrides.migration_advice(path, name)
      native.say(("Apply the second diff to %s, then run `opshost scripts merged %s`.%s\n")
        :format(path, name, advice and " Alternatively, " .. advice .. "." or ""))
    end
  end
end

--- Records that copies have all changes of the present originals.
---@param wanted string[]
---@param options scripts.Options
function actions.merged(wanted, options)
  local paths = copies_of(options)
  for _, name in ipairs(chosen(wanted, paths, COPY)) do
    machine.write_file(overrides.base_path(assert(paths[name])), assert(original_of(name)).text)
  end
end

---@param arguments string[]
---@return integer
function actions.migrate(arguments)
  if not native.path_exists(arguments[1] .. "/.") then
    error(native.new_error("usage.arguments", native.printable(arguments[1]) .. " is not a folder; name the script"
      .. " folder that has your copies"), 0)
  end
  native.internal("library/migration")(arguments[1])
  -- A merged edit may use a name that its module no longer has.
  local has_files = native.internal("front/text").find(native.script_listings(arguments), arguments[1], "folder")
  return has_files and native.internal("commands/check")(arguments) or 0
end

---@param arguments string[]
function actions.export(arguments)
  local folder, count = table.remove(arguments, 1), 0
  local paths, prefix = registry.original_paths(), folder:gsub("[^/]$", "%0/")
  -- A second library.lua would make the copies a library of their own.
  for _, library in ipairs(registry.names()) do paths[library .. ".library"] = nil end
  for name in pairs(arguments[1] and {} or paths) do
    if private.is_private(name) then paths[name] = nil end
  end
  for _, name in ipairs(arguments) do
    if name:find("^[^/]+/") and not name:find("%.lua$") and original_of(name) then paths[name] = name end
  end
  native.set_script_folder(folder)
  for _, name in ipairs(chosen(arguments, paths, "module or file to copy with the name")) do
    local original, copy = assert(original_of(name)), prefix .. name
    local present = not name:find("/") and native.find_script(name)
      or machine.exists(copy) and { file = copy, text = machine.read_file(copy) } or original
    local directory = prefix .. name:match("^[^./]*") .. "/"
    local is_present = not present.is_built_in and present.file:sub(1, #directory) == directory
    if not is_present then
      local path = prefix .. paths[name]
      native.create_file(path, original.text)
      if machine.exists(overrides.base_path(path)) then machine.delete(overrides.base_path(path)) end
      native.create_file(overrides.base_path(path), original.text)
      count = count + 1
    elseif present.text ~= original.text then
      error(native.new_error("script.exists", ("%s exists already and differs from the %s %s; compare them with"
        .. " `opshost scripts diff`, or export elsewhere"):format(native.printable(present.file),
          original.is_built_in and "built-in" or "original", name)), 0)
    end
  end
  native.write(("%d %s written to %s\n"):format(count, count == 1 and "file" or "files", native.printable(folder)))
end

---@param arguments string[]
---@param options scripts.Options
function actions.settings(arguments, options)
  local page = native.internal("site/settings_page")
  local library = arguments[1]
  local section = registry.section(library)
  if not section then
    error(native.new_error("usage.name", ("there are no settings %q; use one of %s"):format(library,
      table.concat(names.sorted(registry.all_sections()), ", "))), 0)
  end
  local values, rows = page.values(section), {}
  for index, entry in ipairs(values) do rows[index] = { entry.name, entry.from, page.literal(entry.value) } end
  if options.json then native.write(json(values) .. "\n") else write_rows(rows) end
end

--- With parameters or a site, host/cli/parser.cpp passes the command to `plan --runbook` instead.
---@param arguments string[]
---@param options scripts.Options
function actions.runbook(arguments, options)
  local procedure = arguments[1]
  if procedure:find("%.json$") then
    if options.json then error(native.new_error("usage.option", procedure .. " is JSON already; omit --json"), 0) end
    native.write(native.internal("plan/review")(procedure, options.markdown))
    return
  end
  local path = (procedure:find("%.lua$") or procedure:find("/")) and native.absolute_path(procedure)
  local script = path and { text = machine.read_file(path) } or native.find_script(procedure)
  if not script then
    local known = {}
    for _, listed in ipairs(native.script_listings((folders_of(options)))) do known[listed.name] = true end
    chosen(arguments, known, "procedure")
  end
  if not assert(script).text:find("define", 1, true) then
    error(native.new_error("usage.procedure", ("%s is no procedure, so it has no runbook; `opshost scripts` lists the"
      .. " procedures"):format(native.printable(procedure))), 0)
  end
  if path then native.set_script_folder(path:match("^(.*)/")) end
  local runbook = native.internal("runbook/contents")(path or procedure, procedure)
  native.write(options.json and json(runbook) .. "\n" or native.internal("runbook/page")(runbook, options.markdown))
end
actions.steps = actions.runbook

--- The least and the most arguments of each action.
local COUNTS = { list = { 0, 0 }, diff = { 0 }, merged = { 1 }, export = { 1 }, migrate = { 1, 1 },
  settings = { 1, 1 }, runbook = { 1, 1 }, steps = { 1, 1 } }

---@param arguments string[]
---@param options scripts.Options
---@return integer? exit_code
return function(arguments, options)
  local action = table.remove(arguments, 1) or "list"
  local counts = COUNTS[action]
  if not counts or #arguments < counts[1] or #arguments > (counts[2] or #arguments) then
    error(native.new_error("usage.arguments", "opshost scripts takes list, settings LIBRARY, runbook NAME,"
      .. " export FOLDER [NAME...], diff [NAME...], migrate FOLDER or merged NAME..."), 0)
  end
  return actions[action](arguments, options)
end
