-- Guide 4.1, 4.2 and 7.2: brings the package of the new version to the first application server, and unpacks it there.
-- A package has about 20 GB, so it is sent in parts: after an interruption only the last one is sent again.
local machine = require "local"
local ops = require "ops"
local paths = require "tianqing.lib.paths"
local site = require "tianqing.site"

local M = {}

local MIB = 1024 * 1024

-- The one package of the version that is on the server already: {name, size}; or nil and why not.
local function find_there(world, version)
  local folder, found = paths.of(version).folder, {}
  if not world.first:exists(folder) then return nil, folder .. " does not exist" end
  for _, file in ipairs(world.first.ssh:list(folder, { match = "*" .. version .. "*", as_user = world.first.root })) do
    if file.type == "file" and file.name:find("%.tar") and not file.name:find("%.new$") then
      found[#found + 1] = { name = file.name, size = file.size }
    end
  end
  if #found == 1 then return found[1] end
  local names = ops.list.map(found, function(file) return file.name end)
  return nil, #found == 0 and folder .. " has no package" or ("%s has several: %s"):format(folder,
    table.concat(names, ", "))
end

--- Finds the package: `path` on this machine, or else on the first application server. Returns {name, path, size};
--- without `path` it is there already.
function M.find(ctx, world, version, path)
  return ctx:fact("package", function()
    if not path then
      local found, problem = find_there(world, version)
      return found or ctx:refuse("no package was given with --package, and " .. problem)
    end
    local name = path:match("[^/]*$")
    if not name:find(version, 1, true) or not name:find("%.tar") then
      ctx:refuse(("%s is not a package of version %s: the vendor's file names contain the version"):format(name,
        version))
    end
    return { name = name, path = path, size = machine.stat(path).size }
  end)
end

