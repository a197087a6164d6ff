-- Reads program and version from a package's name and content, and tells what a pair of versions allows. Versions are
-- texts such as "2.5.4-ga-20190805"; `ops.version` compares them.
local ops = require "ops"
local site = require "hotdb.site"
local version = require "ops.version"

local M = {}

-- First versions with a property. Versions before it do without.
M.since = {
  -- Node and platform run on Java 8, older ones on Java 7.
  java_8 = "2.5.6",
  -- The node's licence is the vendor's own; licences of older versions are worthless in it.
  own_licence = "2.5.6",
  -- The node's folder may have an NDB SQL service in it.
  ndb_sql = "2.5.3",
  -- The platform changes its own database when it starts. Nodes never do.
  platform_migration = "2.5.3",
}

-- Ways to upgrade nodes. `from`: the versions that it can start from. `builds`: the first build date that it can start
-- from, for single versions.
M.forms = {
  ["single node"] = {},
  ["pair with downtime"] = {},
  ["pair without downtime"] = {},
  ["cluster with downtime"] = {},
  ["cluster without downtime"] = { from = ">= 2.5.1", builds = { ["2.5.1"] = "20190821", ["2.5.3"] = "20190821" } },
}

-- The first `count` numbers of a version, without pre-release, build date and revision: "2.5.4".
local function numbers(text, count)
  local list = {}
  for i, number in ipairs(version.parse(text).numbers) do
    if not count or i <= count then list[i] = number end
  end
  return table.concat(list, ".")
end
M.numbers = numbers

--- Whether a version has a property of `package.since`.
function M.has(property, text)
  local first = M.since[property] or error(("hotdb.package.since has no %q"):format(property), 0)
  return version.fits(numbers(text), ">= " .. first)
end

local function is_build_date(digits)
  local month, day = tonumber(digits:sub(5, 6)), tonumber(digits:sub(7, 8))
  return digits:find("^20") and month >= 1 and month <= 12 and day >= 1 and day <= 31
end

-- The version behind a program's name: "hotdb-server-2.5.4-ga-20190805". `build_date` is nil if it has none.
local function parse_version(text)
  if not text:find("^%d[%w.-]*$") or not ops.try(function() return version.parse(text) end, { "version.syntax" }) then
    return nil
  end
  local digits = text:match("%-(%d%d%d%d%d%d%d%d)%f[%D]")
  if digits and not is_build_date(digits) then return nil end
  return text, digits
end

