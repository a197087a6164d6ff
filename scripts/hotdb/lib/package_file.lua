-- A vendor's package on this machine: what is in it, without unpacking it.
local machine = require "local"
local ops = require "ops"
local output = require "hotdb.lib.output"
local packages = require "hotdb.lib.package"
local site = require "hotdb.site"
local version = require "ops.version"

local M = {}

-- How long tar may take to go through a package.
local PATIENCE = "5m"

local function tar(words)
  local result, failure = ops.try(function() return machine.read(words, { timeout = PATIENCE }) end, { "local.exit" })
  if result then return result.stdout end
  return nil, failure.detail.stderr:match("[^\n]+") or failure.message
end

-- The third column of "tar -tv" is the size.
local function unpacked_size(path)
  local total = 0
  local text = machine.read({ "tar", "--numeric-owner", "-tvf", path }, { timeout = PATIENCE }).stdout
  for _, line in ipairs(output.lines("this machine", "tar -tv", text)) do
    total = total + tonumber(line:match("^%S+%s+%d+/%d+%s+(%d+)") or output.unknown("this machine", "tar -tv", line))
  end
  return total
end

--- Opens a package and checks that it is one, whole and of one program. Returns {path, name, program, version,
--- build_date, folder, size, unpacked_size, sha256}, or nil and the problem. The fields are plain data;
--- `package_file.text` takes the record.
function M.open(path)
  if not machine.exists(path) then return nil, path .. " does not exist" end
  local listed, problem = tar({ "tar", "-tf", path })
  if not listed then return nil, ("%s cannot be read to its end (%s); get the package again"):format(path, problem) end
  local package
  package, problem = packages.read(path, ops.text.lines(listed))
  if not package then return nil, problem end
  package.path, package.name = path, path:match("[^/]*$")
  package.size, package.unpacked_size = machine.stat(path).size, unpacked_size(path)
  package.sha256 = machine.checksum(path, { timeout = PATIENCE })
  return package
end

--- The content of a file in a package: "conf/server.xml"; nil: it has none.
function M.text(package, file)
  for _, prefix in ipairs { "", "./" } do
    local text = tar({ "tar", "-xOf", package.path, prefix .. package.folder .. "/" .. file })
    if text then return text end
  end
  return nil
end

-- The texts of packages that were read, by their checksum: reading them takes long.
local known_texts = {}

--- The texts of all files whose settings are carried over, by file name.
function M.texts(package)
  if known_texts[package.sha256] then return known_texts[package.sha256] end
  local texts = {}
  for _, about in ipairs(site.settings[package.program]) do texts[about.file] = M.text(package, about.file) end
  known_texts[package.sha256] = texts
  return texts
end

--- Where a package is uploaded to.
function M.copy_of(package) return site.work_folder .. "/" .. package.path:match("[^/]*$") end

--- Uploads a package to `path` on a host. Raises if its file has changed: a resume has to continue with the same one.
function M.upload(package, host, path)
  if machine.checksum(package.path, { timeout = PATIENCE }) ~= package.sha256 then
    error(package.path .. " has changed since the run began; put it back, or abandon the run and begin again", 0)
  end
  host:make_work_folder()
  host.ssh:put(package.path, path)
end

-- tar calls it for each file, which it gets as its input.
local CHECKSUM = [[printf '%s  %s\n' "$(sha256sum | cut -c -64)" "$TAR_FILENAME"]]

--- A name that tar prints, without the package's top folder.
function M.inside(package, name) return (name:gsub("^%./", ""):sub(#package.folder + 2):gsub("/$", "")) end

--- The SHA-256 of each file in a package: a list of {path, sum}.
function M.checksums(package)
  local text = machine.read({ "tar", "-xf", package.path, "--to-command=" .. CHECKSUM }, { timeout = PATIENCE }).stdout
  return ops.list.map(output.lines("this machine", "tar and sha256sum", text), function(line)
    local sum, name = line:match("^(%x+)  (.+)$")
    if not sum then output.unknown("this machine", "tar and sha256sum", line) end
    return { path = M.inside(package, name), sum = sum }
  end)
end

--- The other packages of the same program in a package's folder: a list of {path, version, build_date}.
function M.beside(package)
  local folder, list = package.path:match("^(.*)/[^/]*$") or ".", {}
  for _, file in ipairs(machine.list(folder)) do
    local about = packages.parse_name(file.name)
    if about and about.program == package.program and file.name ~= package.name then
      about.path = folder .. "/" .. file.name
      list[#list + 1] = about
    end
  end
  return list
end

--- Looks beside a package for the untouched one of the version that runs. Its defaults tell what the site has changed.
--- nil: there is none, or there are several builds and `from` has no build date.
function M.find_old(package, from)
  local date, found = version.parse(from).build_date, {}
  for _, about in ipairs(M.beside(package)) do
    if packages.numbers(about.version) == packages.numbers(from) then
      if date and about.build_date == date:sub(1, 8) then return M.open(about.path) end
      if not date or not about.build_date then found[#found + 1] = about.path end
    end
  end
  return #found == 1 and M.open(found[1]) or nil
end

return M
