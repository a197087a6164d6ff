-- The model of a host: its files, systemd services, and what else ready steps change. It runs no programs.
local native = ...

local declared_in = native.internal("test/seam/declared")
local disk = native.internal("test/disk")
local file_calls = native.internal("test/model/file_calls")
local path_scripts = native.internal("test/model/path_scripts")
local source_scripts = native.internal("test/model/source_scripts")
local stubs = native.internal("test/site/stubs")
local system_scripts = native.internal("test/model/system_scripts")
local Tree = native.internal("test/model/tree")
local tree_scripts = native.internal("test/model/tree_scripts")
local values = native.internal("test/values")

---@class test.Host
---@field site test.Site
---@field state table what site:host returns
---@field tree test.Tree
---@field backups table<string, table> of ready steps; they are not among the files
---@field stamps table<string, integer> how often ready steps have replaced a path
---@field removed_versions table<string, string|true> what an undo installs again
---@field new_versions table<string, table<string, string|false>> by backup: what its step has installed or removed
---@field uploads table<string, string> the files in backups, by path
---@field ids table<string, integer>
---@field last_id integer
---@field temps integer
---@field local_file fun(path: string): table

local model = {}

--- The tables of a host, with the type of their values.
local TABLES = { files = "string", links = "string", directories = "boolean", attributes = "table", services = "string",
  enabled = "boolean", restarts = "number", users = "table", groups = "table", packages = "boolean",
  sysctl = "string" }
local OTHERS = { reboots = "number", on_service = "function", on_package = "function", on_reboot = "function" }
local FIELDS = { attributes = "mode, owner, group, modified", users = "uid, group, groups, comment, home, shell",
  groups = "gid" }
--- These run a program in the container, which fails.
local IN_CONTAINER = { ["list wrong_type"] = "docker.exit", ["delete_path not_empty"] = "docker.exit" }
local UNITS = { running = "active\nSubState=running", stopped = "inactive\nSubState=dead",
  failed = "failed\nSubState=failed", changing = "activating\nSubState=start" }
local VERBS = { start = "running", stop = "stopped", restart = "running", reload = "running" }
local CRASHES, SOURCE = "--property=Result,NRestarts", "--property=SourcePath"
--- The probes of ready steps and ops.service that a test need not answer.
local OPTIONAL = { [CRASHES] = true, [SOURCE] = true, ["new services"] = true, transaction = true, oneshot = true,
  ["other units"] = true, ["coupled parameters"] = true, members = true, ["--property=NeedDaemonReload"] = true,
  validate = true }

---@param site test.Site
---@param state table
---@return test.Host
function model.new(site, state)
  for name in pairs(TABLES) do state[name] = {} end
  state.reboots = 0
  return { site = site, state = state, backups = {}, stamps = {}, ids = {}, last_id = 60000, temps = 0,
    removed_versions = {}, new_versions = {}, uploads = {},
    tree = Tree.new(state, state.name == "local" and site.test.folder or "/home/login"),
    local_file = function(path)
      path = disk.resolve(site.test.folder, path)
      return site.hosts["local"] and site.hosts["local"].tree:node(path)
        or { content = disk.read(path), mode = disk.real["local.stat"](path).mode }
    end }
end

--- Refuses what the test has misspelt.
---@param host test.Host
function model.check(host)
  local refuse = function(text) error(("the model of %s: %s"):format(host.state.name, text), 0) end
  for name, value in pairs(host.state) do
    local wanted = TABLES[name] and "table" or OTHERS[name]
      or refuse(("it has no field %q%s"):format(name, native.nearest(tostring(name), values.sorted_keys(TABLES))))
    if type(value) ~= wanted then refuse(("`%s` must be a %s"):format(name, wanted)) end
    for key, item in pairs(TABLES[name] and value or {}) do
      local has_type = type(item) == TABLES[name] or name == "packages" and type(item) == "string"
      if type(key) ~= "string" or not has_type or name == "services" and not UNITS[item] then
        refuse(("%s[%s] is %s; expected a name with %s"):format(name, values.literal(key), native.describe(item),
          name == "services" and '"running", "stopped", "failed" or "changing"' or "a " .. TABLES[name]))
      end
    end
  end
  for name, known in pairs(FIELDS) do
    for key, item in pairs(host.state[name]) do
      for field in pairs(item) do
        if not (" " .. known .. ","):find(" " .. field .. ",", 1, true) then
          refuse(("%s[%q] has the field %q; there are %s"):format(name, key, field, known))
        end
      end
    end
  end
  host.state.users.root, host.state.groups.root = host.state.users.root or { uid = 0 }, { gid = 0 }
  host.tree:refresh()
end

---@param host test.Host
---@return table
function model.snapshot(host)
  model.check(host)
  local copy = { paths = {} }
  for _, path in ipairs(host.tree:below("")) do copy.paths[host.tree:key(path)] = host.tree:node(path) end
  for _, name in ipairs { "services", "enabled", "users", "groups", "packages", "sysctl" } do
    copy[name] = values.copy(host.state[name])
  end
  for name, user in pairs(copy.users) do
    user.comment, user.home, user.shell = user.comment or "", user.home or ("/home/" .. name), user.shell or "/bin/sh"
  end
  return copy
