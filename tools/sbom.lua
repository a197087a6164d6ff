-- opshost run tools/sbom.lua BUILD_FOLDER PROGRAM: writes BUILD_FOLDER/opshost.cdx.json, the parts list (SBOM) of a
-- static build, as CycloneDX. Run it in the Debian root of the build. All of it is read there: which files are in
-- opshost from the linker's map and from ninja's list of headers, whose they are and which version from dpkg, licences
-- from the packages' copyright files. GCC's are from conda's records.
-- PROGRAM is an opshost of the same commit that runs on this machine.
local data, machine, ops = require "data", require "local", require "ops"

local folder = ops.args[1]
local opshost = folder .. "/opshost"

local function output(argv, options) return machine.read(argv, options).stdout end
local function lines(text) return text:gmatch "[^\n]+" end

-- Archives of which opshost has members. The map also names archives that were searched in vain, further down.
local function archives()
  local found = {}
  for line in lines(machine.read_file(folder .. "/opshost.map")) do
    if line:find "^Discarded input" or line:find "^Memory Configuration" then break end
    found[line:match "^(/%S+%.a)%(" or ""] = true
  end
  found[""] = nil
  return found
end

-- Headers of other projects. Templates and inline functions of theirs are in opshost, too.
local function headers()
  local found = {}
  for line in lines(output { "ninja", "-C", folder, "-t", "deps" }) do
    found[line:match "^%s+(/usr/%S+)" or line:match "^%s+(/opt/%S+)" or ""] = true
  end
  found[""] = nil
  return found
end

local function sorted_names(set)
  local names = {}
  for name in pairs(set) do names[#names + 1] = name end
  table.sort(names)
  return names
end

-- The records of conda's packages, by the real paths of their files.
local conda_owners, conda_records = {}, {}
local gcc = output({ "g++", "-print-libgcc-file-name" }):match "^(/.-)/bin/%.%./"
for _, entry in ipairs(gcc and machine.list(gcc .. "/conda-meta", { match = "*.json" }) or {}) do
  local record = data.from_json(machine.read_file(entry.path))
  conda_records[record.name] = record
  for _, file in ipairs(record.files) do conda_owners[gcc .. "/" .. file] = record.name end
end

-- The packages that these files are from, as a set: "libssl-dev:amd64".
local function packages_of(files)
  local paths, packages = { "realpath", "--" }, {}
  for _, file in ipairs(sorted_names(files)) do paths[#paths + 1] = file end
  local search = { "dpkg-query", "--search", "--" }
  for path in lines(output(paths)) do
    if conda_owners[path] then packages[conda_owners[path]] = true else search[#search + 1] = path end
  end
  for line in lines(output(search)) do packages[line:match "^([^, ]+)[:,] "] = true end
  return packages
end

-- The licence of most of a package's files, if its copyright file is one that programs can read.
local function licence(package)
  local text = machine.read_file("/usr/share/doc/" .. package .. "/copyright")
  return text:match "^Format:" and ("\n" .. text):match "\nFiles: *%*%s.-\nLicen[sc]e: *([^\n]+)"
end

local function encoded(text) return (text:gsub("[^%w.:~@-]", function(c) return ("%%%02X"):format(c:byte()) end)) end

local release = machine.read_file("/etc/os-release"):match 'VERSION_ID="?([^"\n]+)'

local function conda_component(record)
  return {
    name = record.name,
    version = record.version,
    purl = ("pkg:conda/%s@%s?build=%s&channel=conda-forge&subdir=%s"):format(
      encoded(record.name), encoded(record.version), encoded(record.build), record.subdir),
    supplier = { name = "conda-forge" },
    licenses = { { expression = record.license } },
  }
end

local function debian_component(package)
  local name = package:match "^[^:]+"
  local format = "${Architecture}\n${Version}\n${source:Package}\n${source:Version}\n${Maintainer}\n${Homepage}\n"
  local found = {}
  for line in (output { "dpkg-query", "--show", "--showformat", format, package }):gmatch "([^\n]*)\n" do
    found[#found + 1] = line
  end
  local arch, version, source, source_version, maintainer, homepage = unpack(found)
  if source_version ~= version then source = source .. "@" .. source_version end
  local purl = ("pkg:deb/debian/%s@%s?arch=%s&distro=debian-%s&upstream=%s"):format(
    encoded(name), encoded(version), arch, release, encoded(source))
  local named = licence(name)
  return {
    name = name,
    version = version,
    purl = purl,
    supplier = { name = maintainer },
    licenses = named and { { license = { name = named } } } or nil,
    externalReferences = homepage ~= "" and { { type = "website", url = homepage } } or nil,
  }
end

local linked, included = packages_of(archives()), packages_of(headers())
local parts = {}
for name in pairs(included) do
  -- The kernel's headers have numbers and structures, nothing that runs. Scanners would report each flaw of the kernel.
  parts[name] = not name:find "^linux%-libc%-dev" and "templates and inline functions" or nil
end
for name in pairs(linked) do parts[name] = "linked" end

local components, refs = {}, {}
for i, name in ipairs(sorted_names(parts)) do
  local one = conda_records[name] and conda_component(conda_records[name]) or debian_component(name)
  one.type, one["bom-ref"], one.properties = "library", one.purl, { { name = "opshost:part", value = parts[name] } }
  components[i], refs[i] = one, one.purl
end

local version, commit = output({ ops.args[2], "version" }):match "^opshost (%S+) ?%(?([^)\n]*)"
-- A source archive has no history, and its files have the time of its commit.
local committed = output({ "git", "--git-dir=.git", "-c", "safe.directory=*", "log", "-1", "--format=%ct" },
  { accept = { 0, 128 } })
local date = os.date("!%Y-%m-%dT%H:%M:%SZ", tonumber(committed) or machine.stat("CMakeLists.txt").modified)
machine.write_file(folder .. "/opshost.cdx.json", data.to_json({
  bomFormat = "CycloneDX",
  specVersion = "1.5",
  version = 1,
  metadata = {
    timestamp = date,
    component = {
      type = "application",
      ["bom-ref"] = "opshost",
      name = "opshost",
      version = version,
      licenses = { { license = { id = "Apache-2.0" } } },
      hashes = { { alg = "SHA-256", content = machine.checksum(opshost) } },
      properties = { { name = "opshost:commit", value = commit } },
    },
  },
  components = components,
  dependencies = { { ref = "opshost", dependsOn = refs } },
}, { indent = 2 }) .. "\n")
print(("%s/opshost.cdx.json: %d packages"):format(folder, #components))
