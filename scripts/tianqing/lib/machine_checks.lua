-- Checks of the machines before an upgrade: room on their disks, and their clocks.
local data = require "data"
local ops = require "ops"
local paths = require "tianqing.lib.paths"
local site = require "tianqing.site"
local site_access = require "tianqing.lib.site_access"
local versions = require "tianqing.lib.versions"

local M = {}

-- Above this share of the disk the kubelet deletes images: the guide's number, or the machine's own if that is lower.
local function most_used_percent(machine)
  local text = machine:text(site.kubelet_config)
  local own = text and data.from_yaml(text, { file = site.kubelet_config }).imageGCHighThresholdPercent
  return math.min(site.most_used_percent, own or site.most_used_percent)
end

-- What a package of this size still adds to the disk of the machine that gets it: its file, and what is unpacked from
-- it, which is at least as much. A part may be there.
local function package_room(machine, size)
  local folder = paths.of(versions.target).folder
  local used = machine:exists(folder) and machine:read({ "du", "-sB1", folder }).stdout:match("^%d+") or 0
  return math.max(0, 2 * size - tonumber(used))
end

local function check_images(ctx, world, package_size)
  ctx:require("the application servers have room for the new images", function()
    return site_access.all_hold(world.app, function(machine)
      local disk, limit, more = machine:disk(site.data), most_used_percent(machine), ops.bytes(site.upgrade_size)
      if machine == world.first then more = more + package_room(machine, package_size) end
      -- As the kubelet counts: what the file system reserves for root is in use.
      local percent = 100 * (disk.size - disk.free + more) / disk.size
      if percent < limit then return nil end
      return ("%s would be %d %% full with %dGiB more, and from %d %% on the kubelet deletes images"):format(site.data,
        math.ceil(percent), math.ceil(more / ops.bytes "1GiB"), limit)
    end)
  end)
end

-- The guide does not say which machine writes the backup. The one that has the data has to have room.
local function check_backup(ctx, world, folder)
  if not folder:find("^/") then ctx:refuse("--backup takes an absolute path", folder) end
  ctx:require("there is room for the backup", function()
    local has_data = false
    local holds, seen = site_access.all_hold(world.all, function(machine)
      if not machine:exists(site.mongo_data) then return nil end
      has_data = true
      -- The folder may be a link to another disk, which -D follows.
      local size = tonumber(machine:read({ "du", "-sDB1", site.mongo_data }, { timeout = "10m" }).stdout:match("^%d+"))
      local free = machine:disk(folder).free
      if size < free then return nil end
      return ("%s has %s, and %s only %s free"):format(site.mongo_data, ops.size_text(size), folder,
        ops.size_text(free))
    end)
    if has_data then return holds, seen end
    return false, ("no machine of the inventory has %s; correct the inventory, or mongo_data in tianqing.site"):format(
      site.mongo_data)
  end)
end

local function check_clocks(ctx, world)
  ctx:require("all machines have the same time", function()
    local zones, names = {}, {}
    local holds, seen = site_access.all_hold(world.all, function(machine)
      local offset, exactness, zone = machine:clock()
      local named = zones[zone]
      if not named then names[#names + 1] = zone end
      -- The machines answer in any order.
      if not named or machine.name < named then zones[zone] = machine.name end
      if math.abs(offset) <= ops.seconds(site.times.clocks) + exactness then return nil end
      return ("its clock is %.1f s %s that of this machine; synchronise it first"):format(math.abs(offset),
        offset > 0 and "ahead of" or "behind")
    end)
    if #names <= 1 or not holds then return holds, seen end
    table.sort(names)
    for i, zone in ipairs(names) do names[i] = zone .. " on " .. zones[zone] end
    return false, "different time zones: " .. table.concat(names, ", ")
  end)
end

--- Checks all machines. `backup`: the folder that the installer writes its backup to; nil: none. `package_size`: bytes
--- of the new version's package.
function M.run(ctx, world, backup, package_size)
  check_images(ctx, world, package_size)
  if backup then check_backup(ctx, world, backup) end
  check_clocks(ctx, world)
end

return M
