-- The volumes of containers on their host. What is in them outlives its container.
local lists = require "ark.lib.lists"
local site = require "ark.site"

local M = {}

-- Files of the host that every container gets hold no data of its own.
local NO_DATA = "^/etc/"

-- {source, target} of each volume, `source` being its folder on the host.
local function volumes_of(machine, container)
  local list = {}
  for _, mount in ipairs(container.mounts or {}) do
    local source, target = mount:match("^([^:]+):([^:]+)")
    if source and not source:find("^/") then
      source = ("%s/volumes/%s/_data"):format(machine.engine:info().DockerRootDir, source)
    end
    if source and not source:find(NO_DATA) then list[#list + 1] = { source = source, target = target } end
  end
  return list
end

--- Whether a container has a volume for data. `container`: from ark.lib.snapshot or ark.lib.run_scripts.
function M.has_any(container)
  -- One without a source is new for each container.
  local function keeps_data(mount) return mount:find("^[^:]+:[^:]") and not mount:find(NO_DATA) end
  return lists.find(container.mounts or {}, keeps_data) ~= nil
end

--- The path on the host of a path in a container; nil if it is in no volume.
function M.on_host(machine, container, path)
  local best
  for _, volume in ipairs(volumes_of(machine, container)) do
    local is_in = path == volume.target or path:sub(1, #volume.target + 1) == volume.target .. "/"
    if is_in and not (best and #best.target >= #volume.target) then best = volume end
  end
  return best and best.source .. path:sub(#best.target + 1) or nil
end

-- A disk that cannot be read ends with 2, because nothing is known of its files then.
local HAS_FILES = '[ -e "$0" ] || exit 1; files=$(ls -A "$0") || exit 2; [ -n "$files" ]'

local function has_files(machine, folder)
  return machine.ssh:read({ "sh", "-c", HAS_FILES, folder }, { as_user = site.docker.as_user, accept = { 0, 1 } })
    .exit_code == 0
end

--- Whether a folder of a container is in a volume, and has files there.
function M.has_files(machine, container, folder)
  local on_host = M.on_host(machine, container, folder)
  return on_host ~= nil and has_files(machine, on_host)
end

--- The same for a container that exists: what is in no volume is as old as the container itself, and counts as there.
function M.may_have_files(machine, container, folder)
  local on_host = M.on_host(machine, container, folder)
  return on_host == nil or has_files(machine, on_host)
end

--- Whether a container has data in any volume.
function M.has_data(machine, container)
  return lists.find(volumes_of(machine, container), function(one) return has_files(machine, one.source) end) ~= nil
end

return M