end

--- The commands of ops.service.
---@param script test.Script
---@param verb string
---@param ... string
---@return string?
local function systemctl(script, verb, ...)
  local state, name = script.host.state, select(-1, ...)
  name = state.services[name] and name or name:gsub("%.service$", "")
  local current = state.services[name]
  if verb == "show" then
    return ("LoadState=%s\nActiveState=%s\n"):format(current and "loaded" or "not-found", UNITS[current or "stopped"])
  end
  if verb == SOURCE then return "SourcePath=\n" end
  if verb == CRASHES then
    return ("Result=%s\nNRestarts=0\n"):format(current == "failed" and "exit-code" or "success")
  end
  if not current then error({ exit_code = 5, stderr = "Unit " .. name .. ".service not found." }, 0) end
  if verb == "reset-failed" then
    state.services[name] = current == "failed" and "stopped" or current
    return nil
  end
  if verb == "reload" and current ~= "running" then
    error({ exit_code = 1, stderr = name .. ".service is not active" }, 0)
  end
  if (verb == "start" or verb == "stop") and current == VERBS[verb] then return nil end
  state.services[name] = VERBS[verb]
  if verb == "restart" then state.restarts[name] = (state.restarts[name] or 0) + 1 end
  if state.on_service then state.on_service(name, verb) end
  if state.services[name] == "failed" then
    error({ exit_code = 1, stderr = "Job for " .. name .. ".service failed" }, 0)
  end
  return nil
end

--- The function for a command, and the position of its first argument.
---@param verb string
---@param argv any
---@return function?
---@return integer?
local function script_for(verb, argv)
  if not path_scripts[verb] or type(argv) ~= "table" then return nil end
  if argv[1] == "ops.ensure" then
    local action = argv[2] == "backup" and not argv[4] and "pending" or argv[2]
    return path_scripts[verb][action] or system_scripts[verb][action] or source_scripts[verb][action]
      or tree_scripts[verb][action], 3
  end
  if argv[1] == "systemctl" and argv[#argv - 1] == "--"
    and (VERBS[argv[2]] or argv[2] == CRASHES or argv[2] == SOURCE or argv[2] == "reset-failed"
      or argv[4] == "LoadState,ActiveState,SubState") then
    return systemctl, 2
  end
  local asks_manager = tostring(argv[3]):find("if [ -d /run/systemd/system ]; then echo systemd;", 1, true) == 1
  return asks_manager and function() return "systemd\n" end or nil, 4
end

---@param call test.Call
---@return boolean
function model.knows(call)
  local owner, method = call.call:match("^(%a+)[.:]([%w_]+)$")
  if owner ~= "local" and owner ~= "Host" and owner ~= "Container" or call.call == "Container:delete" then
    return false
  end
  return (file_calls[method] or script_for(method, call.args[1])) ~= nil
end

--- True for a probe that may get an empty answer: it then finds no obstacle and no further work.
---@param call test.Call
---@return boolean
function model.is_optional(call)
  local argv = call.call:find("[.:]read$") and call.args[1]
  if type(argv) ~= "table" then return false end
  return argv[1] == "journalctl" and argv[4] == "--output=short"
    or (argv[1] == "ops.ensure" or argv[1] == "systemctl") and OPTIONAL[argv[2]] == true
end

--- The status of a file has fewer fields in a container.
---@param result any
---@param declared table
---@return any
local function declared_fields(result, declared)
  if type(result) ~= "table" then return result end
  if declared.kind == "optional" then return declared_fields(result, declared.element) end
  local kept = {}
  for i, item in ipairs(result) do kept[i] = declared_fields(item, declared.element) end
  for _, field in ipairs(declared.fields) do kept[field.name] = result[field.name] end
  return kept
end

--- Answers a call that `knows` accepts, as a stub would.
---@param host test.Host
---@param call test.Call
---@param run function see test.Script
---@param get function see test.Script
---@return any
function model.answer(host, call, run, get)
  host.tree:refresh()
  local method, arguments = stubs.method(call), stubs.arguments(call)
  local script, first = script_for(method, arguments[1])
  local ok, result = native.pcall(function()
    if script then
      local context = { host = host, options = arguments[2] or {}, run = run, get = get }
      return { stdout = script(context, unpack(arguments[1], first)) }
    end
    if arguments[1] == "" then error({ refusal = "usage.argument", message = "the path is empty" }, 0) end
    if call.group_args and method == "get" then arguments[4], arguments.n = true, 4 end
    if method == "delete_path" then file_calls.stat(host, arguments[1], { follow = false }) end
    return declared_fields(file_calls[method](host, unpack(arguments, 1, arguments.n)),
      declared_in(call.module)[call.call].result)
  end)
  if ok or type(result) == "table" and rawget(result, "exit_code") then return result end
  if type(result) ~= "table" or not rawget(result, "refusal") then error(result, 0) end
  local code = result.refusal:find("%.") and result.refusal or (call.module .. "." .. result.refusal)
  code = call.module == "docker" and IN_CONTAINER[method .. " " .. result.refusal] or code
  return stubs.marker { kind = "error", code = code, is_modelled = true, message = result.message }
end

return model
