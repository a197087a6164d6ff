-- What the pods of a fleet get of this machine. A key or a secret goes only where somebody has named it: in the
-- inventory for a host of the shard, in a parameter that is a path or has the name of a secret, or with --with.
local native = ...

local inventory_host = native.internal("inventory/connect_options")
local with_local_reads = native.internal("with_local_reads")

local require = native.globals.require

local supplies = {}

local function fail(text) error(native.new_error("fleet.supplies", text), 0) end

local function sorted(set)
  local list = {}
  for name in pairs(set) do list[#list + 1] = name end
  table.sort(list)
  return list
end

local function is_reference(value)
  return type(value) == "string" and (value:find("^env:.") or value:find("^file:.") or value:find("^command:.")) ~= nil
end

local Collector = {}
Collector.__index = Collector

--- The absolute path of a regular file; nil: there is none.
function Collector:file_at(path)
  if self.looked[path] == nil then
    local absolute = native.absolute_path(path:sub(1, 2) == "~/" and self.home .. path:sub(2) or path)
    local info = with_local_reads(require("local").exists, absolute)
    self.looked[path] = info and info.type == "file" and absolute or false
  end
  return self.looked[path] or nil
end

function Collector:add_file(into, path)
  local file = type(path) == "string" and path ~= "" and self:file_at(path)
  if file then into.files[file] = true end
  return file
end

local function add_secret(into, reference)
  if is_reference(reference) then into.secrets[reference] = true end
end

-- Only variables of the bindings that the procedure uses: the password of a database stays here if it only uses ssh.
function Collector:add_host(into, host)
  if self.uses.ssh then
    self:add_file(into, host.key)
    add_secret(into, rawget(host, "password"))
  end
  for name, value in next, host.vars do
    if self.uses.ssh and host.project and name:find("^ansible_%l+_pass") then add_secret(into, value) end
    local setting = host.project and name:gsub("^opshost_", "") or name
    if self.uses[setting:match("^(%w+)_")] and inventory_host.variable_for(host, setting) == name then
      if is_reference(value) then add_secret(into, value) else self:add_file(into, value) end
    end
  end
  if host.via then self:add_host(into, host.via) end
end

function Collector:add_hosts(into, names)
  local hosts = {}
  for i, name in ipairs(names) do
    hosts[i] = self.inventory[name] or name
    if self.inventory[name] then self:add_host(into, hosts[i]) end
  end
  for _, module in ipairs(sorted(self.uses)) do
    require(module)
    local setting_files = (inventory_host.bindings[module] or {}).setting_files
    for _, path in ipairs(setting_files and setting_files(hosts) or {}) do self:add_file(into, path) end
  end
end

function Collector:add_named(into, what)
  local variable = what:match("^env:(.+)$")
  if variable then
    if not os.getenv(variable) then fail("--with " .. what .. ": that variable is not set") end
    into.variables[variable] = true
  elseif is_reference(what) then
    add_secret(into, what)
  elseif not self:add_file(into, what) then
    fail("--with " .. what .. ": that is not a file; name each file separately")
  end
end

-- Without the variable files of its role, a template would have another text in a pod. They may hold secrets, so the
-- operator has to name them.
function Collector:check_roles(files)
  local _, host = next(self.inventory)
  for _, path in ipairs(host and host.template_settings and sorted(files) or {}) do
    local role = native.internal("template/roles").of(path, host.template_settings)
    for _, file in ipairs(role and role.files or {}) do
      -- A resume cannot add files.
      if not files[file.path] and not native.internal("process/run").resuming then
        fail(("the pods would render %s without a file of its role; add --with %s"):format(path, file.path))
      end
    end
  end
end

function Collector:common(definition, p, named)
  local common = { files = {}, variables = {}, secrets = {} }
  for _, path in ipairs(native.site_scripts(true)) do common.files[path] = true end
  local registry = native.internal("library/registry")
  for _, name in ipairs(registry.names()) do
    local library = assert(registry.locate(name))
    for _, file in ipairs(native.internal("library/files").list(library)) do common.files[file.path] = true end
    if library.folder ~= "" then common.files[native.absolute_path(library.file)] = true end
  end
  -- A copy may require its original.
  for module in pairs(registry.original_paths()) do
    local original = assert(registry.original(module))
    if not original.is_built_in then common.files[native.absolute_path(original.file)] = true end
  end
  for _, what in ipairs(named) do self:add_named(common, what) end
  for name, value in pairs(p) do
    if definition.params[name].kind == "host" then self:add_hosts(common, { value }) end
    if definition.params[name].kind == "path" then self:add_file(common, value) end
    if native.is_secret_name(name) then add_secret(common, value) end
  end
  self:check_roles(common.files)
  return common
end

-- A volume there would hide the system of the image, or cannot be mounted.
local function is_system(folder)
  local top = folder:match("^/([^/]*)")
  return top == "proc" or top == "sys" or top == "dev" or folder == "/" or folder == "/etc" or folder == "/usr"
    or folder == "/usr/local" or folder:find("^/s?bin$") or folder:find("^/lib%d*$") or folder:find("^/usr/lib%d*$")
    or folder:find("^/usr/s?bin$") or folder:find("^/usr/local/s?bin$")
end

--- The fewest folders that hold all files, and the current one.
local function folders_of(files, cwd)
  local all, outermost = { [cwd] = not is_system(cwd) or nil }, {}
  for _, file in ipairs(sorted(files)) do
    local folder = file:match("^(.+)/") or "/"
    if is_system(folder) then
      fail(("the pods need %s under that path, and cannot replace their %s; move it to a folder of its own")
        :format(file, folder))
    end
    all[folder] = true
  end
  for _, folder in ipairs(sorted(all)) do
    local outer = folder:match("^(.+)/")
    while outer and not all[outer] do outer = outer:match("^(.+)/") end
    if not outer then outermost[#outermost + 1] = folder end
  end
  return outermost
end

--- { files, variables, secrets } for each list of hosts in `shards`, and the folders that all of them need. Files are
--- read once, here, so a shard that starts late gets the same. `secrets` are references, for supplies.secrets.
function supplies.collect(definition, p, shards, named)
  local here = native.surroundings(true)
  local self = setmetatable({ home = here.home, uses = definition.uses, inventory = {}, looked = {} }, Collector)
  local all = native.chosen_inventory() and native.internal("inventory/outside_hosts").with_selected() or {}
  for _, host in ipairs(all) do self.inventory[host.name] = host end
  local common, each, all_files = self:common(definition, p, named), {}, {}
  for number, hosts in ipairs(shards) do
    local own = { files = {}, secrets = {} }
    for file in pairs(common.files) do own.files[file] = true end
    for reference in pairs(common.secrets) do own.secrets[reference] = true end
    self:add_hosts(own, hosts)
    for file in pairs(own.files) do
      all_files[file] = all_files[file] or with_local_reads(require("local").read_file, file)
      own.files[file] = all_files[file]
    end
    each[number] = { files = own.files, variables = sorted(common.variables), secrets = sorted(own.secrets) }
  end
  return each, folders_of(all_files, here.cwd)
end

local read = {}

--- The secrets of these references. Call it when the run's first records are written: from now on the journal blanks
--- their text wherever it stands, also in a parameter.
function supplies.secrets(references)
  local secrets = {}
  for _, reference in ipairs(references) do
    read[reference] = read[reference] or require("ops.secret").from(reference)
    secrets[reference] = read[reference]
  end
  return secrets
end

return supplies