-- Prints why a package cannot be used, or nothing. Arguments: the package, and the name of a program in it or "".
local INSPECT = [[
command -v tar >/dev/null || exit 0
case $1 in /*) file=$1 ;; *) file=./$1 ;; esac
if ! list=$(tar -tf "$file" 2>&1); then
  echo "it is damaged or incomplete ($(printf '%s\n' "$list" | grep -E '^(tar|gzip):' | head -n 1))"
elif [ -n "$2" ] && ! printf '%s\n' "$list" | grep -q "/$2\$"; then
  echo "it has no $2"
fi]]

-- Returns {sha256, size}. Refused in here, nothing is recorded, and a resume reads the file that has replaced this one.
local function inspect(ctx, world, version, package, program)
  local path = package.path or paths.of(version).folder .. "/" .. package.name
  local command, options = { "sh", "-c", INSPECT, "sh", path, program or "" }, { timeout = site.times.unpack }
  local problem = (package.path and machine.read(command, options) or world.first:read(command, options)).stdout
  if problem ~= "" then
    ctx:refuse(("the package %s cannot be used: %s; replace the file, and resume"):format(path,
      problem:match("[^\n]*")))
  end
  if package.path then
    return { sha256 = machine.checksum(path, { timeout = site.times.upload }), size = machine.stat(path).size }
  end
  return { sha256 = world.first.ssh:checksum(path, { as_user = world.first.root, timeout = site.times.upload }) }
end

--- Reads the whole package, which takes minutes, and its checksum to `package.sha256`. Refuses a damaged one, and one
--- without a file named `program`, if that is given.
function M.read_checksum(ctx, world, version, package, program)
  local found = ctx:fact("checksum of the package", function()
    return inspect(ctx, world, version, package, program)
  end)
  package.sha256, package.size = found.sha256, found.size or package.size
end

-- Arguments: the folder with the parts, the whole file, MiB in a part, its SHA-256. Each part has its place by its
-- number, so that this can be called again after any interruption.
local JOIN = [[
for part in "$1"/part-*; do
  [ ! -e "$part" ] || {
    dd if="$part" of="$2.new" bs=1M seek=$((${part##*-} * $3)) conv=notrunc status=none
    rm "$part"
  }
done
if [ -e "$2.new" ]; then
  echo "$4  $2.new" | sha256sum --status -c - || {
    rm "$2.new"
    echo 'the package was changed while it was sent; abandon this run and begin anew' >&2
    exit 1
  }
  mv "$2.new" "$2"
fi
rmdir "$1"]]

local function upload_part(ctx, world, package, parts, number, count)
  ctx:step(("upload part %d of %d"):format(number + 1, count), {
    host = world.first.name,
    title = ("upload part %d of %d of %s"):format(number + 1, count, package.name),
    run = function()
      local part, size = machine.temp() .. "/part", ops.bytes(site.part_size) / MIB
      machine.run({ "dd", "if=" .. package.path, "of=" .. part, "bs=1M", ("skip=%d"):format(number * size),
        ("count=%d"):format(size), "status=none" }, { repeatable = true, timeout = site.times.upload })
      world.first.ssh:put(part, ("%s/part-%d"):format(parts, number),
        { as_user = world.first.root, mode = "0600", timeout = site.times.upload })
      machine.run({ "rm", "-f", part }, { repeatable = true })
    end,
    repeatable = true,
    retry = { times = 5, wait = "10s" },
    timeout = site.times.upload,
  })
end

local function upload(ctx, world, package, folder)
  -- With the checksum: parts of another package may be left.
  local target, parts = folder .. "/" .. package.name, folder .. "/.opshost-upload-" .. package.sha256:sub(1, 12)
  local is_there = ctx:fact("it is there", function()
    return world.first:exists(target) and world.first.ssh:checksum(target,
      { as_user = world.first.root, timeout = site.times.upload }) == package.sha256
  end)
  if is_there then return end
  ctx:step("make the folder", {
    host = world.first.name, subject = parts,
    trust_done = true,
    done = function() return world.first:exists(parts), parts end,
    run = function() world.first.ssh:mkdir(parts, { parents = true, as_user = world.first.root }) end,
  })
  local count = math.ceil(package.size / ops.bytes(site.part_size))
  for number = 0, count - 1 do upload_part(ctx, world, package, parts, number, count) end
  ctx:step("put the parts together", {
    host = world.first.name, subject = target,
    title = "join the uploaded parts of the package",
    trust_done = true,
    done = function() return world.first:exists(target) and not world.first:exists(parts), target end,
    run = function()
      world.first:run({ "sh", "-euc", JOIN, "sh", parts, target, ("%d"):format(ops.bytes(site.part_size) / MIB),
        package.sha256 }, { repeatable = true, timeout = site.times.upload })
    end,
    timeout = site.times.upload,
  })
end

--- Uploads the package, unless it is on the server. `package`: from `find`, with its checksum.
function M.upload(ctx, world, version, package)
  if package.path then ctx:group("upload", function() upload(ctx, world, package, paths.of(version).folder) end) end
end

-- Arguments: the package, its folder, a file that is there once all is unpacked, the installer, the SHA-256.
local UNPACK = [[
rm -f "$3"
tar -xf "$1" -C "$2"
[ -f "$4" ] || { echo "$1 has no $4 in it: it is no package for an upgrade" >&2; exit 1; }
echo "$5" >"$3"]]

--- `installer`: the path of a program that has to be in the package.
function M.unpack(ctx, world, version, package, installer)
  local where = paths.of(version)
  local mark = where.folder .. "/.opshost-unpacked"
  ctx:step("unpack the package", {
    host = world.first.name, subject = where.folder .. "/" .. package.name,
    title = ("unpack %s into %s"):format(package.name, where.folder),
    trust_done = true,
    done = function()
      local is_unpacked = (world.first:text(mark) or ""):match("%x*") == package.sha256
      return is_unpacked, is_unpacked and where.folder or "it is not unpacked"
    end,
    run = function()
      world.first:run({ "sh", "-euc", UNPACK, "sh", where.folder .. "/" .. package.name, where.folder, mark,
        installer, package.sha256 }, { repeatable = true, timeout = site.times.unpack })
    end,
    timeout = site.times.unpack,
  })
end

return M
