-- The machines that the deployment guide recommends (3.1.1, 3.1.2), as checks of ark.lib.deployment.requirements. A
-- site can run on less, so all but the kernel only warn.
local site = require "ark.deployment.site"
local version = require "ops.version"

local M = {}

-- The kernel and the file system keep a part of the nominal size for themselves.
local USABLE = 0.9

---@param host any
---@param world any
---@return {cores: integer, memory: number, disk: number?}
local function recommended(host, world)
  for _, group in ipairs(world.about.mode == "physical" and host.groups or {}) do
    if group == site.groups.arms then return site.hardware.arms end
  end
  return site.hardware[world.about.mode]
end

---@param seen number?
---@param wanted number
---@param share number of `wanted` that is enough
---@param unit string
---@return string, string?
local function at_least(seen, wanted, share, unit)
  if not seen then return "warn", "unknown" end
  if seen >= wanted * share then return "ok" end
  return "warn", ("%.0f of %d %s"):format(seen, wanted, unit)
end

---@param host any
---@param world any
---@return string, string?
function M.cores(host, world) return at_least(host.seen.cores, recommended(host, world).cores, 1, "cores") end

---@param host any
---@param world any
---@return string, string?
function M.memory(host, world)
  local kib = host.seen.memory_kib
  return at_least(kib and kib / 2 ^ 20, recommended(host, world).memory, USABLE, "GiB")
end

---@param host any
---@return string, string?
function M.disk(host)
  local kib = host.seen.disk_kib
  return at_least(kib and kib / 2 ^ 20, site.hardware.virtual.disk, USABLE, "GiB")
end

---@param host any
---@return string, string?
function M.kernel(host)
  local number = (host.seen.kernel or ""):match("^%d+%.%d+")
  if not number then return "warn", "unknown" end
  return version.compare(number, site.hardware.kernel) >= 0 and "ok" or "fail", host.seen.kernel
end

--- Before the installation a host may have neither program.
---@param host any
---@return string, string?
function M.versions(host)
  local differences, is_installed = {}, false
  for _, program in ipairs { "docker", "openvswitch" } do
    local text, wanted = host.seen[program], site.hardware[program]
    local number = text and (text:match("%d+%.%d+%.%d+") or "unknown")
    is_installed = is_installed or number ~= nil
    if number and number ~= wanted then
      differences[#differences + 1] = ("%s %s instead of %s"):format(program, number, wanted)
    end
  end
  if #differences > 0 then return "warn", table.concat(differences, ", ") end
  return is_installed and "ok" or "-"
end

return M
