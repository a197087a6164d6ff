-- opshost run --inventory FILE ark.deployment.registry --target HOST --root FOLDER --packages base.tar.gz,mq.tar.gz:
-- fills the image registry of a client host that has no outside access. The packages are in that folder, or have an
-- absolute path. They are unpacked oldest first, so that tags point to the newest images, and each once.
local content = require "ark.lib.deployment.registry_content"
local inventory = require "ops.inventory"
local ops = require "ops"
local packages = require "ark.lib.deployment.registry_packages"
local procedure = require "ops.procedure"
local shared = require "shared.machine"
local site = require "ark.deployment.site"
local site_access = require "ark.lib.site_access"
local param = procedure.param

local Machine = shared.new_class()

local function read_package(ctx, machine, path)
  if not machine:exists(path) then ctx:refuse(("%s does not exist on %s"):format(path, machine.name)) end
  local listed = machine:read({ "bash", "-c", packages.NEWEST_TAG, path }, { timeout = site.times.unpack }).stdout
  local date, above = packages.read_tag(listed)
  if not date then ctx:refuse(path .. " is not an image package: it has no tag below docker/registry/v2") end
  return {
    path = path, name = path:match("[^/]*$"), size = machine.ssh:stat(path, { as_user = machine.root }).size,
    date = date, above = above,
  }
end

local function mark_of(root, package) return ("%s/.opshost/%s"):format(root, package.name) end

-- The packages, oldest first.
local function read_packages(ctx, machine, p)
  local list, marks = {}, ""
  for i, name in ipairs(p.packages) do
    list[i] = read_package(ctx, machine, name:find("^/") and name or p.root .. "/" .. name)
  end
  packages.sort(list)
  for _, package in ipairs(list) do package.is_unpacked = machine:text(mark_of(p.root, package)) == package.mark end
  if machine:exists(p.root .. "/.opshost") then
    marks = machine:read({ "find", p.root .. "/.opshost", "-type", "f", "-exec", "cat", "{}", "+" }).stdout
  end
  local covered = packages.covered(list, marks)
  if #covered > 0 then
    ctx:refuse(("older tags would replace those of the newer package %s, which is already unpacked; add it to "
      .. "--packages")
      :format(table.concat(covered, ", ")))
  end
  return list
end

-- Arguments: the package, the folder of the registry, the folder above the registry's in the package and its depth, the
-- file for the mark, the mark. Meanwhile it is known that the package was begun, and how new it is.
local UNPACK = [[
mkdir -p "$(dirname "$5")"
printf 'unpacking\n%s' "$6" >"$5"
tar -xf "$1" -C "$2" --strip-components="$4" ${3:+"$3"}
printf '%s' "$6" >"$5"]]

local function depth_of(folder) return tostring(select(2, folder:gsub("[^/]+", ""))) end

local function unpack_package(ctx, machine, root, package)
  local mark = mark_of(root, package)
  ctx:step("unpack " .. package.name, {
    trust_done = true,
    done = function() return machine:text(mark) == package.mark, mark end,
    run = function()
      machine:run({ "sh", "-euc", UNPACK, "sh", package.path, root, package.above, depth_of(package.above), mark,
        package.mark }, { repeatable = true, timeout = site.times.unpack })
    end,
    timeout = site.times.unpack,
  })
end

-- tar replaces a link to a folder by a folder: the images behind it would be lost to the registry.
local LINKS = [[for path; do [ ! -L "$path" ] || echo "$path"; done]]

local function check_links(ctx, machine, root)
  local folder = root .. "/docker"
  local command = { "sh", "-c", LINKS, "sh", folder, folder .. "/registry", folder .. "/registry/v2" }
  local links = machine:read(command).stdout
  if links ~= "" then
    ctx:refuse(("%s is a link, which tar would replace by a folder; mount the disk there instead"):format(
      links:match("[^\n]+")))
  end
end

local function check_room(ctx, machine, root, list)
  ctx:require("there is room for the images", function()
    local needed = 0
    for _, package in ipairs(list) do
      if machine:text(mark_of(root, package)) ~= package.mark then needed = needed + package.size end
    end
    local free = machine:disk(root .. "/docker").free
    return free >= needed, ("%s has %s free, and the packages need %s"):format(root, ops.size_text(free),
      ops.size_text(needed))
  end, { recheck = false })
end

-- Whether the registry has all that is on its disk.
local function has_all(machine, root, url)
  local folder = root .. "/docker/registry/v2/repositories"
  if not machine:exists(folder) then return false, folder .. " does not exist" end
  local tags = content.tags(machine:read({ "find", folder, "-path", "*/_manifests/tags/*/current", "-prune" }).stdout)
  local missing, failure = ops.try(function()
    return content.missing(url, { via = machine.ssh, proxy = "none" }, tags)
  end, { "http.*" })
  if failure then
    return false, failure.message .. "; the registry starts with the base platform, so run this again after that"
  end
  return #missing == 0, #missing == 0 and ("%d images"):format(#tags) or table.concat(missing, "; ")
end

local function run(ctx, p)
  local host = site_access.host(ctx, ctx:fact("hosts", inventory.hosts), p.target)
  local machine = shared.open(Machine, host)
  if machine:exists(p.root .. "/data/docker/registry") then
    ctx:refuse(("%s/data has images that were unpacked by hand. The registry does not read them there, and they may "
      .. "be the only copy. Move the content of %s/data to %s, then run this again"):format(p.root, p.root, p.root))
  end
  check_links(ctx, machine, p.root)
  local list = ctx:fact("packages", function() return read_packages(ctx, machine, p) end)
  ctx:section("deployment 7.1", {
    deviation = "The guide unpacks into data/ and moves its content up. This unpacks in place, oldest package first.",
  }, function()
    check_room(ctx, machine, p.root, list)
    for _, package in ipairs(list) do unpack_package(ctx, machine, p.root, package) end
    ctx:wait("the registry has all images", function()
      return has_all(machine, p.root, "http://127.0.0.1:" .. p.port)
    end, { timeout = site.times.registry })
  end)
end

return procedure.define {
  summary = "Fill the image registry of an Ark site without internet access",
  source = "Ark deployment guide 7.1",
  command_timeout = "60s",
  params = {
    target = param.host { doc = "the client host, which has the registry" },
    root = param.string { doc = "folder of the registry: registry_dir in ark.properties" },
    packages = param.strings { doc = "packages of images on that host" },
    port = param.integer { default = 80, doc = "port of the registry" },
  },
  uses = { ssh = "change", http = "observe" },
  run = run,
}
