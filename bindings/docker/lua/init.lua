-- The Lua part of `docker`.
local native = ...

local declare = native.internal("declare")
local edit = native.internal("edit")

local hidden = native.hidden("docker")

-- Queries interrupted programs for a resume. The engine deletes its records itself, so there is no `forget`.
native.internal("command_stores").docker = {
  ask = function(note, timeout) return hidden.ask_tracked(note, { timeout = timeout }) end,
  locate = function(note)
    return ("a program in the container %s on %s; to stop it, kill the process that `docker top` shows there")
      :format(note.container, note.engine)
  end,
  forget = function() end,
  with_own_login = function(note) note.ca_file, note.cert_file, note.key_file = nil, nil, nil end,
  records_before_sending = { ["Container:run"] = true },
}

local module = declare.module("docker", "Docker engines, their containers, images and networks")

module.exports.connect = native.internal("docker/endpoints").noting(module.exports.connect)
module.exports.connect = native.internal("docker/ssh_endpoint").accepting(module.exports.connect)
module.exports.connect = native.internal("docker/inventory")(module.exports.connect)
module.exports.cluster = native.internal("docker/named_cluster")(module.exports.cluster, module.exports.connect)
table.insert(native.internal("list_views").all, function(list) return native.internal("docker/list_view")(list) end)

-- Without `grace`, a stop uses the container's own setting, like `docker stop`: --stop-timeout, or the engine's 10 s.
-- We read the setting, so that the call waits long enough. A plan shows the call as the script wrote it.
local containers = native.methods("docker", "Container")
local inspect = containers.inspect

-- In seconds. Also the limit for containers that may take forever (-1).
local LONGEST_GRACE = 3600

local function own_grace(container)
  local ok, known = native.pcall(inspect, container)
  -- Ignore the error: the stop will fail, too, with a better message.
  if not ok and native.is_stop(known) then error(known, 0) end
  local seconds = ok and known.Config and known.Config.StopTimeout
  return seconds and (seconds < 0 and LONGEST_GRACE or seconds) or nil
end

local function after_filling(ok, ...)
  native.pop_scope()
  if not ok then error((...), 0) end
  return ...
end

--- Calls a method with the options that `fill` returns, in addition to those of the script. A plan shows none of them.
local function filling(method, fill)
  return function(self, options, ...)
    if options ~= nil and type(options) ~= "table" then return method(self, options, ...) end
    local all, names = {}, {}
    for name, value in pairs(options or {}) do all[name] = value end
    local added = fill and fill(self, all) or {}
    if native.is_plan() then added = {} elseif all.grace == nil then added.grace = own_grace(self) end
    for name, value in pairs(added) do all[name], names[#names + 1] = value, name end
    if not names[1] then return method(self, options and all, ...) end
    native.push_scope { filled = names }
    return after_filling(native.pcall(method, self, all, ...))
  end
end

local FILL = {}
function FILL.recreate(self, options)
  local is_needed = native.internal("docker/replacement").before_recreate(self, options)
  -- It changes no request. Without it, the call of ensure.container matches older plans and recordings.
  if options.ignore_dependents == true then options.ignore_dependents = nil end
  return { keep_old = is_needed }
end

-- For a step each is one call, whose probes are not reads of the script.
for _, name in ipairs { "stop", "restart", "recreate" } do
  containers[name] = native.interceptable(filling(containers[name], FILL[name]), "Container:" .. name, "change",
    "object", nil, true)
end

-- The engine ignores 0 and "" in an update, so a limit cannot be removed. An undo restores the other settings.
local LIMITS = { "memory", "memory_swap", "cpus", "cpu_shares", "cpuset" }
local update = containers.update
function containers.update(self, options, ...)
  for _, name in ipairs(type(options) == "table" and LIMITS or {}) do
    local value = options[name]
    local is_empty = not native.is_unknown(value)
      and (value == 0 or type(value) == "string" and value:find(name == "cpuset" and "^$" or "^[0.]+%s*%a*$"))
    local reason = 'the engine ignores 0 and "" in an update. Set a higher limit, or create the container without one'
    if is_empty and native.internal("step_kind").reverts(native.step_path() or "") then
      native.internal("process/obstacles").cannot_restore(("`%s` of container %s"):format(name, self:name()),
        reason)
    elseif is_empty then
      error(native.new_error("usage.argument", ("`%s` has no effect: %s"):format(name, reason)), 0)
    end
  end
  return update(self, options, ...)
end

-- Like the docker command, it continues without a login that cannot be read: the image may be public. Returns the
-- error for the case that it is not.
local function use_stored_login(registry)
  local ok, found = native.pcall(native.internal("docker/logins").find, registry)
  if not ok and not (native.is_error(found) and found.code == "docker.credentials") then error(found, 0) end
  hidden.use_login(registry, ok and found or nil)
  return not ok and found or nil
end

local has_warned = {}

local function after_anonymous(unreadable, ok, ...)
  local failure = not ok and ...
  if native.is_error(failure) and failure.code == "docker.login" then error(unreadable, 0) end
  if not has_warned[unreadable.message] then native.warn("the registry got no login: " .. unreadable.message) end
  has_warned[unreadable.message] = true
  if not ok then error(failure, 0) end
  return ...
end

-- The docker command's login is no argument of the call, so saved plans and recordings do not depend on it.
local function with_stored_login(method, is_change)
  return function(self, ...)
    local name, options = ...
    local given = type(options) == "table" and options or {}
    local is_sent = not (is_change and native.is_plan())
    if is_sent and type(name) == "string" and not (given.user or given.password or given.anonymous) then
      -- The method reports an invalid name.
      local ok, registry = native.pcall(hidden.registry_of, name)
      if not ok and native.is_stop(registry) then error(registry, 0) end
      local unreadable = ok and use_stored_login(registry)
      if unreadable then return after_anonymous(unreadable, native.pcall(method, self, ...)) end
    end
    return method(self, ...)
  end
end
local engines = native.methods("docker", "Engine")
engines.pull = with_stored_login(engines.pull, true)
engines.registry_digest = with_stored_login(engines.registry_digest, false)

local guard, SELECTORS = native.internal("nil_selectors").guard, { "label", "name", "image", "network" }
guard("docker", "Engine", { "containers", "images", "networks", "volumes" }, SELECTORS)
guard("docker", "Engine", { "events" }, { "label", "container" })
guard("docker", "Cluster", { "containers", "listing" }, SELECTORS)

module.method("Container", edit.declaration(module, { raises = { "docker.not_found", "docker.wrong_type" } }))

if native.is_plan() then native.internal("plan/preview_methods")(containers, "Container") end

native.internal("docker/stats")

return module.seal()
