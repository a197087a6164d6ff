-- What is checked and reported before a container is replaced, by Container:recreate or by ensure.container: its
-- owner, its files outside of mounts, and the containers that depend on it.
local native = ...

local step_kind = native.internal("step_kind")
local text = native.internal("front/text")
local timestamp = native.internal("calendar").seconds
local waiting = native.internal("waiting")

local hidden = native.hidden("docker")

local replacement = {}

-- Programs expect these directories to be empty at a start.
local SCRATCH = { "/tmp", "/var/tmp", "/run", "/var/run", "/var/lock", "/var/cache" }
-- The engine creates these mount points in each container.
local ENGINE_PATHS = { "/dev", "/sbin/docker-init", "/usr/sbin/docker-init", "/etc/hosts", "/etc/hostname",
  "/etc/resolv.conf", "/etc/mtab" }
local SECRETS = "/run/secrets"
local DELETED = 2
local MOST_EXAMINED, MOST_SHOWN = 40, 5
-- In seconds. The engine compares the whole file system with the image.
local LISTING_TIMEOUT = 20
-- In seconds: Compose may run on a machine with another time than the engine's.
local CLOCK_SKEW = 300
local IGNORE_OWNER = ", or set ignore_owner = true"
local NAMESPACES = { NetworkMode = "network", IpcMode = "IPC namespace", PidMode = "PID namespace" }

---@param value any
---@return table
local function table_of(value) return type(value) == "table" and value or {} end