local function program_of(name)
  for program, about in pairs(site.programs) do
    -- The vendor writes both "hotdb-backup" and "hotdb_backup".
    if name:sub(1, #about.folder):gsub("_", "-") == about.folder:gsub("_", "-") then
      return program, name:sub(#about.folder + 1)
    end
  end
  return nil
end

--- Parses "hotdb-server-2.5.4-ga-20190805.tar.gz", with or without a path in front, to {program, version, build_date}.
--- `program` is its name in `site.programs`. Returns nil and the problem for other names.
function M.parse_name(file)
  local name = file:match("[^/]*$")
  local stem = name:match("^(.+)%.tar%.gz$") or name:match("^(.+)%.tgz$") or name:match("^(.+)%.tar$")
  if not stem then return nil, name .. " is not a package: its name does not end with .tar.gz, .tgz or .tar" end
  local program, rest = program_of(stem)
  if not program then
    return nil, name .. " is not a HotDB package; the name of a compute node's package begins with hotdb-server-"
  end
  local text, build_date = parse_version(rest:match("^%-(.+)$") or "")
  if not text then
    return nil, name .. " does not contain the version; give the file the name that the vendor gave it, such as "
      .. site.programs[program].folder .. "-2.5.4-ga-20190805.tar.gz"
  end
  return { program = program, version = text, build_date = build_date }
end

-- The one folder that all entries of an archive are in.
local function top_folder(entries)
  local top
  for _, entry in ipairs(entries) do
    local path = entry:gsub("^%./+", "")
    if path:find("^/") or ("/" .. path .. "/"):find("/../", 1, true) then
      return nil, ("its entry %q leads out of the folder that it is unpacked in"):format(entry)
    end
    local first, rest = path:match("^([^/]+)(.*)$")
    if first and first ~= "." then
      if top and top.name ~= first then return nil, ("it has %s beside %s at its top"):format(first, top.name) end
      top = top or { name = first }
      top.is_folder = top.is_folder or rest ~= ""
    end
  end
  if not top then return nil, "it is empty" end
  if not top.is_folder then return nil, ("it has only the file %s in it"):format(top.name) end
  return top.name
end

-- Whether the version in the folder's name, if there is one, is that of the file's name.
local function folder_problem(folder, package)
  local program, rest = program_of(folder)
  if program ~= package.program then
    return ("its top folder is %s instead of %s"):format(folder, site.programs[package.program].folder)
  end
  if rest == "" then return nil end
  local text, build_date = parse_version(rest:match("^[-_](.+)$") or "")
  local is_same = text and version.compare(numbers(text), numbers(package.version)) == 0
    and (not build_date or not package.build_date or build_date == package.build_date)
  if is_same then return nil end
  return ("its top folder is %s, which is not version %s"):format(folder, package.version)
end

--- Parses a package's file name, and checks that its content is that program. `entries`: the paths in the archive, as
--- `tar -t` lists them. Returns {program, version, build_date, folder}, or nil and the problem.
function M.read(file, entries)
  local package, problem = M.parse_name(file)
  if not package then return nil, problem end
  local folder
  folder, problem = top_folder(entries)
  problem = problem or folder_problem(folder, package)
  if problem then return nil, ("%s: %s; get the package again"):format(file:match("[^/]*$"), problem) end
  package.folder = folder
  return package
end

--- Whether only the build dates could order two versions, and one of them is not known.
function M.is_order_unknown(from, to)
  local one, other = version.parse(from), version.parse(to)
  return numbers(from) == numbers(to) and one.pre_release == other.pre_release
    and not (one.build_date and other.build_date)
end

--- Whether the version `to` is later than `from`. Returns a boolean and what was seen.
function M.is_later(from, to)
  local one, other = version.parse(from), version.parse(to)
  if M.is_order_unknown(from, to) and (one.build_date == nil) ~= (other.build_date == nil) then
    local unknown = one.build_date and to or from
    return false, ("the build date of %s is not known; give the version with it, as in %s-20190805"):format(unknown,
      unknown)
  end
  local order = version.compare(from, to)
  if order == 0 then return false, ("%s is the version that runs"):format(to) end
  if order > 0 then return false, ("%s is older than %s, which runs"):format(to, from) end
  return true, ("from %s to %s"):format(from, to)
end

local function can_start_from(name, form, from)
  if form.from and not version.fits(numbers(from), form.from) then
    return false, ("%s: it needs a version %s, and %s runs"):format(name, form.from, from)
  end
  local first = form.builds and form.builds[numbers(from, 3)]
  if not first then return true end
  local build_date = version.parse(from).build_date
  if build_date and build_date:sub(1, 8) >= first then return true end
  local runs = build_date and from .. " runs" or ("%s without a known build date runs; put its package beside the new "
    .. "one, or use --from %s-YYYYMMDD"):format(from, from)
  return false, ("%s: it needs a build of %s from %s on, and %s"):format(name, numbers(from, 3), first, runs)
end

--- Whether nodes of version `from` can be upgraded to `to` in this form, which is a name in `package.forms`. Returns a
--- boolean and what was seen. The SQL of the upgrade has its own rule for those without downtime
--- (`hotdb.lib.sql_rule`). `is_confirmed`: a person decides about two builds whose order is unknown.
function M.allows(name, from, to, is_confirmed)
  local form = M.forms[name] or error(("hotdb.package.forms has no %q"):format(name), 0)
  local later, seen = M.is_later(from, to)
  if not later and not (is_confirmed and M.is_order_unknown(from, to)) then return false, seen end
  local can_start, problem = can_start_from(name, form, from)
  return can_start, problem or seen
end

return M
