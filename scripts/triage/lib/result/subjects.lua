-- Resolves what a finding names: an address to a host of the site, a port or socket to its unit, a file to its mount.
local list = require "ops.list"

local subjects = {}

---@param address string
---@return boolean
function subjects.is_loopback(address)
  return address:find("^127%.") ~= nil or address == "::1" or address == "localhost"
end

--- /var/run is a link to /run, and programs name either.
---@param subject string
---@return string
function subjects.canonical(subject) return (subject:gsub("^socket:/var/run/", "socket:/run/")) end

--- The unit of a cgroup, or its container.
---@param path string
---@return string?
function subjects.of_cgroup(path)
  local id = path:match("/docker[/-](" .. ("%x"):rep(12) .. ")")
  local unit = (path .. "/"):match(".*/([^/]+%.service)/")
  return id and "container:" .. id or unit and "unit:" .. unit or nil
end

--- A process that the survey has listed as a suspect: its unit or container, and the process itself.
---@param host triage.Host
---@param pid string
---@return string[]
function subjects.of_process(host, pid)
  for _, line in ipairs(host.survey.lines.cgroup) do
    local owner = line:match("^%d+") == pid and subjects.of_cgroup(line)
    if owner then return { owner, "process:" .. pid } end
  end
  return { "process:" .. pid }
end

---@param host triage.Host
---@param path string
---@return string?
local function mount_of(host, path)
  local found
  for _, mount in ipairs(host.reachable and require("triage.checks.host.mounts").of(host) or {}) do
    local prefix = mount.path:gsub("/?$", "/", 1)
    if (path .. "/"):sub(1, #prefix) == prefix and #mount.path > #(found or "") then found = mount.path end
  end
  return found and "mount:" .. found
end

--- A subject, and what it belongs to. The last entry is the whole: the unit, if that is known.
---@param host triage.Host?  nil for a cluster
---@param subject string
---@return string[]
function subjects.with_owners(host, subject)
  local all = { subjects.canonical(subject) }
  if not host then return all end
  if subject:find("^file:") then return { subject, mount_of(host, subject:sub(6)) } end
  for _, one in ipairs(host.listeners or {}) do
    local place = one.port and "port:" .. one.port or subjects.canonical("socket:" .. one.socket)
    -- The port of docker-proxy belongs to a container, not to the engine.
    if place == all[1] and one.pid and one.process ~= "docker-proxy" then
      return { place, "process:" .. one.pid, one.unit and "unit:" .. one.unit }
    end
  end
  return all
end

---@param host triage.Host
---@param name string
---@return boolean
local function is_known_as(host, name)
  local own = host.reachable and host.survey.files["/proc/sys/kernel/hostname"]
  return name == host.name or name == host.address or name == own
    or host.reachable and list.contains(host.survey.lines.address, name)
end

--- The host that `from` reaches at an address. nil: none of the site, or several, as for the bridge of Docker.
---@param site triage.Site
---@param from triage.Host?
---@param address string
---@return triage.Host?
function subjects.host_at(site, from, address)
  if subjects.is_loopback(address) or address == "0.0.0.0" or from and is_known_as(from, address) then return from end
  local found = list.filter(site.hosts, function(host) return is_known_as(host, address) end)
  return not found[2] and found[1] or nil
end

--- The parts of "address:10.0.0.5:3306" or "address:[::1]:80".
---@param need string
---@return string? address
---@return string? port
function subjects.split(need)
  return need:match("^address:%[?(.-)%]?:(%d+)$")
end

return subjects