---@param paths string[]
---@return string
local function shown(paths)
  local count = math.min(#paths, MOST_SHOWN)
  local quoted = text.map({ unpack(paths, 1, count) }, function(path) return native.describe(path) end)
  return table.concat(quoted, ", ") .. (#paths > count and (" and %d more"):format(#paths - count) or "")
end

---@class docker.Owner
---@field title string
---@field is_compose boolean?
---@field remedy string

---@param inspected table
---@return docker.Owner?
function replacement.owner(inspected)
  local labels = table_of(table_of(inspected.Config).Labels)
  -- An image that Compose has built passes the project's label on to any container. Compose looks for the hash.
  if labels["com.docker.compose.config-hash"] and labels["com.docker.compose.oneoff"] ~= "True" then
    return { is_compose = true, remedy = "Change the Compose file and run `docker compose up -d`",
      title = ("the Compose service %s of the project %s"):format(
        native.describe(labels["com.docker.compose.service"]), native.describe(labels["com.docker.compose.project"])) }
  elseif labels["com.docker.swarm.task.id"] then
    return { title = "the Swarm service " .. native.describe(labels["com.docker.swarm.service.name"]),
      remedy = "Use `docker service update`" }
  elseif labels["io.kubernetes.pod.uid"] then
    return { title = "the Kubernetes pod " .. native.describe(labels["io.kubernetes.pod.name"]),
      remedy = "Change the pod's workload" }
  end
  return nil
end

--- Why the owner would run two containers on the same volumes. The labels that it knows a container by cannot change.
---@param owner docker.Owner?
---@param keeps_old boolean?
---@return string?
function replacement.conflict(owner, keeps_old)
  if not owner or owner.is_compose and not keeps_old then return nil end
  return ("it belongs to %s, %s on the same volumes"):format(owner.title, owner.is_compose
    and "and so would the old container that is kept: `docker compose start` would run both"
    or "which would start another container")
end

---@param path string
---@param directories string[]
---@return boolean
local function is_below(path, directories)
  for _, directory in ipairs(directories) do
    if text.starts(path .. "/", directory:gsub("/*$", "") .. "/") then return true end
  end
  return false
end

---@param path string
---@return boolean
local function is_scratch(path) return is_below(path, SCRATCH) and not is_below(path, { SECRETS }) end

--- The added and changed paths outside of mounts, without their parents. Configuration files tend to come first.
---@param changes table[]
---@param inspected table
---@return string[]
local function own_paths(changes, inspected)
  local mounted = text.map(table_of(inspected.Mounts), function(mount) return mount.Destination end)
  text.append(text.append(mounted, text.keys(table_of(table_of(inspected.HostConfig).Tmpfs))), ENGINE_PATHS)
  local is_parent, rank = {}, {}
  for _, change in ipairs(changes) do is_parent[change.Path:match("^(.*)/") or ""] = true end
  local paths = text.map(changes, function(change)
    local path = change.Path
    rank[path] = select(2, path:gsub("/", "")) + (is_scratch(path) and 1000 or 0)
    return change.Kind ~= DELETED and not is_parent[path] and not is_below(path, mounted) and path
  end)
  table.sort(paths, function(a, b) return rank[a] < rank[b] or rank[a] == rank[b] and a < b end)
  return paths
end

--- Nothing records which files Compose has copied into a container. It sends them in an archive just before a start,
--- so their times are whole seconds, unlike those of files that a program writes.
---@param info table  FileInfo
---@param inspected table
---@return boolean
local function is_from_compose(info, inspected)
  local created = timestamp(inspected.Created) or 0
  local started = math.max(timestamp(table_of(inspected.State).StartedAt) or 0, created)
  return info.type == "file" and (is_below(info.path, { SECRETS })
    or info.modified % 1 == 0 and created - CLOCK_SKEW <= info.modified and info.modified <= started + CLOCK_SKEW)
end

---@param container any
---@param inspected table
---@param is_compose boolean?
---@return string[] lost
---@return string[] injected  those that Compose has copied into it
local function own_files(container, inspected, is_compose)
  local lost, injected = {}, {}
  for i, path in ipairs(own_paths(table_of(hidden["Container:read_changes"](container)), inspected)) do
    -- A running program may have deleted it since.
    local is_examined = i <= MOST_EXAMINED and (is_compose or not is_scratch(path))
    local info = is_examined
      and waiting.try(function() return container:stat(path) end, { "docker.not_found", "docker.in_memory" })
    if info and is_compose and is_from_compose(info, inspected) then
      injected[#injected + 1] = path
    elseif not is_scratch(path) and (not is_examined or info and info.type ~= "directory") then
      lost[#lost + 1] = path
    end
  end
  return lost, injected
end

--- A refusal must not block an undo or a clean-up.
---@return boolean
local function is_reverting() return step_kind.reverts(native.step_path() or "") end

--- Decides about the old container, and warns of what the new one lacks and of what the owner will do.
---@param container any
---@param inspected table
---@param options { keep_old: boolean?, ignore_owner: boolean?, has_changes: boolean? }
---@return string?  why it must not be replaced; then there are no warnings
---@return boolean?  true: it has to be kept, although `keep_old` does not say so
function replacement.review(container, inspected, options)
  local name, owner = inspected.Name:gsub("^/", ""), replacement.owner(inspected)
  local function warn(message) native.warn(("container %s: %s"):format(name, message)) end
  local conflict = replacement.conflict(owner, options.keep_old)
  if owner and conflict and not options.ignore_owner then return conflict .. ". " .. owner.remedy .. IGNORE_OWNER end
  local in_time, lost, injected = waiting.try(function()
    return waiting.bounded(LISTING_TIMEOUT, own_files, container, inspected, owner and owner.is_compose)
  end, { "docker.*" })
  local unlisted = not in_time and ("its files outside of mounts could not be listed (%s)"):format(
    lost and lost.message or "no answer within " .. native.duration_text(LISTING_TIMEOUT))
  if unlisted then lost, injected = {}, {} end
  if owner and injected[1] and not options.ignore_owner then
    return ("it belongs to %s, and a new one would lack the configs or secrets that were copied into it: %s. %s%s")
      :format(owner.title, shown(injected), owner.remedy, IGNORE_OWNER)
  end
  local is_needed = options.keep_old == nil and (unlisted or lost[1]) and true or nil
  if is_needed and owner and owner.is_compose and not is_reverting() then
    local reason = unlisted or ("it has the only copy of these files, which are outside of mounts: " .. shown(lost))
    return ("%s. It belongs to %s, so it cannot be kept. Copy the files that you need, and set keep_old = false")
      :format(reason, owner.title)
  end
  text.append(injected, lost)
  local missing = unlisted
    or injected[1] and "the new one lacks these files, which are outside of mounts: " .. shown(injected)
  if missing and options.keep_old == false then
    native.log("info", ("container %s: %s"):format(name, missing))
  elseif missing then
    warn(missing .. (is_needed and ("; the old one is kept as %s.old-%s"):format(name, inspected.Id:sub(1, 12)) or ""))
  end
  conflict = replacement.conflict(owner, options.keep_old or is_needed)
  if conflict then
    warn(conflict .. (owner and owner.is_compose and ". Delete the old one before you use Compose again" or ""))
  elseif owner and options.has_changes then
    warn(("it belongs to %s; change the Compose file too, or Compose reverts this when it recreates the container")
      :format(owner.title))
  end
  return nil, is_needed
end

--- The running containers that use its namespaces or link to it.
---@param container any
---@return { id: string, name: string, shares: string[], aliases: string[] }[]
function replacement.dependents(container) return hidden["Container:read_dependents"](container) end

---@param dependents table[]
---@return string
local function describe(dependents)
  return "others refer to the old one by its id: " .. table.concat(text.map(dependents, function(dependent)
    return dependent.name .. (dependent.shares[1] and " uses its " .. NAMESPACES[dependent.shares[1]] or " links to it")
  end), ", ")
end

---@param name string
---@param dependents table[]
function replacement.warn_of_dependents(name, dependents)
  if not dependents[1] then return end
  native.warn(("container %s is being recreated, but %s; recreate them too, or they will not start again"):format(name,
    describe(dependents)))
end

--- Raises if Container:recreate must not replace the container.
---@param container any
---@param options table  RecreateOptions
---@return boolean?  true: the old one has to be kept
function replacement.before_recreate(container, options)
  local ok, inspected = native.pcall(hidden["Container:read_settings"], container)
  if not ok then
    -- The method reports a wrong argument. In a plan, an earlier change may repair the engine.
    if native.is_stop(inspected) or not native.is_plan() and not native.to_error(inspected).code:find("^usage%.") then
      error(inspected, 0)
    end
    return
  end
  -- A test may have no answer for this read.
  if native.is_unknown(inspected) or not inspected.Name then return end
  local name = inspected.Name:gsub("^/", "")
  local function refuse(reason)
    error(native.new_error("docker.conflict", ("container %s was not recreated: %s"):format(name, reason),
      { target = tostring(container):match("engine (%S+)") }), 0)
  end
  local dependents = replacement.dependents(container)
  for _, stopped in ipairs(hidden["Container:read_stopped_dependents"](container)) do
    -- One that was kept when it was replaced need not start again.
    if not stopped.name:find("%.old%-%x+$") then dependents[#dependents + 1] = stopped end
  end
  if dependents[1] and not options.ignore_dependents and not is_reverting() then
    refuse(describe(dependents) .. ". They would not start again; set ignore_dependents = true, and recreate them"
      .. " afterwards")
  end
  local refusal, is_needed = replacement.review(container, inspected, { keep_old = options.keep_old,
    ignore_owner = options.ignore_owner, has_changes = options.image ~= nil or options.env ~= nil })
  if refusal then refuse(refusal) end
  replacement.warn_of_dependents(name, dependents)
  return is_needed
end

return replacement
