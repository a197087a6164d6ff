-- The local paths of `get` on a group of hosts: DIRECTORY/HOST/PATH, so that no host replaces the file of another one.
local native = ...

local downloads = native.internal("plan/downloads")
local fan_out = native.internal("fan_out")

local host_downloads = {}

--- Percent-encodes what a file name cannot have, and "%" itself, so that different names stay different.
---@param name string
---@return string
local function file_name(name)
  local unsafe = name:find("^%.%.?$") and "." or "[%%/%c]"
  return (name:gsub(unsafe, function(letter) return ("%%%02X"):format(letter:byte()) end))
end

--- A local file system may ignore case.
---@param names any[]
---@return table<any, string>
local function directory_names(names)
  local by_name, taken = {}, {}
  for i, name in ipairs(names) do
    local own = file_name(fan_out.item_name(name))
    while own == "" or taken[own:lower()] do own = own .. "#" .. i end
    by_name[name], taken[own:lower()] = own, true
  end
  return by_name
end

---@param path string
local function make_directory(path)
  -- Private, because the directories on the host may have been what protected the file.
  if not downloads.plans_new_directory(path) then native.hidden("ssh").make_local_directory(path, "0700") end
end

--- The script has named this directory, so it may be a link.
---@param directory string  without a slash at its end; empty: the root
local function make_with_parents(directory)
  local target = downloads.target_of(directory .. "/file")
  if directory == "." or target ~= "no directory" and target ~= "temporary" then return end
  make_with_parents(directory:match("^(.-)/+[^/]*$") or ".")
  make_directory(directory)
end

--- Creates the directories above the copy.
---@param directory string  of one host
---@param from string
---@return string
local function prepared_path(directory, from)
  local path = directory
  for part in from:gmatch("[^/]+") do
    if part ~= "." then
      make_directory(path)
      path = path .. "/" .. (part == ".." and file_name(part) or part)
    end
  end
  return path
end

---@param text string
local function refuse(text) error(native.new_error("usage.argument", "hosts:get: " .. text), 0) end

--- Returns the function that downloads from one of the hosts.
---@param names any[]  of all hosts
---@param from any
---@param to any
---@param given any  the options of Host:get, and `per_host`
---@return fun(host: any, name: any): any
function host_downloads.getter(names, from, to, given)
  local options, per_host = given, nil
  if type(given) == "table" and not native.is_unknown(given) and given.per_host ~= nil then
    options, per_host = {}, given.per_host
    for name, value in pairs(given) do options[name] = value end
    options.per_host = nil
    if per_host ~= true then refuse("per_host is true or left out; to choose each path, use hosts:each") end
  end
  local root, directories
  if per_host or #names > 1 then
    native.stop_if_unknown(from)
    native.stop_if_unknown(to)
    -- Host:get reports invalid arguments.
    if type(from) == "string" and from ~= "" and type(to) == "string" and to:find("^[^~]") then
      root, directories = to:gsub("/+$", ""), directory_names(names)
      if downloads.target_of(root) == "file" then
        refuse(("%s is a file, but each host needs a directory in it; name a directory"):format(native.describe(to)))
      end
      make_with_parents(root)
    end
  end
  return function(host, name)
    local path = root and prepared_path(root .. "/" .. directories[name], from)
      or native.internal("ssh/into_directory").local_target(from, to, options)
    if root then downloads.of_groups[path] = to end
    local ok, result = native.pcall(host.get, host, from, path, options)
    if root then downloads.of_groups[path] = nil end
    if not ok then error(result, 0) end
    if not native.is_unknown(result) and type(result) == "table" then rawset(result, "path", path) end
    return result
  end
end

return host_downloads
