-- Tells by its files which version of a program is installed: no command does for the platform, backup programs,
-- listeners, and compute nodes that are switched off.
local package_file = require "hotdb.lib.package_file"
local packages = require "hotdb.lib.package"
local version = require "ops.version"

local M = {}

-- Folders whose files the site or the program changes.
local CHANGED = { bin = true, conf = true, keys = true, logs = true, run = true }

-- Results of `checksums` by the checksum of their package: reading one takes long, and there may be many hosts.
local known = {}

-- The files of a package that tell its version, as `sha256sum --check` reads them.
local function checksums(package)
  if known[package.sha256] then return known[package.sha256] end
  local lines = {}
  for _, file in ipairs(package_file.checksums(package)) do
    if not CHANGED[file.path:match("^[^/]+")] then lines[#lines + 1] = ("%s  %s\n"):format(file.sum, file.path) end
  end
  known[package.sha256] = table.concat(lines)
  return known[package.sha256]
end

--- Whether a program is installed from this package, a record of `hotdb.lib.package_file`: all files that only the
--- vendor changes are the same. nil: it has no such files.
function M.is(program, package)
  local wanted = checksums(package)
  if wanted == "" then return nil end
  local command = { "sh", "-c", 'cd "$1" || exit 1; sha256sum --check --status', "sh", program.folder }
  local check = program.machine:read(command, { stdin = wanted, accept = { 0, 1 }, timeout = "5m" })
  return check.exit_code == 0
end

--- The package that a program was installed from, if it is beside the new one; nil: none of them is.
--- `numbers`: its version without a build date, if that is known.
function M.find_package(program, new, numbers)
  for _, about in ipairs(package_file.beside(new)) do
    local own = packages.numbers(about.version)
    if own == (numbers or own) and version.compare(own, packages.numbers(new.version)) <= 0 then
      local package = package_file.open(about.path)
      if package and M.is(program, package) then return package end
    end
  end
  return nil
end

--- Tells the version of a program by its files: {version, is_new, package}. `is_new`: they are those of the package
--- `new`. `package`: the older one that has them. `given`: the version that a person has named, for files that no
--- package has. Returns nil and the problem if nothing tells it.
function M.find_version(program, new, given)
  if M.is(program, new) then return { version = new.version, is_new = true } end
  local package = M.find_package(program, new)
  if package then return { version = package.version, package = package } end
  if given then return { version = given } end
  return nil, ("cannot determine the version of the %s on %s: no package beside %s has its files. Put its package "
    .. "there, or name it with --from VERSION"):format(program.title, program.name, new.name)
end

return M
