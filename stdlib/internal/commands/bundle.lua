-- opshost bundle FOLDER [TO]: packs a site's scripts with opshost itself, for a machine that has nothing.
--
--   NAME/opshost        runs bin/opshost in site/, wherever it is called
--   NAME/site/          what is taken from the folder (bundle/contents.lua)
--   NAME/scripts/N/     script libraries from elsewhere, in the order of the search
--   NAME/inventories/N/ inventories from elsewhere
--   NAME/README         how to use it, and what was left out
local native = ...

local Contents = native.internal("bundle/contents")
local machine = native.globals.require("local")
local output = native.internal("bundle/output")
local text = native.internal("front/text")

-- Scripts name files relative to their site, so they run there. A relative OPSHOST_STATE is made absolute.
local LAUNCHER = [[
#!/bin/sh
# Runs opshost in the folder site/ beside this file, wherever it is called.
self=$0
[ ! -L "$self" ] || self=$(readlink -f "$self")
[ "${self#/}" != "$self" ] || self=$PWD/$self
here=$(cd -P "${self%%/*}" && pwd) || exit 1
case ${OPSHOST_STATE:-/} in
  /*) ;;
  *) export OPSHOST_STATE="$PWD/$OPSHOST_STATE" ;;
esac
%scd "$here/site" && exec "$here/bin/opshost" "$@"
]]

---@param name string
---@return string
local function existing_folder(name)
  if Contents.type_of(name) ~= "directory" then text.fail("usage.argument", "%s is not a folder", name) end
  return native.real_path(name)
end

--- True if the ELF file names an interpreter.
---@param program string
---@return boolean
local function needs_libraries(program)
  local PT_INTERP = 3
  local function number(offset, size)
    local bytes, value = offset < 2 ^ 53 and native.file_bytes(program, offset, size) or "", 0
    for i = #bytes, 1, -1 do value = value * 256 + bytes:byte(i) end
    return value
  end
  local header, found = native.file_bytes(program, 0, 64), false
  if not header then text.fail("bundle.failed", "no bundle was made: %s is not a readable file", program) end
  if #header < 64 or not text.starts(header, "\127ELF\2") then
    text.fail("bundle.failed", "%s is not a 64-bit Linux executable", program)
  end
  local first, size, count = number(32, 8), number(54, 2), number(56, 2)
  for i = 0, count - 1 do found = found or number(first + i * size, 4) == PT_INTERP end
  return found
end

---@param named string?
---@return string
local function program_for(named)
  local program = named and (native.real_path(named) or named) or native.own_program()
  if not needs_libraries(program) then return program end
  if not named then
    text.fail("bundle.failed", "this opshost needs shared libraries, which the target machine may not have; name"
      .. " the static one of `make package` with --program FILE")
  end
  native.warn(native.printable(named) .. " needs shared libraries, and runs only where they are installed")
  return program
end

---@param contents bundle.Contents
---@param folders string[]
---@return string  the launcher's line with their search path
local function add_libraries(contents, folders)
  local paths = text.map(folders, function(folder, i)
    local path = contents:in_site(folder)
    if not path or path:find("/%.") then
      path = "scripts/" .. i
      contents:add_folder(folder, path)
    end
    return '"$here"/' .. native.shell_word(path)
  end)
  if #paths == 0 then return "" end
  return "export OPSHOST_SCRIPTS=" .. table.concat(paths, ":") .. '"${OPSHOST_SCRIPTS:+:$OPSHOST_SCRIPTS}"\n'
end

--- An ansible.cfg and the sources beside it are one inventory.
---@param paths string[]
---@return string[]
local function inventories_of(paths)
  return native.internal("inventory/sources").config_among(paths) and { table.concat(paths, ",") } or paths
end

--- Writes the project file of the bundle. The launcher has the script folders, and a vault's password stays behind.
---@param contents bundle.Contents
---@param project Project
---@param variables string[]|false  false: without its inventory
local function add_project(contents, project, variables)
  local sources = variables and project.inventory and native.internal("inventory/sources").split(project.inventory)
  local inventory = text.map(inventories_of(sources or {}), function(source)
    return native.json_text(contents:add_inventory(source, variables or {}))
  end)
  contents.taken[project.file] = true
  contents:add("site/opshost.toml", { mode = "0644", text = ("inventory = [%s]\nscripts = [%s]\n%s%s"):format(
    table.concat(inventory, ", "), text.find(contents.script_folders, contents.site) and '"."' or "",
    project.host_records and ('host_records = "%s"\n'):format(project.host_records) or "",
    project.journal_copy and ("journal_copy = %s\n"):format(native.json_text(project.journal_copy)) or "") })
end

--- That of the folder, unless --project names another; else the one around the operator.
---@param site string
---@param options table
---@return Project?
local function project_of(site, options)
  local file = site .. "/opshost.toml"
  local is_other = not options.project and machine.exists(file) and file ~= (native.project or {}).file
  return is_other and native.internal("front/project")(file, false) or native.project
end

---@param contents bundle.Contents
---@param options table
---@param name string  of the bundle
---@param project Project?
---@return string  the commands that use them
local function add_inventories(contents, options, name, project)
  local variables = text.words(table.concat(options.variables, ","), "[^,]+")
  local flags = text.map(inventories_of(options.inventory), function(file)
    return "--inventory " .. native.shell_word(contents:add_inventory(file, variables)) .. " "
  end)
  if project then add_project(contents, project, not flags[1] and variables) end
  for _, variable in ipairs(variables) do
    if not text.find(contents.variables, variable) then
      text.fail("usage.option", '--variables names "%s", which no --inventory has', variable)
    end
  end
  return table.concat(text.map(flags[1] and flags or { "" }, function(flag)
    return native.printable(("  %s run %sSCRIPT"):format(native.shell_word(name .. "/opshost"), flag)) .. "\n"
  end))
end

---@param arguments string[]
---@param options table
return function(arguments, options)
  local site = existing_folder(arguments[1])
  if arguments[3] then
    text.fail("usage.argument", 'bundle takes a folder and its target, got "%s", too', arguments[3])
  end
  local default = "opshost-" .. site:match("[^/]*$") .. ".tar.gz"
  local to = native.absolute_path(arguments[2] or default):gsub("(.)/$", "%1")
  local function status() return machine.stat(to, { follow = false }) end
  if native.internal("waiting").try(status, { "local.not_found" }) then
    text.fail("usage.argument", "%s exists already; delete it, or name another target", to)
  end
  local project = project_of(site, options)
  local folders = text.append(options.scripts, project ~= native.project and assert(project).scripts or {})
  folders = text.unique(text.map(text.append(folders, native.default_script_folders()), existing_folder))
  local contents = Contents.new(site, folders)
  contents:add("bin/opshost", { source = program_for(options.program), mode = "0755" })
  for _, file in ipairs(options.with) do contents:add_named(file) end
  local usage = add_inventories(contents, options, output.name_of(to), project)
  contents:add_folder(site, "site")
  local libraries = add_libraries(contents, folders)
  contents:add("opshost", { text = LAUNCHER:format(libraries), mode = "0755" })
  contents:check_named()
  local notes = contents:left_out() .. "It runs in its folder site/, wherever it is called:\n" .. usage
  contents:add("README", { text = "Scripts of a site, and the opshost that runs them.\n" .. notes, mode = "0644" })
  output.write(contents.files, to)
  native.write("wrote " .. native.printable(to) .. "\n" .. notes)
end
