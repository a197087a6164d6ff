-- The Lua part of `ssh`: editing files, and working on many hosts.
local native = ...

local declare = native.internal("declare")
local default_user = native.internal("ssh/default_user")
local edit = native.internal("edit")
local fan_out = native.internal("fan_out")
local inventory_host = native.internal("inventory/connect_options")

local hidden = native.hidden("ssh")

local is_claimed = setmetatable({}, { __mode = "k" })

-- Queries interrupted commands for a resume.
native.internal("command_stores").ssh = {
  ask = function(note, timeout) return hidden.ask_tracked(note, { timeout = timeout, claims = is_claimed[note] }) end,
  locate = function(note, failure)
    -- The command leads its own session.
    local pid, host = failure.message:match("%(pid (%d+)%)"), failure.target or note.host or "its host"
    if not pid then return ("the job %s on %s"):format(note.name, host) end
    return ("process %s on %s; to stop it, run there: %spkill -s %s"):format(pid, host, note.as_user and "sudo " or "",
      pid)
  end,
  forget = function(note) hidden.forget_tracked(note) end,
  claim = function(note)
    -- The step uses a name of the script's own again.
    is_claimed[note] = note.name:find("^opshost%.") ~= nil
    return is_claimed[note]
  end,
  with_own_login = function(note, host)
    local own = host and inventory_host.bindings.ssh.shown_options(host) or {}
    for _, field in ipairs { "key", "known_hosts", "host_key", "options", "config", "transport" } do
      note[field] = own[field]
    end
    if host then note.host, note.port, note.user = own.host, own.port, own.user end
  end,
  records_before_sending = { ["Host:run"] = true, ["Host:start_job"] = true },
}

local module = declare.module("ssh", "Commands, files and ports of other machines")

module.record("HostsOptions", "How to work on many hosts", {
  { "parallel", "integer", "number of hosts at the same time", default = 50 },
  { "on_error", '"stop"|"collect"',
    "stop: the first error ends the fan-out and is raised; collect: continue, see .failed. Default: collect for read, "
      .. "get, read_file and alive; stop for changes" },
})

local methods = native.methods("ssh", "Host")
default_user.accept_false(methods)
if native.is_plan() then native.internal("plan/preview_methods")(methods, "Host") end
methods.get = native.internal("plan/downloads").guarded("Host:get", methods.get)
native.internal("ssh/into_directory").add(methods)
native.internal("ssh/directory_copy")(methods)

module.method("Host", edit.declaration(module, {
  raises = {
    "ssh.not_found", "ssh.permission", "ssh.wrong_type", "ssh.no_space", "ssh.file", "ssh.lost", "ssh.as_user",
    "ssh.attributes",
  },
}, {
  { "as_user", "string|boolean", "user whose permissions to use; default: the connection's; false: the login" },
  { "as_user_password", "secret", "password for sudo, su or doas, an ops.secret; sent over stdin" },
}))

local from_inventory = native.internal("ssh/inventory")
module.exports.connect = native.internal("ssh/logins").watch(
  from_inventory.connect(default_user.connect(module.exports.connect)), methods)
default_user.declare(module)
module.exports.host_keys = from_inventory.host_keys(module.exports.host_keys)

-- The methods with their default for `on_error`. Changes stop at the first error, so that it is not ignored.
local VERBS = { read = "collect", read_file = "collect", alive = "collect",
  run = "stop", put = "stop", write_file = "stop", append_file = "stop", rename = "stop", edit = "stop" }

local Hosts = {}

local function each(hosts, on_error, fn)
  local options = { parallel = hosts.options.parallel, on_error = hosts.options.on_error or on_error }
  return fan_out.each(hosts.names, options, function(name)
    if hosts.refused[name] then error(hosts.refused[name], 0) end
    return fn(hosts.by_name[name], name)
  end)
end

--- Calls fn(host, name) for all hosts in parallel. Returns one result for each host, in order, like ops.each.
function Hosts:each(fn) return each(self, "stop", fn) end

for verb, on_error in pairs(VERBS) do
  Hosts[verb] = function(self, ...)
    local arguments, count = { ... }, select("#", ...)
    return each(self, on_error, function(host)
      return host[verb](host, unpack(arguments, 1, count))
    end)
  end
end

local run_on_each = Hosts.run

function Hosts:run(command, options)
  if self.names[2] and type(options) == "table" and options.stdout_file ~= nil then
    error(native.new_error("usage.argument", "all hosts would write the same stdout_file; give each its own: "
      .. 'hosts:each(function(host, name) host:run(COMMAND, { stdout_file = name .. ".txt" }) end)'), 0)
  end
  return run_on_each(self, command, options)
end

function Hosts:get(from, to, options)
  return each(self, "collect", native.internal("ssh/host_downloads").getter(self.names, from, to, options))
end

function Hosts:close()
  for _, host in pairs(self.by_name) do host:close() end
end

local hosts_metatable = {
  __tostring = function(hosts) return "<hosts " .. table.concat(hosts.names, ", ") .. ">" end,
  __index = function(_, name)
    if Hosts[name] then return Hosts[name] end
    error(native.new_error("usage.unknown_method", "a group of hosts has no method " .. native.describe(name)
      .. "; for each of them: hosts:each(function(host) return host:" .. tostring(name) .. "(...) end)"), 0)
  end,
}

-- A host that cannot be reached according to the inventory fails alone, not the whole call.
local function connect_one(hosts, name, settings)
  local connected, host = native.pcall(module.exports.connect, settings)
  if connected then
    hosts.by_name[name] = host
  elseif native.is_error(host) and tostring(host.code):find("^inventory%.") then
    hosts.refused[name] = host
  else
    error(host, 0)
  end
end

module.fn { "folded",
  params = { { "results", "any", "the results of a fan-out over hosts" } },
  returns = "string",
  returns_doc = "each different output once, under the names of its hosts",
  doc = "Format the outputs of many hosts, equal ones once; tostring(results) and print do the same",
  run = fan_out.folded,
}

module.fn { "hosts",
  params = {
    { "list", "any[]", "names, a selection such as \"@web\", inventory hosts, connections, or their options" },
    { "options", "HostsOptions?", "parallel hosts, reaction to errors" },
  },
  returns = "any",
  returns_doc = "an object with the methods read, run, put, get, read_file, write_file, append_file, rename, edit and"
    .. " alive of a host; each returns one result for each host, like ops.each. With several hosts, or with the option"
    .. " per_host = true,"
    .. " get(path, directory) writes DIRECTORY/HOST/PATH; each value has the local `path`. Also each(fn), which calls"
    .. " fn(host, name), and close()",
  doc = "Connect to many hosts and use them like one",
  run = function(list, options)
    local hosts = { names = {}, by_name = {}, refused = {}, options = options }
    inventory_host.ask_once(function()
      for i, entry in ipairs(native.internal("inventory/selection").expand(list)) do
        local options_of_handle = native.internal("connections")[entry]
        local settings = options_of_handle or type(entry) == "table" and entry or { host = entry }
        local name = settings.name or settings.host
        while hosts.by_name[name] or hosts.refused[name] do name = name .. "#" .. i end
        hosts.names[i] = name
        if options_of_handle then hosts.by_name[name] = entry else connect_one(hosts, name, settings) end
      end
    end)
    native.internal("inventory/host_group").is_group[hosts] = true
    return setmetatable(hosts, hosts_metatable)
  end,
}
module.exports.hosts = from_inventory.hosts(module.exports.hosts)

return module.seal()
