-- Chooses the machine that keeps the copies of journals, and asks it. host/runtime/journal/copy has the connection.
local native = ...

local text = native.internal("front/text")
local with_local_reads = native.internal("with_local_reads")

--- Beside a journal. Only this machine writes it, so a fetched journal cannot choose a login.
local LOGIN_FILE = "/copy-login"

---@class team.Machine
---@field target string  as for --journal-copy
---@field login string[]  options of ssh and the address; empty: ssh finds the machine by its name

--- What the command line says about it.
---@class team.Given
---@field target string?
---@field without_copy boolean?
---@field takes_over boolean?
---@field project string?
---@field checkout string?
---@field inventory string?

local machine = {}

---@type team.Machine?
local in_use

---@param host table  of an inventory
---@return string[]
local function login_of(host)
  native.globals.require("ssh")
  local options, words = native.internal("inventory/connect_options").bindings.ssh.shown_options(host), {}
  ---@param flag string
  ---@param value any
  local function add(flag, value) words[#words + 1] = value and flag .. tostring(value) or nil end
  add("-F", options.config)
  add("-l", options.user)
  add("-p", options.port)
  add("-i", options.key)
  add("-oUserKnownHostsFile=", options.known_hosts and ('"%s"'):format(options.known_hosts))
  add("-oStrictHostKeyChecking=", options.host_key == "accept-new" and "accept-new")
  if host.via then
    local jump = text.map(login_of(host.via), function(word) return (native.shell_word(word):gsub("%%", "%%%%")) end)
    table.insert(jump, #jump, "--")
    add("-oProxyCommand=", "ssh -oBatchMode=yes -W '[%h]:%p' " .. table.concat(jump, " "))
  end
  for _, option in ipairs(type(options.options) == "string" and { options.options } or options.options or {}) do
    add("-o", option)
  end
  return text.append(words, { options.host })
end

---@param name string
---@param project Project?
---@param given string?  --inventory
---@return string[]?
local function inventory_login(name, project, given)
  local variable = os.getenv("OPSHOST_INVENTORY") or ""
  local usual = variable ~= "" and variable or project and project.inventory
  local password = project and project.vault_password_file
  if password and not native.project then
    password = password:gsub("^~%f[/]", { ["~"] = os.getenv("HOME") })
    native.internal("inventory/vault").add_passwords { { path = password } }
  end
  for _, path in ipairs(text.unique(text.map({ given or false, usual or false }, function(one) return one end))) do
    local is_loaded = path == native.chosen_inventory()
    local inventory = is_loaded and native.internal("inventory/chosen").whole()
      or native.globals.require("ops.inventory").load(path)
    local host = inventory:find_host(name)
    if host then return login_of(host) end
  end
end

---@param chosen team.Machine
---@return nil
local function use(chosen)
  in_use = chosen
  native.use_copy_machine(chosen.target, chosen.login)
end

---@param target string
---@param project Project?
---@param inventory string?
---@return nil
function machine.use(target, project, inventory)
  local name = target:match("^(.-):/") or target
  local ok, login = native.pcall(with_local_reads, inventory_login, name, project, inventory)
  if not ok and (native.is_stop(login) or not native.is_error(login)) then error(login, 0) end
  if not ok then native.warn(("%s is reached without the inventory: %s"):format(name, login.message)) end
  use { target = target, login = ok and login or {} }
end

--- For a command that has applied no project. A wrong project file must not keep an operator from a run.
---@param given team.Given
---@return Project?
function machine.nearest_project(given)
  if given.project == "none" then return nil end
  local file, folder = given.project, given.checkout or native.real_path(".") or ""
  while not file do
    file = native.real_path(folder .. "/opshost.toml") and folder .. "/opshost.toml"
    if folder == "" and not file then return nil end
    folder = folder:match("^(.*)/") or ""
  end
  local content = native.file_bytes(file, 0, 1024 * 1024)
  if not content or not content:find("journal_copy", 1, true) then return nil end
  local ok, project = native.pcall(native.internal("front/project"), file, given.project ~= nil, true)
  if ok then return project end
  if native.is_stop(project) or not native.is_error(project) then error(project, 0) end
  native.warn("the team's runs are left out: " .. project.message)
end

--- Uses the machine of the command line or the project. False: there is none.
---@param given team.Given
---@return boolean
function machine.use_of_team(given)
  local project = not given.without_copy and machine.nearest_project(given) or nil
  local target = given.target or project and project.journal_copy
  if target then machine.use(target, project, given.inventory) end
  return target ~= nil
end

--- Uses the machine that has the copy of this run. False: it has none.
---@param folder history.Folder
---@param given team.Given
---@return boolean
function machine.use_of_run(folder, given)
  local stored = native.parse_json(native.file_bytes(folder.path .. LOGIN_FILE, 0, 65536) or "null")
  local start = (native.internal("journal/index").summary(folder) or {}).start
  if not start or not (stored or start.copy) then return false end
  local run = native.internal("journal/run").read(folder, 0)
  if run.is_copy or not run.journal_copy then return false end
  local target = run.journal_copy
  local is_own_choice = run.sessions[#run.sessions].first.n > native.fetched_records(folder.path)
  if not is_own_choice then target = stored and stored.target end
  if not target then return machine.use_of_team(given) end
  -- The stored login may have the key of another user, or an old address.
  local project = machine.nearest_project(given)
  local is_configured_here = (given.target or (project or {}).journal_copy) == target
  if stored and stored.target == target and not is_configured_here then
    use(stored)
  else
    machine.use(target, project, given.inventory)
  end
  return true
end

--- Lets a resume in any directory reach the machine in use.
---@param folder history.Folder
---@return nil
function machine.store(folder)
  if not in_use then return end
  local failure = native.put_state_file(folder.path .. LOGIN_FILE, native.json_text(in_use))
  if failure then native.warn(("cannot write %s: %s"):format(folder.path .. LOGIN_FILE, failure)) end
end

--- Calls `fn`. If the machine does not answer, the results are nil and the error.
---@generic T
---@param fn fun(...): T
---@param ... any
---@return T?
---@return table?
function machine.try(fn, ...)
  local ok, result = native.pcall(fn, ...)
  if ok then return result, nil end
  if not native.is_error(result) or result.code ~= "journal.copy_lost" then error(result, 0) end
  return nil, result
end

--- Like `try`, also for a machine whose opshost is too old for a question.
---@generic T
---@param fn fun(...): T
---@param ... any
---@return T?
---@return table?
function machine.try_any_version(fn, ...)
  local ok, result, failure = native.pcall(machine.try, fn, ...)
  if ok then return result, failure end
  if not native.is_error(result) or result.code ~= "journal.newer" then error(result, 0) end
  return nil, result
end

--- Calls a function of answers.lua on the machine in use.
---@param name string
---@param arguments table
---@return any
function machine.ask(name, arguments) return native.ask_copy_machine { name = name, arguments = arguments } end

return machine
